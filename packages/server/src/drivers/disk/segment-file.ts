/**
 * The files of the write-ahead log (its segments) on a real disk.
 *
 * A new file is filled with zeros before the first record is written. So commits overwrite space
 * that is allocated already, and an fdatasync has no metadata to write (9,900 instead of 6,200
 * syncs per second on the disk that we measure with). `fallocate` would not help, because its
 * unwritten extents are metadata again.
 *
 * After an fsync error the kernel may have dropped the changed pages and marked them as written
 * (Rebello et al., ATC'20). So after its first error a file never works again: later syncs report
 * the same error and do not try.
 */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import {
  ensureSubfolder, fileModeIn, removePath, removePathAsync, renameOverAsync, syncBusyFolder,
  syncFolder,
} from '@oxbow/sdk/internal/disk';
import type { OxbowError } from '@oxbow/sdk/internal';
import type { SegmentDirectory, SegmentFile } from '../../log/wal/append-file.js';
import { dataError } from './data-error.js';

/**
 * The end of a file's name while it is being filled with zeros. Such files are deleted after a
 * crash.
 */
const UNFINISHED = '.new';
const ZEROS = new Uint8Array(1 << 20);

/** Called with the duration of each sync, for metrics. */
export type BarrierObserver = (durationMs: number) => void;

export interface SegmentDirectoryOptions {
  /** The log's own folder. It is created if it is missing. */
  readonly path: string;
  /** A clock in milliseconds that never goes back. Required with `observeBarrier`. */
  readonly monotonicMs?: () => number;
  readonly observeBarrier?: BarrierObserver;
}

/** Opens the folder. Errors: `data-unavailable`. */
export function openSegmentDirectory(options: SegmentDirectoryOptions): SegmentDirectory {
  const { path } = options;
  try {
    ensureSubfolder(path);
    for (const name of fs.readdirSync(path)) {
      if (name.endsWith(UNFINISHED)) removePath(join(path, name));
    }
    syncFolder(path);
  } catch (error) {
    throw dataError(path, error);
  }
  return new DiskSegmentDirectory(options);
}

class DiskSegmentDirectory implements SegmentDirectory {
  readonly #options: SegmentDirectoryOptions;
  readonly #path: string;

  constructor(options: SegmentDirectoryOptions) {
    this.#options = options;
    this.#path = options.path;
  }

  list(done: (names: readonly string[], error?: Error) => void): void {
    fs.readdir(this.#path, (error, names) => {
      if (error) done([], dataError(this.#path, error));
      else done(names.filter((name) => !name.endsWith(UNFINISHED)).sort());
    });
  }

  read(name: string, done: (bytes: Uint8Array, error?: Error) => void): void {
    fs.readFile(join(this.#path, name), (error, bytes) => {
      if (error) done(new Uint8Array(0), dataError(join(this.#path, name), error));
      else done(bytes);
    });
  }

  open(
    name: string,
    sizeBytes: number,
    done: (file: SegmentFile | undefined, error?: Error) => void,
  ): void {
    this.#mustOpen(name, sizeBytes).then(
      (file) => done(file),
      (error: unknown) => done(undefined, dataError(join(this.#path, name), error)),
    );
  }

  rename(name: string, newName: string, done: (error?: Error) => void): void {
    const path = join(this.#path, name);
    this.#syncAfter(renameOverAsync(path, join(this.#path, newName)), path, done);
  }

  remove(name: string, done: (error?: Error) => void): void {
    const path = join(this.#path, name);
    this.#syncAfter(removePathAsync(path), path, done);
  }

  #syncAfter(change: Promise<void>, path: string, done: (error?: Error) => void): void {
    change.then(() => syncBusyFolder(this.#path)).then(
      () => done(),
      (error: unknown) => done(dataError(path, error)),
    );
  }

  async #mustOpen(name: string, sizeBytes: number): Promise<SegmentFile> {
    const path = join(this.#path, name);
    if (!fs.existsSync(path)) await this.#create(path, sizeBytes);
    return new DiskSegmentFile(name, fs.openSync(path, 'r+'), this.#options);
  }

  /** Writes the zeros first and renames the file then, so every listed segment is complete. */
  async #create(path: string, sizeBytes: number): Promise<void> {
    const file = await fs.promises.open(path + UNFINISHED, 'w', fileModeIn(this.#path));
    try {
      // Write in pieces and off the main thread. One large write would delay the syncs of the
      // segment in use.
      for (let offset = 0; offset < sizeBytes; offset += ZEROS.length) {
        await file.write(ZEROS, 0, Math.min(ZEROS.length, sizeBytes - offset), offset);
      }
      // Not `file.sync()`, which Yarn's Plug'n'Play lacks.
      await promisify(fs.fsync)(file.fd);
    } catch (error) {
      // Delete the unfinished file at once. On a full disk, others may need exactly this space.
      await fs.promises.unlink(path + UNFINISHED);
      throw error;
    } finally {
      await file.close();
    }
    await renameOverAsync(path + UNFINISHED, path);
    // Sync the folder as well. Otherwise a power failure can remove the whole file.
    await syncBusyFolder(this.#path);
  }
}

class DiskSegmentFile implements SegmentFile {
  readonly name: string;
  readonly #descriptor: number;
  readonly #options: SegmentDirectoryOptions;
  /** The first error of this file. Once it is set, no later write is reported as durable. */
  #failure: OxbowError | undefined;
  #barriers = 0;
  #closed = false;

  constructor(name: string, descriptor: number, options: SegmentDirectoryOptions) {
    this.name = name;
    this.#descriptor = descriptor;
    this.#options = options;
  }

  /**
   * Writes synchronously. That hands a batch to the operating system in 3 µs (4 KiB) to 7 µs (64
   * KiB), much faster than Node's thread pool. If the write fails, the next `sync` reports it.
   */
  write(offset: number, bytes: Uint8Array): void {
    if (this.#failure !== undefined) return;
    try {
      let written = 0;
      while (written < bytes.length) {
        const rest = bytes.length - written;
        written += fs.writeSync(this.#descriptor, bytes, written, rest, offset + written);
      }
    } catch (error) {
      this.#failure = dataError(this.name, error);
    }
  }

  sync(done: (error?: Error) => void): void {
    if (this.#failure !== undefined) {
      const failure = this.#failure;
      setImmediate(() => done(failure));
      return;
    }
    const startedMs = this.#options.monotonicMs?.() ?? 0;
    this.#barriers += 1;
    fs.fdatasync(this.#descriptor, (error) => {
      this.#barriers -= 1;
      if (error) this.#failure ??= dataError(this.name, error);
      this.#options.observeBarrier?.((this.#options.monotonicMs?.() ?? 0) - startedMs);
      this.#maybeRelease();
      done(this.#failure);
    });
  }

  close(): void {
    this.#closed = true;
    this.#maybeRelease();
  }

  /**
   * Closes the file when its last sync has ended. If it were closed earlier, the system could give
   * its descriptor to another file, and the running sync would reach that file.
   */
  #maybeRelease(): void {
    if (!this.#closed || this.#barriers > 0) return;
    fs.closeSync(this.#descriptor);
  }
}
