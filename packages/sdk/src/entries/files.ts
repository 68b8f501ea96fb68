/** Photos, PDFs and videos in rows: docs/features/files.md. */
export { files } from '../features/files/space-files.js';
export type { FileReadOptions, Files, FilesOptions, FileUrl } from '../features/files/space-files.js';
export type { FileState } from '../features/files/machine/file-machine.js';
