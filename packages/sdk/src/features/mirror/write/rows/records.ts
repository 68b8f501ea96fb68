/**
 * Remembers what the mirror has last written, in the same transaction as the team's rows. Whether a
 * row has changed in Oxbow is decided against its *record*, never against the team's table, which
 * triggers and other programs change too. A restore of the database takes both back together.
 *
 * A backend may not create tables. So until the installation SQL has added `written` to a schema of
 * version 0.6, the records are rows of `failure`.
 */
import { keyText, type Key } from '../../../../model/index.js';
import { sha256 } from '../../../../protocol/data/sha256.js';
import type { KeyText, UpdateId } from '../../../../protocol/index.js';
import { rowsOf, type Queries } from '../../base/database.js';
import type { Run } from '../../base/run.js';
import { UNCHECKED } from '../../base/status.js';
import type { Entry, Place } from './changes.js';
import type { Hashes, RowRecord } from './decision.js';

/** How far the database has a space. */
export interface SpaceRecord {
  readonly history: string;
  readonly csn: number;
  /** The server's date of that commit. */
  readonly at: number;
  /** The tables whose rows have records, as `tabOf` names them. */
  readonly tables: readonly string[];
  /** How many of the operator's requests are carried out. */
  readonly requests: number;
  /** The last update that was copied of each recent author (`Commit.author`). */
  readonly seen: Readonly<Record<string, number>>;
  /** The last update that wrote a copied row. */
  readonly last?: {
    readonly home: string; readonly id: UpdateId; readonly author: string;
  } | undefined;
}

const KEYS_AT_ONCE = 5_000;

export const tabOf = ({ name, table }: Omit<Place, 'space'>): string => `${name} ${table.table}`;

export const hashOf = (value: unknown): string =>
  sha256(JSON.stringify(value, inOneForm)).slice(0, 16);

/** The order of a row's fields depends on the way that it has taken. */
function inOneForm(_: string, value: unknown): unknown {
  if (typeof value === 'bigint' || typeof value === 'number') return `\0${value}`;
  if (value instanceof Map || value instanceof Set) return [...value];
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** Another version is a reason to compute the columns again, but proves no change of them. */
export const versionOf = ({ app }: Run, { table }: Place): string =>
  hashOf([app.version, String(table.row), table.key, table.spaceColumn]);

/** A change asks for the hashes of an entry several times. */
const hashed = new WeakMap<Entry, Pick<RowRecord, 'source' | 'columns' | 'inputs'>>();

export function recordOf(entry: Entry, version: string): RowRecord {
  const hashes = hashed.get(entry)
    ?? { source: hashOf(entry.source), columns: hashesOf(entry), inputs: inputsOf(entry) };
  hashed.set(entry, hashes);
  return { key: keyText(entry.key), version, ...hashes };
}

const inputsOf = ({ source, fields }: Entry): RowRecord['inputs'] => fields && {
  fields, hash: hashOf(Object.fromEntries(fields.map((name) => [name, source?.[name]]))),
};

const hashesOf = ({ json }: Entry): Hashes => Object.fromEntries(
  // reason: an entry's JSON is an object.
  Object.entries(JSON.parse(json) as object).map(([name, value]) => [name, hashOf(value)]));

/** Adds to `now` what must be remembered of `before`. `stored` has the columns just written. */
export function recordAfter(
  before: RowRecord | undefined, now: RowRecord, stored: Hashes = {},
): RowRecord {
  const those = (hashes: Hashes, isKept: (name: string, hash: string) => boolean) => {
    const kept = Object.entries(hashes).filter(([name, hash]) => isKept(name, hash));
    return kept.length === 0 ? undefined : Object.fromEntries(kept);
  };
  const { columns } = now;
  return {
    ...now,
    former: those({ ...before?.former, ...before?.columns }, (name) => columns[name] === undefined),
    stored: those({ ...before?.columns, ...before?.stored, ...stored },
      (name, hash) => columns[name] !== undefined && columns[name] !== hash),
  };
}

/** A key may be too long for an index, or have a character that PostgreSQL cannot store. */
const slotOf = (key: KeyText): string => sha256(key).slice(0, 32);

export class Records {
  readonly #db: Queries;
  readonly #schema: string;
  readonly #hasTable: boolean;

  private constructor(db: Queries, schema: string, hasTable: boolean) {
    this.#db = db;
    this.#schema = schema;
    this.#hasTable = hasTable;
  }

  /** To write, lock the row `write` of `state` first, as the SQL does that moves the records. */
  static async open(db: Queries, schema: string): Promise<Records> {
    const found = await rowsOf(
      db, "select from pg_class where relname = 'written' and relnamespace = $1::regnamespace", [schema]);
    return new Records(db, schema, found.length > 0);
  }

  async ofSpace(space: string): Promise<SpaceRecord | undefined> {
    return (await this.#load<SpaceRecord>(space, '', ['']))[0];
  }

  async putSpaces(records: readonly (readonly [string, SpaceRecord])[]): Promise<void> {
    await this.#put('', records.map(([space, record]) => [space, '', record]));
  }

  /** Without `keys`, this returns all records of the table in the space. */
  async ofRows(place: Place, keys?: readonly Key[]): Promise<Map<KeyText, RowRecord>> {
    const slots = keys?.map((key) => slotOf(keyText(key)));
    const found: RowRecord[][] = [];
    for (const part of slots === undefined ? [undefined] : inParts(slots)) {
      found.push(await this.#load<RowRecord>(place.space, tabOf(place), part));
    }
    return new Map(found.flat().map((record) => [record.key, record]));
  }

  async putRows(place: Place, records: readonly RowRecord[]): Promise<void> {
    await this.#put(tabOf(place), records.map((one) => [place.space, slotOf(one.key), one]));
  }

  async deleteRows(place: Place, keys: readonly Key[]): Promise<void> {
    for (const part of inParts(keys)) {
      await this.#db.query(`delete from ${this.#those} and key = any ($3)`,
        [place.space, tabOf(place), part.map((key) => slotOf(keyText(key)))]);
    }
  }

  async deleteAll(space: string, tab: string): Promise<void> {
    await this.#db.query(`delete from ${this.#those}`, [space, tab]);
  }

  /** Files the records that a space has under `tab` under this place, too. */
  async copy(tab: string, place: Place): Promise<void> {
    await this.putRows(place, await this.#load<RowRecord>(place.space, tab, undefined));
  }

  get #those(): string {
    const table = this.#hasTable ? 'written where' : "failure where direction = 'written' and";
    return `${this.#schema}.${table} space = $1 and tab = $2`;
  }

  async #load<R>(space: string, tab: string, slots: readonly string[] | undefined): Promise<R[]> {
    const found = await rowsOf<{ json: string }>(this.#db, `
      select ${this.#hasTable ? 'record' : 'message'} as json from ${this.#those}
        and ($3::text[] is null or key = any ($3))`, [space, tab, slots ?? null]);
    // reason: `#put` has written this.
    return found.map(({ json }) => JSON.parse(json) as R);
  }

  async #put(tab: string, rows: readonly (readonly [string, string, object])[]): Promise<void> {
    const given = 'from unnest($2::text[], $3::text[], $4::text[]) as given (space, key, record)';
    const text = this.#hasTable
      ? `insert into ${this.#schema}.written select space, $1, key, record ${given}
        on conflict (space, tab, key) do update set record = excluded.record`
      : `insert into ${this.#schema}.failure select 'written', space, $1, key, '${UNCHECKED}', record ${given}
        on conflict (direction, space, tab, key) do update set message = excluded.message`;
    for (const part of inParts(rows)) {
      await this.#db.query(text, [
        tab, part.map(([space]) => space), part.map(([, slot]) => slot),
        part.map(([, , record]) => JSON.stringify(record)),
      ]);
    }
  }
}

const inParts = <T>(items: readonly T[]): T[][] => Array.from(
  { length: Math.ceil(items.length / KEYS_AT_ONCE) },
  (_, at) => items.slice(at * KEYS_AT_ONCE, (at + 1) * KEYS_AT_ONCE));
