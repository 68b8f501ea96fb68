/**
 * The server's signatures of the newest commits of one space. A peer that lacks a commit cannot
 * take the updates that build on it, and it believes only signed commits.
 */
import {
  decodeEntry, type CommitEntry, type Signed, type SignedCommits as CommitsMessage,
} from '../../../../protocol/index.js';
import * as limits from '../../../../protocol/data/limits.js';
import { signedCommitsKey, type Records } from '../../../../replica/disk/store-keys.js';
import type { OpenSpace } from '../../../../replica/space/open-space.js';
import { deleteRecord, putRecord, recordsOf, saveLater } from './records.js';

export class SignedCommits {
  readonly #open: OpenSpace;
  /** By csn, for commits of `#history`. */
  readonly #entries = new Map<number, Signed>();
  #history = '';

  /** `meta`: the stored records of the space. */
  constructor(open: OpenSpace, meta: Records) {
    this.#open = open;
    type Stored = Pick<CommitsMessage, 'history' | 'entries'>;
    for (const [, { history, entries }] of recordsOf<Stored>(meta, signedCommitsKey(open.space))) {
      this.note(history, entries.map(({ text }) => decodeEntry(text)), entries);
    }
  }

  note(history: string, entries: readonly CommitEntry[], signed: readonly Signed[]): void {
    if (history !== this.#history) this.#entries.clear();
    this.#history = history;
    entries.forEach(({ csn }, i) => {
      const one = signed[i];
      if (one !== undefined) this.#entries.set(csn, one);
    });
  }

  /**
   * Saves the newest signed commits. Call it when the server is lost: after a reload, other
   * replicas may still need them from here.
   */
  save(): void {
    const newest: Signed[] = [];
    let chars = 0;
    for (const [, signed] of [...this.#entries].sort(([a], [b]) => b - a)) {
      chars += signed.text.length;
      if (newest.length >= limits.signedCommitsMin || chars > limits.signedCommitsChars) break;
      newest.unshift(signed);
    }
    if (newest.length === 0) return;
    const record = { history: this.#history, entries: newest };
    saveLater(this.#open, [putRecord(signedCommitsKey(this.#open.space), record)]);
  }

  /** Adds the signatures that were in memory before the store was read again. */
  takeOver(former: SignedCommits): void {
    if (former.#history !== this.#open.replica.summary().history) return;
    this.note(former.#history, [], []);
    for (const [csn, signed] of former.#entries) this.#entries.set(csn, signed);
    this.save();
  }

  /** The space or its history was erased on the server, so nothing of its former rows may stay. */
  forgetBefore(firstCsn: number): void {
    for (const csn of this.#entries.keys()) if (csn < firstCsn) this.#entries.delete(csn);
    saveLater(this.#open, [deleteRecord(signedCommitsKey(this.#open.space))]);
  }

  signatureOf(csn: number): Signed | undefined {
    return this.#entries.get(csn);
  }

  /** Like `entriesAfter` of the space, up to the first commit that has no signature. */
  after(csn: number, max: number): readonly CommitEntry[] {
    const entries = this.#open.replica.entriesAfter(csn, max);
    if (entries === 'trimmed') return [];
    const unsigned = entries.findIndex((entry) => !this.#isSigned(entry));
    return unsigned < 0 ? entries : entries.slice(0, unsigned);
  }

  #isSigned({ csn }: CommitEntry): boolean {
    return this.#history === this.#open.replica.summary().history && this.#entries.has(csn);
  }

  /** The last commit before the first new one that has no signature. Undefined: all have one. */
  get unsignedAfter(): number | undefined {
    const { csn, kept } = this.#open.replica.insides.state;
    const first = kept.since(Math.max(0, csn - limits.signedCommitsMin))
      .find(({ entry }) => !this.#isSigned(entry));
    return first && first.entry.csn - 1;
  }

  /** Forgets the signatures of commits that are no longer kept. */
  trim(): void {
    const { replica } = this.#open;
    for (const old of this.#entries.keys()) {
      if (old > replica.csn - limits.signedCommitsMin) return;
      if (replica.entriesAfter(old - 1, 0) !== 'trimmed') return;
      this.#entries.delete(old);
    }
  }
}
