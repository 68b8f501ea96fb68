/**
 * Finds the *blind* puts of one execution in one space: those whose row `apply` or `merge` had not
 * been given. Such a `put` is made from what its author saw, so the server refuses it if it would
 * erase a later write. The read set can't tell them from the others, because it also has what
 * `has`, the checks, the schema and the constraints have looked up.
 */
import type { Effect, KeyText, Row } from '../../protocol/index.js';

export interface BlindPut extends Effect {
  /** The fields that an `update` has set in the same execution, above all in `server.after`. */
  readonly rewritten?: readonly string[] | undefined;
}

/**
 * Returns the fields that a blind put must take over from the present row, because the server has
 * written them unseen. Undefined stands for a field that the server has removed.
 */
export type UnseenFields =
  (space: string, put: Effect, readPresent: () => Row | undefined) => Row | undefined;

/** Up to this many puts, searching a list takes less time than building a set. */
const SEARCHES_MAX = 8;

export class BlindPuts {
  /** Tables and keys in turns, because a scan may add thousands and be followed by no `put`. */
  readonly #read: string[] = [];
  #searches = 0;
  #names: Set<string> | undefined;
  readonly #puts: Effect[] = [];
  #rewritten: Map<Effect, readonly string[]> | undefined;

  noteRead(table: string, key: KeyText): void {
    this.#read.push(table, key);
  }

  /**
   * `write` is the object that later writes to the same key change. Returns true if it is blind.
   */
  notePut(write: Effect): boolean {
    this.#rewritten?.delete(write);
    const isBlind = !this.#hasRead(write);
    if (isBlind) this.#puts.push(write);
    return isBlind;
  }

  noteUpdate(write: Effect, patch: object): void {
    if (this.#puts.length === 0) return;
    const all = (this.#rewritten ??= new Map<Effect, readonly string[]>());
    all.set(write, [...new Set([...all.get(write) ?? [], ...Object.keys(patch)])]);
  }

  /** The rows as the execution leaves them, without those that it has deleted again. */
  list(): readonly BlindPut[] | undefined {
    const puts = this.#puts.length > 1 ? [...new Set(this.#puts)] : this.#puts;
    const left = puts.filter(({ row }) => row !== null);
    if (left.length === 0) return undefined;
    const all = this.#rewritten;
    return all === undefined ? left : left.map((put) => ({ ...put, rewritten: all.get(put) }));
  }

  #hasRead({ table, key }: Effect): boolean {
    const read = this.#read;
    if (++this.#searches <= SEARCHES_MAX) {
      return read.some((one, at) => one === key && at % 2 === 1 && read[at - 1] === table);
    }
    const names = (this.#names ??= new Set());
    for (let at = 0; at < read.length; at += 2) names.add(`${read[at]} ${read[at + 1]}`);
    read.length = 0;
    return names.size > 0 && names.has(`${table} ${key}`);
  }
}
