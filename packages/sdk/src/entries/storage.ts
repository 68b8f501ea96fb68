/** For writing a storage driver: the interface, a base class, and the laws that it must obey. */
export { COLLECTIONS } from '../drivers/storage/storage.js';
export type {
  ChunkStore, Collection, Done, KeyRange, Salvaged, Storage, Store, StoreCondition, StoreOp,
} from '../drivers/storage/storage.js';
export { QueuedStore } from '../drivers/storage/queued-store.js';
export type { Pair } from '../drivers/storage/queued-store.js';
export { lawsFor } from '../drivers/laws/storage-laws.js';
export type { StorageBench, StorageLaw } from '../drivers/laws/storage-laws.js';
