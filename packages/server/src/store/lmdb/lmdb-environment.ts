/**
 * Opens, checks, replaces and closes the folder of a state store, which keeps the rows of all
 * spaces in an LMDB file. After a crash at any moment, the file with the final name has one
 * complete state.
 *
 * The folder contains a file `running` while the store is open. If that file is there at the start,
 * the last process did not end cleanly. A damaged state file may have been the cause (see
 * lmdb-pages.ts), so the whole file is read and checked before LMDB may use it. Small files are
 * checked at every start, because that costs almost nothing.
 */
import { randomUUID } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { open, type RootDatabase } from 'lmdb';
import { ensureSubfolder, fileModeIn, renameOver, syncFile, syncFolder, syncLargeFile } from '@oxbow/sdk/disk';
import { OxbowError } from '@oxbow/sdk/protocol';
import type { StorePlace } from '../../space/state-store.js';
import type { ImportHead } from '../../snapshots/state-transfer.js';
import { dataError } from '../../drivers/disk/data-error.js';
import { PageFile, type PageRecord } from './lmdb-walk.js';
import { Pace } from '../records/pace.js';
import { isMetaKey, metaKey, spaceOf, SPACES, type MetaName } from '../records/store-keys.js';
import {
  damaged, isSound, openRecord, readSpaceRecord, sealOf, sealRecord, type RecordView,
} from '../records/store-records.js';

export type Database = RootDatabase<string, Buffer>;

/** Raise this number when the content changes in a way that older programs would misread. */
const LAYOUT = 2;
/**
 * The layout of a state whose log is shared by several groups. The content is the same as in layout
 * 2. But an older program would delete the other groups' promises and values from the log, so it
 * must refuse such a state.
 */
const SHARED_LAYOUT = 3;
export const STATE_FILE = 'data.mdb';
const INCOMING = 'incoming';
const RUNNING = 'running';
/** The free space that a new state needs at least. This is more than its first commit takes. */
const FIRST_BYTES = 64 * 1024;
/**
 * How many read transactions LMDB allows at a time. Its default is 126, and a node with partitions
 * may have a snapshot for each of 256 groups. Each takes 64 bytes of the lock file.
 */
export const READERS_MAX = 1024;

export interface OpenState {
  readonly database: Database;
  readonly place: StorePlace;
  /** A checksum of the name of each existing space. */
  readonly spaces: Set<number>;
  readonly spaceCount: number;
}

/**
 * Opens the state, or creates an empty one. This takes long if a state larger than `checkBytesMax`
 * must be checked first. Before that check, `foreseen` is called with the cluster and the log entry
 * to which the state belongs, so that the node can already take part in votes. `signal` stops the
 * check. Errors: `store-newer`, `store-older`, `store-damaged`, `data-unavailable`, the signal's
 * reason.
 */
export async function openState(
  path: string, checkBytesMax: number, foreseen: (at: StorePlace) => void, signal: AbortSignal,
): Promise<OpenState> {
  try {
    ensureSubfolder(path);
    clearIncoming(path);
    const isInDoubt = !endedCleanly(path);
    if (isInDoubt) {
      const place = await readPlace(path, checkBytesMax);
      if (place !== undefined) foreseen(place);
    }
    await checkFile(path, isInDoubt ? Infinity : checkBytesMax, signal);
    markOpen(path);
  } catch (error) {
    throw openError(path, error);
  }
  return attachState(path);
}

/** Deletes a new state file that was never finished. */
export const clearIncoming = (path: string): void =>
  fs.rmSync(join(path, INCOMING), { recursive: true, force: true });

export const hasState = (path: string): boolean => fs.existsSync(join(path, STATE_FILE));
/** True if the last process closed the store without a failure. */
export const endedCleanly = (path: string): boolean => !fs.existsSync(join(path, RUNNING));

/** Opens a file that needs no check. Errors: the same as of `openState`. */
export async function attachState(path: string): Promise<OpenState> {
  let database: Database | undefined;
  try {
    const isEmpty = isEmptyFile(path);
    if (isEmpty) mustHaveRoom(path);
    database = openDatabase(path);
    const place = mustBeOurs(database, isEmpty);
    return { database, place, ...(await readDirectory(database)) };
  } catch (error) {
    await database?.close().catch(() => undefined);
    throw openError(path, error);
  }
}

/** From now on, only programs that know of shared logs open this state. */
export async function markShared(database: Database): Promise<void> {
  const key = metaKey('layout');
  const value = sealRecord(key, String(SHARED_LAYOUT));
  if (database.get(key) !== value) await writeRecords(database, [[key, Buffer.from(value)]]);
}

/** Closes the state properly, so that the next start need not check the whole file. */
export async function closeState(
  path: string, { database }: Pick<OpenState, 'database'>,
): Promise<void> {
  await database.close();
  fs.rmSync(join(path, RUNNING), { force: true });
  syncFolder(path);
}

/**
 * `overlappingSync` is off: with it lmdb-js reports a write as done before it is on disk, and we
 * trim the log after that report. `eventTurnBatching` is off, too: with it lmdb-js creates promises
 * that we cannot reach, and their rejection after a failed commit would end the process.
 */
export function openDatabase(path: string, options: { readonly noSync?: boolean } = {}): Database {
  // A variable instead of a literal argument, because the types of lmdb-js lack `safeRestore` and
  // `permissionsMode`.
  const settings = {
    path, encoding: 'string', keyEncoding: 'binary', overlappingSync: false,
    eventTurnBatching: false, maxReaders: READERS_MAX, ...options,
    // With LMDB_RESTORE=safe in the environment, lmdb-js would open the state before the last one.
    safeRestore: false,
    permissionsMode: fileModeIn(path),
  } as const;
  return open<string, Buffer>(settings);
}

/**
 * Checks the file's structure and every record. Files above `checkBytesMax` are not checked.
 * Errors: `store-damaged`, `store-newer`, `store-older`, the signal's reason.
 */
export async function checkFile(
  path: string, checkBytesMax: number, signal: AbortSignal,
): Promise<void> {
  const file = PageFile.open(path);
  if (file === undefined) return;
  const layoutKey = metaKey('layout');
  let layout: string | undefined;
  let isRotten = false;
  try {
    if (file.bytes > checkBytesMax) return;
    await file.check(Pace.brisk(), (records) => {
      signal.throwIfAborted();
      for (const { key, value } of records) {
        if (key.equals(layoutKey)) layout = value.toString();
        isRotten ||= !isSound(key, value);
      }
    });
  } finally {
    file.close();
  }
  // Check the layout first: records of another layout cannot be judged here.
  if (layout !== undefined) mustBeLayout(layout);
  if (isRotten) throw damaged('a record does not match its checksum');
}

/**
 * Reads without LMDB to which cluster and log entry a large state belongs, and checks the pages and
 * records on the way. Undefined: the file is not larger than `bytesMin`. Errors: the same as of
 * `checkFile`.
 */
async function readPlace(path: string, bytesMin: number): Promise<StorePlace | undefined> {
  const file = PageFile.open(path);
  if (file === undefined) return undefined;
  const values = new Map<string, string>();
  try {
    if (file.bytes <= bytesMin) return undefined;
    // The records about the store itself come first in key order.
    for await (const records of file.records(Pace.brisk())) {
      for (const { key, value } of records) values.set(key.toString('latin1'), value.toString());
      if (records.some(({ key }) => !isMetaKey(key))) break;
    }
  } finally {
    file.close();
  }
  const layout = values.get(metaKey('layout').toString('latin1'));
  if (layout === undefined) throw damaged('its head is missing');
  mustBeLayout(layout);
  return placeFrom((name) => {
    const key = metaKey(name);
    const value = values.get(key.toString('latin1'));
    return value === undefined ? undefined : openRecord(key, value);
  });
}

/** Checks the records of one page or several. Errors: `store-damaged`. */
export type RecordCheck = (records: readonly PageRecord[]) => void;

export function mustBeSound(records: readonly PageRecord[]): void {
  for (const { key, value } of records) {
    if (!isSound(key, value)) throw damaged('a record does not match its checksum');
  }
}

export function readMeta(database: Database, name: MetaName): string | undefined {
  const key = metaKey(name);
  const value = database.get(key);
  return value === undefined ? undefined : openRecord(key, value);
}

/** Creates the records that describe the store itself, not the spaces. */
export function metaRecords(head: ImportHead): [Buffer, string][] {
  const { slot, cluster, base, isBound = true } = head;
  const records: [MetaName, string][] = [
    ['layout', String(LAYOUT)], ['history', cluster], ['bound', isBound ? '1' : '0'],
    ['applied', String(slot)],
  ];
  if (base !== undefined) records.push(['base', base]);
  return records.map(([name, text]) => {
    const key = metaKey(name);
    return [key, sealRecord(key, text)];
  });
}

/**
 * Reads the number of records from the start of the file. LMDB would not do, because damage further
 * on can make any state look empty to it.
 */
function isEmptyFile(path: string): boolean {
  const file = PageFile.open(path);
  file?.close();
  return file === undefined || file.meta.main.entries === 0;
}

function mustBeOurs(database: Database, isEmpty: boolean): StorePlace {
  // The layout is read without `openRecord`, because it decides how records are read.
  const layout = database.get(metaKey('layout'));
  if (layout === undefined) {
    if (!isEmpty) throw damaged('its head is missing');
    const history = randomUUID();
    const head = { slot: 0, cluster: history, base: undefined, isBound: false };
    database.transactionSync(() => {
      for (const [key, value] of metaRecords(head)) database.putSync(key, value);
    });
    return { history, appliedSlot: 0, isBound: false, base: undefined };
  }
  mustBeLayout(layout);
  return placeFrom((name) => readMeta(database, name));
}

function placeFrom(read: (name: MetaName) => string | undefined): StorePlace {
  const [applied, history] = [read('applied'), read('history')];
  if (applied === undefined || history === undefined) throw damaged('its head is missing');
  const [isBound, base] = [read('bound') === '1', read('base')];
  const timestampUs = Number(read('timestamp') ?? '0') || undefined;
  return { history, appliedSlot: Number(applied), isBound, base, timestampUs };
}

function mustBeLayout(layout: string): void {
  // Records of layout 1 had no checksum.
  const number = Number(layout.length > 8 ? openRecord(metaKey('layout'), layout) : layout);
  if (number === LAYOUT || number === SHARED_LAYOUT) return;
  if (number > LAYOUT) {
    throw new OxbowError(
      'store-newer',
      `Cannot open the state store: it has layout ${number}, this program knows ${SHARED_LAYOUT}. ` +
        'Start the newer program, or restore a backup made by this one.',
    );
  }
  throw new OxbowError(
    'store-older',
    `Cannot open the state store: it has layout ${number}, this program reads ${LAYOUT} only. ` +
      'Start with an empty data directory. Clients send again what they have stored.',
  );
}

/**
 * Lists all spaces. Damage can hide the record of a space. With this list, such a space is not
 * taken for a new one.
 */
async function readDirectory(
  database: Database,
): Promise<{ spaces: Set<number>; spaceCount: number }> {
  const spaces = new Set<number>();
  const pace = Pace.brisk();
  let found = 0;
  for (const { key, value } of database.getRange(SPACES)) {
    readSpaceRecord(key, value);
    spaces.add(nameHash(spaceOf(key)));
    found += 1;
    await pace.maybeRest();
  }
  const spaceCount = Number(readMeta(database, 'spaces') ?? '0');
  if (found !== spaceCount) throw damaged('spaces are missing');
  return { spaces, spaceCount };
}

/**
 * Call this before a space is treated as new. Errors: `store-damaged` if an existing space is
 * missing.
 */
export function mustBeNew(database: Database, spaceCount: number): void {
  // lmdb-js changes the object that it gets here.
  if (database.getKeysCount({ ...SPACES }) !== spaceCount) throw damaged('spaces are missing');
}

export function nameHash(space: string): number {
  // The checksum of a record covers its key and text. With an empty key it covers the name alone.
  return sealOf(sealRecord(EMPTY, space));
}

const EMPTY = Buffer.alloc(0);

/**
 * Writes all records in one transaction; null deletes a record. Values are given as bytes, although
 * readers get them as text.
 */
export function writeRecords(
  database: Database, records: Iterable<readonly [key: Buffer, value: Buffer | null]>,
): Promise<unknown> {
  // reason: lmdb writes given bytes unchanged, whatever encoding its readers use.
  const bytes = database as unknown as RootDatabase<Buffer, Buffer>;
  let last: Promise<boolean> | undefined;
  return database.batch(() => {
    for (const [key, value] of records) {
      const done = value === null ? bytes.remove(key) : bytes.put(key, value);
      // lmdb returns the same promise for most writes. The batch's promise reports every failure,
      // too.
      if (done !== last) done.catch(() => undefined);
      last = done;
    }
  });
}

/**
 * Reads the records as they were when the given read transaction began. Default: as they are now.
 */
export function viewOf(
  database: Database, transaction?: ReturnType<Database['useReadTransaction']>,
): RecordView {
  const options = transaction === undefined ? {} : { transaction };
  return {
    get: (key) => database.get(key, options),
    range: (start, end) => database.getRange({ start, end, ...options }),
  };
}

/**
 * Creates the folder for a new state file. It is on the same file system, so that the file can
 * later replace the present one by a rename.
 */
export function incomingFolder(path: string): string {
  const folder = join(path, INCOMING);
  fs.rmSync(folder, { recursive: true, force: true });
  ensureSubfolder(folder);
  mustHaveRoom(folder);
  return folder;
}

/**
 * Checks that there is space for the first pages. If LMDB cannot write them, it ends the process.
 */
function mustHaveRoom(folder: string): void {
  const path = join(folder, 'room');
  try {
    fs.writeFileSync(path, Buffer.alloc(FIRST_BYTES), { mode: fileModeIn(folder) });
  } finally {
    fs.rmSync(path, { force: true });
  }
}

/**
 * Syncs a new state file, which was written without syncs. It may have gigabytes, so this must not
 * block the process.
 */
export const syncIncoming = (path: string): Promise<void> =>
  syncLargeFile(join(path, INCOMING, STATE_FILE));

/**
 * Replaces the state file by the new one, with a single rename. So a crash leaves the old state or
 * the new one.
 */
export function replaceFile(path: string): void {
  const from = join(path, INCOMING, STATE_FILE);
  syncFile(from);
  renameOver(from, join(path, STATE_FILE));
  syncFolder(path);
  fs.rmSync(join(path, INCOMING), { recursive: true, force: true });
}

/**
 * Notes on disk that the state is open. Unless `closeState` is called, the next start sees that
 * this run has not ended cleanly.
 */
export function markOpen(path: string): void {
  fs.closeSync(fs.openSync(join(path, RUNNING), 'w', fileModeIn(path)));
  syncFolder(path);
}

export function openError(path: string, cause: unknown): OxbowError {
  if (cause instanceof OxbowError) return cause;
  if (isDamage(cause)) return damaged('LMDB refuses it', cause);
  return dataError(path, cause);
}

const DAMAGE = /MDB_(CORRUPTED|PAGE_NOTFOUND|PANIC|INVALID|VERSION_MISMATCH|BAD_TXN|PROBLEM)/;

/** True for LMDB's errors about a damaged file, such as MDB_CORRUPTED. */
export function isDamage(cause: unknown): boolean {
  return cause instanceof Error && DAMAGE.test(cause.message);
}

/**
 * Returns why a commit failed. lmdb-js puts the reason into a promise on the error. If nobody
 * handled this promise, its rejection would end the process.
 */
export async function reasonOf(cause: unknown): Promise<unknown> {
  try {
    if (cause instanceof Error && 'commitError' in cause) await cause.commitError;
  } catch (reason) {
    return reason;
  }
  return cause;
}
