// `npm run api` writes this file with scripts/deprecated-entries.mjs.
export * from '../dist/drivers/disk/index.js';
export {
  /** @deprecated Internal to Oxbow. */
  FolderInUse,
  /** @deprecated Internal to Oxbow. */
  FolderLock,
  /** @deprecated Internal to Oxbow. */
  PageFile,
  /** @deprecated Internal to Oxbow. */
  PageRecord,
  /** @deprecated Internal to Oxbow. */
  ensureFolder,
  /** @deprecated Internal to Oxbow. */
  ensureSubfolder,
  /** @deprecated Internal to Oxbow. */
  fileModeIn,
  /** @deprecated Internal to Oxbow. */
  isDiskFull,
  /** @deprecated Internal to Oxbow. */
  lockFolder,
  /** @deprecated Internal to Oxbow. */
  removePath,
  /** @deprecated Internal to Oxbow. */
  removePathAsync,
  /** @deprecated Internal to Oxbow. */
  renameOver,
  /** @deprecated Internal to Oxbow. */
  renameOverAsync,
  /** @deprecated Internal to Oxbow. */
  syncBusyFolder,
  /** @deprecated Internal to Oxbow. */
  syncFile,
  /** @deprecated Internal to Oxbow. */
  syncFolder,
  /** @deprecated Internal to Oxbow. */
  syncLargeFile,
} from '../dist/drivers/disk/index.js';
