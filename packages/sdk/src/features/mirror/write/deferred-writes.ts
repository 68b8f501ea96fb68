/**
 * What a written change leaves for later: its tombstones, and the rows that the database refuses.
 * The feed's cursor moves on, so they are stored in the change's transaction, as rows of `failure`:
 *
 * - `gone` has all tombstones of a space, as JSON in its message.
 * - `bound` has their destinations. It outlasts a round, which could not find them again.
 * - `moved` tells the operator of a row whose new space is refused or hidden.
 * - `left` has all refused rows of a space as JSON, and `repair` tells the operator of one.
 * - `held` has the rows that wait in a space that has gone back.
 */
import { keyText, keyValue } from '../../../model/index.js';
import { OxbowError, type KeyText } from '../../../protocol/index.js';
import type { FeedControl } from '../../backend/feed/delivery.js';
import { Refusal, REFUSED, rowNameOf, textOf, type RowName } from './changes.js';
import { rowsOf, type Queries } from '../base/database.js';
import { KEPT, rowsKept } from './kept-rows.js';
import { isInPattern } from '../base/options.js';
import { LOOK_MS, requestSql, type Run } from '../base/run.js';
import { CONFIRMED, noteFailures, UNCHECKED } from '../base/status.js';
import type { LeftOut } from './sql/sifting.js';
import { ANYWHERE, Tombstones, type Tombstone } from './tombstones.js';

/** A retry reads the whole space, so the pauses of a large one grow beyond those of the feed. */
const REPAIR_PAUSE_MS = { min: 1_000, usual: 30_000, perRow: 30, max: 3_600_000 };
/** Of the rows that one change leaves out, so many are reported. The status has all. */
const REPORTS_MAX = 10;
/** A new space may be listed a little after the commit that has created it. */
const LISTING_MS = 5_000;
const CURE = 'It stays in its old space until that one is copied, so look at the other failures';

interface Outcome {
  /** The deletions that must wait. */
  readonly waiting: readonly RowName[];
  /** Undefined if the change has had all rows of the space. */
  readonly written: readonly RowName[] | undefined;
  readonly left: readonly LeftOut[];
}

/** The refused rows of a space. */
interface Repair {
  /** By `textOf`. */
  readonly rows: ReadonlyMap<string, Omit<LeftOut, 'refusal'>>;
  readonly since: number;
  readonly triedAt: number;
  readonly pauseMs: number;
}

export class DeferredWrites {
  readonly tombstones: Tombstones;
  /** The spaces whose last change was refused. */
  readonly refused = new Set<string>();
  /** The spaces whose deletions were confirmed when the round began, until they are written. */
  readonly confirmed = new Set<string>();
  /** The spaces in the tables that the same server no longer listed when the round began. */
  readonly #unlisted: string[] = [];
  readonly #run: Run;
  readonly #feed: FeedControl;
  /** The spaces with rows that were left out. */
  readonly #repairs = new Map<string, Repair>();
  /** When all rows of each space were last written. */
  readonly #comparedAt = new Map<string, number>();
  /** The messages of the rows `moved`. */
  #told = '';
  #lookedAt = -Infinity;
  #hasAskedForRound = false;

  constructor(run: Run, feed: FeedControl) {
    this.#run = run;
    this.#feed = feed;
    this.tombstones = new Tombstones(feed, (destination) => this.#hiddenAt(destination));
  }

  /** With a narrow token, there may be spaces that the mirror has never heard of. */
  #hiddenAt(destination: string): string | undefined {
    const feed = this.#feed;
    if (destination !== ANYWHERE) return feed.isListed(destination) ? undefined : destination;
    return [...feed.unlisted(), ...this.#unlisted].find((space) => !feed.isListed(space))
      ?? (feed.isPartial() ? this.#run.options.spaces : undefined);
  }

  /** Takes over from the last holder of the lock, or from the last round. */
  async load(): Promise<this> {
    const { database, options, home: { clock } } = this.#run;
    const found = await rowsOf<{ direction: string; space: string; json: string }>(database, `
      with untold as (delete from ${database.schema}.failure where direction = 'moved' and code <> $1)
      select direction, space, message as json from ${database.schema}.failure
      where direction in ('gone', 'left', 'held')
      -- Version 0.6 has stored no list of its refused rows.
      union all select 'left', space, json_agg(json_build_array(tab, key, true))::text from ${database.schema}.failure
      where direction = 'repair' and key ~ '^[ -~]'
        and space not in (select space from ${database.schema}.failure where direction = 'left') group by space
      order by direction desc`, [CONFIRMED]);
    for (const { direction, space, json } of found) {
      // reason: `store` or `hold` has written this.
      const rows = (JSON.parse(json) as [string, KeyText, boolean?][]).flatMap((stored) => {
        const [name, key, isPut = false] = stored;
        const table = options.write?.[name];
        return table ? { ...rowNameOf({ name, table, space }, keyValue(key)), isPut } : [];
      });
      if (direction === 'left') this.#retry(space, rows, REPAIR_PAUSE_MS.min);
      else if (direction === 'held') this.tombstones.keepClaims(space, rows.map(({ id }) => id));
      else for (const row of rows) this.tombstones.add(space, row, clock.now());
    }
    await this.#loadDestinations();
    return this;
  }

  async #loadDestinations(): Promise<void> {
    const { database, database: { schema } } = this.#run;
    const found = await rowsOf<{ space: string; json: string | null }>(database, `
      select space, case direction when 'bound' then message end as json from ${schema}.failure
      where direction = 'bound' or direction = 'write' and code = $1
        and space not in (select space from ${schema}.failure where direction = 'doubt')`, [KEPT]);
    for (const { space, json } of found) {
      if (json === null) this.#unlisted.push(space);
      // reason: `store` has written this.
      const destinations = JSON.parse(json ?? '[]') as [string, string[]][];
      for (const [destination, ids] of destinations) this.tombstones.expect(destination, ids);
    }
  }

  /** A round gives all rows of each space, which shows again what is gone. */
  async clear(db: Queries): Promise<void> {
    const { schema } = this.#run.database;
    const found = await rowsOf<{ space: string }>(db, `
      with confirmed as (select space from ${schema}.failure where code = $1), cleared as (
        delete from ${schema}.failure
        where direction in ('gone', 'moved') or direction = 'bound' and space in (table confirmed)
      ) table confirmed`, [CONFIRMED]);
    for (const { space } of found) this.confirmed.add(space);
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
    const code = this.#isToReport(space, outcome) ? REFUSED : UNCHECKED;
    await noteFailures(db, schema, [
      ...listOf('gone', space, waiting.map(storedOf)),
      ...listOf('bound', space, this.tombstones.destinationsOf(waiting)),
      ...listOf('left', space, this.#leftAfter(space, outcome).map((row) => [...storedOf(row), row.isPut])),
      ...left.map(({ table, key, refusal: { message } }) =>
        ({ direction: 'repair', space, table, key: String(key), code, message })),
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
    const reported = this.#isToReport(space, outcome) ? outcome.left.slice(0, REPORTS_MAX) : [];
    for (const { refusal: { message, cause } } of reported) {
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
  #isToReport(space: string, { written }: Outcome): boolean {
    return written !== undefined || this.#repairs.has(space);
  }

  #leftAfter(space: string, { written, left }: Outcome): Omit<LeftOut, 'refusal'>[] {
    const rows = new Map(written === undefined ? [] : this.leftIn(space));
    for (const name of rows.size > 0 ? written ?? [] : []) rows.delete(textOf(name));
    return [...rows.values(), ...left];
  }

  #retry(space: string, left: readonly Omit<LeftOut, 'refusal'>[], pauseMs: number): void {
    this.tombstones.keepClaims(space, left.filter(({ isPut }) => isPut).map(({ id }) => id));
    if (left.length === 0) return void this.#repairs.delete(space);
    const triedAt = this.#run.home.clock.now();
    const since = this.#repairs.get(space)?.since ?? triedAt;
    const rows = new Map(left.map((row) => [textOf(row), row]));
    this.#repairs.set(space, { rows, since, triedAt, pauseMs });
  }

  /** Whether it is time to try the refused rows of the space again. */
  isRetryDue(space: string): boolean {
    const { triedAt = 0, pauseMs = Infinity } = this.#repairs.get(space) ?? {};
    return Math.abs(this.#run.home.clock.now() - triedAt) >= pauseMs;
  }

  /** Asks the feed for the spaces that can go on. Returns how long the oldest row has waited. */
  async step(): Promise<number> {
    const { database, home: { clock } } = this.#run;
    const now = clock.now();
    if (Math.abs(now - this.#lookedAt) >= LOOK_MS && !this.#hasAskedForRound) {
      this.#lookedAt = now;
      // A confirmation takes effect when a round begins.
      const { rows } = await database.query(`${requestSql(database, 'round')} and exists (
        select from ${database.schema}.failure
        where direction in ('doubt', 'write', 'moved') and code = $1 and space <> all ($2)) returning 1`,
      [CONFIRMED, [...this.confirmed]]);
      this.#hasAskedForRound = rows.length > 0;
    }
    for (const space of this.#repairs.keys()) {
      if (this.isRetryDue(space)) this.#feed.deliver(space, 'rows');
    }
    this.tombstones.advance();
    const all = this.tombstones.all();
    const ripe = new Set(all.filter(({ isSafeToDelete }) => isSafeToDelete).map(({ space }) => space));
    for (const space of ripe) this.#feed.deliver(space, 'commits');
    const hidden = this.tombstones.hidden();
    this.#lookAgainAt(all.filter(({ id }) => hidden.has(id)), now);
    await this.#tellMoved(all, hidden);
    return [...all, ...this.#repairs.values()]
      .reduce((ageMs, { since }) => Math.max(ageMs, now - since), 0);
  }

  /**
   * A row that may be hidden may just as well have arrived in a space that the mirror copies. Its
   * tombstone never ripens, but all rows of the old space show that the row has been taken over.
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
  ): Promise<void> {
    const { database, options, home } = this.#run;
    const [refusals, kept] = [new Map<string, Refusal>(), new Map<string, OxbowError>()];
    for (const tombstone of tombstones) {
      const { space, table: name, key, id, since } = tombstone;
      if (hidden.has(id) && !kept.has(space) && home.clock.now() - since >= LISTING_MS) {
        const why = isInPattern(options.spaces, hidden.get(id) ?? '')
          ? "to which the backend's token lacks the right" : "which is not one of the mirror's `spaces`";
        kept.set(space, rowsKept(
          database.schema, space, `some have left it. They may have moved to '${hidden.get(id)}', ${why}`));
      }
      const [to = '', table] = [this.tombstones.claimantOf(tombstone), options.write?.[name]];
      const isRefused = this.refused.has(to) || this.#repairs.has(to);
      if (!isRefused || refusals.has(space) || table === undefined) continue;
      refusals.set(space, new Refusal({ name, table, space }, key, `it has moved to '${to}'`, CURE));
    }
    const told = [...refusals.values(), ...kept.values()].map(({ message }) => message).join();
    if (told === this.#told || this.#hasAskedForRound) return;
    await database.transaction('own', async (db) => {
      await db.query(`delete from ${database.schema}.failure where direction = 'moved'`);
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
}

const storedOf = ({ table, key }: RowName) => [table, keyText(key)];

const listOf = (direction: string, space: string, items: readonly unknown[]) => (items.length === 0
  ? [] : [{ direction, space, table: '', key: '', code: UNCHECKED, message: JSON.stringify(items) }]);
