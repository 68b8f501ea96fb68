/**
 * Finds the rows that differ although they have no note, and notes them. This makes the first copy,
 * and repairs what went past the triggers. It writes only notes, and a needless note does no harm.
 * So it needs no common snapshot of both sides, and runs beside the `Forwarder`.
 *
 * The plan (plan.ts) is stored in the database, so the next holder of the lock goes on from there.
 */
import type { Replica } from '../../../api/replica.js';
import { throwIfAborted } from '../../../host/closing.js';
import {
  keyText, modelLimits, sameValue, type AppDefinition, type Key,
} from '../../../model/index.js';
import { OxbowError, type Row, type SpaceId } from '../../../protocol/index.js';
import { rowsOf as rowsOfBase } from '../../backend/feed/change.js';
import { SpaceReader, type Read, type ReaderHost } from '../../backend/feed/space-reader.js';
import { HeadWatch, type WatchHost } from '../../heads/head-watch.js';
import { isMirrorSpace, type Forwarder } from './forwarder.js';
import { rowsOf } from '../base/database.js';
import { placingSql } from './parents.js';
import { IN_OXBOW, makePlan, POSTPONED } from './plan.js';
import { fingerprintOf, called, LOOK_MS, Pauses, requestSql, type Run } from '../base/run.js';
import { KEYS_AT_ONCE, strayNote, type Source } from './source.js';
import type { TableStates } from './table-states.js';
import { noteFailures, UNCHECKED } from '../base/status.js';
import { nameIn } from '../base/triggers.js';

export const COMPARE_EVERY_MS = 86_400_000;
/** The key of the row in `failure` for a space that cannot be read. */
const UNREADABLE = 'comparison';
/** A row in `failure` with this direction says that deletions wait for a table's invalid rows. */
const WITHHELD = 'withheld';

export interface ComparisonParts {
  readonly run: Run;
  readonly sources: TableStates;
  readonly forwarder: Forwarder;
  readonly replica: Pick<Replica<AppDefinition>, 'spaces'>;
  readonly host: () => ReaderHost & WatchHost;
  readonly signal: AbortSignal;
}

/** The rows that Oxbow has of one table, by the text of their keys. */
type Held = Map<string, { readonly key: Key; readonly row: Row | null }>;

type Noted = readonly [table: string, key: string];

interface Findings {
  readonly notes: readonly Noted[];
  /** The tables that could not be compared. */
  readonly skipped: readonly string[];
  /** The tables whose deletions must wait. */
  readonly withheld: readonly string[];
}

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
  /** True: the last look has found no comparison under way. */
  #isDone = false;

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
    const { home: { clock }, database } = this.#parts.run;
    const { schema } = database;
    if (!this.#watch.isListed) return 20;
    if (Math.abs(clock.now() - this.#lookedAt) >= LOOK_MS) await this.#look();
    const next = (where: string): string =>
      `(select space from ${schema}.uncompared where ${where} and space <> all ($2) order by space limit 1)`;
    const [found] = this.#isDone ? [] : await rowsOf<{ space: string }>(
      database, `${next('space > $1')} union all ${next('true')} limit 1`,
      [this.#after, [POSTPONED, ...this.#pauses.names()]]);
    if (found === undefined) {
      this.#reader?.stop();
      this.#reader = undefined;
      if (!this.#isDone) await this.#finish();
      return LOOK_MS;
    }
    const began = clock.now();
    this.#after = found.space;
    await this.#compare(found.space);
    // The routine comparison leaves half of the time to others.
    return this.#isRoutine ? Math.min(clock.now() - began, LOOK_MS) : 0;
  }

  /**
   * Ends the comparison if nothing is left, or asks for another one if a postponed table is free.
   */
  async #finish(): Promise<void> {
    const { run: { database }, sources } = this.#parts;
    const { schema } = database;
    await database.query(`${requestSql(database, 'read')}
      and exists (select from ${schema}.uncompared where space = $1 and tab <> all ($2))`, [POSTPONED, sources.waiting]);
    await database.query(`
      update ${schema}.state set compared = now()
      where direction = 'read' and planned > coalesce(compared, '-infinity')
        and not exists (select from ${schema}.uncompared)`);
  }

  /** Makes a new plan if the fingerprint has changed, or the last comparison is old. */
  async #look(): Promise<void> {
    const { run, sources, forwarder } = this.#parts;
    const { app, options, database, home } = run;
    const { spaces, read, obeysPolicies, compareEveryMs = COMPARE_EVERY_MS } = options;
    const tables = [...sources.tables.values()].flatMap((one) => [one, ...one.parents ?? []]);
    const fingerprint = await fingerprintOf(
      database, 'read', tables.map(({ table }) => table),
      [this.#watch.history, app.version, spaces, read, obeysPolicies]);
    if (await sources.refresh(fingerprint)) return this.#look();
    const [state] = await rowsOf<Record<'isSame' | 'isDone' | 'isOld' | 'withholds', boolean>>(database, `
      select basis is not distinct from $1 as "isSame", (compared >= planned) is true as "isDone",
        (now() - compared > $2 * interval '1 ms') is true as "isOld",
        exists (select from ${database.schema}.failure where direction = '${WITHHELD}') as withholds
      from ${database.schema}.state where direction = 'read'`, [fingerprint, compareEveryMs]);
    const { isSame = false, isDone = false, isOld = false } = state ?? {};
    this.#isDone = isSame && isDone && !isOld;
    if (this.#isDone && state?.withholds === true) await this.#releaseDeletions();
    if (!isSame || (isDone && isOld)) {
      this.#isRoutine = isSame;
      await forwarder.flush();
      await database.query(`
        delete from ${database.schema}.failure where direction = 'read' and tab = '' and key = $1 and space <> ''`,
      [UNREADABLE]);
      await makePlan(run, sources, fingerprint, await this.#spacesInOxbow());
    }
    this.#lookedAt = home.clock.now();
  }

  /** Requests another comparison once the rows for which deletions have waited are valid. */
  async #releaseDeletions(): Promise<void> {
    const { database } = this.#parts.run;
    const { schema } = database;
    await database.query(`
      with released as (
        delete from ${schema}.failure w where direction = '${WITHHELD}'
          and not exists (select from ${schema}.failure where direction = 'read' and space = w.space and tab = w.tab)
          and not exists (select from ${schema}.note where space = w.space and tab = w.tab) returning 1)
      ${requestSql(database, 'read')} and exists (select from released)`);
  }

  async #spacesInOxbow(): Promise<string[]> {
    const { run, replica, signal } = this.#parts;
    const names: string[] = [];
    for (let after: string | undefined, isLast = false; !isLast;) {
      const page = await replica.spaces(run.options.spaces, { signal, after, limit: 500 });
      names.push(...page.names);
      [after, isLast] = [page.next, page.next === undefined];
    }
    return names.filter((space) => isMirrorSpace(run, space));
  }

  async #compare(space: string): Promise<void> {
    const { database } = this.#parts.run;
    const { schema } = database;
    const planned = await rowsOf<{ tab: string; version: string }>(
      database, `select tab, xmin::text as version from ${schema}.uncompared where space = $1`, [space]);
    // Without rows in Oxbow, all keys differ, and none has to leave the database.
    const isNew = !planned.some(({ tab }) => tab === IN_OXBOW);
    const found = isNew ? { notes: [], skipped: [], withheld: [] } : await this.#notesFor(space);
    if (found === undefined) return;
    const { notes, skipped, withheld } = found;
    if (this.#isRoutine) {
      await this.#reportMissed(space, isNew ? await this.#plannedKeys(space) : notes);
    }
    // A frozen process must not end the space in the plan of a later holder, so name the version.
    await database.transaction('bulk', (db) => db.query(`
      with done as (
        delete from ${schema}.uncompared where space = $1 and xmin::text = any ($2) returning tab, keys
      ), noted_again as (
        delete from ${schema}.failure
        where direction = 'read' and space = $1 and exists (select from done)
          and (code = 'mirror-row-invalid' or tab = '' and key = '${UNREADABLE}' and space <> '')
        returning tab, key
      ), postponed as (
        insert into ${schema}.uncompared select $6, unnest($7::text[]), '{}' on conflict do nothing
      ), withheld as (
        insert into ${schema}.failure select '${WITHHELD}', $1, unnest($8::text[]), '', '${UNCHECKED}', ''
        on conflict do nothing
      )
      insert into ${schema}.note (space, tab, key)
      select $1, tab, unnest(keys) from done where $3
      union all select $1, * from unnest($4::text[], $5::text[])
      union all select $1, tab, key from noted_again where tab <> '' and length(key) <= ${modelLimits.keyCharsMax}`,
    [
      space, planned.map(({ version }) => version), isNew,
      notes.map(([table]) => table), notes.map(([, key]) => key), POSTPONED, skipped, withheld,
    ]));
  }

  /** Undefined: the space cannot be read now, and stays in the plan. */
  async #notesFor(space: string): Promise<Findings | undefined> {
    const { run: { database }, sources } = this.#parts;
    const { schema } = database;
    // The plan lacks keys of a postponed table, so it cannot tell which rows are invalid.
    const postponed = await rowsOf<{ tab: string }>(
      database, `select tab from ${schema}.uncompared where space = $1`, [POSTPONED]);
    const working = [...sources.working]
      .filter(([name]) => !postponed.some(({ tab }) => tab === name));
    const [skipped, withheld] = [sources.waiting, new Array<string>()];
    const withParents = working.filter(([, { hasParents }]) => hasParents).map(([name]) => name);
    // Oxbow may have rows that this mirror has not sent. If one moves later, it must leave this
    // space.
    if (withParents.length > 0) {
      await database.transaction('bulk', (db) => db.query(placingSql(schema, `
        select tab, unnest(keys) collate "C", space from ${schema}.uncompared where space = $1 and tab = any ($2)`),
      [space, withParents]));
    }
    const held = await this.#rowsInOxbow(space);
    if (held === undefined) return undefined;
    const places = await this.#plannedKeys(space);
    const notes: Noted[][] = [];
    for (const [name, source] of working) {
      const keys = places.filter(([table]) => table === name).map(([, key]) => key);
      const rows: Held = held.get(name) ?? new Map();
      const differing = await sources.guard(name, () => this.#differing(space, source, keys, rows));
      if (differing?.withholds === true) withheld.push(name);
      if (differing !== undefined) notes.push(differing.notes);
      else if (!sources.stopped.has(name)) skipped.push(name);
    }
    return { notes: notes.flat(), skipped, withheld };
  }

  async #plannedKeys(space: string): Promise<Noted[]> {
    const { database } = this.#parts.run;
    const places = await rowsOf<{ tab: string; key: string }>(
      database, `select tab, unnest(keys) as key from ${database.schema}.uncompared where space = $1`, [space]);
    return places.map(({ tab, key }) => [tab, key]);
  }

  /**
   * Compares the rows with the planned keys, and all others that Oxbow has. After a migration of
   * the key, an invalid row may be the successor of any old one, so the old ones then stay.
   */
  async #differing(
    space: string, source: Source, planned: readonly string[], held: Held,
  ): Promise<{ notes: Noted[]; withholds: boolean }> {
    const { run: { database }, signal } = this.#parts;
    const { name } = source.shape;
    const [notes, deletions] = [new Array<Noted>(), new Array<Noted>()];
    const [valid, invalid] = [new Set<string>(), new Set<string>()];
    const compare = async (keys: readonly string[]): Promise<void> => {
      for (let at = 0; at < keys.length;) {
        throwIfAborted(signal);
        const next = keys.slice(at, at + KEYS_AT_ONCE).map((key) => ({ space, key }));
        for (const loaded of await database.transaction('snapshot', (db) => source.load(db, next))) {
          const key = keys[at++] ?? '';
          const isRead = typeof loaded === 'object' && 'row' in loaded;
          const text = isRead ? keyText(loaded.key) : '';
          const isEqual = isRead && sameValue(held.get(text)?.row ?? null, loaded.row);
          if (!isEqual) (isRead && loaded.row === null ? deletions : notes).push([name, key]);
          if (loaded !== 'dropped') (isRead ? valid : invalid).add(key);
          held.delete(text);
        }
      }
    };
    await compare(planned);
    const others = [...held.values()].map(({ key }) => key);
    for (let at = 0; at < others.length; at += KEYS_AT_ONCE) {
      const keys = others.slice(at, at + KEYS_AT_ONCE);
      const possible = await database.transaction('snapshot', (db) => source.possible(db, keys));
      await compare([...possible].map(String));
      for (const key of keys) {
        // An invalid row that Oxbow has under the same key succeeds no other one.
        if (possible.has(key)) invalid.delete(String(key));
        else (valid.has(String(key)) ? notes : deletions).push(strayNote(name, key));
      }
    }
    const withholds = invalid.size > 0 && deletions.length > 0;
    return { notes: withholds ? notes : [...notes, ...deletions], withholds };
  }

  /**
   * A routine comparison should find nothing, so a difference means that writes get past the
   * triggers. But a write may also be on its way. So this reports only a row that has no note or
   * failure, and that differs again in a second comparison.
   */
  async #reportMissed(space: string, differing: readonly Noted[]): Promise<void> {
    const { run: { database, home }, sources } = this.#parts;
    const unnoted = async (notes: readonly Noted[]): Promise<Noted[]> => {
      const found = notes.length === 0 ? [] : await rowsOf<{ tab: string; key: string }>(database, `
        select * from unnest($2::text[], $3::text[]) as d (tab, key)
        where not exists (select from ${database.schema}.note where space = $1 and tab = d.tab and key = d.key)
          and not exists (select from ${database.schema}.note where space = '')
          and not exists (select from ${database.schema}.failure
            where direction = 'read' and space = $1 and tab = d.tab and key = d.key)`,
      [space, notes.map(([table]) => table), notes.map(([, key]) => key)]);
      return found.map(({ tab, key }) => [tab, key]);
    };
    const suspects = new Set((await unnoted(differing.slice(0, KEYS_AT_ONCE))).map(String));
    if (suspects.size === 0 || !isMirrorSpace(this.#parts.run, space)) return;
    const again = (await this.#notesFor(space))?.notes ?? [];
    const [first, ...more] = await unnoted(again.filter((note) => suspects.has(String(note))));
    if (first === undefined) return;
    const [name, key] = [nameIn(first[0]), first[1]];
    home.report(new OxbowError(
      'mirror-write-missed',
      `The routine comparison repairs the row ${JSON.stringify(key)} of '${name}' (${sources.tables.get(name)?.table}) in '${space}'${more.length > 0 ? `, and at least ${more.length} more` : ''}. It has changed without a note. Look for writes with session_replication_role = replica, and for a \`space\` or \`columns\` that depends on more than the row.`));
  }

  /** Undefined: the space cannot be read now, and stays in the plan. */
  async #rowsInOxbow(space: string): Promise<Map<string, Held> | undefined> {
    const { run: { app, home, database }, host, signal } = this.#parts;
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
        const error = new OxbowError(
          'mirror-space-refused', `The mirror cannot read '${space}' to compare it (${why}), and tries again. Look up that code.`);
        const { code, message } = error;
        home.report(error);
        await noteFailures(database, database.schema, [{ direction: 'read', space, table: '', key: UNREADABLE, code, message }]);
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
