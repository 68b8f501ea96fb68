/** Counts the rows and bytes of each space, for operators. */
import {
  decodeRows, decodeStoredRows, encodeRow, isAboutForm, type Row, type SpaceId,
} from '@oxbow/sdk/internal';
import { IMPORT_TABLE, importMarkOf, isUnfinished } from '../space/store/import-mark.js';
import { mustHaveEnded, SpaceLines } from '../space/import/row-line.js';
import { SERVER_REPLICA } from '../space/running/migrate.js';
import type { RowBatch, StateStore, StoredSpace } from '../space/store/state-store.js';
import type { StateExport } from '../snapshots/state-transfer.js';
import { readChunk } from './backup-file.js';
import { commitLines } from './commit-lines.js';
import { decodeRecords, type TravellingRecord } from '../store/records/state-chunks.js';
import {
  isEntryKey, isLedgerKey, isRowKey, isSpaceKey, isTransactionKey, ledgerKey, rowKey, SPACES,
  spaceNumberOf, spaceOf, startOf, tableOf,
} from '../store/records/store-keys.js';
import { readSpaceRecord, textOf } from '../store/records/store-records.js';

export interface SpaceFigures {
  readonly space: string;
  readonly rows: number;
  /** The size of the stored rows. */
  readonly bytes: number;
  /** The size of the space's newest commits, which the server keeps for clients that were away. */
  readonly keptBytes: number;
  /** The number of replicas that have written to the space. */
  readonly replicas: number;
  /** The time of the last commit, in ISO 8601. */
  readonly changedAt: string;
  /** Set while an import keeps the space closed. */
  readonly isImporting?: true;
}

/**
 * `importing` is quick even in a large state, because it reads only enough to find the spaces with
 * `isImporting`. Other spaces may be missing then, and the counts are incomplete.
 */
export type Listed = 'all' | 'importing';

export interface SpaceDetails extends SpaceFigures {
  readonly commits: number;
  readonly keptCommits: number;
  readonly tables: Readonly<Record<string, { readonly rows: number; readonly bytes: number }>>;
  /** The node that leads the space. Null: none does now. Only a running server tells it. */
  readonly leader?: string | null;
}

type Counted = { -readonly [Name in keyof SpaceFigures]: SpaceFigures[Name] } & {
  wasDeleted: boolean;
};

/**
 * Lists all spaces by name, in one pass over `snapshot`. In the snapshot, the records
 * about the spaces come before their rows. A deleted space is left out until somebody writes to it
 * again. Errors: `store-damaged`.
 */
export async function listSpaces(
  snapshot: StateExport, listed: Listed = 'all',
): Promise<readonly SpaceFigures[]> {
  async function* chunks(): AsyncGenerator<Records> {
    let cursor: Uint8Array | undefined;
    do {
      const isSkipping = listed === 'importing' && cursor !== undefined && !isBeforeLedgers(cursor);
      const chunk = await readChunk(snapshot, cursor, isSkipping ? SKIPPING_BYTES : undefined);
      yield { records: decodeRecords(chunk.bytes, undefined) };
      cursor = listed === 'all' ? chunk.next : chunk.next && towardsMark(Buffer.from(chunk.next));
    } while (cursor !== undefined);
  }
  return figuresIn(chunks()).finally(() => snapshot.close());
}

/** Enough for the marks of many small spaces, and little of a large one. */
const SKIPPING_BYTES = 32 * 1024;

const isBeforeLedgers = (key: Uint8Array): boolean => Buffer.compare(key, SPACES.end) < 0;

/** Moves a cursor past the records that lie before the next space or mark of an import. */
function towardsMark(cursor: Buffer): Buffer | undefined {
  if (isBeforeLedgers(cursor)) return cursor;
  if (!isRowKey(cursor)) return cursor.compare(startOf('row')) < 0 ? startOf('row') : undefined;
  const number = spaceNumberOf(cursor);
  const beforeMark = rowKey(number, IMPORT_TABLE, '');
  return cursor.compare(beforeMark) < 0 ? beforeMark : rowKey(number + 1, IMPORT_TABLE, '');
}

/** Takes the text of a record in `IMPORT_TABLE`. */
export const isUnfinishedIn = (text: string): boolean =>
  decodeRows(`[${text}]`).some(([, row]) => isUnfinishedRow(row));

const isUnfinishedRow = (row: Row): boolean => isUnfinished(importMarkOf({ row: () => row }));

const isBeingImported = ({ rows }: StoredSpace): boolean =>
  rows.some(({ table, row }) => table === IMPORT_TABLE && isUnfinishedRow(row));

interface Records {
  readonly records: readonly TravellingRecord[];
}

/** The same for the chunks of a snapshot or a backup. */
export async function figuresIn(chunks: AsyncIterable<Records>): Promise<readonly SpaceFigures[]> {
  const spaces = new Map<number, Counted>();
  for await (const { records } of chunks) {
    for (const { key, value } of records) count(spaces, key, value);
  }
  const present = [...spaces.values()]
    .filter(({ wasDeleted, rows, isImporting }) => !wasDeleted || rows > 0 || isImporting);
  return present.map(({ wasDeleted: _, ...figures }) => figures);
}

function count(spaces: Map<number, Counted>, key: Buffer, value: Buffer): void {
  if (isSpaceKey(key)) {
    const { number, at, deleted, isMoved } = readSpaceRecord(key, value.toString());
    if (isMoved === true) return;
    const changedAt = new Date(at).toISOString();
    const wasDeleted = deleted !== undefined;
    spaces.set(number, {
      space: spaceOf(key), rows: 0, bytes: 0, keptBytes: 0, replicas: 0, changedAt, wasDeleted,
    });
    return;
  }
  if (isTransactionKey(key)) return;
  const space = spaces.get(spaceNumberOf(key));
  if (space === undefined) return;
  if (isEntryKey(key)) space.keptBytes += value.length;
  else if (isLedgerKey(key)) {
    if (!key.equals(ledgerKey(spaceNumberOf(key), SERVER_REPLICA))) space.replicas += 1;
  }
  else if (isRowKey(key) && isOfApp(tableOf(key))) {
    space.rows += 1;
    space.bytes += value.length;
  } else if (isRowKey(key) && tableOf(key) === IMPORT_TABLE && isUnfinishedIn(textOf(value))) {
    space.isImporting = true;
  }
}

/**
 * Reads one space. Undefined: there is no such space, or it was deleted. Errors: `store-damaged`.
 */
export function readSpace(
  store: Pick<StateStore, 'load'>, space: SpaceId,
): Promise<StoredSpace | undefined> {
  return new Promise((resolve, reject) => {
    store.load(space, (stored, error) => {
      if (error !== undefined) return reject(error);
      const isGone = stored?.deleted !== undefined && rowsOf(stored).length === 0 &&
        !isBeingImported(stored);
      resolve(isGone ? undefined : stored);
    });
  });
}

/** A part of a space: `SpaceDetails` as JSON, or each row or kept commit as a line of JSON. */
export type SpacePart = 'details' | 'rows' | 'log';

/** Text that another node may still be sending. */
export type Lines = Iterable<string> | AsyncIterable<Uint8Array>;

/** Errors: `store-damaged`, `space-importing`. Undefined: as `readSpace`. */
export async function readPart(
  store: Pick<StateStore, 'load' | 'readRowBatches'>, space: SpaceId, part: SpacePart,
): Promise<Iterable<string> | undefined> {
  const batches = part === 'rows' ? await batchesOf(store, space) : [];
  // The lines are made only while they are sent, when it is too late to answer with an error.
  for (const { json } of batches.filter(({ table }) => table === IMPORT_TABLE)) {
    for (const [, mark] of decodeStoredRows(new TextDecoder().decode(json))) mustHaveEnded(mark);
  }
  if (batches.some(({ table }) => isOfApp(table))) return linesOfBatches(batches);
  // Only a load can tell an empty space from an unknown or deleted one.
  const stored = await readSpace(store, space);
  if (stored === undefined) return undefined;
  if (part === 'log') return commitLines(space, stored.entries);
  return part === 'rows' ? rowLines(stored) : [`${JSON.stringify(detailsOf(space, stored))}\n`];
}

function batchesOf(
  store: Pick<StateStore, 'readRowBatches'>, space: SpaceId,
): Promise<readonly RowBatch[]> {
  return new Promise((resolve, reject) => {
    store.readRowBatches(space, (batches, error) => {
      if (batches === undefined) reject(error);
      else resolve(batches);
    });
  });
}

/** Parses each batch only when its lines are needed, so that its objects die young. */
function* linesOfBatches(batches: readonly RowBatch[]): Generator<string> {
  const decoder = new TextDecoder();
  const lines = new SpaceLines();
  for (const { table, json } of inExportOrder(batches)) {
    for (const [key, row] of decodeStoredRows(decoder.decode(json))) {
      const line = lines.lineOf(table, key, row);
      if (line !== '') yield line;
    }
  }
}

export const spaceUnknown = (space: string) => ({
  code: 'space-unknown',
  message: `There is no space '${space}' here, or it was deleted. \`oxbow space list\` names all.`,
});

export function detailsOf(space: SpaceId, stored: StoredSpace): SpaceDetails {
  const { head, ledger, entries, entriesChars = 0 } = stored;
  const tables: Record<string, { rows: number; bytes: number }> = {};
  let [rows, bytes] = [0, 0];
  for (const { table, key, row } of rowsOf(stored)) {
    const size = Buffer.byteLength(encodeRow([key, row]));
    const sum = (tables[table] ??= { rows: 0, bytes: 0 });
    sum.rows += 1;
    sum.bytes += size;
    rows += 1;
    bytes += size;
  }
  return {
    space, rows, bytes, keptBytes: entriesChars,
    replicas: ledger.filter(({ replica }) => replica !== SERVER_REPLICA).length,
    changedAt: new Date(head.at).toISOString(),
    commits: head.csn, keptCommits: entries.length, tables,
    ...(isBeingImported(stored) && { isImporting: true }),
  };
}

/** Writes each row as one line of JSON that people can read. */
export function* rowLines(stored: StoredSpace): Generator<string> {
  const lines = new SpaceLines();
  for (const { table, key, row } of inExportOrder(stored.rows)) {
    const line = lines.lineOf(table, key, row);
    if (line !== '') yield line;
  }
}

/** The same for the rows among these records, in which the server's own tables come first. */
export function rowLinesIn(records: readonly TravellingRecord[], lines: SpaceLines): string {
  return records.filter(({ key }) => isRowKey(key))
    .flatMap(({ key, value }) =>
      decodeRows(`[${textOf(value)}]`).map((keyed) => lines.lineOf(tableOf(key), ...keyed)))
    .join('');
}

const inExportOrder = <T extends { readonly table: string }>(parts: readonly T[]): readonly T[] =>
  [isAboutImport, isAboutForm, isOfApp]
    .flatMap((isDue) => parts.filter(({ table }) => isDue(table)));

const isAboutImport = (table: string): boolean => table === IMPORT_TABLE;

const rowsOf = ({ rows }: StoredSpace): StoredSpace['rows'] =>
  rows.filter(({ table }) => isOfApp(table));

/** The server's own tables have a dot at the start. */
const isOfApp = (table: string): boolean => !table.startsWith('.');
