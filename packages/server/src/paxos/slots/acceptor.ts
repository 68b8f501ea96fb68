/**
 * The acceptor of Paxos: it remembers what this member has promised and which values it has
 * accepted. Both are on disk before any other member hears of them. Lamport, "Paxos Made Simple",
 * 2001, §2.2 (P1a), §3 (many slots under one ballot).
 *
 * Messages can be lost, so a member may accept log entry 8 without entry 7. It then confirms only
 * the entries up to 6. So whoever confirms an entry also has all earlier ones on disk. This matters
 * when the list of members changes: a majority of the new members then has all entries of the
 * former ones.
 *
 * A slot is a position in the replicated log. It is chosen when a majority of the voters has the
 * same value for it on disk. A ballot is one attempt of a member to lead the group.
 */
import { invariant } from '@oxbow/sdk/internal';
import { compareBallots, isSameBallot } from '../data/ballot.js';
import type { Ballot } from '../data/ballot.js';
import type { AcceptedValue, PaxosMessage } from '../data/message.js';
import type { PaxosOutputs } from '../data/outputs.js';
import type { PaxosRecord } from '../data/record.js';
import type { Value } from '../data/value.js';
import type { AcceptedLog } from './accepted-log.js';
import { valueBytes } from './accepted-log.js';

export type PromiseMessage = PaxosMessage & { readonly kind: 'promise' };

export class Acceptor {
  readonly log: AcceptedLog;
  readonly #outputs: Pick<PaxosOutputs, 'persist'>;
  #promised: Ballot | undefined;
  /** Each slot up to `#heldUpTo` is chosen, or was accepted under the ballot `#heldBallot`. */
  #heldBallot: Ballot | undefined;
  #heldUpTo = 0;

  constructor(
    log: AcceptedLog,
    promised: Ballot | undefined,
    outputs: Pick<PaxosOutputs, 'persist'>,
  ) {
    this.log = log;
    this.#promised = promised;
    this.#outputs = outputs;
  }

  get promised(): Ballot | undefined {
    return this.#promised;
  }

  /** Returns true if this member has promised a higher ballot. */
  refuses(ballot: Ballot): boolean {
    return this.#promised !== undefined && compareBallots(ballot, this.#promised) < 0;
  }

  hasPromised(ballot: Ballot): boolean {
    return this.#promised !== undefined && isSameBallot(this.#promised, ballot);
  }

  /** Promises to accept nothing under a lower ballot. */
  promise(ballot: Ballot): void {
    if (this.hasPromised(ballot)) return;
    invariant(!this.refuses(ballot), 'a promise is never lowered');
    this.#promised = ballot;
    this.#outputs.persist({ kind: 'promised', ballot });
  }

  /** A slot that already has a value under this ballot keeps it. */
  accept(ballot: Ballot, slot: number, value: Value, tag?: number): void {
    invariant(this.hasPromised(ballot), 'a value is accepted under the promised ballot');
    const held = this.log.at(slot);
    if (held !== undefined && isSameBallot(held.ballot, ballot)) return;
    this.log.put(slot, { ballot: this.#promised ?? ballot, value, tag });
    this.#outputs.persist({ kind: 'accepted', ballot, slot, value });
  }

  /**
   * Stores a chosen value that another member sent. That member does not say under which ballot the
   * value was chosen. So the ballot under which it was first proposed is stored. It is never higher
   * than the real one. Therefore an old value cannot win over a newer one when a new leader
   * compares ballots.
   */
  keepChosen(slot: number, value: Value): void {
    const held = this.log.at(slot);
    // A leader proposes only one value for a slot, so the same ballot means the same value.
    if (held !== undefined && isSameBallot(held.value.origin, value.origin)) return;
    this.log.put(slot, { ballot: value.origin, value, tag: undefined });
    this.#outputs.persist({ kind: 'accepted', ballot: value.origin, slot, value });
  }

  /**
   * Forgets the values after `chosenSlot` that were accepted under a lower ballot than `epoch`,
   * which is the origin of the value chosen in that slot. Otherwise they would stay until the log
   * grows over them, and in an idle group it never does.
   *
   * No such vote can help to choose a value. A lower ballot that proposed its own value for
   * `chosenSlot` has lost that slot, and slots are confirmed only in order. A lower ballot that
   * knew the slot as chosen came after a majority had promised `epoch`. And this member has not
   * voted under a later list of members, because it would then know the stop-sign as chosen.
   */
  forgetSuperseded(chosenSlot: number, epoch: Ballot): void {
    for (let slot = this.log.end; slot > chosenSlot; slot--) {
      const entry = this.log.at(slot);
      if (entry === undefined || compareBallots(entry.ballot, epoch) >= 0) continue;
      this.log.remove(slot);
      this.#heldBallot = undefined;
    }
  }

  /**
   * The accepted values after `slot` as records, about `bytesMax` bytes of them. `next`: the last
   * slot of this part, if others follow.
   */
  repeat(slot: number, bytesMax: number): { records: PaxosRecord[]; next: number | undefined } {
    const records: PaxosRecord[] = [];
    let bytes = 0;
    for (let at = Math.max(slot, this.log.base) + 1; at <= this.log.end; at++) {
      const entry = this.log.at(at);
      if (entry === undefined) continue;
      if (bytes >= bytesMax) return { records, next: at - 1 };
      records.push({ kind: 'accepted', ballot: entry.ballot, slot: at, value: entry.value });
      bytes += valueBytes(entry.value);
    }
    return { records, next: undefined };
  }

  /** Returns the last slot up to which each slot is chosen, or was accepted under `ballot`. */
  heldUpTo(ballot: Ballot, chosenSlot: number): number {
    invariant(this.hasPromised(ballot), 'slots are confirmed only to the promised leader');
    if (this.#heldBallot === undefined || !isSameBallot(this.#heldBallot, ballot)) {
      this.#heldBallot = ballot;
      this.#heldUpTo = chosenSlot;
    }
    let upTo = Math.max(this.#heldUpTo, chosenSlot);
    for (;;) {
      const next = this.log.at(upTo + 1);
      if (next === undefined || !isSameBallot(next.ballot, ballot)) break;
      upTo += 1;
    }
    this.#heldUpTo = upTo;
    return upTo;
  }

  /**
   * Phase 1b of Paxos: returns the accepted values, split into messages of about `bytesMax` bytes.
   */
  *promises(ballot: Ballot, fromSlot: number, bounds: PromiseBounds): Generator<PromiseMessage> {
    invariant(this.hasPromised(ballot), 'a promise is made before it is sent');
    const { chosenUpTo, bytesMax } = bounds;
    let accepted: AcceptedValue[] = [];
    let bytes = 0;
    let part = 0;
    const message = (isLast: boolean): PromiseMessage =>
      ({ kind: 'promise', ballot, part, isLast, accepted, chosenUpTo, trimmedUpTo: this.log.base });
    for (let slot = Math.max(fromSlot, chosenUpTo + 1); slot <= this.log.end; slot++) {
      const entry = this.log.at(slot);
      if (entry === undefined) continue;
      const size = valueBytes(entry.value);
      if (accepted.length > 0 && bytes + size > bytesMax) {
        yield message(false);
        part += accepted.length;
        accepted = [];
        bytes = 0;
      }
      accepted.push({ slot, ballot: entry.ballot, value: entry.value });
      bytes += size;
    }
    yield message(true);
  }
}

export interface PromiseBounds {
  readonly chosenUpTo: number;
  readonly bytesMax: number;
}
