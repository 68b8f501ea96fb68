/**
 * Writes the rows of one space to one of the team's tables, within a transaction of `Copy`. Users
 * choose the keys, so this checks that a key names no other row than its own: not one of another
 * space, not one of the team, and not one that a sequence of the team will make later.
 */
import type { Key } from '../../model/index.js';
import { invariant } from '../../protocol/index.js';
import {
  keyColumnsOf, Refusal, spellingsOf, survives, type Entry, type Work,
} from './changes.js';
import {
  attempt, bisect, fieldOf, isAboutRow, isAboutTable, literal, NO_TIMEOUT, quoted, rowsOf,
  sqlStateOf, type Queries,
} from './database.js';
import { columnsOf } from './options.js';
import { parkingValues, type Column } from './target-columns.js';

/** Whether this space of Oxbow has a row with one of these keys now. */
export type HasRow = (space: string, table: string, keys: readonly Key[]) => Promise<boolean>;

export interface TargetParts {
  readonly db: Queries;
  readonly work: Work;
  readonly columns: readonly Column[];
  /** The columns that `row` has returned for earlier rows. */
  readonly owned: readonly string[];
  /** True: the table's keys come in more than one form, so two of them may name the same row. */
  readonly hasMixedKeys: boolean;
  readonly hasRow: HasRow;
  /** Whether it is certain that this other space has no row with one of the keys. */
  readonly hasLeft: (space: string, keys: readonly Key[]) => Promise<boolean>;
}

/** What the table has under the key of an entry. */
interface Found {
  /** The columns of the key as texts: as PostgreSQL takes the entry, and as the row has them. */
  readonly given: readonly (string | null)[];
  readonly held: readonly (string | null)[];
  readonly isHeld: boolean;
  readonly space: string | null;
  /** A column to which the entry would bring a value that its sequence can also produce. */
  readonly counted: string | null;
}

/** Rows that block each other are tried again so often, in alternating order. */
const PASSES_MAX = 8;
const SAME_KEY = 'the table has a row whose key is spelled differently, but equal for PostgreSQL';

/**
 * Another row has a value or key that this one needs, so another order of the writes may succeed.
 */
export const isConflict = (error: unknown): boolean => (error instanceof Refusal
  ? error.cause === SAME_KEY || isConflict(error.cause) : /^23(505|P01)$/.test(sqlStateOf(error)));

/** SQL for a text that names one version of a row, also in a partitioned table. */
export const addressOf = (alias: string): string => `concat(${alias}.tableoid, ' ', ${alias}.ctid)`;

export class Target {
  readonly #parts: TargetParts;
  readonly #work: Work;
  /** Those that are written. */
  readonly #columns: readonly string[];

  constructor(parts: TargetParts) {
    this.#parts = parts;
    this.#work = parts.work;
    const owned = parts.owned.filter((name) => this.#column(name) !== undefined);
    this.#columns = [...new Set([...parts.work.columns, ...owned])];
  }

  /** Throws a `Refusal` for the first row that the database refuses. */
  async upsert(): Promise<void> {
    await this.#upsert(this.#work.kept, () => false);
  }

  /**
   * PostgreSQL checks a unique index after each row, so one row may have to give up a value before
   * another one can take it. If rows wait for each other in a cycle, `mayPark` lets them step
   * aside.
   */
  async upsertInAnyOrder(mayPark: boolean): Promise<void> {
    const parked = new Set<string>();
    for (let [entries, passes] = [this.#work.kept, 0]; entries.length > 0; passes++) {
      const blocked: (readonly [Entry, unknown])[] = [];
      await this.#upsert(entries, (entry, error) => {
        if (isConflict(error)) blocked.unshift([entry, error]);
        return isConflict(error);
      });
      const isStuck = blocked.length === entries.length || passes >= PASSES_MAX;
      entries = blocked.map(([entry]) => entry);
      const [entry, error] = blocked.at(-1) ?? [];
      if (entry === undefined || !isStuck) continue;
      const index = fieldOf(error, 'constraint');
      const isParked = mayPark && !parked.has(index) && await this.#park(entries, error);
      if (!isParked) throw new Refusal(this.#work, entry.key, error);
      parked.add(index);
    }
  }

  async delete(): Promise<void> {
    await this.#withGone((where, values) =>
      this.#parts.db.query(`delete from ${this.#work.table.table} held where ${where}`, values));
  }

  /** Locks the rows that `delete` would remove, so that their addresses stay valid. */
  async addressesToDelete(): Promise<string[]> {
    const addresses: string[] = [];
    await this.#withGone(async (where, values) => {
      const found = await rowsOf<{ address: string }>(this.#parts.db, `
        select ${addressOf('held')} as address from ${this.#work.table.table} held where ${where} for update`, values);
      for (const { address } of found) addresses.push(address);
    });
    return addresses;
  }

  /** The keys of the rows that `delete` would remove, as the database spells them. */
  async entriesToDelete(): Promise<Entry[]> {
    const entries: Entry[] = [];
    await this.#withGone(async (where, values) => {
      const found = await rowsOf<{ texts: string; json: string }>(this.#parts.db, `
        select to_json(${this.#texts('held')})::text as texts,
          (select to_json(keys.*)::text from (select ${of('held', this.#keys)}) keys) as json
        from ${this.#work.table.table} held where ${where}`, values);
      for (const { texts, json } of found) {
        // reason: the statement builds an array of texts.
        const parts = JSON.parse(texts) as string[];
        entries.push({ key: parts.length === 1 ? String(parts[0]) : texts, parts, json });
      }
    });
    return entries;
  }

  /**
   * Calls `use` with conditions for the rows that the space no longer has. They name the space, so
   * they cannot match a row that has moved.
   */
  async #withGone(use: (where: string, values: unknown[]) => Promise<unknown>): Promise<void> {
    const { db } = this.#parts;
    const { space, kept, deleted, spared, isWhole } = this.#work;
    if (isWhole) {
      await db.query(NO_TIMEOUT);
      return void await use(this.#isOther, [jsonOf([...kept, ...spared]), space]);
    }
    await this.#bisect(deleted, async (entries) => {
      const found = await this.#find(entries);
      const gone: Entry[] = [];
      for (const [at, entry] of entries.entries()) {
        const isStored = survives(entry, found[at]?.given ?? [])
          && spellingsOf(entry).has(entry.key);
        if (isStored && !await this.#hasTwin(entry)) gone.push(entry);
      }
      await use(`${this.#inSpace} = $2 and ${this.#isGiven}`, [jsonOf(gone), space]);
      // No row has a key that the column's type refuses, so there is nothing to delete.
    }, async (entry) => await attempt(db, () => this.#find([entry])) !== undefined);
  }

  /** Whether the table has rows of the space that a whole change lacks. */
  async hasOthers(): Promise<boolean> {
    const { table: { table }, space, kept } = this.#work;
    await this.#parts.db.query(NO_TIMEOUT);
    const found = await rowsOf(this.#parts.db, `select from ${table} held where ${this.#isOther} limit 1`, [jsonOf(kept), space]);
    return found.length > 0;
  }

  /** `isTolerated` decides whether a refused entry is left out, or ends the transaction. */
  async #bisect(
    entries: readonly Entry[], write: (part: readonly Entry[]) => Promise<unknown>,
    isTolerated: (entry: Entry, error: unknown) => boolean | Promise<boolean>,
  ): Promise<void> {
    await bisect(this.#parts.db, entries, write, async (entry, error) => {
      if (!await isTolerated(entry, error)) throw new Refusal(this.#work, entry.key, error);
    }).catch((error: unknown) => {
      // `on conflict` fails with this code, and names the constraint, if the key is deferrable.
      if (sqlStateOf(error) === '55000' && fieldOf(error, 'constraint') !== '') {
        throw new Refusal(
          this.#work, undefined, `the constraint ${fieldOf(error, 'constraint')} of its key is deferrable`,
          'Replace it by one that is not deferrable');
      }
      throw isAboutTable(error) ? new Refusal(this.#work, entries[0]?.key, error) : error;
    });
  }

  async #upsert(
    all: readonly Entry[], isTolerated: (entry: Entry, error: unknown) => boolean,
  ): Promise<void> {
    const { db } = this.#parts;
    const { table: { table, spaceColumn }, space, binary } = this.#work;
    for (const [name, key] of binary) {
      if (this.#column(name)?.isText === true) throw new Refusal(this.#work, key, `\`row\` has returned bytes for ${name}, which is not a bytea`);
    }
    const columns = this.#columns;
    const updated = columns.filter((name) => name === spaceColumn || !this.#keys.includes(name));
    await this.#bisect(all, async (entries) => {
      const formerSpaces = await this.#check(entries);
      const [counts] = await rowsOf<{ raced: boolean }>(db, `
        with changed as (
          select * from (select ${columns.map((name) => `${this.#value(name)} as ${quoted(name)}`).join()}
            from ${this.#given(columns)}) given
          where not exists (
            select from ${table} held where ${this.#hasKey}
              and row(${of('held', columns)})::text = row(${of('given', columns)})::text)
        ), written as (
          insert into ${table} as held (${columns.map(quoted).join()}) overriding system value select * from changed
          on conflict (${this.#keys.map(quoted).join()}) do update
          set ${updated.map(quoted).map((column) => `${column} = excluded.${column}`).join()}
          where held.${quoted(spaceColumn)}::text = any ($2) returning 1
        )
        select (select count(*) from changed) > (select count(*) from written) as raced`,
      [jsonOf(entries), [space, ...formerSpaces]]);
      if (counts?.raced === true) {
        throw new Refusal(this.#work, entries[0]?.key, 'a trigger has skipped this row or a later one, or another space has just taken its key');
      }
    }, isTolerated);
  }

  /**
   * Refuses an entry whose key is not its own. Returns the spaces from which entries have moved,
   * because the feed can give the new space of a row before its old one.
   */
  async #check(entries: readonly Entry[]): Promise<string[]> {
    const work = this.#work;
    const formerSpaces = new Set<string>();
    const found = await this.#find(entries, true);
    for (const [at, entry] of entries.entries()) {
      const one = found[at];
      invariant(one !== undefined, 'a left join keeps each entry');
      const { given, held, isHeld, space, counted } = one;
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
      if (isOtherKey || await this.#hasTwin(entry)) throw refusal(SAME_KEY);
      if (!isHeld || space === work.space) continue;
      if (space === null || !await this.#parts.hasLeft(space, [...spellings.keys()])) {
        throw refusal(`a row of ${space ?? 'another program'} has this key`);
      }
      formerSpaces.add(space);
    }
    return [...formerSpaces];
  }

  async #hasTwin(entry: Entry): Promise<boolean> {
    const { hasMixedKeys, hasRow, work: { space, name } } = this.#parts;
    if (!hasMixedKeys) return false;
    const twins = [...spellingsOf(entry).keys()].filter((key) => key !== entry.key);
    return twins.length > 0 && hasRow(space, name, twins);
  }

  async #find(entries: readonly Entry[], isUpsert = false): Promise<Found[]> {
    const { table } = this.#work;
    const counted = (isUpsert ? this.#columns : []).flatMap((name) => {
      const [column, given] = [this.#column(name), `given.${quoted(name)}`];
      if (column === undefined || column.sequence === null) return [];
      const isInRange = column.isNumber ? `${given} between ${column.sequence.join(' and ')}` : `${given} is not null`;
      return `case when ${isInRange} and ${given} is distinct from held.${quoted(name)} then ${literal(name)} end`;
    });
    const found = await rowsOf<{ json: string }>(this.#parts.db, `
      select json_build_object(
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
    const { table: { table, spaceColumn }, space } = this.#work;
    const index = fieldOf(error, 'constraint');
    const movable = this.#parts.columns.filter(({ name, indexes }) =>
      indexes.includes(index) && this.#columns.includes(name)
      && name !== spaceColumn && !this.#keys.includes(name));
    for (const column of movable) {
      for (const value of parkingValues(column, table, '"given at"')) {
        const failure = await attempt(db, () => db.query(`
          update ${table} held set ${quoted(column.name)} = ${value} from ${this.#given(this.#keys)}
          where ${this.#inSpace} = $2 and ${this.#hasKey}`, [jsonOf(entries), space]),
        (cause) => isAboutRow(cause) || isAboutTable(cause));
        if (failure === undefined) return true;
      }
    }
    return false;
  }

  // Pieces of SQL. `given` has the entries, and `held` is the team's table.

  get #keys(): readonly string[] {
    return columnsOf(this.#work.table.key);
  }

  get #inSpace(): string {
    return `held.${quoted(this.#work.table.spaceColumn)}`;
  }

  get #hasKey(): string {
    return `(${of('held', this.#keys)}) = (${of('given', this.#keys)})`;
  }

  get #isGiven(): string {
    return `exists (select from ${this.#given(this.#keys)}
      where ${this.#hasKey} and ${this.#texts('held')} = ${this.#texts('given')})`;
  }

  get #isOther(): string {
    return `${this.#inSpace} = $2 and not ${this.#isGiven}`;
  }

  /** A `char(n)` pads its value, and a cast to text removes that again. */
  #texts(alias: string): string {
    return `array[${keyColumnsOf(this.#work.table).map((name) => (this.#column(name)?.isText === true
      ? `${alias}.${quoted(name)}::text` : `to_jsonb(${alias}.${quoted(name)}) #>> '{}'`)).join()}] collate "C"`;
  }

  /** Reads the JSON array in `$1`. PostgreSQL reports a column that the table lacks. */
  #given(names: readonly string[]): string {
    const typed = names.map((name) => `${quoted(name)} ${this.#column(name)?.type ?? 'text'}`);
    return `rows from (jsonb_to_recordset($1::jsonb) as (${typed.join()}), jsonb_array_elements($1::jsonb))
      with ordinality as given (${names.map(quoted).join()}, "given json", "given at")`;
  }

  /** A column that an entry lacks gets its default. One such as `now()` is computed only once. */
  #value(name: string): string {
    const [column, given] = [this.#column(name), `given.${quoted(name)}`];
    if (column === undefined || column.default === null) return given;
    const kept = `(select held.${quoted(name)} from ${this.#work.table.table} held where ${this.#hasKey})`;
    const fresh = `(${column.default})::${column.type}`;
    return `case when "given json" ? ${literal(name)} then ${given}
      else ${column.hasConstantDefault ? fresh : `coalesce(${kept}, ${fresh})`} end`;
  }

  #column(name: string): Column | undefined {
    return this.#parts.columns.find((column) => column.name === name);
  }
}

const of = (alias: string, names: readonly string[]): string => names.map((name) => `${alias}.${quoted(name)}`).join();

const jsonOf = (entries: readonly Entry[]): string => `[${entries.map(({ json }) => json).join()}]`;
