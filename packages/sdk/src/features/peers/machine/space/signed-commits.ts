/**
 * The server's signatures of the newest commits of one space. A peer that lacks a commit cannot
 * take the updates that build on it, and it believes only signed commits.
 *
 * A replica with a server saves some of them when it loses the server. That is not enough in a
 * group, whose primary may be lost for good while this device is closed. The deputy then needs
 * every commit that it lacks from here, so in a group they are saved as they come.
 */
import {
  decodeEntry, type CommitEntry, type Signed, type SignedCommits as CommitsMessage,
} from '../../../../protocol/index.js';
import * as limits from '../../../../protocol/data/limits.js';
import { entryKey, signedCommitsKey, type Records } from '../../../../replica/disk/store-keys.js';
import type { PersistOp } from '../../../../replica/primitives/outputs.js';
import type { OpenSpace } from '../../../../replica/space/open-space.js';
import { deleteRecord, putRecord, recordsOf, saveLater } from './records.js';

type Stored = Pick<CommitsMessage, 'history' | 'entries'>;

export class SignedCommits {
  readonly #open: OpenSpace;
  /** By csn, for commits of `#history`. */
  readonly #entries = new Map<number, Signed>();
  #history = '';
  /** The records that `saveNew` has written, by their keys, in the order of their commits. */
  readonly #runs = new Map<string, { readonly history: string; readonly lastCsn: number }>();
  /** The csns of the commits that are in none of these records. */
  readonly #unsaved = new Set<number>();

  /** `meta`: the stored records of the space. */
  constructor(open: OpenSpace, meta: Records) {
    this.#open = open;
    const prefix = signedCommitsKey(open.space);
    for (const [key, { history, entries }] of recordsOf<Stored>(meta, prefix)) {
      const commits = entries.map(({ text }) => decodeEntry(text));
      this.note(history, commits, entries);
      if (key === prefix) continue;
      this.#runs.set(key, { history, lastCsn: commits.at(-1)?.csn ?? 0 });
    }
    this.#unsaved.clear();
  }

  note(history: string, entries: readonly CommitEntry[], signed: readonly Signed[]): void {
    if (history !== this.#history) {
      this.#entries.clear();
      this.#unsaved.clear();
    }
    this.#history = history;
    entries.forEach(({ csn }, i) => {
      const one = signed[i];
      if (one === undefined) return;
      if (!this.#entries.has(csn)) this.#unsaved.add(csn);
      this.#entries.set(csn, one);
    });
  }

  /** Saves the signed commits that have come since the last call, and deletes outdated ones. */
  saveNew(): void {
    const { space, replica } = this.#open;
    const history = this.#history;
    const ops: PersistOp[] = [];
    for (const [key, run] of this.#runs) {
      if (run.history === history && replica.entriesAfter(run.lastCsn - 1, 0) !== 'trimmed') break;
      this.#runs.delete(key);
      ops.push(deleteRecord(key));
    }
    const csns = [...this.#unsaved].sort((a, b) => a - b);
    const lastCsn = csns.at(-1);
    if (lastCsn !== undefined) {
      const key = entryKey(signedCommitsKey(space), lastCsn);
      const entries = csns.flatMap((csn) => this.#entries.get(csn) ?? []);
      this.#runs.set(key, { history, lastCsn });
      this.#unsaved.clear();
      ops.push(putRecord(key, { history, entries }));
    }
    saveLater(this.#open, ops);
  }

  /** The records are gone from the store, or are about to be deleted. */
  forgetSaved(): void {
    this.#runs.clear();
    for (const csn of this.#entries.keys()) this.#unsaved.add(csn);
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
    for (const [csn, signed] of former.#entries) {
      if (!this.#entries.has(csn)) this.#unsaved.add(csn);
      this.#entries.set(csn, signed);
    }
    this.save();
  }

  /** The space or its history was erased on the server, so nothing of its former rows may stay. */
  forgetBefore(firstCsn: number): void {
    for (const csn of this.#entries.keys()) if (csn < firstCsn) this.#entries.delete(csn);
    const keys = [signedCommitsKey(this.#open.space), ...this.#runs.keys()];
    saveLater(this.#open, keys.map(deleteRecord));
    this.#unsaved.clear();
    this.forgetSaved();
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
      this.#unsaved.delete(old);
    }
  }
}
