/**
 * Stores the description of the highest release that has served a data directory. If a directory
 * has none, any release may start.
 */
import { noteFile, type NoteFile } from './note-file.js';

/** The JSON of releases/release-file.ts. Engines and backups carry it without reading it. */
export type ReleaseNote = Readonly<Record<string, unknown>>;

export const RELEASE_NOTE = 'served-app.json';

export const releaseNoteIn = (data: string): NoteFile => noteFile(data, RELEASE_NOTE);
