/**
 * What a written change leaves for later: its tombstones, and the rows that the database refuses.
 * The feed's cursor moves on, so they are stored in the change's transaction, as rows of `failure`:
 *
 * - `gone` has all tombstones of a space, as JSON in its message.
 * - `bound` has their destinations.
 * - `gap` has the last commit of a space that was trimmed before the mirror had read it.
 * - `moved` tells the operator of a row that is hidden, or whose new space is refused.
 * - `left` has all refused rows of a space as JSON, and `repair` tells the operator of one.
 * - `held` has the rows that wait in a space that has gone back.
 */
import { keyText, keyValue } from '../../../model/index.js';
import { OxbowError, type KeyText } from '../../../protocol/index.js';
import type { FeedControl } from '../../backend/feed/delivery.js';
import { PassingRefusal, Refusal, REFUSED, rowNameOf, textOf, type RowName } from './rows/changes.js';
import { rowsOf, type Queries } from '../base/database.js';
import type { RefusedWrite } from './rows/evidence.js';
import { ACCEPTED, gapOf, rowsKept } from './rows/kept-rows.js';
import { isInPattern } from '../base/options.js';
import { LOOK_MS, requestSql, type Run } from '../base/run.js';
import { CONFIRMED, KEPT, noteFailures, UNCHECKED } from '../base/status.js';
import type { LeftOut } from './sql/sifting.js';
import { Tombstones, type Expected, type Tombstone } from './rows/tombstones.js';

/** A retry reads the whole space, so the pauses of a large one grow beyond those of the feed. */
const REPAIR_PAUSE_MS = { min: 1_000, usual: 30_000, perRow: 30, max: 3_600_000 };
/** Of the rows that one change leaves out, so many are reported. The status has all. */
const REPORTS_MAX = 10;
/** A new space may be listed a little after the commit that has created it. */
const LISTING_MS = 5_000;
const CURE = 'It stays in its old space until that one is copied, so look at the other failures';

type StoredRow = readonly [table: string, key: KeyText, isPut?: boolean, isEdit?: boolean];

interface Outcome {
  /** The deletions that must wait. */
  readonly waiting: readonly RowName[];
  /** Undefined if the change has had all rows of the space. */
  readonly written: readonly RowName[] | undefined;
  readonly left: readonly (LeftOut & RefusedWrite)[];
}

/** The refused rows of a space. */
interface Repair {
  /** By `textOf`. */
  readonly rows: ReadonlyMap<string, RefusedWrite>;
  readonly since: number;
  readonly triedAt: number;
  readonly pauseMs: number;
}

export class DeferredWrites {
  readonly tombstones: Tombstones;
  readonly #gaps = new Map<string, number>();
  /** The spaces in the tables that the same server no longer listed when the round began. */
  readonly #unlisted: string[] = [];
  readonly #run: Run;
  readonly #feed: FeedControl;
  /** The spaces with rows that were left out. */
  readonly #repairs = new Map<string, Repair>();
  /** When all rows of each space were last written. */
  readonly #comparedAt = new Map<string, number>();
  /** The messages of the rows `moved`. */
  #told: string | undefined;
  /** The spaces whose hidden rows an earlier holder of the lock, or round, has reported. */
  readonly #reported = new Set<string>();
  #lookedAt = -Infinity;
  #hasAskedForRound = false;

  constructor(run: Run, feed: FeedControl) {
    this.#run = run;
    this.#feed = feed;
    this.tombstones = new Tombstones(
      feed, ({ space, csn }) => !feed.isListed(space) || csn <= (this.#gaps.get(space) ?? -1));
  }

  /** With a narrow token, there may be spaces that the mirror has never heard of. */
  get seesAllSpaces(): boolean {
    const feed = this.#feed;
    return !feed.isPartial()
      && [...feed.unlisted(), ...this.#unlisted].every((space) => feed.isListed(space));
  }

  async noteGap(space: string, history: string, csn: number): Promise<void> {
    const { database } = this.#run;
    if (csn <= (this.#gaps.get(space) ?? 0)) return;
    await noteFailures(database, database.schema, [gapOf(space, history, csn)]);
    this.#gaps.set(space, csn);
  }

  /** Takes over from the last holder of the lock, or from the last round. */
  async load(): Promise<this> {
    const { database, options, home: { clock } } = this.#run;
    const found = await rowsOf<{ direction: string; space: string; json: string }>(database, `
      select direction, space, message as json from ${database.schema}.failure
      where direction in ('gone', 'left', 'held')
      -- Version 0.6 has stored no list of its refused rows.
      union all select 'left', space, json_agg(json_build_array(tab, key, true))::text from ${database.schema}.failure
      where direction = 'repair' and key ~ '^[ -~]'
        and space not in (select space from ${database.schema}.failure where direction = 'left') group by space
      order by direction desc`);
    for (const { direction, space, json } of found) {
      // reason: `store` or `hold` has written this.
      const rows = (JSON.parse(json) as StoredRow[]).flatMap((stored) => {
        const [name, key, isPut = false, isEdit = true] = stored;
        const table = options.write?.[name];
        return table ? { ...rowNameOf({ name, table, space }, keyValue(key)), isPut, isEdit } : [];
      });
      if (direction === 'left') this.#retry(space, rows, REPAIR_PAUSE_MS.min);
      else if (direction === 'held') this.tombstones.keepClaims(space, rows.map(({ id }) => id));
      else for (const row of rows) this.tombstones.add(space, row, clock.now());
    }
    for (const one of this.tombstones.all()) one.isStored = true;
    await this.#loadDestinations();
    return this;
  }

  async #loadDestinations(): Promise<void> {
    const { database, database: { schema } } = this.#run;
    const found = await rowsOf<{ direction: string; space: string; message: string }>(database, `
      select direction, space, message from ${schema}.failure
      where direction in ('bound', 'gap', 'moved') or direction = 'write' and code = $1
        and space not in (select space from ${schema}.failure where direction = 'doubt')`, [KEPT]);
    for (const { direction, space, message } of found) {
      if (direction === 'write') this.#unlisted.push(space);
      if (direction === 'gap') this.#gaps.set(space, Number(message));
      if (direction === 'moved') this.#reported.add(space);
      for (const [to, ids, csns] of direction === 'bound' ? expectedIn(message) : []) {
        ids.forEach((id, at) => this.tombstones.expect(id, { space: to, csn: csns?.[at] ?? 0 }));
      }
    }
  }

  /** Commits have other numbers in another history. */
  async forgetOtherGaps(db: Queries, history: string): Promise<void> {
    await db.query(`delete from ${this.#run.database.schema}.failure where direction = 'gap' and key <> $1`, [history]);
  }

  /**
   * Call this before `load`. Hidden rows whose deletion is confirmed lose their destinations, so
   * whichever backend goes on finds ordinary tombstones.
   */
  async releaseConfirmed(db: Queries): Promise<void> {
    const { schema } = this.#run.database;
    const found = await rowsOf<{ space: string; json: string; confirmed: string | null }>(db, `
      with confirmed as (delete from ${schema}.failure where direction = 'moved' and code = $1 returning space)
      delete from ${schema}.failure where direction = 'bound' and exists (table confirmed)
      returning space, message as json, case when space in (table confirmed) then message end as confirmed`, [CONFIRMED]);
    const released = new Set(found.flatMap(({ confirmed }) => expectedIn(confirmed ?? '[]')).flatMap(([, ids]) => ids));
    for (const { space, json } of found) {
      const rest = expectedIn(json).map(([to, ids, csns]): Expected => {
        const stays = (_: unknown, at: number): boolean => !released.has(ids[at] ?? '');
        return [to, ids.filter(stays), csns?.filter(stays) ?? []];
      });
      await noteFailures(db, schema, listOf('bound', space, rest.filter(([, ids]) => ids.length > 0)));
    }
  }

  /** The rows of the space that the database has refused, by `textOf`. */
  leftIn(space: string): Repair['rows'] {
    return this.#repairs.get(space)?.rows ?? new Map();
  }

  async store(db: Queries, space: string, outcome: Outcome): Promise<void> {
    const [{ schema }, { waiting, written, left }] = [this.#run.database, outcome];
    const names = this.#repairs.has(space) ? written ?? [] : [];
    await db.query(`
      delete from ${schema}.failure where direction in ('gone', 'bound', 'left', 'held', 'repair') and space = $1
        and (direction <> 'repair' or $2 or (tab, key) in (select * from unnest($3::text[], $4::text[])))`,
    [space, written === undefined, names.map(({ table }) => table), names.map(({ key }) => String(key).replaceAll('\0', '\\0'))]);
    const reported = new Set(this.#toReport(space, outcome));
    await noteFailures(db, schema, [
      ...listOf('gone', space, waiting.map(storedOf)),
      ...listOf('bound', space, this.tombstones.destinationsOf(waiting)),
      ...listOf('left', space, this.#leftAfter(space, outcome).map((row) => [...storedOf(row), row.isPut, row.isEdit])),
      ...left.map(({ table, key, refusal }) => ({
        direction: 'repair', space, table, key: String(key),
        code: reported.has(refusal) ? REFUSED : UNCHECKED, message: refusal.message,
      })),
    ]);
  }

  /** Some of these rows may have moved to the held space, so their old spaces must keep them. */
  async hold(db: Queries, space: string, rows: readonly RowName[]): Promise<void> {
    await noteFailures(db, this.#run.database.schema, listOf('held', space, rows.map(storedOf)));
    this.tombstones.keepClaims(space, rows.map(({ id }) => id));
    const repair = this.#repairs.get(space);
    const triedAt = this.#run.home.clock.now();
    if (repair) this.#repairs.set(space, { ...repair, triedAt, pauseMs: REPAIR_PAUSE_MS.max });
  }

  /** Call this when the transaction of `store` has committed. `size` counts the change's rows. */
  stored(space: string, outcome: Outcome, size: number): void {
    const { home } = this.#run;
    const { min, usual, perRow, max } = REPAIR_PAUSE_MS;
    for (const { message, cause } of this.#toReport(space, outcome).slice(0, REPORTS_MAX)) {
      home.report(new OxbowError(REFUSED, `${message} The space's other rows are copied.`, { cause }));
    }
    const [before, rows] = [this.#repairs.get(space), this.#leftAfter(space, outcome)];
    if (outcome.written === undefined) {
      this.#comparedAt.set(space, home.clock.now());
      const longest = Math.min(max, Math.max(usual, size * perRow));
      this.#retry(space, rows, before ? Math.min(longest, 2 * before.pauseMs) : min);
    } else if (outcome.left.length > 0 || rows.length !== (before?.rows.size ?? 0)) {
      this.#retry(space, rows, min);
    }
  }

  /** At first, a row may only be waiting for another space of the same round. */
  #toReport(space: string, { written, left }: Outcome): Refusal[] {
    if (written === undefined && !this.#repairs.has(space)) return [];
    return left.map(({ refusal }) => refusal).filter((one) => !(one instanceof PassingRefusal));
  }

  #leftAfter(space: string, { written, left }: Outcome): RefusedWrite[] {
    const rows = new Map(written === undefined ? [] : this.leftIn(space));
    for (const name of rows.size > 0 ? written ?? [] : []) rows.delete(textOf(name));
    return [...rows.values(), ...left];
  }

  #retry(space: string, left: readonly RefusedWrite[], pauseMs: number): void {
    this.tombstones.keepClaims(space, left.filter(({ isPut }) => isPut).map(({ id }) => id));
    if (left.length === 0) return void this.#repairs.delete(space);
    const triedAt = this.#run.home.clock.now();
    const since = this.#repairs.get(space)?.since ?? triedAt;
    const rows = new Map(left.map((row) => [textOf(row), row]));
    this.#repairs.set(space, { rows, since, triedAt, pauseMs });
  }

  wasCompared(space: string): boolean {
    return this.#comparedAt.has(space);
  }

  /** Whether it is time to try the refused rows of the space again. */
  isRetryDue(space: string): boolean {
    const { triedAt = 0, pauseMs = Infinity } = this.#repairs.get(space) ?? {};
    return Math.abs(this.#run.home.clock.now() - triedAt) >= pauseMs;
  }

  /** Asks the feed for the spaces that can go on. Returns how long the oldest row has waited. */
  async step(isRefused: (space: string) => boolean): Promise<number> {
    const { database, home: { clock } } = this.#run;
    const now = clock.now();
    if (Math.abs(now - this.#lookedAt) >= LOOK_MS && !this.#hasAskedForRound) {
      this.#lookedAt = now;
      // A confirmation takes effect when a round begins.
      const { rows } = await database.query(`${requestSql(database, 'round')} and exists (
        select from ${database.schema}.failure
        where direction in ('doubt', 'write', 'moved') and code = $1 and message <> $2) returning 1`,
      [CONFIRMED, ACCEPTED]);
      this.#hasAskedForRound = rows.length > 0;
    }
    for (const space of this.#repairs.keys()) {
      if (this.isRetryDue(space)) this.#feed.deliver(space, 'rows');
    }
    this.tombstones.advance();
    const all = this.tombstones.all();
    const due = new Set(all.filter((one) => one.isSafeToDelete).map(({ space }) => space));
    for (const space of due) this.#feed.deliver(space, 'commits');
    const hidden = this.tombstones.hidden();
    this.#lookAgainAt(all.filter(({ id }) => hidden.has(id)), now);
    await this.#tellMoved(all.filter(({ hasPassed }) => !hasPassed), hidden, isRefused);
    return [...all, ...this.#repairs.values()]
      .reduce((ageMs, { since }) => Math.max(ageMs, now - since), 0);
  }

  /**
   * A row that may be hidden may just as well have arrived in a space that the mirror copies. Its
   * tombstone stays until all rows of the old space show that the row has been taken over.
   */
  #lookAgainAt(tombstones: readonly Tombstone[], now: number): void {
    const { min, max } = REPAIR_PAUSE_MS;
    const due = tombstones.filter(({ space, since }) => {
      const lookedAt = Math.max(since, this.#comparedAt.get(space) ?? since);
      return Math.abs(now - lookedAt) >= Math.min(max, min + lookedAt - since);
    });
    for (const space of new Set(due.map((one) => one.space))) this.#feed.deliver(space, 'rows');
  }

  /** Names one such row for each space. */
  async #tellMoved(
    tombstones: readonly Tombstone[], hidden: ReadonlyMap<string, string>,
    isRefused: (space: string) => boolean,
  ): Promise<void> {
    const { database, options, home } = this.#run;
    const [refusals, kept] = [new Map<string, Refusal>(), new Map<string, OxbowError>()];
    for (const tombstone of tombstones) {
      const { space, table: name, key, id, since, isStored } = tombstone;
      // A confirmation releases only the stored rows, so it must not be offered for any others.
      const isDue = this.#reported.has(space)
        || (isStored === true && home.clock.now() - since >= LISTING_MS);
      if (hidden.has(id) && isDue && !kept.has(space)) {
        kept.set(space, this.#errorOfHidden(tombstone, hidden.get(id) ?? ''));
      }
      const [to = '', table] = [this.tombstones.claimantOf(tombstone), options.write?.[name]];
      const isStuck = isRefused(to) || this.#repairs.has(to);
      if (!isStuck || refusals.has(space) || table === undefined) continue;
      refusals.set(space, new Refusal({ name, table, space }, key, `it has moved to '${to}'`, CURE));
    }
    for (const space of this.#reported) if (!kept.has(space)) this.#reported.delete(space);
    const told = [...refusals.values(), ...kept.values()].map(({ message }) => message).join();
    if (told === this.#told || this.#hasAskedForRound) return;
    await database.transaction('own', async (db) => {
      // An operator may be confirming a failure right now, so those that still hold stay in place.
      await db.query(`
        delete from ${database.schema}.failure where direction = 'moved' and code <> $1 and (code <> $2 or space <> all ($3))`,
      [CONFIRMED, KEPT, [...kept.keys()]]);
      const failures = [...refusals].map(([space, { table, key, message }]) =>
        ({ direction: 'moved', space, table, key, code: REFUSED, message }));
      for (const [space, { code, message }] of kept) {
        failures.push({ direction: 'moved', space, table: '', key: '', code, message });
      }
      await noteFailures(db, database.schema, failures);
    });
    for (const error of [...kept.values()].slice(0, REPORTS_MAX)) home.report(error);
    this.#told = told;
  }

  #errorOfHidden({ space, table, key }: Tombstone, destination: string): OxbowError {
    const { database: { schema }, options } = this.#run;
    const some = `some have left it, such as ${JSON.stringify(String(key))} of '${table}'`;
    const keeping = `To keep one for good, set its ${options.write?.[table]?.spaceColumn} to null`;
    if (destination === '' || this.#feed.isListed(destination)) {
      return rowsKept(schema, space, `${some}. The commit that shows whether they were deleted or moved is trimmed, is in a space that the backend's token cannot read, or was made before a change to the mirror's \`write\` or \`spaces\``, keeping);
    }
    const moved = `${some}. They may have moved to '${destination}'`;
    return isInPattern(options.spaces, destination)
      ? rowsKept(schema, space, `${moved}, to which the backend's token lacks the right`)
      : rowsKept(schema, space, `${moved}, which is not one of the mirror's \`spaces\``, keeping);
  }
}

// reason: `store` has written this.
const expectedIn = (json: string): Expected[] => JSON.parse(json) as Expected[];

const storedOf = ({ table, key }: RowName) => [table, keyText(key)];

const listOf = (direction: string, space: string, items: readonly unknown[]) => (items.length === 0
  ? [] : [{ direction, space, table: '', key: '', code: UNCHECKED, message: JSON.stringify(items) }]);
