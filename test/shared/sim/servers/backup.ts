/**
 * Takes a backup of a simulated server, and restores it, in the same steps as the commands `oxbow
 * backup` and `oxbow restore`.
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import type { StateStore } from '../../../../packages/server/src/space/store/state-store.js';
import type { StateExport, StateImport } from '../../../../packages/server/src/snapshots/state-transfer.js';

export interface SimBackup {
  readonly slot: number;
  readonly chunks: readonly Uint8Array[];
  readonly digest: string;
}

/** A data directory that was filled from a backup. */
export interface RestoredData {
  /** The id of the history that the server had before it was restored. */
  readonly from: string;
  /** How many commits of each space the backup has. */
  readonly csns: ReadonlyMap<string, number>;
  /** Starts the server on this data. */
  use(): void;
}

const CHUNK_BYTES = 4 * 1024;

/**
 * Reads a backup from the store of a running server. If the server crashes meanwhile, `done` is not
 * called.
 */
export function takeBackup(store: StateStore, done: (backup: SimBackup) => void): void {
  store.exportState((snapshot, error) => {
    const from = given(snapshot, error);
    const { slot } = from.head;
    readAll(from, (chunks) => from.digest((hex, failure) => {
      from.close();
      done({ slot, chunks, digest: given(hex, failure) });
    }));
  });
}

function readAll(snapshot: StateExport, done: (chunks: Uint8Array[]) => void): void {
  const chunks: Uint8Array[] = [];
  const read = (cursor: Uint8Array | undefined): void => {
    snapshot.read(cursor, CHUNK_BYTES, (chunk, error) => {
      const { bytes, next } = given(chunk, error);
      chunks.push(bytes);
      if (next === undefined) done(chunks);
      else read(next);
    });
  };
  read(undefined);
}

interface RestorePlan {
  readonly backup: SimBackup;
  readonly cluster: string;
}

/** Writes a backup into an empty store. `done` gets the number of commits of each space. */
export function restoreInto(
  store: StateStore, { backup, cluster }: RestorePlan, spaces: readonly string[],
  done: (csns: Map<string, number>) => void,
): void {
  const head = { slot: Math.max(1, backup.slot), cluster, base: undefined, isBound: false };
  store.importState(head, (taking, error) => {
    writeAll(given(taking, error), backup, () => csnsIn(store, spaces, done));
  });
}

function writeAll(taking: StateImport, { chunks, digest }: SimBackup, done: () => void): void {
  const write = (i: number): void => {
    const bytes = chunks[i];
    if (bytes === undefined) {
      taking.finish(digest, (error) => {
        if (error !== undefined) throw error;
        done();
      });
      return;
    }
    taking.write(bytes, (error) => {
      if (error !== undefined) throw error;
      write(i + 1);
    });
  };
  write(0);
}

function csnsIn(
  store: StateStore, spaces: readonly string[], done: (csns: Map<string, number>) => void,
): void {
  const csns = new Map<string, number>();
  for (const space of spaces) {
    // reason: the simulation's spaces have valid names.
    store.load(space as SpaceId, (stored, error) => {
      if (error !== undefined) throw error;
      csns.set(space, stored?.head.csn ?? 0);
      if (csns.size === spaces.length) done(csns);
    });
  }
}

function given<T>(value: T | undefined, error: Error | undefined): T {
  if (value === undefined) throw error ?? new Error('neither a value nor an error');
  return value;
}
