/**
 * The format of a backup file. The first line describes the backup. Then come the records of the
 * server's state in chunks, each after its length and CRC-32. The last line has the SHA-256 of all
 * records (the digest).
 *
 * The file is written under a temporary name, read back and checked, and only then renamed. So a
 * file with the final name is a complete backup.
 */
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { basename, dirname, extname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { crc32 } from 'node:zlib';
import { ensureFolder, renameOver, syncFolder } from '@oxbow/sdk/disk';
import { OxbowError } from '@oxbow/sdk/protocol';
import type { StateChunk, StateExport } from '../snapshots/state-transfer.js';
import { decodeRecords, type Refusal } from '../store/records/state-chunks.js';
import { isSpaceKey } from '../store/records/store-keys.js';

/** What the first line of the file says about how the backup was made. */
export interface BackupTaking {
  /** The time of the backup, in ISO 8601. */
  readonly takenAt: string;
  /**
   * A warning for the person who restores the backup: what may be missing in it. Undefined: it has
   * everything that was committed when it was made.
   */
  readonly caution?: string | undefined;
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
}

export interface SavedBackup {
  readonly path: string;
  readonly report: BackupReport;
}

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
 * Yields the bytes of a backup file. `picture` is a snapshot of the state, and is closed at the
 * end. Errors: `store-damaged`.
 */
export async function* backupBytes(
  picture: StateExport, { takenAt, caution }: BackupTaking,
): AsyncGenerator<Uint8Array> {
  try {
    const { slot, cluster } = picture.head;
    yield line({ oxbow: 'backup', version: VERSION, slot, cluster, takenAt, caution });
    const hash = createHash('sha256');
    let cursor: Uint8Array | undefined;
    do {
      const chunk = await readChunk(picture, cursor);
      cursor = chunk.next;
      hash.update(chunk.bytes);
      if (chunk.bytes.length > 0) yield frameHead(chunk.bytes);
      yield chunk.bytes;
    } while (cursor !== undefined);
    yield Buffer.alloc(FRAME_HEAD_BYTES);
    yield line({ digest: hash.digest('hex') });
  } finally {
    picture.close();
  }
}

/**
 * Writes a backup to `to`. That is either a new file, whose name has an extension, or a folder, in
 * which a file called `name` is created. Missing folders are created. Errors: `backup-exists`,
 * `backup-failed`.
 */
export async function saveBackup(
  bytes: AsyncIterable<Uint8Array>, to: string, name: string,
): Promise<SavedBackup> {
  const path = fileIn(to, name);
  if (fs.existsSync(path)) {
    const message = `There is a file '${path}' already. A backup overwrites nothing: choose another name.`;
    throw new OxbowError('backup-exists', message);
  }
  const partial = join(dirname(path), `.${basename(path)}.partial`);
  try {
    await pipeline(bytes, fs.createWriteStream(partial, { flush: true, mode: 0o600 }));
    const report = await verifyBackup(partial);
    renameOver(partial, path);
    syncFolder(dirname(path));
    return { path, report };
  } catch (error) {
    fs.rmSync(partial, { force: true });
    const isBad = error instanceof OxbowError && error.code === 'bad-snapshot';
    if (!isBad) throw failed(`Cannot write the backup '${path}'`, error);
    const message = `Cannot write the backup '${path}': the received data is incomplete or damaged. Make it again.`;
    throw new OxbowError('backup-failed', message, { cause: error });
  }
}

/** Reads and checks the whole file. Errors: `bad-snapshot`, `backup-failed`. */
export async function verifyBackup(path: string): Promise<BackupReport> {
  const backup = BackupReader.open(path);
  try {
    for await (const chunk of backup.chunks()) void chunk;
    return backup.report();
  } finally {
    backup.close();
  }
}

export class BackupReader {
  readonly head: BackupHead;
  readonly #descriptor: number;
  readonly #bad: Refusal;
  #at = 0;
  #records = 0;
  #spaces = 0;
  #bytes = 0;
  #digest = '';

  /** Errors: `bad-snapshot`, `backup-failed`. */
  static open(path: string): BackupReader {
    let descriptor: number;
    try {
      descriptor = fs.openSync(path, 'r');
    } catch (error) {
      throw failed(`Cannot read the backup '${path}'`, error);
    }
    try {
      return new BackupReader(descriptor, path);
    } catch (error) {
      fs.closeSync(descriptor);
      throw failed(`Cannot read the backup '${path}'`, error);
    }
  }

  private constructor(descriptor: number, path: string) {
    this.#descriptor = descriptor;
    this.#bad = (what) => new OxbowError(
      'bad-snapshot', `Cannot use the backup '${path}': ${what}. Use another backup.`,
    );
    this.head = headOf(this.#line(), this.#bad);
  }

  /**
   * Yields the chunks in order, each after it was checked. When the last one was read, the digest
   * is checked, too. Errors: `bad-snapshot`.
   */
  async *chunks(): AsyncGenerator<Uint8Array> {
    const hash = createHash('sha256');
    let last: Buffer | undefined;
    for (;;) {
      const frame = await this.#read(FRAME_HEAD_BYTES);
      const size = frame.readUInt32BE(0);
      if (size === 0) break;
      if (size > CHUNK_BYTES_MAX) throw this.#bad('a chunk has an impossible size');
      const bytes = await this.#read(size);
      if (crc32(bytes) !== frame.readUInt32BE(4)) throw this.#bad('a chunk is damaged');
      const records = decodeRecords(bytes, last, this.#bad);
      last = records.at(-1)?.key ?? last;
      hash.update(bytes);
      this.#records += records.length;
      this.#spaces += records.filter(({ key }) => isSpaceKey(key)).length;
      this.#bytes += size;
      yield bytes;
    }
    this.#digest = hash.digest('hex');
    const { digest } = this.#line();
    if (digest !== this.#digest) throw this.#bad('its digest does not match');
  }

  /** Describes the backup. Call this only after all chunks were read. */
  report(): BackupReport {
    return {
      ...this.head, records: this.#records, spaces: this.#spaces, bytes: this.#bytes,
      digest: this.#digest,
    };
  }

  close(): void {
    fs.closeSync(this.#descriptor);
  }

  #line(): Readonly<Record<string, unknown>> {
    const bytes = Buffer.alloc(LINE_BYTES_MAX);
    const read = fs.readSync(this.#descriptor, bytes, 0, LINE_BYTES_MAX, this.#at);
    const end = bytes.subarray(0, read).indexOf('\n');
    if (end < 0) throw this.#bad('it is not a backup file, or its end is missing');
    this.#at += end + 1;
    try {
      const value: unknown = JSON.parse(bytes.toString('utf8', 0, end));
      // reason: the fields of any object can be read by name.
      if (typeof value === 'object' && value !== null) return value as Record<string, unknown>;
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
    }
    throw this.#bad('it is not a backup file');
  }

  #read(size: number): Promise<Buffer> {
    const bytes = Buffer.allocUnsafeSlow(size);
    return new Promise((resolve, reject) => {
      fs.read(this.#descriptor, bytes, 0, size, this.#at, (error, read) => {
        if (error !== null) return reject(failed('Cannot read the backup', error));
        if (read < size) return reject(this.#bad('its end is missing'));
        this.#at += size;
        resolve(bytes);
      });
    });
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
  const { oxbow, version, slot, cluster, takenAt, caution } = fields;
  if (oxbow !== 'backup') throw bad('it is not a backup file');
  if (version !== VERSION) {
    throw bad(`it has version ${String(version)}, this program reads ${VERSION}`);
  }
  const isSlot = typeof slot === 'number' && Number.isSafeInteger(slot) && slot >= 0;
  const isCaution = caution === undefined || typeof caution === 'string';
  if (isSlot && isCaution && typeof cluster === 'string' && typeof takenAt === 'string') {
    return { slot, cluster, takenAt, caution };
  }
  throw bad('its head is damaged');
}

export function readChunk(
  picture: Pick<StateExport, 'read'>, cursor: Uint8Array | undefined, bytesMax = CHUNK_BYTES,
): Promise<StateChunk> {
  return new Promise((resolve, reject) => {
    picture.read(cursor, bytesMax, (chunk, error) => {
      if (chunk === undefined) reject(error ?? new Error('the picture gave no chunk'));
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

function failed(what: string, cause: unknown): OxbowError {
  if (cause instanceof OxbowError) return cause;
  const why = cause instanceof Error ? cause.message : String(cause);
  return new OxbowError('backup-failed', `${what}: ${why}.`, { cause });
}
