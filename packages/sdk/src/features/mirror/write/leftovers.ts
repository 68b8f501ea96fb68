/**
 * What a written change leaves for later: its tombstones, and the rows that a repair has left out.
 * The feed's cursor moves on, so they are stored in the change's transaction, as rows of `failure`:
 *
 * - `gone` has all tombstones of a space, as JSON in its message.
 * - `bound` has their destinations. It outlasts a round, which could not find them again.
 * - `moved` tells the operator of a row whose new space is refused or hidden.
 * - `repair` is a row that was left out.
 */
import { keyText, keyValue } from '../../../model/index.js';
import { OxbowError, type KeyText } from '../../../protocol/index.js';
import type { FeedControl } from '../../backend/feed/delivery.js';
import { Refusal, REFUSED, rowNameOf, type RowName } from './changes.js';
import { rowsOf, type Queries } from '../base/database.js';
import { CONFIRMED, KEPT, rowsKept } from './kept-rows.js';
import { requestSql, type Run } from '../base/run.js';
import { noteFailures, UNCHECKED } from '../base/status.js';
import { ANYWHERE, Tombstones, type Tombstone } from './tombstones.js';

/** A repair reads the whole space, so its pauses grow far beyond those of the feed. */
const REPAIR_PAUSE_MS = { min: 1_000, factor: 4, max: 3_600_000 };
/** Of the rows that one repair leaves out, so many are reported. The status has all. */
const REPORTS_MAX = 10;
/** A new space may be listed a little after the commit that has created it. */
const LISTING_MS = 5_000;
const CURE = 'It stays in its old space until that one is copied, so look at the other failures';

interface Outcome {
  /** The deletions that must wait. */
  readonly waiting: readonly RowName[];
  /** Undefined if the change has had all rows of the space. */
  readonly written: readonly RowName[] | undefined;
  /** The rows that a repair has left out. */
  readonly left: readonly Refusal[];
}

export class Leftovers {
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
  readonly #repairs = new Map<string, { readonly count: number; readonly at: number }>();
  /** When all rows of each space were last written. */
  readonly #comparedAt = new Map<string, number>();
  /** The messages of the rows `moved`. */
  #told = '';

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

  /** Takes over from the last holder of the lock. */
  async load(): Promise<this> {
    const { database, options, home: { clock } } = this.#run;
    const found = await rowsOf<{ space: string; keys: string | null }>(database, `
      with untold as (delete from ${database.schema}.failure where direction = 'moved')
      select distinct space, case direction when 'gone' then message end as keys
      from ${database.schema}.failure where direction in ('gone', 'repair')`);
    for (const { space, keys } of found) {
      if (keys === null) this.#repairs.set(space, { count: 1, at: clock.now() });
      // reason: `store` has written this.
      for (const [name, key] of JSON.parse(keys ?? '[]') as [string, KeyText][]) {
        const table = options.write?.[name];
        if (table === undefined) continue;
        this.tombstones.add(space, rowNameOf({ name, table, space }, keyValue(key)), clock.now());
      }
    }
    await this.loadDestinations();
    // A confirmation takes effect when a round begins, and the last one was cut short.
    await database.query(`${requestSql(database, 'write')}
      and exists (select from ${database.schema}.failure where code = $1)`, [CONFIRMED]);
    return this;
  }

  async loadDestinations(): Promise<void> {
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

  async store(db: Queries, space: string, { waiting, written, left }: Outcome): Promise<void> {
    const { schema } = this.#run.database;
    const names = this.#repairs.has(space) ? written ?? [] : [];
    await db.query(`
      delete from ${schema}.failure where direction in ('gone', 'bound', 'repair') and space = $1
        and (direction <> 'repair' or $2 or (tab, key) in (select * from unnest($3::text[], $4::text[])))`,
    [space, written === undefined, names.map(({ table }) => table), names.map(({ key }) => String(key).replaceAll('\0', '\\0'))]);
    const keys = JSON.stringify(waiting.map(({ table, key }) => [table, keyText(key)]));
    const lists = { gone: keys, bound: JSON.stringify(this.tombstones.destinationsOf(waiting)) };
    // At first, a row may only be waiting for another space of the same round.
    const code = this.#repairs.has(space) ? REFUSED : UNCHECKED;
    await noteFailures(db, schema, [
      ...(waiting.length === 0 ? [] : Object.entries(lists))
        .map(([direction, message]) => ({ direction, space, table: '', key: '', code: UNCHECKED, message })),
      ...left.map(({ table, key, message }) => ({ direction: 'repair', space, table, key, code, message })),
    ]);
  }

  /** Call this when all rows of the space are written, except for those in `left`. */
  repaired(space: string, left: readonly Refusal[]): void {
    const { home } = this.#run;
    const count = this.#repairs.get(space)?.count ?? 0;
    this.#comparedAt.set(space, home.clock.now());
    if (left.length === 0) return void this.#repairs.delete(space);
    this.#repairs.set(space, { count: count + 1, at: home.clock.now() });
    for (const { message, cause } of count === 0 ? [] : left.slice(0, REPORTS_MAX)) {
      home.report(new OxbowError(REFUSED, `${message} The space's other rows are copied.`, { cause }));
    }
  }

  /** Asks the feed for the spaces that can go on. Returns the age of the oldest tombstone. */
  async step(): Promise<number> {
    const now = this.#run.home.clock.now();
    const { min, factor, max } = REPAIR_PAUSE_MS;
    for (const [space, { count, at }] of this.#repairs) {
      const pauseMs = Math.min(max, min * factor ** (count - 1));
      if (Math.abs(now - at) >= pauseMs) this.#feed.deliver(space, 'rows');
    }
    this.tombstones.advance();
    const all = this.tombstones.all();
    const ripe = new Set(all.filter(({ isRipe }) => isRipe).map(({ space }) => space));
    for (const space of ripe) this.#feed.deliver(space, 'commits');
    const hidden = this.tombstones.hidden();
    this.#lookAgainAt(all.filter(({ id }) => hidden.has(id)), now);
    await this.#tellMoved(all, hidden);
    return all.reduce((ageMs, { since }) => Math.max(ageMs, now - since), 0);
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
        kept.set(space, rowsKept(
          database.schema, space, `some have left it. They may have moved to '${hidden.get(id)}', to which the backend's token lacks the right`));
      }
      const [to = '', table] = [this.tombstones.claimantOf(tombstone), options.write?.[name]];
      if (!this.refused.has(to) || refusals.has(space) || table === undefined) continue;
      refusals.set(space, new Refusal({ name, table, space }, key, `it has moved to '${to}'`, CURE));
    }
    const told = [...refusals.values(), ...kept.values()].map(({ message }) => message).join();
    if (told === this.#told) return;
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
