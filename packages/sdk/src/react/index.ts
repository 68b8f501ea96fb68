/** React hooks. docs/frameworks.md shows how to connect other view libraries. */
export { useSpace } from './opened.js';
export type { Opening } from './opened.js';
export { useAcross } from './use-across.js';
export { useLive } from './use-live.js';
export type { LiveOptions } from './use-live.js';
export { useReceipt } from './use-receipt.js';
export type { ReceiptState } from './use-receipt.js';
export { useConflicts, usePending } from './use-lists.js';
export { useFile } from './use-file.js';
export type { ShownFile } from './use-file.js';
export { usePresence } from './use-presence.js';
export type { PresenceState } from './use-presence.js';
export { useUndo } from './use-undo.js';
export type { UndoState } from './use-undo.js';
export { useRight } from './use-right.js';
export { useHealth } from './use-health.js';
export type { HealthState, Watched } from './use-health.js';
export type { ServerValue } from './use-store.js';
