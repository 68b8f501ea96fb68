/**
 * How the records of a store lie in a table. Keys and values cannot be bound as they are: SQLite
 * sorts text by code points and JavaScript by code units, the libraries for iOS cut a text at its
 * first NUL, and Android cannot read a row of more than 2 MB.
 *
 * A large record also has a row with its checksum, under the same name in a collection beside its
 * own. Some releases wrote records without updating that row, so a wrong sum doesn't prove damage.
 */
import type { Pair } from '../storage/queued-store.js';
import type { Collection, KeyRange, StoreOp } from '../storage/storage.js';
import type { RowOf, Statement } from './connection.js';
import { quickSum } from './quick-sum.js';

export const CREATE_RECORDS = 'CREATE TABLE IF NOT EXISTS oxbow_records '
  + '(collection TEXT NOT NULL, name TEXT NOT NULL, part INTEGER NOT NULL, content TEXT NOT NULL, '
  + 'PRIMARY KEY (collection, name, part))';

/** A part takes at most three times as many bytes. */
const PART_UNITS = 1 << 18;
/** SQLite before 3.32 takes 999 parameters. */
const ROWS_PER_STATEMENT = 240;

/** For a shorter value, a second row would cost more than it saves. */
export const needsSum = (value: string): boolean => value.length >= 8_192;
/** If the sum of a record is missing or outdated, the record's own hash is checked instead. */
export const sumsOf = (collection: Collection): string => `${collection} sums`;

/** Stores the sum of a record that lacks one, unless the record has been deleted since. */
export const sumStatement = (collection: Collection, key: string, sum: string): Statement => ({
  statement: 'INSERT OR REPLACE INTO oxbow_records SELECT ?, name, 0, ? FROM oxbow_records '
    + 'WHERE collection = ? AND name = ? AND part = 0',
  values: [sumsOf(collection), sum, collection, nameOf(key)],
});

/** The columns of `rangeQuery`, in their order. */
export const PART_COLUMNS = { name: 'string', part: 'number', content: 'string' } as const;

export const rangeQuery = (collection: string, { from, to }: KeyRange): Statement => ({
  statement: 'SELECT name, part, content FROM oxbow_records '
    + 'WHERE collection = ? AND name >= ? AND name < ? ORDER BY name, part',
  values: [collection, nameOf(from), nameOf(to)],
});

/** Like `rangeQuery` with empty values. It reads only the index, and so avoids damaged rows. */
export function keysQuery(collection: string, range: KeyRange): Statement {
  const { statement, values } = rangeQuery(collection, range);
  return { statement: statement.replace('content', "'' AS content"), values };
}

export function pairsOf(rows: readonly RowOf<typeof PART_COLUMNS>[]): Pair[] {
  const pairs: [key: string, value: string][] = [];
  for (const { name, part, content } of rows) {
    const last = pairs.at(-1);
    if (part === 0 || last === undefined) pairs.push([keyOf(name), unescaped(content)]);
    else last[1] += unescaped(content);
  }
  return pairs;
}

/** Few statements with many rows each, because on a phone each call crosses to native code. */
export function statementsOf(ops: readonly StoreOp[]): Statement[] {
  const lastOps = new Map<Collection, Map<string, StoreOp>>();
  for (const op of ops) {
    const byName = lastOps.get(op.collection) ?? new Map<string, StoreOp>();
    lastOps.set(op.collection, byName.set(nameOf(op.key), op));
  }
  return [...lastOps].flatMap(([collection, byName]) => {
    const rows = [...byName].flatMap(([name, op]) =>
      (op.kind === 'put' ? rowsOfRecord(collection, name, op.value) : []));
    const deletes = batches([...byName.keys()]).map((names) => ({
      statement: `DELETE FROM oxbow_records WHERE collection IN (?,?) AND name IN (${marks('?', names)})`,
      values: [collection, sumsOf(collection), ...names],
    }));
    const inserts = batches(rows).map((some) => ({
      statement: `INSERT INTO oxbow_records VALUES ${marks('(?,?,?,?)', some)}`,
      values: some.flat(),
    }));
    return [...deletes, ...inserts];
  });
}

function rowsOfRecord(collection: Collection, name: string, value: string): Statement['values'][] {
  const rows = partsOf(value).map((content, part) => [collection, name, part, escaped(content)]);
  return needsSum(value) ? [...rows, [sumsOf(collection), name, 0, quickSum(value)]] : rows;
}

const marks = (mark: string, items: readonly unknown[]): string => items.map(() => mark).join();

const batches = <T>(items: readonly T[]): T[][] => Array.from(
  { length: Math.ceil(items.length / ROWS_PER_STATEMENT) },
  (_, n) => items.slice(n * ROWS_PER_STATEMENT, (n + 1) * ROWS_PER_STATEMENT),
);

function partsOf(value: string): string[] {
  const parts: string[] = [];
  let from = 0;
  do {
    const wouldSplitPair = (value.charCodeAt(from + PART_UNITS) & 0xfc00) === 0xdc00;
    const to = from + PART_UNITS + (wouldSplitPair ? 1 : 0);
    parts.push(value.slice(from, to));
    from = to;
  } while (from < value.length);
  return parts;
}

const hex = (char: string): string => char.charCodeAt(0).toString(16).padStart(4, '0');
const charOf = (_escape: string, digits: string): string =>
  String.fromCharCode(Number.parseInt(digits, 16));

/** ASCII that sorts like the key: low code units follow a blank, and high ones a tilde. */
const nameOf = (key: string): string =>
  key.replace(/[^!-}]/g, (char) => `${char < '!' ? ' ' : '~'}${hex(char)}`);
const keyOf = (name: string): string => name.replace(/[ ~](.{4})/g, charOf);

/** Native decoders may drop a byte order mark, so it is escaped like NUL. */
const escaped = (text: string): string =>
  text.replace(/[\0\x01\ufeff]/g, (char) => `\x01${hex(char)}`);
/** Hermes finds a character much faster without a regular expression. */
const unescaped = (content: string): string =>
  (content.includes('\x01') ? content.replace(/\x01(.{4})/g, charOf) : content);
