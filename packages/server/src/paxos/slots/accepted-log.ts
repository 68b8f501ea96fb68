/**
 * The part of the replicated log that one member keeps in memory. A slot is a position in the log.
 * Some slots are chosen (a majority has the same value on disk), and are kept for members that lag
 * behind. For others, this member has accepted a value that may still be replaced.
 *
 * There are few gaps, so an array holds the entries. Deleting old entries only moves the start of
 * the array, and the array is copied now and then.
 *
 * A ballot is one attempt of a member to lead the group.
 */
import { invariant } from '@oxbow/sdk/internal';
import type { Ballot } from '../data/ballot.js';
import type { Value } from '../data/value.js';

export interface Entry {
  /** The ballot under which the value was accepted last. */
  readonly ballot: Ballot;
  readonly value: Value;
  /**
   * The number that the caller passed to `propose`. Only the member that proposed the value knows
   * it.
   */
  readonly tag: number | undefined;
}

const ENTRY_BYTES = 64;
const MEMBER_BYTES = 512;

/** The approximate size of a value in memory and in a message. */
export function valueBytes(value: Value): number {
  if (value.kind === 'command') return ENTRY_BYTES + value.payload.length;
  if (value.kind !== 'stop') return ENTRY_BYTES;
  const { voters, learners } = value.next;
  return ENTRY_BYTES + (voters.length + learners.length) * MEMBER_BYTES;
}

export class AcceptedLog {
  #row: (Entry | undefined)[] = [];
  /** The index in the array of the first slot after `base`. */
  #head = 0;
  #base: number;
  #bytes = 0;

  constructor(base: number) {
    this.#base = base;
  }

  /** All slots up to this one are deleted from memory. */
  get base(): number {
    return this.#base;
  }

  /** The last slot that has a value, or `base` if there is none. */
  get end(): number {
    return this.#base + this.#row.length - this.#head;
  }

  get bytes(): number {
    return this.#bytes;
  }

  at(slot: number): Entry | undefined {
    return slot > this.#base ? this.#row[this.#head + slot - this.#base - 1] : undefined;
  }

  /** The array is filled up to `slot`, so it must not lie too far beyond the end. */
  put(slot: number, entry: Entry): void {
    invariant(slot > this.#base, 'a deleted slot gets no value');
    const index = this.#head + slot - this.#base - 1;
    while (this.#row.length < index) this.#row.push(undefined);
    const former = this.#row[index];
    if (former !== undefined) this.#bytes -= valueBytes(former.value);
    this.#row[index] = entry;
    this.#bytes += valueBytes(entry.value);
  }

  /** Deletes the value of one slot. */
  remove(slot: number): void {
    const entry = this.at(slot);
    invariant(entry !== undefined, 'only a slot with a value loses it');
    this.#bytes -= valueBytes(entry.value);
    this.#row[this.#head + slot - this.#base - 1] = undefined;
    while (this.#row.length > this.#head && this.#row.at(-1) === undefined) this.#row.pop();
  }

  /** Deletes all slots up to `base`, also those without a value. */
  trim(base: number): void {
    while (this.#base < base && this.#head < this.#row.length) {
      const entry = this.#row[this.#head];
      if (entry !== undefined) this.#bytes -= valueBytes(entry.value);
      this.#row[this.#head] = undefined;
      this.#head += 1;
      this.#base += 1;
    }
    if (this.#base < base) this.#base = base;
    if (this.#head * 2 <= this.#row.length) return;
    this.#row = this.#row.slice(this.#head);
    this.#head = 0;
  }
}
