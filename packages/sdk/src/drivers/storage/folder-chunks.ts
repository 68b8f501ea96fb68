/**
 * The files of a Node replica: a folder for each place, with a file for each piece. In the LMDB
 * file, updates would wait for chunks, and the disk would never get back the room of a video.
 */
import { existsSync } from 'node:fs';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { OxbowError } from '../../protocol/index.js';
import { syncBusyFolder, syncLargeFile } from '../disk/disk-sync.js';
import { ensureFolder } from '../disk/folder.js';
import { removePathAsync, renameOverAsync } from '../disk/held-files.js';
import type { ChunkStore, Done } from './storage.js';
import { failed, succeeded } from './store-queue.js';

const NOTE = 'note';

export interface FolderChunks extends ChunkStore {
  /** Resolves when all calls so far have ended. */
  settled(): Promise<unknown>;
}

/** Use it only while the replica's store is open, whose lock keeps other processes out. */
export function folderChunks(
  root: string, isStrict: boolean, errorOf: (cause: unknown) => OxbowError,
): FolderChunks {
  /** The last job of each place that has jobs. */
  const jobs = new Map<string, Promise<unknown>>();
  const inTurn = <T>(place: string, job: (folder: string) => Promise<T>, done: Done<T>): void => {
    const result = (jobs.get(place) ?? Promise.resolve()).then(() => job(join(root, place)))
      .then(succeeded, (cause: unknown) => failed(errorOf(cause)));
    jobs.set(place, result);
    void result.then((settled) => {
      if (jobs.get(place) === result) jobs.delete(place);
      done(settled);
    });
  };
  const write = async (path: string, content: string | Uint8Array): Promise<void> => {
    await writeFile(path, content, { mode: 0o600 });
    if (isStrict) await syncLargeFile(path);
  };

  return {
    settled: () => Promise.all(jobs.values()),

    notes: (done) => inTurn('', async () => {
      const notes: string[] = [];
      for (const place of await readdir(root).catch(ifMissing) ?? []) {
        await jobs.get(place);
        const note = await readFile(join(root, place, NOTE), 'utf8').catch(ifMissing);
        // The process has ended while it removed this place.
        if (note === undefined) await removePathAsync(join(root, place));
        else notes.push(note);
      }
      return notes;
    }, done),

    note: (place, text, done) => inTurn(place, async (folder) => {
      const isNew = !existsSync(folder);
      ensureFolder(root);
      ensureFolder(folder, { syncs: false });
      await write(join(folder, 'next'), text);
      await renameOverAsync(join(folder, 'next'), join(folder, NOTE));
      // This also makes the names of the pieces durable, which the note may count.
      if (isStrict) await syncBusyFolder(folder);
      if (isStrict && isNew) await syncBusyFolder(root);
    }, done),

    get: (place, piece, done) => inTurn(place, (folder) =>
      readFile(join(folder, String(piece))).catch(ifMissing), done),

    put: (place, piece, bytes, done) => inTurn(place, (folder) =>
      write(join(folder, String(piece)), bytes), done),

    remove: (place, done) => inTurn(place, async (folder) => {
      await removePathAsync(join(folder, NOTE));
      await removePathAsync(folder);
    }, done),
  };
}

/** ENOTDIR: a file manager has left a file of its own between the folders. */
function ifMissing(cause: unknown): undefined {
  const { code }: { code?: unknown } = Object(cause);
  if (code !== 'ENOENT' && code !== 'ENOTDIR') throw cause;
}
