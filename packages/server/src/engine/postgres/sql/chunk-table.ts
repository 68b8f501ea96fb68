/**
 * Keeps the bytes of files in the database, so that files work without S3. The tables are made when
 * an app with files first runs. They are optional, so the layout keeps its number.
 */
import { randomBytes } from 'node:crypto';
import type { QueryResultRow } from 'pg';
import { invariant, isSpaceId, OxbowError, type Piece, type SpaceId } from '@oxbow/sdk/internal';
import { tell } from '../../../drivers/files/tell.js';
import { sizeText } from '../../../drivers/process/disk-room.js';
import { pieceOfName } from '../../../files/chunk-store.js';
import type { ChunkStore, Done, Folder, Found } from '../../../files/chunk-store.js';
import type { Connection } from './connection.js';
import { failureOf, sqlStateOf } from './failures.js';
import type { Lane } from './lane.js';
import { CREATED_BY_ANOTHER, quoted } from './schema.js';
import { MARK } from './statements.js';

const NO_TABLE = '42P01';
/** Other nodes add and delete chunks, too. */
const MEASURED_MS = 10_000;
/** What a row takes besides its bytes. */
const ROW_BYTES = 200;

/** Returns the secret for tickets. Any number of nodes may do this at once. */
export async function ensureChunkTable(connection: Connection, schema: string): Promise<string> {
  const s = quoted(schema);
  const [found] = await connection.query<{ made: boolean }>(
    'select to_regclass($1) is not null as made', [`${s}.files_key`]);
  if (found?.made !== true) {
    // Photos and videos are compressed already.
    await connection.transaction(async () => {
      await connection.query(`
        create table ${s}.chunk (
          space text, place text, piece text, bytes bytea not null, primary key (space, place, piece)
        );
        alter table ${s}.chunk alter column bytes set storage external;
        create table ${s}.files_key (key text not null)`);
      await connection.query(
        `insert into ${s}.files_key values ($1)`, [randomBytes(32).toString('hex')]);
    }).catch((error: unknown) => {
      if (!CREATED_BY_ANOTHER.includes(sqlStateOf(error) ?? '')) throw error;
    });
  }
  const [stored] = await connection.query<{ key: string }>(`select key from ${s}.files_key`);
  invariant(stored !== undefined, 'the table of the key is made with its row');
  return stored.key;
}

export class ChunkTable implements ChunkStore {
  readonly isShared = true;
  readonly #lane: Pick<Lane, 'run'>;
  readonly #schema: string;
  readonly #table: string;
  readonly #bytesMax: number;
  #used = { bytes: 0, atMs: -Infinity };
  #isPrepared = false;

  constructor(lane: Pick<Lane, 'run'>, schema: string, bytesMax: number) {
    this.#lane = lane;
    this.#schema = schema;
    this.#table = `${quoted(schema)}.chunk`;
    this.#bytesMax = bytesMax;
  }

  get freeBytes(): number {
    return this.#bytesMax - this.#used.bytes;
  }

  /** The size of all chunks. Errors: `database-…`. */
  async measure(): Promise<number> {
    const [found] = await this.#select<{ bytes: number }>(
      `select coalesce(sum(octet_length(bytes) + ${ROW_BYTES}), 0)::bigint as bytes from ${this.#table}`, []);
    this.#used = { bytes: found?.bytes ?? 0, atMs: performance.now() };
    return this.#used.bytes;
  }

  put({ space, place }: Folder, piece: Piece, bytes: Uint8Array, done: Done): void {
    const put = async (): Promise<void> => {
      if (performance.now() - this.#used.atMs > MEASURED_MS) await this.measure();
      if (bytes.length > this.freeBytes) {
        throw new OxbowError('files-disk-full', `The files in the database take ${sizeText(this.#used.bytes)}, and may take ` +
          `${sizeText(this.#bytesMax)}. Uploads wait. Raise --files-in-database, or move the files to S3.`);
      }
      // A restore writes into a schema that no node has prepared.
      this.#isPrepared ||= await this.#lane.run((connection) =>
        ensureChunkTable(connection, this.#schema).then(() => true));
      await this.#lane.run((connection) => connection.query(
        `${MARK} insert into ${this.#table} values ($1, $2, $3, $4)
        on conflict (space, place, piece) do update set bytes = excluded.bytes`,
        [space, place, String(piece), Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)]));
      this.#used.bytes += bytes.length + ROW_BYTES;
    };
    answer(put(), (_, error) => done(error));
  }

  get({ space, place }: Folder, piece: Piece, done: Found<Uint8Array>): void {
    const found = this.#select<{ bytes: Buffer }>(
      `select bytes from ${this.#table} where space = $1 and place = $2 and piece = $3`,
      [space, place, String(piece)]);
    answer(found.then(([row]) => row?.bytes), done);
  }

  pieces({ space, place }: Folder, done: Found<readonly Piece[]>): void {
    const names = this.#names('piece', 'space = $1 and place = $2', [space, place]);
    answer(names.then((all) => all.flatMap((name) => pieceOfName(name) ?? [])), done);
  }

  places(space: SpaceId, done: Found<readonly string[]>): void {
    answer(this.#names('place', 'space = $1', [space]), done);
  }

  spaces(done: Found<readonly SpaceId[]>): void {
    answer(this.#names('space', 'true', []).then((names) => names.filter(isSpaceId)), done);
  }

  delete({ space, place }: Folder, piece: Piece, done: Done): void {
    this.#delete('space = $1 and place = $2 and piece = $3', [space, place, String(piece)], done);
  }

  deleteFolder({ space, place }: Folder, done: Done): void {
    this.#delete('space = $1 and place = $2', [space, place], done);
  }

  #delete(condition: string, values: readonly string[], done: Done): void {
    const deleted = this.#select(`delete from ${this.#table} where ${condition}`, values);
    answer(deleted, (_, error) => {
      this.#used.atMs = -Infinity;
      done(error);
    });
  }

  async #names(column: string, condition: string, values: readonly string[]): Promise<string[]> {
    const rows = await this.#select<{ name: string }>(
      `select distinct ${column} as name from ${this.#table} where ${condition}`, values);
    return rows.map(({ name }) => name);
  }

  /** Without the table there are no files. */
  #select<Row extends QueryResultRow>(text: string, values: readonly string[]): Promise<Row[]> {
    return this.#lane.run((connection) => connection.query<Row>(`${MARK} ${text}`, values))
      .catch((error: unknown) => {
        if (sqlStateOf(error) === NO_TABLE) return [];
        throw error;
      });
  }
}

function answer<T>(call: Promise<T | undefined>, done: Found<T>): void {
  tell(call.catch((cause: unknown) => {
    const { code, message } = failureOf(cause).error;
    const isFull = code === 'files-disk-full' || code === 'database-full';
    const error = new OxbowError(isFull ? 'files-disk-full' : 'files-unavailable', message);
    throw error;
  }), done);
}
