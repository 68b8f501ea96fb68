/**
 * Functions for files and folders that the server and the file store of a Node replica share. Made
 * for `@oxbow/server`. Other programs should not use them, because they may change at any time.
 */
export { isDiskFull } from './disk-full.js';
export { syncBusyFolder, syncFile, syncFolder, syncLargeFile } from './disk-sync.js';
export { ensureFolder, ensureSubfolder, fileModeIn } from './folder.js';
export { lockFolder, type FolderInUse, type FolderLock } from './folder-lock.js';
export { removePath, removePathAsync, renameOver, renameOverAsync } from './held-files.js';
export { PageFile, type PageRecord } from './lmdb-walk.js';
