/** Lets a test run on both kinds of state files. */
import type { LmdbStore } from '../lmdb-store.js';
import { StateFile, type StateFileOptions } from '../state-file.js';

export type FileKind = StateFileOptions['kind'];
export const KINDS: readonly FileKind[] = ['state', 'partitions'];

/** Opens a file, and one group in it. Closing the store closes the file. */
export function openStore(kind: FileKind, options: Omit<StateFileOptions, 'kind'>): LmdbStore {
  const file = new StateFile({ ...options, kind });
  if (kind === 'state') return file.store(0);
  const store = file.store(7);
  const close = store.close.bind(store);
  store.close = (done) => close(() => file.close(done));
  return store;
}

/** The key that a record of this group has in the file, until a state is imported. */
export const keyIn = (kind: FileKind, key: Buffer): Buffer =>
  (kind === 'state' ? key : Buffer.concat([Buffer.of(1, 0, 0, 0, 1), key]));
