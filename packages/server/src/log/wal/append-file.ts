/**
 * The files of the write-ahead log, as an interface. The log is a series of files of equal size,
 * called segments. The server keeps them in a folder, and tests keep them in memory.
 *
 * A callback is never called before the method has returned. If a `sync` fails, the log stops and
 * does not try it again. The operating system may have dropped the bytes that it could not write,
 * and a second fsync would still report success.
 */

export interface SegmentFile {
  readonly name: string;
  /**
   * Passes the bytes to the operating system. They survive a power failure only after a later
   * `sync` has called back. The caller may reuse `bytes` at once.
   */
  write(offset: number, bytes: Uint8Array): void;
  /**
   * When `done` is called without an error, everything that was written before this call is on
   * disk.
   */
  sync(done: (error?: Error) => void): void;
  close(): void;
}

export interface SegmentDirectory {
  /** The names of all segments, in ascending order. */
  list(done: (names: readonly string[], error?: Error) => void): void;
  read(name: string, done: (bytes: Uint8Array, error?: Error) => void): void;
  /**
   * Opens a segment for writing, and keeps its contents. If the segment does not exist, it is
   * created, and its directory entry is synced. Afterwards the file is at least `sizeBytes` long.
   * New bytes are zeros.
   */
  open(
    name: string,
    sizeBytes: number,
    done: (file: SegmentFile | undefined, error?: Error) => void,
  ): void;
  /**
   * Renames a file. If there is a file called `newName`, it is replaced. The change is on disk when
   * `done` is called.
   */
  rename(name: string, newName: string, done: (error?: Error) => void): void;
  /** The removal is on disk when `done` is called. A missing file counts as removed. */
  remove(name: string, done: (error?: Error) => void): void;
}
