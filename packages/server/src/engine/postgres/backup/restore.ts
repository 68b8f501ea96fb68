/**
 * Fills an empty schema from a backup. The tables are created first, and nodes refuse them because
 * `meta` has no row. Everything else is one transaction, which ends with that row. So a restore
 * that fails leaves empty tables, and no node takes them for the data of a new server.
 *
 * The schema gets a new history, for the reason that backup/backup-data.ts gives.
 */
import { v7 as datedId } from 'uuid';
import { ledgerLineOf, OxbowError, storedEntry } from '@oxbow/sdk/internal';
import {
  BackupReader, type BackupInput, type BackupReport, type Progress,
} from '../../../backup/backup-file.js';
import { ifReadable } from '../../../space/store/stored-commits.js';
import type { TravellingRecord } from '../../../store/records/state-chunks.js';
import {
  csnOf, isEntryKey, isLedgerKey, isRowKey, isSpaceKey, replicaOf, rowBytesOf, spaceNumberOf,
  spaceOf, tableOf,
} from '../../../store/records/store-keys.js';
import { readSpaceRecord, sealOfBytes, textOf } from '../../../store/records/store-records.js';
import { withRecovery, type RecoveryMode } from '../../../space/ledger/history-ids.js';
import { Connection } from '../sql/connection.js';
import { sqlStateOf } from '../sql/failures.js';
import { writeReleaseNote } from '../sql/release-table.js';
import { createTables, finishSchema, mustBeReady, quoted, schemaState } from '../sql/schema.js';
import type { DatabaseUrl } from '../sql/url.js';
import { bigintArray, byteaArray, textArray } from '../sql/values.js';
import { LONG_SILENCE_MS } from './snapshot.js';

export interface DatabaseRestore extends BackupReport {
  /** The highest timestamp of the backup. All later commits get higher ones. */
  readonly highestUs: number;
}

const LOCK_NOT_AVAILABLE = '55P03';
/** Stands in for the ledger line of a commit that cannot be decoded. */
const NO_LINE = { replica: 'unreadable', seq: 1, user: null };
const TABLES = ['space', 'commit', 'row', 'ledger', 'former', 'fence', 'partition'];

/** Errors: `data-not-empty`, `data-in-use`, `bad-snapshot`, `backup-failed`, `database-…`. */
export async function restoreDatabase(
  from: BackupInput, url: DatabaseUrl, progress?: Progress, mode?: RecoveryMode,
): Promise<DatabaseRestore> {
  const backup = await BackupReader.open(from, progress);
  try {
    // A wrong host should not take as long as a large statement may.
    await Connection.using(url, prepare);
    return await Connection.using(
      url, (filling) => fill(filling, backup, mode), { silenceMs: LONG_SILENCE_MS });
  } finally {
    await backup.close();
  }
}

async function prepare(connection: Connection): Promise<void> {
  const { url } = connection;
  const state = await schemaState(connection, url.schema);
  if (state === 'ready') throw notEmpty(url);
  // This names the cause and the cure.
  if (state === 'foreign') await mustBeReady(connection, url.schema);
  if (state === 'empty') await connection.transaction(() => createTables(connection, url.schema));
}

function fill(
  connection: Connection, backup: BackupReader, mode: RecoveryMode | undefined,
): Promise<DatabaseRestore> {
  const { url } = connection;
  const s = quoted(url.schema);
  return connection.transaction(async () => {
    // A pipe may deliver the backup slowly. A killed restore needs a moment to lose its lock.
    await connection.query(`set local idle_in_transaction_session_timeout = ${LONG_SILENCE_MS};
      set local statement_timeout = 0; set local lock_timeout = '1s'`);
    const tables = TABLES.map((table) => `${s}.${table}`).join(', ');
    await connection.query(`lock table ${s}.meta in exclusive mode`).catch((error: unknown) => {
      throw sqlStateOf(error) === LOCK_NOT_AVAILABLE ? inUse(url) : error;
    });
    if (await schemaState(connection, url.schema) === 'ready') throw notEmpty(url);
    // This frees the disk space that a failed restore has taken. It may wait for autovacuum.
    await connection.query(`set local lock_timeout = 0; truncate ${tables}`);
    const filling = new Filling(connection);
    for await (const { records } of backup.chunks()) await filling.add(records);
    filling.mustBeWhole();
    await filling.dropUnreadable();
    if (backup.release !== undefined) await writeReleaseNote(connection, s, backup.release);
    const { highestUs } = filling;
    // Without statistics, the first statements of the nodes would scan whole tables.
    await connection.query(`analyze ${tables}`);
    await finishSchema(connection, url.schema, withRecovery(datedId(), mode, backup.head.cluster));
    await connection.query(`update ${s}.partition set us = $1`, [highestUs]);
    return { ...backup.report(), highestUs };
  });
}

/** What the record of a space says that the backup has, less what was found so far. */
interface Awaited {
  readonly space: string;
  /** Of rows and lines of the ledger. */
  count: number;
  sum: number;
  commits: number;
}

/**
 * Inserts the records. Those about open transactions are left out: only a backup of one group has
 * any, and no other group could settle them.
 */
class Filling {
  highestUs = 0;
  readonly #connection: Connection;
  readonly #spaces = new Map<number, Awaited>();
  /** The last commit of each space that cannot be decoded. */
  readonly #unreadable = new Map<string, number>();

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  async add(records: readonly TravellingRecord[]): Promise<void> {
    const ofKind = (isOfKind: (key: Buffer) => boolean): TravellingRecord[] =>
      records.filter(({ key }) => isOfKind(key));
    await this.#addSpaces(ofKind(isSpaceKey));
    await this.#addLines(ofKind(isLedgerKey));
    await this.#addCommits(ofKind(isEntryKey));
    await this.#addRows(ofKind(isRowKey));
  }

  /**
   * Deletes the commits up to the last one that cannot be decoded. Otherwise an earlier commit of
   * its author would count as the last one. If it is the newest commit of its space, it stays, and
   * keeps the space from being opened.
   */
  async dropUnreadable(): Promise<void> {
    const table = `${quoted(this.#connection.url.schema)}.commit`;
    for (const [space, csn] of this.#unreadable) {
      await this.#connection.query(`delete from ${table} where space = $1 and csn <= $2
        and csn < (select max(csn) from ${table} where space = $1)`, [space, csn]);
    }
  }

  /** A state store checks this whenever it loads a space. The database cannot. */
  mustBeWhole(): void {
    for (const { space, count, sum, commits } of this.#spaces.values()) {
      if (count !== 0 || sum !== 0 || commits !== 0) throw lacking(`records of '${space}' are missing`);
    }
  }

  #addSpaces(records: readonly TravellingRecord[]): Promise<void> {
    const spaces = records
      .map(({ key, value }) => ({ ...readSpaceRecord(key, value.toString()), space: spaceOf(key) }))
      .filter(({ isMoved }) => isMoved !== true);
    for (const { space, number, count, sum, csn, first } of spaces) {
      this.#spaces.set(number, { space, count, sum, commits: csn - first + 1 });
    }
    return this.#insert('space', spaces.length, {
      'space::text': textArray(spaces.map(({ space }) => space)),
      'deleted::text': textArray(spaces.map(({ deleted }) => (deleted ? JSON.stringify(deleted) : null))),
    });
  }

  /** With the csn 0, the line of any commit that is trimmed replaces them. */
  #addLines(records: readonly TravellingRecord[]): Promise<void> {
    return this.#insert('ledger', records.length, {
      'space::text': textArray(records.map((record) => this.#counted(record))),
      'replica::text': textArray(records.map(({ key }) => replicaOf(key))),
      'csn::bigint': bigintArray(records.map(() => 0)),
      'line::text': textArray(records.map(({ value }) => textOf(value))),
    });
  }

  #addCommits(records: readonly TravellingRecord[]): Promise<void> {
    const commits = records.map(({ key, value }) => {
      const awaited = this.#awaited(key);
      const text = textOf(value);
      const entry = ifReadable(() => storedEntry(text));
      // Erasures and the commits of older servers have no timestamps.
      const us = entry?.timestampUs ?? (entry?.at ?? 0) * 1_000;
      awaited.commits -= 1;
      this.highestUs = Math.max(this.highestUs, us);
      const line = entry === undefined ? NO_LINE : ledgerLineOf(entry);
      if (entry === undefined) this.#unreadable.set(awaited.space, csnOf(key));
      return { space: awaited.space, csn: csnOf(key), us, line, text };
    });
    return this.#insert('commit', commits.length, {
      'space::text': textArray(commits.map(({ space }) => space)),
      'csn::bigint': bigintArray(commits.map(({ csn }) => csn)),
      'us::bigint': bigintArray(commits.map(({ us }) => us)),
      'replica::text': textArray(commits.map(({ line }) => line.replica)),
      'line::text': textArray(commits.map(({ line }) => JSON.stringify(line))),
      'entry::text': textArray(commits.map(({ text }) => text)),
    });
  }

  #addRows(records: readonly TravellingRecord[]): Promise<void> {
    return this.#insert('row', records.length, {
      'space::text': textArray(records.map((record) => this.#counted(record))),
      'tbl::text': textArray(records.map(({ key }) => tableOf(key))),
      'key::bytea': byteaArray(records.map(({ key }) => rowBytesOf(key))),
      'value::text': textArray(records.map(({ value }) => textOf(value))),
    });
  }

  /** Returns the name of the record's space. */
  #counted({ key, value }: TravellingRecord): string {
    const awaited = this.#awaited(key);
    awaited.count -= 1;
    awaited.sum = (awaited.sum - sealOfBytes(value)) >>> 0;
    return awaited.space;
  }

  #awaited(key: Buffer): Awaited {
    const awaited = this.#spaces.get(spaceNumberOf(key));
    if (awaited === undefined) throw lacking('a record belongs to no space');
    return awaited;
  }

  /** `columns`: the values of each column, by its name and type. */
  async #insert(
    table: string, count: number, columns: Readonly<Record<`${string}::${string}`, Buffer>>,
  ): Promise<void> {
    if (count === 0) return;
    const named = Object.keys(columns).map((column) => column.split('::'));
    await this.#connection.query(
      `insert into ${quoted(this.#connection.url.schema)}.${table} (${named.map(([name]) => name).join()})
      select * from unnest(${named.map(([, type], at) => `$${at + 1}::${type}[]`).join()})`,
      Object.values(columns));
  }
}

const notEmpty = ({ description }: DatabaseUrl): OxbowError => new OxbowError(
  'data-not-empty',
  `Cannot restore into ${description}: the schema is in use by Oxbow already. Nothing is overwritten: ` +
    'name another one with --engine-schema, or stop all nodes and drop this one.',
);

const inUse = ({ description }: DatabaseUrl): OxbowError => new OxbowError(
  'data-in-use', `Cannot restore into ${description}: another restore is filling the schema. Wait for its end.`,
);

const lacking = (what: string): OxbowError => new OxbowError(
  'bad-snapshot', `Cannot use the backup: ${what}, so its server was damaged. Use another backup.`,
);
