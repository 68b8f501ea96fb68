/**
 * Two different signed updates under one number are *rivals*. They prove that a replica was copied,
 * or that it lies. Peers that hold different ones would show different rows. So the pair travels as
 * a proof, and each replica hides the updates of that author from this number on. They stay in the
 * log and are passed on, but change no row. The server's order decides between them.
 *
 * An exchange never sends an update whose number the other side knows, so it cannot find rivals.
 * Peers therefore compare *digests*: cryptographic hashes of the updates in a range of numbers. If
 * two digests differ, they compare the halves of the range, until one update is left.
 */
import {
  byReplica,
  type Digest, type ReplicaId, type SignedUpdate, type UpdateId, type VersionVector,
} from '../../../../protocol/index.js';
import * as limits from '../../../../protocol/data/limits.js';
import { rivalsKey, rivalsPrefix, type Records } from '../../../../replica/disk/store-keys.js';
import type { OpenSpace } from '../../../../replica/space/open-space.js';
import { deleteRecord, putRecord, recordsOf, saveLater } from './records.js';
import type { SignedUpdates } from './signed-updates.js';

export interface RivalPair {
  readonly id: UpdateId;
  /** Empty if there was no room to keep them, or if another tab has them. */
  readonly updates: readonly SignedUpdate[];
}

/** An update with these arguments runs like a call of a mutation that the app does not know. */
const HIDDEN = { kind: 'unknown' } as const;

/** Without both hashes nothing proves that the updates are equal, so the halves are compared. */
const areDifferent = (a: Digest, b: Digest): boolean => a.hash === undefined || a.hash !== b.hash;

export class Rivals {
  readonly #open: OpenSpace;
  readonly #signed: SignedUpdates;
  /** For each replica, the pair with the lowest number. */
  readonly #pairs = new Map<ReplicaId, RivalPair>();

  /** `meta`: the stored records of the space. */
  constructor(open: OpenSpace, signed: SignedUpdates, meta: Records) {
    this.#open = open;
    this.#signed = signed;
    for (const [, pair] of recordsOf<RivalPair>(meta, rivalsPrefix(open.space))) {
      this.#pairs.set(pair.id.replica, pair);
    }
    this.hide();
  }

  get pairs(): readonly RivalPair[] {
    return [...this.#pairs.values()];
  }

  /** The signatures must have been checked. Returns true if more updates are hidden from now on. */
  add({ id, updates }: RivalPair): boolean {
    const known = this.#pairs.get(id.replica)?.id.seq ?? Infinity;
    if (id.seq >= known || id.seq <= this.#open.replica.settledSeq(id.replica)) return false;
    const chars = [...this.pairs.flatMap((pair) => pair.updates), ...updates]
      .reduce((sum, { text }) => sum + text.length, 0);
    const pair = { id, updates: chars > limits.rivalsCharsMax ? [] : updates };
    this.#pairs.set(id.replica, pair);
    saveLater(this.#open, [putRecord(rivalsKey(this.#open.space, id.replica), pair)]);
    this.hide();
    return true;
  }

  /** The store was replaced by an empty one. */
  saveAll(): void {
    const ops = this.pairs.map((pair) =>
      putRecord(rivalsKey(this.#open.space, pair.id.replica), pair));
    saveLater(this.#open, ops);
  }

  /** Forgets the pairs about which the server has decided. Returns true if there were any. */
  forgetSettled(): boolean {
    const { replica, space } = this.#open;
    const settled = this.pairs.map(({ id }) => id)
      .filter((id) => id.seq <= replica.settledSeq(id.replica));
    if (settled.length === 0) return false;
    for (const id of settled) this.#pairs.delete(id.replica);
    saveLater(this.#open, settled.map((id) => deleteRecord(rivalsKey(space, id.replica))));
    this.#show(settled, undefined);
    return true;
  }

  /** Call it when updates have arrived. */
  hide(): void {
    if (this.#pairs.size > 0) this.#show(this.pairs.map(({ id }) => id), HIDDEN);
  }

  #show(firsts: readonly UpdateId[], parsed: typeof HIDDEN | undefined): void {
    const { state, settler, changed } = this.#open.replica.insides;
    // A copy goes on showing what its user has written. It sends that again under a new id.
    const entries = firsts.flatMap((id) => state.layers.log.from(id))
      .filter((entry) => !entry.own && (entry.parsed === HIDDEN) !== (parsed === HIDDEN));
    if (entries.length === 0) return;
    for (const entry of entries) {
      entry.parsed = parsed;
      entry.stale = true;
    }
    settler.change(() => undefined);
    changed();
  }

  // ---- finding rivals

  /** The digests of the updates that both sides hold. `theirs`: what the other side holds. */
  digestsFor(theirs: VersionVector): readonly Digest[] {
    return byReplica(theirs)
      .flatMap(([replica, to]) => this.#within({ replica, from: 1, to }) ?? [])
      .slice(0, limits.digestsMax);
  }

  /**
   * Compares the digests of a peer with ours. `digests`: smaller ranges, to be compared there.
   * `differing`: our updates of which the peer has rivals.
   */
  compare(theirs: readonly Digest[]): {
    readonly digests: readonly Digest[]; readonly differing: readonly UpdateId[];
  } {
    const digests: Digest[] = [];
    const differing: UpdateId[] = [];
    // A message has at most two ranges of a replica, and only the first difference matters.
    const left = new Map<ReplicaId, number>();
    for (const their of theirs) {
      const { replica } = their;
      const count = left.get(replica) ?? 2;
      left.set(replica, count - 1);
      const ours = count > 0 ? this.#within(their) : undefined;
      if (ours === undefined) continue;
      const { from, to } = ours;
      if (from !== their.from || to !== their.to) digests.push(ours);
      else if (areDifferent(ours, their)) {
        left.set(replica, 0);
        if (from === to) differing.push({ replica, seq: from });
        else digests.push(...this.#halvesOf(ours));
      }
    }
    return { digests: digests.slice(0, limits.digestsMax), differing };
  }

  #halvesOf({ replica, from, to }: Digest): readonly Digest[] {
    const middle = Math.floor((from + to) / 2);
    return [[from, middle], [middle + 1, to]]
      .flatMap(([first = 0, last = 0]) => this.#signed.digestOf(replica, first, last) ?? []);
  }

  /** The digest of that part of the range that is here, and not hidden yet. */
  #within({ replica, from, to }: Digest): Digest | undefined {
    const { replica: space } = this.#open;
    const first = Math.max(from, space.settledSeq(replica) + 1);
    const hiddenFrom = this.#pairs.get(replica)?.id.seq ?? Infinity;
    let last = Math.min(to, space.heldSeq(replica), hiddenFrom - 1);
    // Our own newest updates may have no signatures yet.
    if (this.#signed.of({ replica, seq: first }) === undefined) return undefined;
    while (last >= first && this.#signed.of({ replica, seq: last }) === undefined) last -= 1;
    return first <= last ? this.#signed.digestOf(replica, first, last) : undefined;
  }
}
