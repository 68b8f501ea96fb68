/**
 * The format of a backup file. The first line describes the backup. Then come the records of the
 * server's state in chunks, each after its length and CRC-32. Another line has the SHA-256 of all
 * records (the digest). If that line has `hasRelease`, one more chunk follows, which describes the
 * release that has served the data. A reader that stops at the line still gets every record.
 *
 * The file is written under a temporary name, read back and checked, and only then renamed. So a
 * file with the final name is a complete backup. The whole file may be compressed with gzip.
 */
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { basename, dirname, extname, join } from 'node:path';
import type { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { crc32, createGzip } from 'node:zlib';
import { ensureFolder, removePath } from '@oxbow/sdk/internal/disk';
import { fieldsIn, OxbowError, parseJson } from '@oxbow/sdk/internal';
import type { ReleaseNote } from '../drivers/disk/release-note.js';
import type { StateChunk, StateExport } from '../snapshots/state-transfer.js';
import {
  decodeRecords, type Refusal, type TravellingRecord,
} from '../store/records/state-chunks.js';
import { isSpaceKey } from '../store/records/store-keys.js';
import { ByteReader, GZIP_OPTIONS } from './byte-reader.js';
import { BackupContents, type BackedUpFile } from './backup-contents.js';
import { abandonedFilesIn, throughPartialFile } from './partial-backup.js';

/** How many of a folder's backups an error message names. */
const NAMED_BACKUPS_MAX = 3;

/** What the first line of the file says about how the backup was made. */
export interface BackupTaking {
  /** The time of the backup, in ISO 8601. */
  readonly takenAt: string;
  /**
   * A warning for the person who restores the backup: what may be missing in it. Undefined: it has
   * everything that was committed when it was made.
   */
  readonly caution?: string | undefined;
  /** The moment that the backup shows, in microseconds since 1970. Undefined: the present. */
  readonly atUs?: number | undefined;
}

export interface BackupContext extends BackupTaking {
  /** The present release. A backup of the past leaves it out, because its rows may be older. */
  readonly release?: ReleaseNote | undefined;
}

export interface BackupHead extends BackupTaking {
  /** The number of the last entry of the server's log (its slot) that the backup contains. */
  readonly slot: number;
  /**
   * The id of the cluster that the backup was taken from. A server that starts with the restored
   * data founds another one.
   */
  readonly cluster: string;
}

export interface BackupReport extends BackupHead {
  readonly records: number;
  readonly spaces: number;
  readonly bytes: number;
  readonly digest: string;
  /** The files that the server had. The backup has their rows, and not their bytes. */
  readonly files: readonly BackedUpFile[];
  /** The spaces with records that cannot be decoded. They were damaged before the backup. */
  readonly damaged: readonly string[];
  /** The spaces that an unfinished import keeps closed. */
  readonly importing: readonly string[];
}

export interface SavedBackup {
  /** `-` if the backup went into a stream. */
  readonly path: string;
  readonly report: BackupReport;
}

/** Says how far a step has come. `total` is undefined if it is not known. */
export type Progress = (step: 'writing' | 'reading', bytes: number, total?: number) => void;

export interface SaveOptions {
  /** Default: only if the name of the file ends with `.gz`. */
  readonly isCompressed?: boolean | undefined;
  readonly progress?: Progress | undefined;
}

/** The path of a file, or a stream with a name for messages. */
export type BackupInput =
  string | { readonly name: string; readonly bytes: AsyncIterable<Uint8Array> };

const VERSION = 1;
const CHUNK_BYTES = 1024 * 1024;
/**
 * The reader refuses larger chunks. Otherwise a damaged length could make it reserve all memory. No
 * valid chunk is this large, because the records have limits of their own.
 */
const CHUNK_BYTES_MAX = 64 * 1024 * 1024;
const LINE_BYTES_MAX = 4_096;
const FRAME_HEAD_BYTES = 8;

/**
 * Yields the bytes of a backup file. The snapshot of the state is closed at the
 * end. Errors: `store-damaged`.
 */
export async function* backupBytes(
  snapshot: StateExport, { release, ...taking }: BackupContext,
): AsyncGenerator<Uint8Array> {
  try {
    const { slot, cluster } = snapshot.head;
    yield headLine({ ...taking, slot, cluster });
    const hash = createHash('sha256');
    let cursor: Uint8Array | undefined;
    do {
      const chunk = await readChunk(snapshot, cursor);
      cursor = chunk.next;
      hash.update(chunk.bytes);
      if (chunk.bytes.length > 0) yield frameHead(chunk.bytes);
      yield chunk.bytes;
    } while (cursor !== undefined);
    yield endOf(hash.digest('hex'), taking.atUs === undefined ? release : undefined);
  } finally {
    snapshot.close();
  }
}

/**
 * Writes a backup to `to`. That is a new file, whose name has an extension, or a folder, in which a
 * file called `name` is created, or a stream. Missing folders are created. Errors: `backup-exists`,
 * `backup-failed`.
 */
export async function saveBackup(
  bytes: AsyncIterable<Uint8Array>, to: string | Writable, name: string, options: SaveOptions = {},
): Promise<SavedBackup> {
  if (typeof to !== 'string') return { path: '-', report: await pipeBackup(bytes, to, options) };
  const path = fileIn(to, options.isCompressed === true ? `${name}.gz` : name);
  if (fs.existsSync(path)) {
    const message = `There is a file '${path}' already. A backup overwrites nothing: choose another name.`;
    throw new OxbowError('backup-exists', message);
  }
  const { progress, isCompressed = extname(path).toLowerCase() === '.gz' } = options;
  try {
    for (const left of abandonedFilesIn(dirname(path))) if (await isOurs(left)) removePath(left);
    return await throughPartialFile(path, async (partial) => {
      const file = fs.createWriteStream(partial, { flush: true, mode: 0o600 });
      await write(bytes, file, { isCompressed, progress });
      return { path, report: await verifyBackup(partial, progress) };
    });
  } catch (error) {
    throw unwritten(`Cannot write the backup '${path}'`, error);
  }
}

/** Other programs also call their files `.partial`. Ours has the default name or a first line. */
async function isOurs(partial: string): Promise<boolean> {
  if (/^\.oxbow-.*\.backup\b/u.test(basename(partial))) return true;
  const backup = await BackupReader.open(partial).catch(() => undefined);
  await backup?.close();
  return backup !== undefined;
}

/**
 * A stream cannot be read back, so the backup is checked on its way. If it is bad, the stream does
 * not get its end.
 */
async function pipeBackup(
  bytes: AsyncIterable<Uint8Array>, to: Writable, options: SaveOptions,
): Promise<BackupReport> {
  try {
    const backup = await BackupReader.open({ name: '-', bytes });
    await write(backup.bytes(), to, options);
    return backup.report();
  } catch (error) {
    throw unwritten('Cannot write the backup', error);
  }
}

function write(
  bytes: AsyncIterable<Uint8Array>, to: Writable, { isCompressed, progress }: SaveOptions,
): Promise<void> {
  const source = counted(bytes, (count) => progress?.('writing', count));
  if (isCompressed === true) return pipeline(source, createGzip(GZIP_OPTIONS), to);
  return pipeline(source, to);
}

async function* counted(
  bytes: AsyncIterable<Uint8Array>, tell: (count: number) => void,
): AsyncGenerator<Uint8Array> {
  let count = 0;
  for await (const piece of bytes) {
    count += piece.length;
    tell(count);
    yield piece;
  }
}

function unwritten(what: string, cause: unknown): OxbowError {
  const isBad = cause instanceof OxbowError && cause.code === 'bad-snapshot';
  if (!isBad) return failed(what, cause);
  const message = `${what}: the received data is incomplete or damaged. Make it again.`;
  return new OxbowError('backup-failed', message, { cause });
}

/** Reads and checks the whole backup. Errors: `bad-snapshot`, `backup-failed`. */
export async function verifyBackup(from: BackupInput, progress?: Progress): Promise<BackupReport> {
  const backup = await BackupReader.open(from, progress);
  for await (const chunk of backup.chunks()) void chunk;
  return backup.report();
}

/** Reads a backup once, from start to end, whether it is compressed or not. */
export class BackupReader {
  readonly head: BackupHead;
  /** The size of the file. Undefined: it is a stream. */
  readonly fileBytes: number | undefined;
  readonly #input: Input;
  readonly #contents = new BackupContents();
  #records = 0;
  #spaces = 0;
  #bytes = 0;
  #digest = '';
  #release: ReleaseNote | undefined;

  /** Errors: `bad-snapshot`, `backup-failed`. */
  static async open(from: BackupInput, progress?: Progress): Promise<BackupReader> {
    const name = typeof from === 'string' ? from : from.name;
    let reader: ByteReader | undefined;
    try {
      const stats = typeof from === 'string' ? fs.statSync(from) : undefined;
      if (stats?.isDirectory() === true) throw folderGiven(name);
      const size = stats?.isFile() === true ? stats.size : undefined;
      const bytes = typeof from === 'string'
        ? fs.createReadStream(from, { highWaterMark: CHUNK_BYTES }) : from.bytes;
      reader = new ByteReader(counted(bytes, (count) => progress?.('reading', count, size)));
      const isUtf16 = await reader.beginsWith(Buffer.from('\uFEFF', 'utf16le'));
      reader = await reader.decompressed();
      const input = new Input(name, reader);
      if (isUtf16) throw input.bad('it was converted to UTF-16 text, as by `>` in Windows PowerShell');
      return new BackupReader(input, headOf(await input.line(), input.bad), size);
    } catch (error) {
      await reader?.close();
      throw failed(`Cannot read the backup '${name}'`, error);
    }
  }

  private constructor(input: Input, head: BackupHead, fileBytes: number | undefined) {
    this.#input = input;
    this.head = head;
    this.fileBytes = fileBytes;
  }

  /**
   * Yields the chunks in order, each after it was checked. When the last one was read, the digest
   * is checked, too. Closes the backup at the end. Errors: `bad-snapshot`, `backup-failed`.
   */
  async *chunks(): AsyncGenerator<{ bytes: Buffer; records: readonly TravellingRecord[] }> {
    const input = this.#input;
    const hash = createHash('sha256');
    let last: Buffer | undefined;
    try {
      for (;;) {
        const bytes = await input.chunk();
        if (bytes === undefined) break;
        const records = decodeRecords(bytes, last, input.bad);
        last = records.at(-1)?.key ?? last;
        hash.update(bytes);
        this.#records += records.length;
        this.#spaces += records.filter(({ key }) => isSpaceKey(key)).length;
        this.#bytes += bytes.length;
        this.#contents.take(records);
        yield { bytes, records };
      }
      this.#digest = hash.digest('hex');
      const { digest, hasRelease } = await input.line();
      if (digest !== this.#digest) throw input.bad('its digest does not match');
      if (hasRelease === true) {
        const bytes = await input.chunk();
        if (bytes === undefined) throw input.bad('a chunk is damaged');
        this.#release = fieldsIn(parseJson(bytes.toString()));
      }
      await input.reachEnd();
    } finally {
      await this.close();
    }
  }

  /** Yields the backup as a plain file. It is checked as by `chunks`. */
  async *bytes(): AsyncGenerator<Uint8Array> {
    try {
      yield headLine(this.head);
      for await (const { bytes } of this.chunks()) yield* [frameHead(bytes), bytes];
      yield endOf(this.#digest, this.#release);
    } finally {
      await this.close();
    }
  }

  /** Known only after the last chunk. Undefined if the backup doesn't describe its release. */
  get release(): ReleaseNote | undefined {
    return this.#release;
  }

  /** Describes the chunks that were read. The digest is known only after the last one. */
  report(): BackupReport {
    return {
      ...this.head, records: this.#records, spaces: this.#spaces, bytes: this.#bytes,
      digest: this.#digest, files: this.#contents.files, damaged: [...this.#contents.damaged],
      importing: this.#contents.importing,
    };
  }

  close(): Promise<void> {
    return this.#input.close();
  }
}

/** The plain bytes of a backup. All errors name it. */
class Input {
  readonly #name: string;
  readonly #reader: ByteReader;

  constructor(name: string, reader: ByteReader) {
    this.#name = name;
    this.#reader = reader;
  }

  readonly bad: Refusal = (what) => new OxbowError(
    'bad-snapshot', `Cannot use the backup '${this.#name}': ${what}. Use another backup.`,
  );

  async read(size: number): Promise<Buffer> {
    const bytes = await this.#explained(this.#reader.read(size));
    if (bytes.length < size) throw this.bad('its end is missing');
    return bytes;
  }

  /** Returns undefined for the empty chunk that ends the records. */
  async chunk(): Promise<Buffer | undefined> {
    const frame = await this.read(FRAME_HEAD_BYTES);
    const size = frame.readUInt32BE(0);
    if (size === 0) return undefined;
    if (size > CHUNK_BYTES_MAX) throw this.bad('a chunk has an impossible size');
    const bytes = await this.read(size);
    if (crc32(bytes) !== frame.readUInt32BE(4)) throw this.bad('a chunk is damaged');
    return bytes;
  }

  /** Asks for more bytes than are left, so that gzip checks its own end, too. */
  async reachEnd(): Promise<void> {
    await this.#explained(this.#reader.read(LINE_BYTES_MAX));
  }

  async line(): Promise<Readonly<Record<string, unknown>>> {
    const bytes = await this.#explained(this.#reader.line(LINE_BYTES_MAX));
    if (bytes === undefined) throw this.bad('it is not a backup file, or its end is missing');
    try {
      const value: unknown = JSON.parse(bytes.toString());
      // reason: the fields of any object can be read by name.
      if (typeof value === 'object' && value !== null) return value as Record<string, unknown>;
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
    }
    throw this.bad('it is not a backup file');
  }

  close(): Promise<void> {
    return this.#reader.close();
  }

  async #explained<T>(reading: Promise<T>): Promise<T> {
    try {
      return await reading;
    } catch (error) {
      const code = error instanceof Error && 'code' in error ? String(error.code) : '';
      // These are the codes of zlib, and that of a cut answer of a server.
      if (code === 'Z_BUF_ERROR' || code === 'ECONNRESET') throw this.bad('its end is missing');
      if (code.startsWith('Z_')) throw this.bad('its compressed data is damaged');
      throw failed(`Cannot read the backup '${this.#name}'`, error);
    }
  }
}

/**
 * The default name of a backup. In a list that is sorted by name, the backups are in the order of
 * their times.
 */
export function backupName(takenAt: string): string {
  return `oxbow-${takenAt.replace(/[:.]/g, '-')}.backup`;
}

function headOf(fields: Readonly<Record<string, unknown>>, bad: Refusal): BackupHead {
  const { oxbow, version, slot, cluster, takenAt, caution, atUs } = fields;
  if (oxbow !== 'backup') throw bad('it is not a backup file');
  if (version !== VERSION) {
    throw bad(`it has version ${String(version)}, this program reads ${VERSION}`);
  }
  const isSlot = typeof slot === 'number' && Number.isSafeInteger(slot) && slot >= 0;
  const isCaution = caution === undefined || typeof caution === 'string';
  const isMoment = atUs === undefined || (typeof atUs === 'number' && Number.isSafeInteger(atUs));
  const isNamed = typeof cluster === 'string' && typeof takenAt === 'string';
  if (isSlot && isCaution && isMoment && isNamed) {
    return { slot, cluster, takenAt, caution, atUs };
  }
  throw bad('its head is damaged');
}

export function readChunk(
  snapshot: Pick<StateExport, 'read'>, cursor: Uint8Array | undefined, bytesMax = CHUNK_BYTES,
): Promise<StateChunk> {
  return new Promise((resolve, reject) => {
    snapshot.read(cursor, bytesMax, (chunk, error) => {
      if (chunk === undefined) reject(error ?? new Error('the snapshot gave no chunk'));
      else resolve(chunk);
    });
  });
}

function frameHead(bytes: Uint8Array): Buffer {
  const head = Buffer.alloc(FRAME_HEAD_BYTES);
  head.writeUInt32BE(bytes.length, 0);
  head.writeUInt32BE(crc32(bytes), 4);
  return head;
}

const headLine = ({ slot, cluster, takenAt, caution, atUs }: BackupHead): Buffer =>
  line({ oxbow: 'backup', version: VERSION, slot, cluster, takenAt, caution, atUs });

function endOf(digest: string, release: ReleaseNote | undefined): Buffer {
  const emptyChunk = Buffer.alloc(FRAME_HEAD_BYTES);
  if (release === undefined) return Buffer.concat([emptyChunk, line({ digest })]);
  const bytes = line(release);
  return Buffer.concat([emptyChunk, line({ digest, hasRelease: true }), frameHead(bytes), bytes]);
}

const line = (fields: object): Buffer => Buffer.from(`${JSON.stringify(fields)}\n`);

/** Returns the file's path, and creates its folder if needed. Errors: `backup-failed`. */
function fileIn(to: string, name: string): string {
  try {
    const found = fs.statSync(to, { throwIfNoEntry: false });
    const isFolder = found?.isDirectory() ?? (extname(to) === '' || /[\\/]$/.test(to));
    const path = isFolder ? join(to, name) : to;
    ensureFolder(dirname(path));
    return path;
  } catch (error) {
    throw failed(`Cannot write a backup to '${to}'`, error);
  }
}

/** `backup --to` makes a folder if the name has no ending, which is easily taken for the backup. */
function folderGiven(folder: string): OxbowError {
  // The default names sort by their time.
  const newest = fs.readdirSync(folder).filter((name) => /\.backup(?:\.gz)?$/u.test(name)).sort()
    .slice(-NAMED_BACKUPS_MAX).map((name) => `'${join(folder, name)}'`);
  const cure = newest.length > 0 ? `Name a backup in it, such as ${newest.join(' or ')}`
    : 'Name the file that `oxbow backup` has written';
  return new OxbowError('backup-failed', `Cannot read the backup '${folder}': it is a folder. ${cure}.`);
}

function failed(what: string, cause: unknown): OxbowError {
  if (cause instanceof OxbowError) return cause;
  const why = cause instanceof Error ? cause.message : String(cause);
  return new OxbowError('backup-failed', `${what}: ${why}.`, { cause });
}
