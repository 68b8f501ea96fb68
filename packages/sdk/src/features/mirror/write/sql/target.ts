/**
 * Writes the rows of one space to one of the team's tables, in the writer's transaction. Users
 * choose the keys, so this checks that a key names no other row than its own: not one of another
 * space, not one of the team, and not one that a sequence of the team will make later.
 */
import { keyText, type Key } from '../../../../model/index.js';
import { invariant } from '../../../../protocol/index.js';
import {
  canMove, keyColumnsOf, PassingRefusal, Refusal, spellingsOf, survives, type Entry, type Work,
} from '../rows/changes.js';
import {
  attempt, bisect, fieldOf, isAboutRow, isAboutTable, isReference, literal, quoted,
  rowsOf, sqlStateOf, type Queries,
} from '../../base/database.js';
import { columnsOf } from '../../base/options.js';
import {
  flawOf, parkingValues, type Column, type Description, type ForeignKey,
} from './target-columns.js';
import type { Presence } from '../rows/classification.js';
import { droppedByEdit, type RowRecord, type Write } from '../rows/decision.js';
import { filledAfter, filledAs } from './filled-columns.js';
import { hasHash, isAsWritten, lastHashOf, storedHashOf, type HeldValue } from './held-values.js';
import { isInDoubt, type Standing } from '../rows/kept-rows.js';
import { recordAfter, recordOf, type Records } from '../rows/records.js';
import type { RowLocator } from '../rows/row-locator.js';

/** What must be written of a row, and its record so far. */
export type Due = Write & { readonly before: RowRecord | undefined };

export interface TargetParts extends Description {
  readonly db: Queries;
  readonly work: Work;
  readonly records: Records;
  /** As in `RowRecord`. */
  readonly version: string;
  /** It has all entries, unless the target is only read. */
  readonly due: ReadonlyMap<Entry, Due>;
  /** True: the table's keys come in more than one form, so two of them may name the same row. */
  readonly hasMixedKeys: boolean;
  readonly locator: RowLocator;
  readonly wasDeleted: (key: Key) => boolean;
  readonly isMirrored: (space: string) => boolean;
  readonly standingOf: (space: string) => Promise<Standing>;
  readonly isListed: (space: string) => boolean;
}

/** An `insert`, `update` or `delete`. */
export interface Statement {
  /** `parameter` returns the SQL that stands for a value. */
  sql(parameter: (value: unknown) => string): string;
  /** Gets the number of rows that it has written. */
  check?(count: number): Promise<void>;
}

/** What the table has under the key of an entry. */
interface Found {
  /** The columns of the key as texts: as PostgreSQL takes the entry, and as the row has them. */
  readonly given: readonly (string | null)[];
  readonly held: readonly (string | null)[];
  readonly isHeld: boolean;
  /** The columns in which the row differs from the entry. */
  readonly differing: readonly string[];
  readonly space: string | null;
  /** A column to which the entry would bring a value that its sequence can also produce. */
  readonly counted: string | null;
}

/** Rows that block each other are tried again so often, in alternating order. */
const PASSES_MAX = 8;
const LOCK = 'for no key update of held nowait';
const SAME_KEY = 'the table has a row whose key is spelled differently, but equal for PostgreSQL';

/**
 * Another row has a value or key that this one needs, so another order of the writes may succeed.
 */
export const isConflict = (error: unknown): boolean => (error instanceof Refusal
  ? error.cause === SAME_KEY || isConflict(error.cause) : /^23(505|P01)$/.test(sqlStateOf(error)));

/** SQL for a text that names one version of a row, also in a partitioned table. */
export const addressOf = (alias: string): string => `concat(${alias}.tableoid, ' ', ${alias}.ctid)`;

/** Runs them in their order, as one statement. */
export async function runTogether(db: Queries, statements: readonly Statement[]): Promise<void> {
  if (statements.length === 0) return;
  const values: unknown[] = [];
  const nameOf = (at: number): string => (at === 0 ? 'changed' : `changed_${at}`);
  const parts = statements.map((statement, at) =>
    `${nameOf(at)} as (${statement.sql((value) => `$${values.push(value)}`)} returning 1)`);
  const [counts] = await rowsOf<Record<string, string>>(db, `
    with ${parts.join()} select ${parts.map((_, at) => `(select count(*)::text from ${nameOf(at)}) as "${at}"`).join()}`, values);
  for (const [at, one] of statements.entries()) await one.check?.(Number(counts?.[at]));
}

export class Target {
  readonly work: Work;
  readonly #parts: TargetParts;
  /** The work's space, and those from which rows are moving to it. */
  readonly #spaces: Set<string>;
  /** Those that are written for any of the entries. */
  readonly #columns: readonly string[];
  /** The entries whose rows have moved on, or are gone, since the change was read. */
  readonly #outdated = new Set<Entry>();
  /** The entries that take over a row of another space, and what is due given its record there. */
  readonly #arrivals = new Map<Entry, Due & { readonly from: string }>();
  /** Those columns of `offered` and `reset` that have no value of the team. */
  readonly #replaceable = new Map<Entry, readonly string[]>();
  /** Those columns of `offered` and `doubted` that keep a value which differs from Oxbow. */
  readonly #spared = new Map<Entry, readonly string[]>();
  readonly #inserted = new Set<Entry>();
  readonly #parked = new Set<Entry>();

  constructor(parts: TargetParts) {
    this.#parts = parts;
    this.work = parts.work;
    this.#spaces = new Set([parts.work.space]);
    this.#columns = [...new Set(this.work.kept.flatMap((entry) =>
      [...entry.columns, ...this.#existing(parts.due.get(entry)?.reset ?? [])]))];
  }

  /** A column that only a record names may have been dropped. */
  #existing(names: readonly string[]): string[] {
    return names.filter((name) => this.#column(name) !== undefined);
  }

  #dueOf(entry: Entry): Due {
    const due = this.#arrivals.get(entry) ?? this.#parts.due.get(entry);
    invariant(due !== undefined, 'no row is written without a decision');
    return due;
  }

  /** The columns that an update sets. */
  #dueColumns(entry: Entry): string[] {
    return [...this.#dueOf(entry).set, ...this.#replaceable.get(entry) ?? []];
  }

  /** Call this when the work is written. */
  get spared(): { keys: Key[]; columns: string[] } {
    const rows = [...this.#spared].filter(([, names]) => names.length > 0);
    const columns = [...new Set(rows.flatMap(([, names]) => names))];
    return { keys: rows.map(([{ key }]) => key), columns };
  }

  /** Call this when the work is written. */
  async record(): Promise<void> {
    const { records, work, version } = this.#parts;
    const written = work.kept.filter((entry) => !this.#outdated.has(entry));
    for (const space of this.#spaces) {
      const gone = space === work.space ? [...work.deleted, ...this.#outdated]
        : written.filter((entry) => this.#arrivals.get(entry)?.from === space);
      await records.deleteRows({ ...work, space }, gone.map(({ key }) => key));
    }
    const values = await this.#valuesOf(written, (entry) => this.#dueColumns(entry));
    await records.putRows(work, written.map((entry) => {
      const now = recordOf(entry, version);
      const stored = (values.get(entry) ?? []).map(([name, value]) => {
        const hash = now.columns[name] ?? '';
        return [name, hasHash(value, hash) ? hash : storedHashOf(value)] as const;
      });
      const { before, reset } = this.#dueOf(entry);
      const filled = filledAfter(
        this.#parts, this.#inserted.has(entry) ? undefined : before, entry.columns, reset);
      return recordAfter(before, { ...now, filled }, Object.fromEntries(stored));
    }));
  }

  /** Throws a `Refusal` for the first row that the database refuses. */
  async upsert(): Promise<void> {
    await this.#bisect(this.work.kept, (part) => this.#write(part), () => false);
  }

  /**
   * PostgreSQL checks a unique index after each row, so one row may have to give up a value before
   * another one can take it. If rows wait for each other in a cycle, `mayPark` lets them step
   * aside.
   */
  async upsertInAnyOrder(mayPark: boolean): Promise<void> {
    const parked = new Set<string>();
    for (let [entries, passes] = [this.work.kept, 0]; entries.length > 0; passes++) {
      const blocked: (readonly [Entry, unknown])[] = [];
      await this.#bisect(entries, (part) => this.#write(part), (entry, error) => {
        if (isConflict(error)) blocked.unshift([entry, error]);
        return isConflict(error);
      });
      const isStuck = blocked.length === entries.length || passes >= PASSES_MAX;
      entries = blocked.map(([entry]) => entry);
      const [entry, error] = blocked.at(-1) ?? [];
      if (entry === undefined || !isStuck) continue;
      const index = fieldOf(error, 'constraint');
      const isParked = mayPark && !parked.has(index) && await this.#park(entries, error);
      if (!isParked) throw new Refusal(this.work, entry.key, error);
      parked.add(index);
    }
  }

  /** Leaves out the entries whose key belongs to another row or space. */
  async presenceOf(entries: readonly Entry[]): Promise<Map<Entry, Presence>> {
    const presence = new Map<Entry, Presence>();
    // A row that fails here also fails the write, which reports it.
    await bisect(this.#parts.db, entries, async (part) => {
      const found = await this.#find(part, true);
      for (const [at, entry] of part.entries()) {
        const { space, isHeld, held = [], differing = [] } = found[at] ?? {};
        if (!isHeld) presence.set(entry, 'missing');
        if (space !== this.work.space || !survives(entry, held)) continue;
        const differs = entry.columns.some((name) => differing.includes(name));
        presence.set(entry, differs ? 'unequal' : 'equal');
      }
    }, () => undefined);
    return presence;
  }

  /** The deleted entries whose rows the table has in another space, which they may have left. */
  async inEarlierSpaces(): Promise<Entry[]> {
    const { db, work, locator, isMirrored, isListed, standingOf } = this.#parts;
    const spaces = new Map<Entry, string | null | undefined>();
    // No row has a key that the column's type refuses.
    await bisect(db, work.deleted, async (part) => {
      const found = await this.#find(part);
      for (const [at, entry] of part.entries()) spaces.set(entry, found[at]?.space);
    }, () => undefined);
    const entries: Entry[] = [];
    for (const [entry, space] of spaces) {
      if (!space || space === work.space || !isMirrored(space)) continue;
      const canAsk = isListed(space) && !isInDoubt(await standingOf(space));
      if (!canAsk || locator.of([space], work.name, [entry.key]).length === 0) entries.push(entry);
    }
    locator.mustKnow();
    return entries;
  }

  #refusalOfKept({ key }: Entry, space: string, standing: Standing): Refusal {
    if (standing === 'doubted' && this.#parts.isListed(space)) {
      return new PassingRefusal(this.work, key, `a row of ${space} has this key`, 'Wait until that space is compared');
    }
    return new Refusal(
      this.work, key, `a row of ${space} has this key, and is kept because the server is restored or another one`,
      `If it is the same row, confirm the failure mirror-rows-kept of '${space}', and the row moves here with your own columns. Otherwise, give it another key on a device`);
  }

  /** Returns the rows that the database refuses, with the reasons. */
  async upsertWhatFits(): Promise<Map<Entry, unknown>> {
    const { work, db } = this.#parts;
    const refused = new Map<Entry, unknown>();
    const write = (part: readonly Entry[]) => this.#write(part.filter((one) => !refused.has(one)));
    await bisect(db, work.kept, write, async (entry, error) => {
      refused.set(entry, error);
      const key = this.violatedKey(error);
      if (key === undefined) return;
      // Thousands of rows may have lost their parent, and finding each by halves would take long.
      const cause = Object.assign(
        new Error(`its foreign key ${key.name} refers to a row that ${key.parent} lacks`),
        { code: sqlStateOf(error), constraint: key.name });
      const others = work.kept.filter((one) => !refused.has(one));
      const orphans = key.mayRead
        ? await this.#without(key, others) : await this.#siblings(key, others, entry);
      for (const orphan of orphans) refused.set(orphan, cause);
    });
    return refused;
  }

  get relation(): string {
    return this.#parts.relation;
  }

  violatedKey(error: unknown): ForeignKey | undefined {
    return this.#foreignKeys.find(({ name }) => isReference(error) && name === fieldOf(error, 'constraint'));
  }

  /** Returns the waiting entries that have a parent which neither exists nor waits, too. */
  async orphans(
    targets: readonly Target[], waitingIn: (target: Target) => readonly Entry[],
  ): Promise<Set<Entry>> {
    const orphans: Entry[][] = [];
    for (const key of this.#foreignKeys.filter(({ mayRead }) => mayRead)) {
      const lacking = await this.#without(key, waitingIn(this));
      const parent = targets.find(({ relation }) => relation === key.parent);
      orphans.push(parent === undefined ? lacking : await this.#without(
        key, lacking, `(select * from ${parent.#given(key.parentColumns, '$2')})`, waitingIn(parent)));
    }
    return new Set(orphans.flat());
  }

  /** The entries that refer to none of `parents`. */
  #without(
    key: ForeignKey, entries: readonly Entry[], parents = key.parent, more?: readonly Entry[],
  ): Promise<Entry[]> {
    const own = of('given', key.columns);
    return this.#those(key, entries, more, `(${own}) is not null
      and not exists (select from ${parents} parent where (${of('parent', key.parentColumns)}) = (${own}))`);
  }

  #siblings(key: ForeignKey, entries: readonly Entry[], entry: Entry): Promise<Entry[]> {
    const own = of('given', key.columns);
    return this.#those(key, entries, [entry], `(${own}) = (select ${own} from ${this.#given(key.columns, '$2')})`);
  }

  /** `more` is the `$2` of the condition. An entry that PostgreSQL cannot read does not meet it. */
  async #those(
    { columns }: ForeignKey, entries: readonly Entry[], more: readonly Entry[] | undefined,
    condition: string,
  ): Promise<Entry[]> {
    const [{ db }, those] = [this.#parts, new Array<Entry[]>()];
    await bisect(db, entries, async (part) => {
      const found = await rowsOf<{ at: string }>(
        db, `select "given at"::text as at from ${this.#given(columns)} where ${condition}`,
        (more === undefined ? [part] : [part, more]).map(jsonOf));
      those.push(found.flatMap(({ at }) => part[Number(at) - 1] ?? []));
    }, () => undefined);
    return those.flat();
  }

  /**
   * Locks the rows that differ, and returns the statements that write them. `on conflict` would
   * fire the team's `before insert` triggers for each edit, and a statement without rows would
   * still fire their statement triggers.
   */
  async upserts(entries = this.work.kept): Promise<Statement[]> {
    if (entries.length === 0) return [];
    this.#mustBeWritable(entries);
    const { table, spaceColumn } = this.work.table;
    const { added, edited } = await this.#check(entries);
    await this.#lock(added, edited);
    const columns = [...new Set(added.flatMap((entry) => entry.columns))];
    // Rows with other columns get another statement, so that none sets a column of another row.
    const updates = new Map<string, { readonly names: string[]; readonly some: Entry[] }>();
    for (const entry of edited) {
      const names = this.#dueColumns(entry).sort()
        .filter((name) => name === spaceColumn || !this.#keys.includes(name));
      const update = updates.get(JSON.stringify(names)) ?? { names, some: [] };
      update.some.push(entry);
      updates.set(JSON.stringify(names), update);
    }
    const writing = (some: readonly Entry[], sql: Statement['sql']): Statement[] => {
      const check = async (count: number): Promise<void> => {
        if (count >= some.length) return;
        // A trigger may skip an edit or redirect an insert, as long as the row is in its space.
        const found = await this.#find(some);
        const absent = some[found.findIndex(({ space }) => space !== this.work.space)];
        if (absent === undefined) return;
        throw new Refusal(
          this.work, absent.key, 'a trigger has skipped this row, or another program has just removed it',
          'Let the trigger accept the row, or delete the row on a device');
      };
      return some.length === 0 ? [] : [{ sql, check }];
    };
    return [
      ...writing(added, (parameter) => `
        insert into ${table} (${columns.map(quoted).join()}) overriding system value
        select ${columns.map((name) => this.#value(name, false)).join()} from ${this.#given(columns, parameter(jsonOf(added)))}`),
      ...[...updates.values()].flatMap(({ names, some }) => writing(some, (parameter) => `
        update ${table} held set ${names.map((name) => `${quoted(name)} = ${this.#value(name, true)}`).join()}
        from ${this.#given([...new Set([...this.#keys, ...names])], parameter(jsonOf(some)))}
        where ${this.#hasKey} and ${this.#inSpace}::text = any (${parameter([...this.#spaces])})`)),
    ];
  }

  async delete(): Promise<void> {
    const { db } = this.#parts;
    await this.#withGone(async (where, values) => {
      if ((await this.#lockGone(where, values)).length === 0) return;
      await db.query(`delete from ${this.work.table.table} held where ${where}`, values);
    });
  }

  async deletions(): Promise<Statement[]> {
    const addresses = await this.addressesToDelete();
    const places = addresses.map((address) => address.split(' ')[1]);
    return addresses.length === 0 ? [] : [{
      sql: (parameter) => `delete from ${this.work.table.table} held
        where ctid = any (${parameter(places)}::tid[]) and ${addressOf('held')} in (select unnest(${parameter(addresses)}::text[]))`,
    }];
  }

  /** Locks the rows that `delete` would remove, so that their addresses stay valid. */
  async addressesToDelete(): Promise<string[]> {
    const addresses: string[][] = [];
    await this.#withGone(async (...gone) => addresses.push(await this.#lockGone(...gone)));
    return addresses.flat();
  }

  async #lockGone(where: string, values: unknown[]): Promise<string[]> {
    const found = await rowsOf<{ address: string }>(this.#parts.db, `
      select ${addressOf('held')} as address from ${this.work.table.table} held where ${where} for update nowait`, values);
    return found.map(({ address }) => address);
  }

  /** The keys of all rows that the table has in this space, as the database spells them. */
  async keys(): Promise<Key[]> {
    const { table: { table }, space } = this.work;
    const found = await rowsOf<{ texts: string }>(this.#parts.db, `
      select to_json(${this.#texts('held')})::text as texts from ${table} held where ${this.#inSpace} = $1`, [space]);
    return found.map(({ texts }) => {
      // reason: the statement builds an array of texts.
      const parts = JSON.parse(texts) as string[];
      return parts.length === 1 ? String(parts[0]) : texts;
    });
  }

  /**
   * Calls `use` with conditions for the rows that the space no longer has. They name the space, so
   * they cannot match a row that has moved.
   */
  async #withGone(use: (where: string, values: unknown[]) => Promise<unknown>): Promise<void> {
    const { db } = this.#parts;
    const { space, deleted } = this.work;
    await this.#bisect(deleted, async (entries) => {
      const found = await this.#find(entries);
      const gone: Entry[] = [];
      for (const [at, entry] of entries.entries()) {
        const isStored = survives(entry, found[at]?.given ?? [])
          && spellingsOf(entry).has(entry.key);
        if (isStored && !this.#hasTwin(entry)) gone.push(entry);
      }
      this.#parts.locator.mustKnow();
      await use(`${this.#inSpace} = $2 and ${this.#isGiven}`, [jsonOf(gone), space]);
      // No row has a key that the column's type refuses, so there is nothing to delete.
    }, async (entry) => await attempt(db, () => this.#find([entry])) !== undefined);
  }

  /** `isTolerated` decides whether a refused entry is left out, or ends the transaction. */
  async #bisect(
    entries: readonly Entry[], write: (part: readonly Entry[]) => Promise<unknown>,
    isTolerated: (entry: Entry, error: unknown) => boolean | Promise<boolean>,
  ): Promise<void> {
    await bisect(this.#parts.db, entries, write, async (entry, error) => {
      if (error instanceof Refusal) throw error;
      if (!await isTolerated(entry, error)) throw new Refusal(this.work, entry.key, error);
    }).catch((error: unknown) => {
      throw isAboutTable(error) ? new Refusal(this.work, entries[0]?.key, error) : error;
    });
  }

  async #write(entries: readonly Entry[]): Promise<void> {
    for (const one of await this.upserts(entries)) await runTogether(this.#parts.db, [one]);
  }

  #mustBeWritable(entries: readonly Entry[]): void {
    const { work } = this.#parts;
    for (const { key, binary } of entries) {
      const name = binary.find((one) => this.#column(one)?.isText);
      if (name !== undefined) throw new Refusal(work, key, `\`row\` has returned bytes for ${name}, which is not a bytea`);
    }
    const flaw = flawOf(this.#parts, work.table);
    if (flaw !== undefined) throw new Refusal(work, undefined, ...flaw);
  }

  /** A transaction that never waits cannot be in a deadlock (docs/internals/mirror.md, "Locks"). */
  async #lock(added: readonly Entry[], edited: readonly Entry[]): Promise<void> {
    const { table } = this.work.table;
    const locks = this.#foreignKeys.filter(({ mayLock }) => mayLock).map((key) => `
      select from ${key.parent} parent where (${of('parent', key.parentColumns)}) in (
        select ${of('given', key.columns)} from given where not exists (
          select from ${table} held where ${this.#hasKey} and (${of('held', key.columns)}) = (${of('given', key.columns)})))
      for key share nowait`);
    if (edited.length > 0) locks.push(`select from ${table} held join given on ${this.#hasKey} ${LOCK}`);
    if (locks.length === 0 || added.length + edited.length === 0) return;
    await this.#parts.db.query(`
      with given as (select * from ${this.#given(this.#columns)})
      select ${locks.map((lock) => `(select count(*) from (${lock}) locked)`).join()}`, [jsonOf([...added, ...edited])]);
  }

  /**
   * Refuses an entry whose key is not its own, and returns those that must be written. The feed can
   * give the spaces of a moving row in any order, so Oxbow decides about a row of another space.
   */
  async #check(entries: readonly Entry[]): Promise<{ added: Entry[]; edited: Entry[] }> {
    const { work, locator, isMirrored, standingOf, wasDeleted } = this.#parts;
    const [added, existing] = [new Array<Entry>(), new Map<Entry, readonly string[]>()];
    const found = await this.#find(entries, true);
    for (const [at, entry] of entries.entries()) {
      const one = found[at];
      invariant(one !== undefined, 'a left join keeps each entry');
      const { given, held, isHeld, differing, space, counted } = one;
      if (this.#dueOf(entry).cause !== 'edit' && space !== work.space) continue;
      const refusal = (why: string, cure?: string): Refusal =>
        new Refusal(work, entry.key, why, cure);
      const spellings = spellingsOf(entry);
      if (!survives(entry, given) || !spellings.has(entry.key)) {
        throw refusal(
          `the database would store this key as ${JSON.stringify(given.length === 1 ? given[0] : given)}, so it could name another row`,
          'Delete the row on a device, and let the mutation accept a key only in the form that the database gives back');
      }
      if (counted !== null) {
        throw refusal(
          `a sequence fills ${counted} and can produce the same value, which would fail your own insert`,
          'Give the devices a column without a sequence, or values outside of its MINVALUE and MAXVALUE');
      }
      const isOtherKey = isHeld && JSON.stringify(held) !== JSON.stringify(given);
      if (isOtherKey || this.#hasTwin(entry)) throw refusal(SAME_KEY);
      this.#outdated.add(entry);
      if (isHeld && space !== work.space) {
        const taken = `a row of ${space ?? 'another program'} has this key`;
        if (space === null || !isMirrored(space)) throw refusal(taken);
        const standing = await standingOf(space);
        if (isInDoubt(standing)) throw this.#refusalOfKept(entry, space, standing);
        if (work.transient?.has(keyText(entry.key)) === true) continue;
        const owners = locator.of([work.space, space], work.name, [...spellings.keys()]);
        if (owners.includes(space) && owners.includes(work.space)) throw refusal(taken);
        // The row has moved on since this change, and the database has the later version.
        if (owners.includes(space)) continue;
        this.#spaces.add(space);
      }
      // Since this change was read, the row may have moved on and been deleted in another space.
      const mayBeGone = !isHeld && canMove(work.table) && wasDeleted(entry.key);
      if (mayBeGone && locator.of([work.space], work.name, [entry.key]).length === 0) continue;
      this.#outdated.delete(entry);
      if (!isHeld) added.push(entry);
      else existing.set(entry, differing);
    }
    locator.mustKnow();
    for (const from of [...this.#spaces].filter((space) => space !== work.space)) {
      await this.#noteArrivals(from, entries.filter((_, at) => found[at]?.space === from));
    }
    for (const entry of added) this.#inserted.add(entry);
    const unparked = [...existing.keys()].filter((entry) => !this.#parked.has(entry));
    await this.#findReplaceable(unparked, existing);
    const edited = [...existing.keys()].filter((entry) =>
      this.#dueColumns(entry).some((name) => existing.get(entry)?.includes(name)));
    return { added, edited };
  }

  /** `differing` has the columns in which each row of the table differs from its entry. */
  async #findReplaceable(
    entries: readonly Entry[], differing: ReadonlyMap<Entry, readonly string[]>,
  ): Promise<void> {
    const found = await this.#valuesOf(entries, (entry) => {
      const { offered, reset, doubted } = this.#dueOf(entry);
      return [...offered, ...reset, ...doubted];
    }, LOCK);
    for (const [entry, values] of found) {
      const { offered, reset, before } = this.#dueOf(entry);
      invariant(before !== undefined, 'only a recorded row has columns to offer or reset');
      const { columns } = recordOf(entry, this.#parts.version);
      const replaceable: string[] = [];
      const spared: string[] = [];
      for (const [name, value] of values) {
        const [, , isBlank] = value;
        const lastName = filledAs(this.#parts, name, before);
        const isOurs = lastName !== undefined && isAsWritten(value, lastName, before);
        if (offered.includes(name)) {
          // A column that was renamed, or left to the team for a while, only looks new.
          if (lastName !== undefined && lastHashOf(lastName, before) === columns[name]) continue;
          if (isOurs || (lastName === undefined && isBlank)) replaceable.push(name);
          else if (differing.get(entry)?.includes(name)) spared.push(name);
        } else if (isOurs && reset.includes(name)) replaceable.push(name);
        else if (isOurs && !isBlank) spared.push(name);
      }
      this.#replaceable.set(entry, replaceable);
      this.#spared.set(entry, spared);
    }
  }

  /** Reads the values that the table has, except for the key and space. */
  async #valuesOf(
    given: readonly Entry[], namesOf: (entry: Entry) => readonly string[], lock = '',
  ): Promise<Map<Entry, [string, HeldValue][]>> {
    const { table, spaceColumn } = this.work.table;
    const entries = given.filter((entry) => namesOf(entry).length > 0);
    const names = this.#existing([...new Set(entries.flatMap(namesOf))])
      .filter((name) => name !== spaceColumn && !this.#keys.includes(name));
    const pairs = names.map((name) => {
      const [column, value] = [this.#column(name), `held.${quoted(name)}`];
      const blank = column?.hasConstantDefault === true ? `(${column.default})::${column.type}` : 'null';
      return `json_build_array(${literal(name)}, json_build_array(
        ${value}, ${value}::text, (${value} is null or ${value}::text = ${blank}::text) is true))`;
    });
    const values = new Map<Entry, [string, HeldValue][]>();
    await this.#bisect(names.length === 0 ? [] : entries, async (part) => {
      const found = await rowsOf<{ at: string; json: string }>(this.#parts.db, `
        select "given at"::text as at, to_json(array[${pairs.join()}])::text as json
        from ${this.#given(this.#keys)} join ${table} held on ${this.#hasKey} ${lock}`, [jsonOf(part)]);
      for (const { at, json } of found) {
        const entry = part[Number(at) - 1];
        invariant(entry !== undefined, 'the statement returns the positions that it was given');
        // reason: the statement builds these pairs.
        const [all, wanted] = [JSON.parse(json) as [string, HeldValue][], namesOf(entry)];
        values.set(entry, all.filter(([name]) => wanted.includes(name)));
      }
    }, () => false);
    return values;
  }

  async #noteArrivals(from: string, entries: readonly Entry[]): Promise<void> {
    const { records, work, version } = this.#parts;
    const recorded = await records.ofRows({ ...work, space: from }, entries.map(({ key }) => key));
    for (const entry of entries) {
      const [due, before] = [this.#dueOf(entry), recorded.get(keyText(entry.key))];
      if (due.cause !== 'edit') continue;
      const dropped = droppedByEdit(before, entry.columns, version);
      this.#arrivals.set(entry, { ...due, ...dropped, from, before });
    }
  }

  #hasTwin(entry: Entry): boolean {
    const { hasMixedKeys, locator, work: { space, name } } = this.#parts;
    if (!hasMixedKeys) return false;
    const twins = [...spellingsOf(entry).keys()].filter((key) => key !== entry.key);
    return locator.of([space], name, twins).length > 0;
  }

  async #find(entries: readonly Entry[], isUpsert = false): Promise<Found[]> {
    const { table } = this.work;
    const counted = (isUpsert ? this.#columns : []).flatMap((name) => {
      const [column, given] = [this.#column(name), `given.${quoted(name)}`];
      if (column === undefined || column.sequence === null) return [];
      const isInRange = column.isNumber ? `${given} between ${column.sequence.join(' and ')}` : `${given} is not null`;
      return `case when ${isInRange} and ${given} is distinct from held.${quoted(name)} then ${literal(name)} end`;
    });
    // A default may have an effect, so it is computed only if it is constant.
    const differing = (isUpsert ? this.#columns : []).map((name) => {
      const [column, held] = [this.#column(name), `held.${quoted(name)}`];
      const isComputed = column?.hasConstantDefault === false;
      const differs = `row(${held})::text <> row(${isComputed ? `given.${quoted(name)}` : this.#value(name, true)})::text`;
      return `case when ${isComputed ? `case when "given json" ? ${literal(name)} then ${differs} else ${held} is null end` : differs} then ${literal(name)} end`;
    });
    const found = await rowsOf<{ json: string }>(this.#parts.db, `
      select json_build_object(
        'differing', array_remove(array[${differing.join()}]::text[], null),
        'given', ${this.#texts('given')}, 'held', ${this.#texts('held')}, 'isHeld', held.tableoid is not null,
        'space', held.${quoted(table.spaceColumn)}::text, 'counted', coalesce(${[...counted, 'null'].join()}))::text as json
      from ${this.#given(isUpsert ? this.#columns : this.#keys)} left join ${table.table} held on ${this.#hasKey}
      order by "given at"`, [jsonOf(entries)]);
    // reason: the statement builds these objects.
    return found.map(({ json }) => JSON.parse(json) as Found);
  }

  /** Gives the rows unused values in a column of the violated index, until their upsert follows. */
  async #park(entries: readonly Entry[], error: unknown): Promise<boolean> {
    const { db } = this.#parts;
    const { table, spaceColumn } = this.work.table;
    const index = fieldOf(error, 'constraint');
    const movable = this.#parts.columns.filter(({ name, indexes }) =>
      indexes.includes(index) && this.#columns.includes(name)
      && name !== spaceColumn && !this.#keys.includes(name));
    for (const column of movable) {
      const parked = entries.filter((entry) => this.#dueColumns(entry).includes(column.name));
      for (const entry of parked) this.#parked.add(entry);
      for (const value of parkingValues(column, table, '"given at"')) {
        const failure = await attempt(db, () => db.query(`
          update ${table} held set ${quoted(column.name)} = ${value} from ${this.#given(this.#keys)}
          where ${this.#inSpace}::text = any ($2) and ${this.#hasKey}`, [jsonOf(parked), [...this.#spaces]]),
        (cause) => isAboutRow(cause) || isAboutTable(cause));
        if (failure === undefined) return true;
      }
    }
    return false;
  }

  // Pieces of SQL. `given` has the entries, and `held` is the team's table.

  get #keys(): readonly string[] {
    return columnsOf(this.work.table.key);
  }

  /** Those whose columns the mirror writes. */
  get #foreignKeys(): ForeignKey[] {
    return this.#parts.foreignKeys
      .filter(({ columns }) => columns.every((name) => this.#columns.includes(name)));
  }

  get #inSpace(): string {
    return `held.${quoted(this.work.table.spaceColumn)}`;
  }

  get #hasKey(): string {
    return `(${of('held', this.#keys)}) = (${of('given', this.#keys)})`;
  }

  get #isGiven(): string {
    return `exists (select from ${this.#given(this.#keys)}
      where ${this.#hasKey} and ${this.#texts('held')} = ${this.#texts('given')})`;
  }

  /** A `char(n)` pads its value, and a cast to text removes that again. */
  #texts(alias: string): string {
    return `array[${keyColumnsOf(this.work.table).map((name) => (this.#column(name)?.isText === true
      ? `${alias}.${quoted(name)}::text` : `to_jsonb(${alias}.${quoted(name)}) #>> '{}'`)).join()}] collate "C"`;
  }

  /** Reads a JSON array of entries. PostgreSQL reports a column that the table lacks. */
  #given(names: readonly string[], json = '$1'): string {
    const typed = names.map((name) => `${quoted(name)} ${this.#column(name)?.type ?? 'text'}`);
    return `rows from (jsonb_to_recordset(${json}::jsonb) as (${typed.join()}), jsonb_array_elements(${json}::jsonb))
      with ordinality as given (${names.map(quoted).join()}, "given json", "given at")`;
  }

  /** A column that an entry lacks gets its default. One such as `now()` is computed only once. */
  #value(name: string, isHeld: boolean): string {
    const [column, given] = [this.#column(name), `given.${quoted(name)}`];
    if (column === undefined || column.default === null) return given;
    const fresh = `(${column.default})::${column.type}`;
    return `case when "given json" ? ${literal(name)} then ${given}
      else ${column.hasConstantDefault || !isHeld ? fresh : `coalesce(held.${quoted(name)}, ${fresh})`} end`;
  }

  #column(name: string): Column | undefined {
    return this.#parts.columns.find((column) => column.name === name);
  }
}

const of = (alias: string, names: readonly string[]): string => names.map((name) => `${alias}.${quoted(name)}`).join();

const jsonOf = (entries: readonly Entry[]): string => `[${entries.map(({ json }) => json).join()}]`;
