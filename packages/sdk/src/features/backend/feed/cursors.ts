/** The cursors of a feed in the memory of the lock's holder, and their way to the rows. */
import type { BackendSpace } from '../backend-space.js';
import type { Lease } from '../locks/candidate.js';
import { ROUND_ID, type RoundRow } from '../rows/cursors.js';
import { LOCK_LOST } from '../rows/tickets.js';

/** A query and an update can have only so many rows. */
const ROWS_AT_ONCE = 2_000;

export class Cursors {
  /** Undefined: the feed has never run. */
  round: RoundRow | undefined;
  readonly #space: BackendSpace;
  readonly #lease: Lease;
  readonly #csns = new Map<string, number>();
  readonly #unsaved = new Set<string>();
  #isRoundSaved = true;
  /** Set while an update is under way. */
  #waiting: (() => void)[] | undefined;

  /** A stored round that names no tables is taken to have had `tables`. */
  constructor(space: BackendSpace, lease: Lease, tables: string) {
    this.#space = space;
    this.#lease = lease;
    const stored = space.query((tx) => tx.oxbowRound.get(ROUND_ID));
    this.round = stored && { tables, ...stored };
    for (let from: string | undefined = ''; from !== undefined;) {
      const first: string = from;
      const rows = space.query((tx) =>
        tx.oxbowCursor.scan().from([first]).limit(ROWS_AT_ONCE + 1).all());
      for (const { id, round, csn } of rows) {
        if (round === this.round?.number) this.#csns.set(id, csn);
        else this.#unsaved.add(id);
      }
      from = rows[ROWS_AT_ONCE]?.id;
    }
  }

  /** 0: the handler has had nothing of the space in this round. */
  of(space: string): number {
    return this.#csns.get(space) ?? 0;
  }

  spaces(): string[] {
    return [...this.#csns.keys()];
  }

  set(space: string, csn: number): void {
    this.#csns.set(space, csn);
    this.#unsaved.add(space);
  }

  nextRound(round: Omit<RoundRow, 'id' | 'number' | 'isBegun'>): void {
    for (const space of this.#csns.keys()) this.#unsaved.add(space);
    this.#csns.clear();
    this.round = { ...round, id: ROUND_ID, number: (this.round?.number ?? 0) + 1, isBegun: false };
    this.#isRoundSaved = false;
  }

  roundBegun(): void {
    this.round &&= { ...this.round, isBegun: true };
    this.#isRoundSaved = false;
  }

  get isRoundSaved(): boolean {
    return this.#isRoundSaved;
  }

  /** Calls `done` when all is saved, or an update was rejected. */
  save(done: () => void): void {
    if (this.#waiting !== undefined) return void this.#waiting.push(done);
    this.#waiting = [done];
    this.#saveSome();
  }

  get isSaving(): boolean {
    return this.#waiting !== undefined;
  }

  #saveSome(): void {
    const { round } = this;
    const isToSave = this.#unsaved.size > 0 || !this.#isRoundSaved;
    if (round === undefined || !isToSave || !this.#lease.isHeld) return this.#saved();
    const cursors: (readonly [string, number])[] = [];
    for (const space of this.#unsaved) {
      this.#unsaved.delete(space);
      if (cursors.push([space, this.of(space)]) === ROWS_AT_ONCE) break;
    }
    const { ticket } = this.#lease;
    this.#space.call('oxbowSaveCursors', { ticket, round, cursors }, (outcome) => {
      if (outcome.kind === 'rejected') {
        for (const [space] of cursors) this.#unsaved.add(space);
        if (outcome.code !== LOCK_LOST) this.#space.report(this.#space.refused(outcome.code));
        return this.#saved();
      }
      this.#isRoundSaved = this.round === round;
      // Under steady load there is always more. That waits for the next call.
      if (cursors.length === ROWS_AT_ONCE || !this.#isRoundSaved) this.#saveSome();
      else this.#saved();
    });
  }

  #saved(): void {
    const waiting = this.#waiting ?? [];
    this.#waiting = undefined;
    for (const done of waiting) done();
  }
}
