/**
 * Checks updates that write to several spaces. Such an update has one commit in its home, and one
 * in each other space that it has changed. These commits name each other. Either all of them exist,
 * or none.
 *
 * If all spaces belong to one group, the commits are in the same slot of its log. Otherwise the
 * groups agree by records in their logs (packages/server/src/transactions). Then a space is held
 * from its vote until it has its commit. In the end, no space may be held, and no group may wait
 * for another one.
 */
import type { CommitEntry, SpaceId } from '@oxbow/sdk/internal';
import { keyOf } from '../../../../packages/server/src/transactions/message.js';
import type { LogEntry, TransactionRecord } from '../../../../packages/server/src/transactions/log-records.js';
import { spaceId } from '../clients/open-space.js';
import { Violation, type Truth } from './checkers.js';

export const ATOMIC = 'an update happens in all its spaces or in none';
const HELD = 'a space that is held makes no other commit';

type Truths = ReadonlyMap<string, Truth>;

export class Parts {
  readonly #truths: Truths;
  /** The transaction that holds a space. */
  readonly #holds = new Map<SpaceId, string>();
  /** The transactions that are committed, but which the home has not forgotten yet. */
  readonly #owed = new Map<string, TransactionRecord & { readonly word: 'committed' }>();

  constructor(truths: Truths) {
    this.#truths = truths;
  }

  /** Call this for each new slot, before its commits are added to the truths. */
  chosen({ records, batches }: LogEntry, slot: string): void {
    for (const record of records) if (record.word !== 'prepared') this.#said(record, slot);
    this.#mustNameEachOther({ records, batches }, slot);
    for (const { space, entries: [first] } of batches) {
      if (first === undefined || !this.#holds.has(space)) continue;
      must(first.of !== undefined, HELD, `${slot} has commit ${first.csn} of ${space}, which ${this.#holds.get(space)} holds`);
      this.#holds.delete(space);
    }
    for (const record of records) if (record.word === 'prepared') this.#said(record, slot);
  }

  #said(record: TransactionRecord, slot: string): void {
    const key = keyOf(record.transaction);
    switch (record.word) {
      case 'prepared':
        must(!this.#holds.has(record.space), HELD, `${slot} holds ${record.space} for ${key}, but ${this.#holds.get(record.space)} holds it`);
        this.#holds.set(record.space, key);
        return;
      case 'dropped':
        must(this.#holds.get(record.space) === key, HELD, `${slot} releases ${record.space} for ${key}, but ${this.#holds.get(record.space)} holds it`);
        this.#holds.delete(record.space);
        return;
      case 'part':
        return;
      case 'committed':
        if (Object.keys(record.parts).length > 0) this.#owed.set(key, record);
        return;
      case 'delivered':
        for (const [space, csn] of Object.entries(this.#owed.get(key)?.parts ?? {})) {
          must(this.#entry(space, csn) !== undefined, ATOMIC, `${slot} forgets ${key}, but ${space} has no commit ${csn}`);
        }
        this.#owed.delete(key);
    }
  }

  /** A commit may name one that is in another group. That one came before, or was promised. */
  #mustNameEachOther({ records, batches }: LogEntry, slot: string): void {
    const here = new Map<string, CommitEntry>();
    for (const { space, entries } of batches) {
      for (const entry of entries) here.set(`${space} ${entry.csn}`, entry);
    }
    const promised = new Set(records.flatMap((record) =>
      (record.word === 'committed' ? Object.entries(record.parts).map(([space, csn]) => `${space} ${csn}`) : [])));
    for (const { space, entries } of batches) {
      for (const { csn, parts = {}, of } of entries) {
        for (const [other, partCsn] of Object.entries(parts)) {
          const place = `${other} ${partCsn}`;
          const { of: whole } = here.get(place) ?? {};
          const isThere = whole?.space === space && whole.csn === csn;
          must(isThere || promised.has(place), ATOMIC, `${slot} has ${space} ${csn}, but not its part ${place}`);
        }
        if (of === undefined) continue;
        const whole = here.get(`${of.space} ${of.csn}`) ?? this.#entry(of.space, of.csn);
        must(whole?.parts?.[space] === csn, ATOMIC, `${slot} has the part ${space} ${csn} without its update`);
      }
    }
  }

  /** True if all groups have finished their common updates. */
  get isSettled(): boolean {
    return this.#holds.size === 0 && this.#owed.size === 0;
  }

  get state(): string {
    const holds = Array.from(this.#holds, ([space, key]) => `${space} is held by ${key}`);
    return [...holds, ...Array.from(this.#owed.keys(), (key) => `${key} is not delivered`)].join(', ');
  }

  /** Call this when no update is under way. */
  check(): void {
    for (const { space, csn, other } of this.halves()) {
      throw new Violation(ATOMIC, `${space} ${csn} has no counterpart in ${other}`);
    }
  }

  /** The commits whose counterpart in another space is missing, except those that were reported. */
  *halves(): Generator<{ readonly space: string; readonly csn: number; readonly other: string }> {
    for (const [space, { entries, reportedHalves }] of this.#truths) {
      for (const { csn, parts = {}, of: home } of entries) {
        if (reportedHalves.has(csn)) continue;
        if (home !== undefined && this.#entry(home.space, home.csn)?.parts?.[spaceId(space)] !== csn) {
          yield { space, csn, other: home.space };
        }
        for (const [other, partCsn] of Object.entries(parts)) {
          const { of } = this.#entry(other, partCsn) ?? {};
          if (of?.space !== space || of.csn !== csn) yield { space, csn, other };
        }
      }
    }
  }

  #entry(space: string, csn: number): CommitEntry | undefined {
    return this.#truths.get(space)?.entries[csn - 1];
  }
}

function must(condition: boolean, promise: string, what: string): void {
  if (!condition) throw new Violation(promise, what);
}
