/** What apps use in browsers and Node. Node's own drivers are in node.ts. */
export {
  caseless, defineApp, each, mutation, reject, Rejection, REMOVE, table, unchecked, withServerRules,
  words,
} from './model/index.js';
export type { SpacesOptions, SpacesPage, SyncOptions } from './api/features.js';
export type { SpaceRight } from './replica/space/known-right.js';
export type {
  AccessRule, App, ArgsListOf, ArgsOf, CheckTx, Deed, Inverse, Key, MergeContext, MutationContext,
  MutationName, MutationOptions, Patch, PutOptions, ReadTx, RefusalPolicy, RowOf, ScanOf,
  ServerContext, ServerRulesOf, SpacesTx, TableOf, TableReadTx, TableTx, Tx, UpdateFacts,
} from './model/index.js';
// With `declaration: true`, TypeScript must be able to name the type of everything that an app
// exports, and it can only use the entries of packages on which the app itself depends.
export type { StandardSchemaV1 } from '@standard-schema/spec';
export type { DefineMutation, UnguardedMutation } from './model/define/mutation.js';
export type { MutationOf, WordSearch } from './model/define/inference.js';
export type { ArgsIn, ArgsOut, CheckTxOf, TxOf } from './model/define/inference.js';
export type { Constraints, ConstraintsOf } from './model/define/inference.js';
export type { ConstraintContext, RowWrite } from './model/define/definition.js';
export { OxbowError } from './protocol/index.js';
export type {
  BundleHeader, CommitEntry, Effect, Outcome, ReplicaId, Row, SpaceId, Summary, UpdateId, Value,
} from './protocol/index.js';
export { openReplica } from './open-replica.js';
export type { OpenOptions } from './open-replica.js';
export { server } from './server-transport.js';
export { defineClient } from './client.js';
export type { Client, ClientOptions } from './client.js';
export type { RejectedUpdate, UnsentWork } from './protocol/index.js';
export type { OpenSpaceOptions, Replica } from './api/replica.js';
export type { PastOptions, ReadOptions, Waiting } from './host/closing.js';
export type { Imported, ImportOptions, Transacted, TransactOptions } from './api/features.js';
export type { Mutate, PendingUpdate, Space, WriteListener } from './api/space.js';
export type { Across, LiveNames } from './api/across.js';
export type { AcrossTx, Caseless, Each, KeyOf, TableName, Words } from './model/index.js';
export type { Presence, PresenceEntry } from './api/presence.js';
export type { PresenceIn, PresenceOf } from './model/index.js';
export type { Receipt } from './api/receipt.js';
export type { Conflict, ConflictOf } from './api/conflict.js';
export type { Session } from './api/guarantees.js';
export type { Guarantee, WaitOptions } from './api/session-wait.js';
export type { ReplicaHealth, SpaceHealth, StorageHealth } from './api/health.js';
export type { RecoveryInfo } from './protocol/wire/message.js';
export type { FilesHealth, UnfinishedSpace } from './replica/health.js';
export type { LinkHealth } from './replica/links/session.js';
export type { Stall } from './replica/primitives/stall.js';
export type { FinalOutcome, Obstacle } from './replica/outcomes/conflict.js';
export type { LiveQuery, View } from './replica/space/live.js';
export type { Stage } from './replica/log/receipt.js';
export { destroyStorage } from './features/tabs/destroy-storage.js';
export { indexedDb } from './drivers/storage/storage-indexeddb.js';
export type { IndexedDbOptions } from './drivers/storage/storage-indexeddb.js';
export { memory } from './drivers/storage/storage-memory.js';
export { warnBeforeUnload } from './drivers/page/unload-warning.js';
export type { UnloadWarning, UnsavedHealth } from './drivers/page/unload-warning.js';
export { tabs } from './features/tabs/tabs.js';
export type { Tabs, TabsOptions } from './features/tabs/tabs.js';
export type { LockHow, TabChannel, TabDriver } from './features/tabs/tab-driver.js';
export { memoryTransport } from './drivers/transport/transport-memory.js';
export type { MemoryTransportOptions } from './drivers/transport/transport-memory.js';
export type { Storage } from './drivers/storage/storage.js';
export type { Link, LinkEvents, Transport } from './drivers/transport/transport.js';
export type { ServerOptions } from './drivers/transport/transport-websocket.js';
export type { Clock, Entropy } from './drivers/clock.js';
export type { QueryOptions, ViewOptions } from './replica/space/space.js';
export type { LockEvents } from './drivers/page/lock-events.js';
