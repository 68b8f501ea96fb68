/** Makes spaces available offline without opening them: docs/features/many-documents.md. */
export type { OfflineProgress } from '../features/offline/downloader.js';
export { keepOffline } from '../features/offline/keep-offline.js';
export type { OfflineOptions, OfflineSpaces } from '../features/offline/keep-offline.js';
export type { OfflineState } from '../features/offline/machine/download-plan.js';
