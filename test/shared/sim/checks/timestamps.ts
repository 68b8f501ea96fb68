/**
 * Checks the timestamps of all groups. If somebody could know of commit A before commit B was
 * proposed, in any group, then A must have the lower timestamp. And timestamps rise in each log.
 *
 * Nothing is checked for commits that a server made while it said that its clocks were unbound.
 */
import { Violation } from './checkers.js';

const ORDER = 'a commit that was told before another one was made has the lower timestamp';

interface Told {
  readonly timestampUs: number;
  readonly what: string;
}

export class TimestampChecks {
  /** The highest timestamp that somebody could know of. */
  #highest: Told = { timestampUs: 0, what: 'nothing' };
  /** For each entry that was proposed, what somebody could know of at that time. */
  readonly #known = new Map<string, Told | undefined>();
  /** The last entry of each group that a server has reported. */
  readonly #last = new Map<number, { readonly slot: number; readonly timestampUs: number }>();
  /** How many commits were compared. */
  compared = 0;
  /** False if a server has said of a commit that its timestamp might be in the wrong order. */
  areAllBound = true;

  /** The highest timestamp that somebody could know of. 0: there is none. */
  get highestUs(): number {
    return this.#highest.timestampUs;
  }

  /** `isBound`: the leader knows the time. Call this when the leader has proposed the entry. */
  proposed(group: number, payload: Uint8Array, isBound: boolean): void {
    const key = keyOf(group, payload);
    // If the same entry is proposed twice, nobody knows which of them is chosen.
    const isNew = !this.#known.has(key);
    this.#known.set(key, isBound && isNew ? this.#highest : undefined);
  }

  /** The leader of the group may tell its clients of all entries up to this timestamp. */
  told(group: number, timestampUs: number): void {
    if (timestampUs <= this.#highest.timestampUs) return;
    this.#highest = { timestampUs, what: `group ${group} had told of timestamp ${timestampUs}` };
  }

  /** Call this when a node gives a commit its timestamp before it proposes the commit. */
  given(node: string, timestampUs: number): void {
    if (!this.areAllBound || timestampUs > this.#highest.timestampUs) return;
    throw new Violation(ORDER, `${node} gives ${timestampUs}, but ${this.#highest.what}`);
  }

  /** Call this for each chosen entry, on each server. */
  chosen(group: number, slot: number, payload: Uint8Array | undefined, timestampUs: number | undefined): void {
    const last = this.#last.get(group);
    if (payload === undefined || timestampUs === undefined || slot <= (last?.slot ?? 0)) return;
    if (last !== undefined && timestampUs <= last.timestampUs) {
      throw new Violation('timestamps rise in the log of a group',
        `slot ${slot} of group ${group} has ${timestampUs}, slot ${last.slot} has ${last.timestampUs}`);
    }
    this.#last.set(group, { slot, timestampUs });
    const known = this.#known.get(keyOf(group, payload));
    if (known === undefined) return;
    this.compared += 1;
    if (timestampUs > known.timestampUs) return;
    throw new Violation(ORDER, `slot ${slot} of group ${group} has ${timestampUs}, but before it was proposed, ${known.what}`);
  }
}

const keyOf = (group: number, payload: Uint8Array): string =>
  `${group} ${Buffer.from(payload).toString('latin1')}`;
