/**
 * Finds the rows that differ although they have no note, and notes them. This makes the first copy,
 * and repairs what went past the triggers. It writes only notes, and a needless note does no harm.
 * So it needs no common snapshot of both sides, and runs beside the `Carrier`.
 *
 * A space has no index in the database, so reading one would scan the whole table. The *plan* scans
 * each table once, and stores its keys by space. The next holder of the lock goes on from there.
 */
import type { Replica } from '../../api/replica.js';
import { throwIfAborted } from '../../host/closing.js';
import {
  keyText, modelLimits, sameValue, type AppDefinition, type Key,
} from '../../model/index.js';
import { OxbowError, type Row, type SpaceId } from '../../protocol/index.js';
import { rowsOf as rowsOfBase } from '../backend/feed/change.js';
import { SpaceReader, type Read, type ReaderHost } from '../backend/feed/space-reader.js';
import { HeadWatch, type WatchHost } from '../heads/head-watch.js';
import { isMirrorSpace, type Carrier } from './carrier.js';
import { IN_UTC, rowsOf, transaction } from './database.js';
import { keySqlOf, spaceSql } from './install.js';
import { basisOf, called, LOOK_MS, Pauses, type Run } from './run.js';
import { KEYS_AT_ONCE, type Source } from './source.js';
import type { Sources } from './sources.js';

export const COMPARE_EVERY_MS = 86_400_000;
/** A row of `uncompared` with this table says that Oxbow has the space. */
const IN_OXBOW = '';

export interface ComparisonParts {
  readonly run: Run;
  readonly sources: Sources;
  readonly carrier: Carrier;
  readonly replica: Pick<Replica<AppDefinition>, 'spaces'>;
  readonly host: () => ReaderHost & WatchHost;
  readonly signal: AbortSignal;
}

/** The rows that Oxbow has of one table, by the text of their keys. */
type Held = Map<string, { readonly key: Key; readonly row: Row | null }>;

type Noted = readonly [table: string, key: string];

export class Comparison {
  readonly #parts: ComparisonParts;
  /** It tells the server's history, which a restore changes. */
  readonly #watch: HeadWatch;
  readonly #pauses: Pauses;
  #reader: SpaceReader | undefined;
  #lookedAt = -Infinity;
  /** The last space that had its turn. A new plan goes on from there, so that none starves. */
  #after = '';
  #isRoutine = false;

  /** Call `stop` in the end. */
  constructor(parts: ComparisonParts) {
    const { host, run: { home } } = parts;
    this.#parts = parts;
    this.#watch = new HeadWatch({ host, clock: home.clock }, home.id);
    this.#pauses = new Pauses(home.clock);
  }

  stop(): void {
    this.#watch.stop();
    this.#reader?.stop();
  }

  /** Compares one space, if one is left. Returns the pause until the next step. */
  async step(): Promise<number> {
    const { home: { clock }, database: { pool, schema } } = this.#parts.run;
    if (!this.#watch.isListed) return 20;
    if (Math.abs(clock.now() - this.#lookedAt) >= LOOK_MS) await this.#look();
    const next = (where: string): string =>
      `(select space from ${schema}.uncompared where ${where} and space <> all ($2) order by space limit 1)`;
    const [found] = await rowsOf<{ space: string }>(
      pool, `${next('space > $1')} union all ${next('true')} limit 1`, [this.#after, this.#pauses.names()]);
    if (found === undefined) {
      this.#reader?.stop();
      this.#reader = undefined;
      await pool.query(`
        update ${schema}.state set compared = now()
        where direction = 'read' and planned > coalesce(compared, '-infinity')
          and not exists (select from ${schema}.uncompared)`);
      return LOOK_MS;
    }
    const began = clock.now();
    this.#after = found.space;
    await this.#compare(found.space);
    // The routine comparison leaves half of the time to others.
    return this.#isRoutine ? Math.min(clock.now() - began, LOOK_MS) : 0;
  }

  /** Makes a new plan if the basis has changed, or the last comparison is old. */
  async #look(): Promise<void> {
    const { run: { app, options, database, home }, sources, carrier } = this.#parts;
    const { spaces, read, obeysPolicies, compareEveryMs = COMPARE_EVERY_MS } = options;
    const basis = await basisOf(
      database, 'read', [...sources.tables.values()].map(({ table }) => table),
      [this.#watch.history, app.version, spaces, read, obeysPolicies]);
    await sources.refresh(basis);
    const [due] = await rowsOf<{ isRoutine: boolean }>(database.pool, `
      select basis is not distinct from $1 as "isRoutine" from ${database.schema}.state
      where direction = 'read' and (basis is distinct from $1
        or (compared >= planned and now() - compared > $2 * interval '1 ms'))`, [basis, compareEveryMs]);
    if (due !== undefined) {
      this.#isRoutine = due.isRoutine;
      await carrier.flush();
      await this.#plan(basis);
    }
    this.#lookedAt = home.clock.now();
  }

  async #plan(basis: string): Promise<void> {
    const { run: { options, database }, sources, replica, signal } = this.#parts;
    const { schema } = database;
    const inOxbow: string[] = [];
    for (let after: string | undefined, isLast = false; !isLast;) {
      const page = await replica.spaces(options.spaces, { signal, after, limit: 500 });
      inOxbow.push(...page.names);
      [after, isLast] = [page.next, page.next === undefined];
    }
    await transaction(database, 'write', async (db) => {
      await db.query(`${IN_UTC}; set local statement_timeout = 0;
        lock ${schema}.uncompared in exclusive mode; delete from ${schema}.uncompared; savepoint table_begins`);
      for (const [name, { table }] of [...sources.working]) {
        const done = await sources.guard(name, () => db.query(`
          insert into ${schema}.uncompared
          select space, $1, array_agg(key) from (
            select ${spaceSql(table)} as space, ${keySqlOf(table)} as key from ${table.table}
          ) placed where space is not null and key is not null group by space`, [name]));
        await db.query(done === undefined ? 'rollback to table_begins' : 'savepoint table_begins');
      }
      await db.query(`
        insert into ${schema}.uncompared
        select unnest($1::text[]), $2, '{}'::text[] union
        select space, tab, '{}' from ${schema}.failure where direction = 'read' and code = 'mirror-row-invalid'
        on conflict do nothing`, [inOxbow.filter((space) => isMirrorSpace(this.#parts.run, space)), IN_OXBOW]);
      await db.query(`update ${schema}.state set basis = $1, planned = now() where direction = 'read'`, [basis]);
    });
  }

  async #compare(space: string): Promise<void> {
    const { run: { database }, sources } = this.#parts;
    const { pool, schema } = database;
    const planned = await rowsOf<{ tab: string; version: string }>(
      pool, `select tab, xmin::text as version from ${schema}.uncompared where space = $1`, [space]);
    // Without rows in Oxbow, all keys differ, and none has to leave the database.
    const isNew = !planned.some(({ tab }) => tab === IN_OXBOW);
    const held = isNew ? new Map<string, Held>() : await this.#rowsInOxbow(space);
    if (held === undefined) return;
    const notes: Noted[][] = [];
    for (const [name, source] of isNew ? [] : [...sources.working]) {
      const rows: Held = held.get(name) ?? new Map();
      notes.push(await sources.guard(name, () => this.#differing(space, source, rows)) ?? []);
    }
    // A frozen process must not end the space in the plan of a later holder, so name the version.
    await pool.query(`
      with done as (
        delete from ${schema}.uncompared where space = $1 and xmin::text = any ($2) returning tab, keys
      ), noted_again as (
        delete from ${schema}.failure
        where direction = 'read' and space = $1 and code = 'mirror-row-invalid' and exists (select from done)
        returning tab, key
      )
      insert into ${schema}.note (space, tab, key)
      select $1, tab, unnest(keys) from done where $3
      union all select $1, * from unnest($4::text[], $5::text[])
      union all select $1, tab, key from noted_again where length(key) <= ${modelLimits.keyCharsMax}`,
    [
      space, planned.map(({ version }) => version), isNew,
      notes.flat().map(([table]) => table), notes.flat().map(([, key]) => key),
    ]);
  }

  async #differing(space: string, source: Source, held: Held): Promise<Noted[]> {
    const { run: { database }, signal } = this.#parts;
    const { name } = source.shape;
    const places = await rowsOf<{ space: string; key: string }>(database.pool, `
      select space, unnest(keys) as key from ${database.schema}.uncompared
      where space = $1 and tab = $2`, [space, name]);
    const notes: Noted[] = [];
    for (let at = 0; at < places.length;) {
      throwIfAborted(signal);
      const next = places.slice(at, at + KEYS_AT_ONCE);
      for (const loaded of await transaction(database, 'snapshot', (db) => source.load(db, next))) {
        const key = places[at++]?.key ?? '';
        const text = 'row' in loaded ? keyText(loaded.key) : '';
        const isEqual = 'row' in loaded && sameValue(held.get(text)?.row ?? null, loaded.row);
        held.delete(text);
        if (!isEqual) notes.push([name, key]);
      }
    }
    return [...notes, ...[...held.values()].map(({ key }) => source.noteFor(key))];
  }

  /** Undefined: the space cannot be read now, and stays in the plan. */
  async #rowsInOxbow(space: string): Promise<Map<string, Held> | undefined> {
    const { run: { app, home }, host, signal } = this.#parts;
    throwIfAborted(signal);
    const reader = (this.#reader ??= new SpaceReader(host()));
    // reason: the server has listed this space.
    const read = await called<Read>(
      signal, (done) => reader.read(space as SpaceId, undefined, done));
    const rows = read.kind === 'rows' ? rowsOfBase(app, read.base) : undefined;
    if (rows === undefined || typeof rows === 'string') {
      const why = read.kind === 'refused' ? read.code : 'app-outdated';
      this.#pauses.add(space);
      // The server migrates a space by itself when it opens it.
      if (rows !== 'older') {
        home.report(new OxbowError(
          'mirror-space-refused', `The mirror cannot read '${space}' to compare it (${why}), and tries again. Look up that code.`));
      }
      return undefined;
    }
    const tables = new Map<string, Held>();
    for (const { table, key, row } of rows) {
      const held: Held = tables.get(table) ?? new Map();
      // reason: `rowsOfBase` has made each key from its text.
      tables.set(table, held.set(keyText(key), { key: key as Key, row }));
    }
    return tables;
  }
}
