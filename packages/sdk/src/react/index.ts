/** `@oxbow/sdk/react`: hooks for React. See docs/frameworks/react.md. */
export { useReplica } from './use-replica.js';
export { useSpace } from './opened.js';
export type { Opening } from './opened.js';
export { useAcross } from './use-across.js';
export { useLive } from './use-live.js';
export type { LiveOptions } from './use-live.js';
export { useReceipt } from './use-receipt.js';
export { useConflicts, usePending } from './use-lists.js';
export { useFile } from './use-file.js';
export { usePresence } from './use-presence.js';
export { useUndo } from './use-undo.js';
export { useRight } from './use-right.js';
export { useUnfinished } from './use-unfinished.js';
export { useHealth } from './use-health.js';
export type { HealthState, Watched } from '../bindings/health-store.js';
export type { ServerValue } from './use-store.js';
export type { PresenceState, ReceiptState, ShownFile, UndoState } from '../bindings/state-stores.js';
