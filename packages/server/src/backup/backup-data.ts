/**
 * Backs up and restores the data directory of a stopped server.
 *
 * A restored server must not continue the cluster that the backup came from. Clients have commits
 * that were made after the backup, and the server would give the numbers of these commits to other
 * ones (etcd #16028: caches never noticed a restore). So the restored state belongs to no cluster,
 * and the server that starts with it founds a new one. Clients notice the new cluster id. They load
 * all committed rows again, and send again every update that the backup lacks.
 */
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { Writable } from 'node:stream';
import { v7 as datedId } from 'uuid';
import { removePath, renameOver, syncFolder } from '@oxbow/sdk/internal/disk';
import { OxbowError } from '@oxbow/sdk/internal';
import { isMap, MapRows } from '../cluster/placement/map-app.js';
import { MAP_SPACE } from '../cluster/placement/map-space.js';
import { slotCount } from '../cluster/placement/partition-map.js';
import { withRecovery, type RecoveryMode } from '../space/ledger/history-ids.js';
import type { StateStore, StoredSpace, StorePlace } from '../space/store/state-store.js';
import type { StateExport, StateImport } from '../snapshots/state-transfer.js';
import { acceptedIn, switchToAccepted } from '../drivers/disk/accepted-state.js';
import { belongToNobody } from '../drivers/disk/app-note.js';
import { lockData, type DataLock } from '../drivers/disk/data-lock.js';
import { belongToNoCluster } from '../drivers/disk/member-note.js';
import { dataOfProcess, otherProcesses } from '../drivers/disk/process-data.js';
import { RELEASE_NOTE, releaseNoteIn } from '../drivers/disk/release-note.js';
import { hasState } from '../store/lmdb/lmdb-environment.js';
import { endedCleanly } from '../store/lmdb/running-note.js';
import { openLmdbStore, partitionsIn, StateFile } from '../store/lmdb/state-file.js';
import { salvageFile, type SalvagedFile, type SalvagedGroup } from '../store/lmdb/state-salvage.js';
import { encodeRecords } from '../store/records/state-chunks.js';
import {
  backupBytes, backupName, BackupReader, saveBackup,
  type BackupInput, type BackupReport, type Progress, type SavedBackup, type SaveOptions,
} from './backup-file.js';
import type { EmptiedTables } from './emptied-tables.js';
import { mergeStates, type Merged } from './merged-state.js';
import type { PastWanted } from './past-state.js';

/**
 * This warning is stored in the backup, because the person who restores it may not know about the
 * crash.
 */
export const UNCLEAN = 'The server of this data was killed, or failed. The commits that it acknowledged last may be missing here: they may be only in its log.';
const UNCOUNTED = 'A list of spaces is damaged, too, so more spaces may be missing.';
/** Each partition has a state of its own, and writes it a moment later than its log. */
const UNCLEAN_PARTS = 'An update over several partitions may be missing in some of its spaces.';

/**
 * The result of a backup. `lost`: the names of the spaces that could not be read, if the state was
 * damaged.
 */
export interface DataBackup extends SavedBackup {
  readonly lost: readonly string[];
  /** How many partitions of the cluster this node has no copies of. Their spaces are missing. */
  readonly partitionsElsewhere: number;
  /** True if the log may have commits that the state lacks. */
  readonly mayLackCommits: boolean;
}

export interface DataBackupOptions extends SaveOptions {
  /** Undefined: the present. */
  readonly past?: PastWanted | undefined;
}

/**
 * Backs up the data of a stopped server. If the state is damaged, it saves every readable space.
 * Errors: `data-in-use`, `store-damaged` (no space can be read), `backup-exists`, `backup-failed`,
 * `config-invalid` (there is no state), and those of `statesAt`.
 */
export async function backupData(
  data: string, to: string | Writable, takenAt: string, options: DataBackupOptions = {},
): Promise<DataBackup> {
  const state = join(data, 'state');
  if (!hasState(state)) throw noState(data);
  const lock = await lockAll(data);
  const { past } = options;
  const save: Save = (snapshot, caution) => {
    const release = releaseNoteIn(data).read();
    const bytes = backupBytes(snapshot, { takenAt, caution, atUs: past?.atUs, release });
    return saveBackup(bytes, to, backupName(takenAt), options);
  };
  try {
    return { ...await backupWhole(data, save, past), lost: [] };
  } catch (error) {
    if (!isDamaged(error)) throw error;
    // A stream has the first part of the failed attempt, and what can be saved has no past.
    if (typeof to !== 'string' || past !== undefined) throw onlyIntoFile(data, error);
    return await backupReadable(data, save, error).catch((cause: unknown) => {
      const hasPartitions = hasState(partitionsIn(data));
      throw isDamaged(cause) && hasPartitions ? damagedWithPartitions(data, cause) : cause;
    });
  } finally {
    await lock.release();
  }
}

type Save = (snapshot: StateExport, caution: string | undefined) => Promise<SavedBackup>;

const isDamaged = (error: unknown): error is OxbowError =>
  error instanceof OxbowError && error.code === 'store-damaged';

/**
 * Saves every complete space of damaged data. With partitions, the file `state` must be whole,
 * because only its map says which partitions there are. Errors: `store-damaged`.
 */
async function backupReadable(data: string, save: Save, damage: OxbowError): Promise<DataBackup> {
  const paths = foldersOf(data).map(partitionsIn).filter(hasState);
  const files: SalvagedFile[] = [];
  try {
    files.push(await salvageFile({ path: join(data, 'state'), kind: 'state' }));
    for (const path of paths) files.push(await salvageFile({ path, kind: 'partitions' }));
    const all = files.flatMap(({ groups }) => groups);
    // See `StoppedPartitions` for which copy of a group counts.
    const copies = all.filter(({ slot }) => slot > 0).sort((a, b) => a.slot - b.slot);
    const newest = new Map(copies.map((copy) => [copy.group, copy]));
    const groups = [...newest.values()].sort((a, b) => a.group - b.group);
    const [zero, ...others] = groups.map((group) => group.snapshot);
    if (zero === undefined || groups.every(({ saved }) => saved === 0)) throw damage;
    const partitionsElsewhere = paths.length === 0 ? 0 : await elsewhereOf(data, newest);
    const lost = groups.flatMap((group) => group.lost).sort();
    const caution = [
      lacking(lost, groups),
      ...(all.some(({ isUncounted }) => isUncounted) ? [UNCOUNTED] : []),
      ...(paths.length === 0 ? [] : [UNCLEAN_PARTS]),
      ...(partitionsElsewhere === 0 ? [] : [elsewhere(partitionsElsewhere)]),
    ].join(' ');
    const leftOut = paths.length === 0 ? undefined : MAP_SPACE;
    const { snapshot } = await mergeStates([zero, ...others], { leftOut });
    return { ...await save(snapshot, caution), lost, partitionsElsewhere, mayLackCommits: true };
  } finally {
    for (const file of files) file.close();
  }
}

async function elsewhereOf(data: string, here: ReadonlyMap<number, unknown>): Promise<number> {
  const store = openLmdbStore({ path: join(data, 'state'), checkBytesMax: Infinity });
  return countElsewhere(store, here).finally(() => new Promise<void>((done) => store.close(done)));
}

/** How many partitions have copies on other nodes only. `zero` has the map, if there is one. */
async function countElsewhere(
  zero: StateStore, here: ReadonlyMap<number, unknown>,
): Promise<number> {
  const stored = await new Promise<StoredSpace | undefined>((resolve, reject) => {
    zero.load(MAP_SPACE, (map, error) => (error === undefined ? resolve(map) : reject(error)));
  });
  if (stored === undefined || !isMap(stored.rows)) return 0;
  const rows = new MapRows();
  rows.take(stored.rows);
  const { rows: groups = [], intentions = [] } = rows.map ?? {};
  // A node that has no state of a new group yet still has the spaces in its sources.
  const hasSources = (group: number): boolean => intentions.some((one) =>
    one.group === group && one.sources.every((source) => source === 0 || here.has(source)));
  return slotCount(groups.filter(({ group }) => !here.has(group) && !hasSources(group)));
}

async function backupWhole(
  data: string, save: Save, past: PastWanted | undefined,
): Promise<Omit<DataBackup, 'lost'>> {
  const state = join(data, 'state');
  const isClean = haveEndedCleanly(data);
  const store = openLmdbStore({ path: state, checkBytesMax: Infinity });
  try {
    // A node that was never added to a cluster has a valid but empty state.
    if ((await opened(store)).appliedSlot === 0) throw noState(data);
    const partitions = await StoppedPartitions.open(data);
    try {
      const partitionsElsewhere = await countElsewhere(store, partitions.newest);
      const merged = await partitions.withAll(store, past);
      const cautions = [
        ...(isClean ? [] : [UNCLEAN]),
        ...(isClean || partitions.stores.length === 0 ? [] : [UNCLEAN_PARTS]),
        ...(partitionsElsewhere === 0 ? [] : [elsewhere(partitionsElsewhere)]),
        ...(merged.caution === undefined ? [] : [merged.caution]),
      ];
      const caution = cautions.length === 0 ? undefined : cautions.join(' ');
      const saved = await save(merged.snapshot, caution);
      return { ...saved, partitionsElsewhere, mayLackCommits: !isClean };
    } finally {
      await partitions.close();
    }
  } finally {
    await new Promise<void>((done) => store.close(done));
  }
}

/** The data directories of all processes of a server. Usually there is one. */
const foldersOf = (data: string): readonly string[] =>
  [1, ...otherProcesses(data)].map((number) => dataOfProcess(data, number));

const haveEndedCleanly = (data: string): boolean => foldersOf(data).every((folder) =>
  endedCleanly(join(folder, 'state')) && endedCleanly(partitionsIn(folder)));

/** Errors: as `lockData`. */
async function lockAll(data: string): Promise<DataLock> {
  const locks: DataLock[] = [];
  const release = async (): Promise<void> => {
    for (const lock of locks) await lock.release();
  };
  try {
    for (const folder of foldersOf(data)) locks.push(await lockData(folder));
    return { release };
  } catch (error) {
    await release();
    throw error;
  }
}

/** A copy of a partition. */
interface StoppedPartition {
  readonly file: StateFile;
  readonly store: StateStore;
  readonly slot: number;
}

/** The states of the partitions of a stopped server. There may be none. */
class StoppedPartitions {
  /** One for each process. */
  readonly #files: StateFile[] = [];
  readonly #open: StateStore[] = [];
  /**
   * By the number of the group. If a partition was moving between two processes, both have a copy,
   * and the newer one counts. If a process was stopped while it received its first copy, it has an
   * empty state, which does not count.
   */
  readonly newest = new Map<number, StoppedPartition>();

  get stores(): readonly StateStore[] {
    return [...this.newest.values()].map(({ store }) => store);
  }

  /** Errors: `store-damaged`, `store-newer`. */
  static async open(data: string): Promise<StoppedPartitions> {
    const partitions = new StoppedPartitions();
    try {
      for (const folder of foldersOf(data)) {
        if (hasState(partitionsIn(folder))) await partitions.#add(partitionsIn(folder));
      }
      return partitions;
    } catch (error) {
      await partitions.close();
      throw error;
    }
  }

  async #add(path: string): Promise<void> {
    const file = new StateFile({ kind: 'partitions', path });
    this.#files.push(file);
    const stores = new Map((await file.stored()).map((group) => [group, file.store(group)]));
    this.#open.push(...stores.values());
    for (const [group, store] of stores) {
      const { appliedSlot: slot } = await opened(store);
      const copy = { file, store, slot };
      if (slot > (this.newest.get(group)?.slot ?? 0)) this.newest.set(group, copy);
    }
  }

  /** All groups as one state. `store`: that of group 0. */
  async withAll(store: StateStore, past: PastWanted | undefined): Promise<Merged> {
    const withPast = past !== undefined;
    const zero = await exported(store, withPast);
    if (this.#files.length === 0) {
      return withPast ? mergeStates([zero], { past }) : { snapshot: zero, caution: undefined };
    }
    const snapshots = await Promise.all(this.#files.map((file) => file.exportAll(
      [...this.newest].filter(([, copy]) => copy.file === file).map(([group]) => group),
      withPast)));
    return mergeStates([zero, ...snapshots.flat()], { leftOut: MAP_SPACE, past });
  }

  async close(): Promise<void> {
    for (const store of this.#open) await new Promise<void>((done) => store.close(done));
    for (const file of this.#files) await new Promise<void>((done) => file.close(done));
  }
}

const elsewhere = (count: number): string =>
  `This node has no copies of ${count} partitions of its cluster, so their spaces are missing.`;

/** How many lost spaces a backup names. Its first line has no room for more. */
const NAMES_MAX = 20;

function lacking(lost: readonly string[], groups: readonly SalvagedGroup[]): string {
  const unnamed = groups.reduce((sum, group) => sum + group.unnamed, 0);
  const names = lost.slice(0, NAMES_MAX).map((name) => `'${name}'`);
  const more = lost.length - names.length + unnamed;
  const all = [...names, ...(more > 0 ? [`${more} more`] : [])].join(', ');
  return `The state was damaged. This is what could be read of it. ${
    all === '' ? 'No space is known to be missing; what was committed last may be.' : `These spaces are missing: ${all}.`}`;
}

export interface StoppedStore {
  /** Reads a space from the group that has it. */
  readonly store: Pick<StateStore, 'load'>;
  /** True if the server was stopped properly. Its state then has everything that its log has. */
  readonly isWhole: boolean;
  /** How many partitions of the cluster this node has no copies of. */
  partitionsElsewhere(): Promise<number>;
  /** Takes a snapshot of the whole state, or of its past. */
  snapshot(past?: PastWanted): Promise<StateExport>;
}

/**
 * Reads the state of a stopped server. Errors: `config-invalid`, `data-in-use`, `store-damaged`.
 */
export async function withStoppedStore<T>(
  data: string, read: (stopped: StoppedStore) => Promise<T>,
): Promise<T> {
  const state = join(data, 'state');
  if (!hasState(state)) throw noState(data);
  const lock = await lockAll(data);
  const isWhole = haveEndedCleanly(data);
  const store = openLmdbStore({ path: state });
  try {
    await opened(store);
    const partitions = await StoppedPartitions.open(data);
    try {
      return await read({
        isWhole,
        partitionsElsewhere: () => countElsewhere(store, partitions.newest),
        store: newestIn([...partitions.stores, store]),
        snapshot: async (past) => (await partitions.withAll(store, past)).snapshot,
      });
    } finally {
      await partitions.close();
    }
  } finally {
    await new Promise<void>((done) => store.close(done));
    await lock.release();
  }
}

/** Looks for a space in all stores, because the sources of a regrouping have old copies. */
const newestIn = ([first, ...others]: readonly StateStore[]): Pick<StateStore, 'load'> => ({
  load: (space, done) => {
    if (first === undefined) return done(undefined);
    first.load(space, (stored, error) => {
      if (error !== undefined) return done(undefined, error);
      newestIn(others).load(space, (other, failure) => {
        const isNewer = failure !== undefined || (other?.head.csn ?? 0) > (stored?.head.csn ?? 0);
        done(isNewer ? other : stored, failure);
      });
    });
  },
});

export interface Restoring {
  readonly mode?: RecoveryMode | undefined;
  readonly emptied?: EmptiedTables | undefined;
}

/**
 * Restores a backup into a directory that has no state. The other nodes of the new cluster start
 * with empty directories, and get their state from this one. If root runs the restore, the files
 * get the directory's owner, because the service runs as that user. Errors: `data-not-empty`,
 * `data-in-use`, `bad-snapshot`, `backup-failed`.
 */
export async function restoreData(
  from: BackupInput, data: string, progress?: Progress, restoring: Restoring = {},
): Promise<BackupReport> {
  const backup = await BackupReader.open(from, progress);
  try {
    for (const part of ['state', 'log', 'partitions', 'processes', 'accepted']) {
      mustBeMissing(data, part);
    }
    const owner = ownerOf(data);
    const lock = await lockData(data);
    // While the state is incomplete, its folder has a name that no server looks for.
    const folder = join(data, 'restoring');
    const clear = (): void => removePath(folder);
    try {
      give(owner, [data, join(data, 'lock')]);
      // Remove what a killed restore left behind.
      clear();
      mustHaveRoom(data, backup.fileBytes ?? 0);
      const report = await fill(folder, backup, restoring);
      // Remove the notes about the app and the cluster of the earlier data, which the operator has
      // moved away.
      belongToNobody(data);
      belongToNoCluster(data);
      if (backup.release === undefined) releaseNoteIn(data).remove();
      else {
        releaseNoteIn(data).write(backup.release);
        give(owner, [join(data, RELEASE_NOTE)]);
      }
      give(owner, [folder, ...fs.readdirSync(folder).map((name) => join(folder, name))]);
      renameOver(folder, join(data, 'state'));
      syncFolder(data);
      return report;
    } catch (error) {
      throw unwritable(data, error);
    } finally {
      clear();
      await lock.release();
    }
  } finally {
    await backup.close();
  }
}

export interface Accepting {
  readonly mode: RecoveryMode | undefined;
  readonly progress?: Progress;
  /** Called with the files that the rows name, before the folders of other processes go. */
  keepFiles(files: BackupReport['files']): Promise<void>;
}

/**
 * Backs up the data of a stopped server and restores it in the same place, without a file in
 * between. If an earlier call was interrupted after it had made the new state, this finishes its
 * work. Errors: `config-invalid`, `data-in-use`, `store-damaged`, `backup-incomplete`,
 * `backup-failed`.
 */
export async function acceptData(data: string, accepting: Accepting): Promise<void> {
  if (!fs.existsSync(acceptedIn(data))) {
    await withStoppedStore(data, (stopped) => writeAccepted(data, stopped, accepting));
  }
  const lock = await lockData(data);
  try {
    // Another run of the command may have taken the lock first.
    if (fs.existsSync(acceptedIn(data))) switchToAccepted(data);
  } finally {
    await lock.release();
  }
}

async function writeAccepted(
  data: string, stopped: StoppedStore, { mode, progress, keepFiles }: Accepting,
): Promise<void> {
  if (!stopped.isWhole) {
    throw notAccepted(`${UNCLEAN} Start all nodes, stop them once they are ready, and try again.`);
  }
  const missing = await stopped.partitionsElsewhere();
  if (missing > 0) {
    throw notAccepted(`${elsewhere(missing)} Start the nodes, take a backup with --url, and restore that.`);
  }
  const folder = join(data, 'restoring');
  const clear = (): void => removePath(folder);
  const bytes = backupBytes(await stopped.snapshot(), { takenAt: new Date().toISOString() });
  const backup = await BackupReader.open({ name: data, bytes }, progress);
  try {
    clear();
    await keepFiles((await fill(folder, backup, { mode })).files);
    const parts = fs.readdirSync(folder).map((name) => join(folder, name));
    give(ownerOf(data), [join(data, 'lock'), folder, ...parts]);
    renameOver(folder, acceptedIn(data));
    syncFolder(data);
  } catch (cause) {
    if (isDamaged(cause)) throw cause;
    const message = `Nothing was accepted, because a second copy of the state cannot be written in '${data}'. Make room, and try again.`;
    throw new OxbowError('backup-failed', message, { cause });
  } finally {
    clear();
    await backup.close();
  }
}

const notAccepted = (why: string): OxbowError =>
  new OxbowError('backup-incomplete', `Nothing was accepted. ${why}`);

/** The owner of `path`, or of the nearest folder above it that exists. */
export const ownerOf = (path: string): fs.Stats =>
  fs.statSync(path, { throwIfNoEntry: false }) ?? ownerOf(dirname(resolve(path)));

/** Changes the owner of the paths, if root runs this process. */
export function give({ uid, gid }: fs.Stats, paths: readonly string[]): void {
  if (process.geteuid?.() !== 0) return;
  for (const path of paths) fs.lchownSync(path, uid, gid);
}

async function fill(
  folder: string, backup: BackupReader, { mode, emptied }: Restoring,
): Promise<BackupReport> {
  const store = openLmdbStore({ path: folder });
  try {
    await opened(store);
    // The slot of a state is the number of the last log entry in it, and 0 for an empty node. If
    // the restored state had slot 0, too, empty nodes would not load it before they take part.
    const slot = Math.max(1, backup.head.slot);
    const history = withRecovery(datedId(), mode, backup.head.cluster);
    const head = { slot, cluster: history, base: undefined, isBound: false };
    const taking = await new Promise<StateImport>((resolve, reject) => {
      store.importState(head, (found, error) =>
        (found === undefined ? reject(error ?? new Error('no import')) : resolve(found)));
    });
    const written = createHash('sha256');
    for await (const chunk of backup.chunks()) {
      const bytes = emptied === undefined
        ? chunk.bytes : encodeRecords(emptied.rewrite(chunk.records));
      written.update(bytes);
      await told((done) => taking.write(bytes, done));
    }
    await told((done) => taking.finish(written.digest('hex'), done));
    return backup.report();
  } finally {
    await new Promise<void>((done) => store.close(done));
  }
}

/**
 * Checks the free space before gigabytes are written. The state may still turn out larger than its
 * backup.
 */
function mustHaveRoom(data: string, bytes: number): void {
  const { blocks, bavail, bsize } = fs.statfsSync(data);
  const free = bavail * bsize;
  // A file system without a size limit reports 0 blocks.
  if (blocks === 0 || free >= bytes) return;
  throw new Error(`${bytes} bytes are needed, and ${free} are free`);
}

/**
 * Replaces errors of the state store by one for a restore. The store's own errors say that
 * everything is safe in the log, but a restore has no log.
 */
function unwritable(data: string, error: unknown): unknown {
  if (error instanceof OxbowError && error.code === 'bad-snapshot') return error;
  const cause = error instanceof OxbowError ? error.cause ?? error : error;
  const why = cause instanceof Error ? cause.message : String(cause);
  const message = `Cannot restore into '${data}': ${why}. Is the disk full? Make room, or name another directory, ` +
    'and restore again.';
  return new OxbowError('backup-failed', message, { cause });
}

const damagedWithPartitions = (data: string, cause: OxbowError): OxbowError => new OxbowError(
  'store-damaged',
  `Cannot back up '${data}': its state is damaged where it says which partitions there are. ` +
    'Take the backup from another node, or use an older one.',
  { cause },
);

const onlyIntoFile = (data: string, cause: OxbowError): OxbowError => new OxbowError(
  'store-damaged',
  `Cannot back up '${data}': its state is damaged. To save every space that can be read, ` +
    'write the backup to a file, and without --at.',
  { cause },
);

const noState = (data: string): OxbowError =>
  new OxbowError('config-invalid', `There is no state in '${data}'.`);

function mustBeMissing(data: string, part: string): void {
  const path = join(data, part);
  if (!fs.existsSync(path)) return;
  throw new OxbowError(
    'data-not-empty',
    `Cannot restore into '${data}': there is '${path}'. Nothing is overwritten: name another ` +
      'directory, or move this one away.',
  );
}

function opened(store: StateStore): Promise<StorePlace> {
  return new Promise((resolve, reject) => {
    store.opened((at, error) => (error === undefined ? resolve(at) : reject(error)));
  });
}

function exported(store: StateStore, withPast: boolean): Promise<StateExport> {
  return new Promise((resolve, reject) => {
    store.exportState((snapshot, error) => {
      if (snapshot === undefined) reject(error ?? new Error('no snapshot'));
      else resolve(snapshot);
    }, withPast);
  });
}

function told(call: (done: (error?: Error) => void) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    call((error) => (error === undefined ? resolve() : reject(error)));
  });
}
