/**
 * The interfaces for reading all data of a server in chunks, and for writing it again. They are
 * used to copy the data to another server, to make a backup and to restore one. A chunk contains
 * rows in the order of their keys; only the database looks into it. Each chunk says where the next
 * one begins, so that a copy can continue after an interruption. The tests in
 * `testing/state-transfer-laws.ts` apply to every implementation.
 */

export interface StateHead {
  /** The data includes all log entries up to this one. Later entries do not change it. */
  readonly slot: number;
  /** The id of the cluster to which the data belongs. */
  readonly cluster: string;
  /** The approximate size of the data. It is used only to show the progress. */
  readonly bytes: number;
}

export interface ImportHead {
  readonly slot: number;
  readonly cluster: string;
  /**
   * Says where the log continues after this copy of the data (a `Base` of paxos/data/record.ts, as
   * text). It is stored with the data. Undefined if this is not known.
   */
  readonly base: string | undefined;
  /**
   * True (the default) if the data belongs to a running cluster. False if it comes from a backup:
   * the server that opens it then starts a new cluster.
   */
  readonly isBound?: boolean;
}

export interface StateChunk {
  readonly bytes: Uint8Array;
  /** Pass this to `read` to get the next chunk. Undefined if this is the last one. */
  readonly next: Uint8Array | undefined;
}

/** A snapshot of all data. It does not change, and must be closed after use. */
export interface StateExport {
  readonly head: StateHead;
  /**
   * Reads a chunk of about `bytesMax` bytes. It begins after `cursor`, or at the start if `cursor`
   * is undefined. Errors: `store-damaged` if the data on disk is damaged.
   */
  read(
    cursor: Uint8Array | undefined,
    bytesMax: number,
    done: (chunk: StateChunk | undefined, error?: Error) => void,
  ): void;
  /** Calculates the SHA-256 checksum of all data, as hex. The receiver of a copy compares it. */
  digest(done: (hex: string | undefined, error?: Error) => void): void;
  /**
   * Calculates the checksum of all data except for the old commits that each space keeps, because
   * servers may keep different numbers of them. At the same position in the log, all servers must
   * have the same result.
   */
  sharedDigest(done: (hex: string | undefined, error?: Error) => void): void;
  close(): void;
}

/** Receives a copy of another server's data. The present data stays unchanged until `finish`. */
export interface StateImport {
  /**
   * Writes the next chunk. Wait for `done` before you call this again. Errors: `bad-snapshot` if
   * the chunk is damaged.
   */
  write(bytes: Uint8Array, done: (error?: Error) => void): void;
  /**
   * Reads the whole copy back, compares its checksum with `digest`, and then replaces the present
   * data. Errors: `bad-snapshot` (the copy is damaged), `snapshot-outdated` (the present data is
   * newer by now). After an error, the present data is unchanged.
   */
  finish(digest: string, done: (error?: Error) => void): void;
  abort(done: () => void): void;
}
