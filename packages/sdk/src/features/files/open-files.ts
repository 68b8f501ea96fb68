/**
 * Starts the files of a replica whose app has `files`. That does not wait for the app's call of
 * `files(space)`: after a reload, uploads must go on whichever page the user looks at.
 */
import type { Page } from '../../host/page.js';
import type { AppDefinition } from '../../model/index.js';
import { indexedDbChunks } from './drivers/indexeddb-chunks.js';
import { recordChunks } from './drivers/record-chunks.js';
import { hmac, http, sha256 } from './drivers/web.js';
import type { FileWishes } from './machine/file-machine.js';
import { startFiles, type FileDrivers } from './start-files.js';

/** The returned function ends it. */
export function openFiles<A extends AppDefinition>(
  page: Page<A>, newPeerFiles?: FileDrivers['newPeerFiles'],
): () => void {
  const wishes: FileWishes = { keeps: new Map() };
  return page.ask((host) => {
    if (host.files === undefined) {
      const { chunks } = host.config.storage;
      const { kind, loss } = host.storage;
      const hasNoStorage = kind === 'memory' && loss?.code === 'store-unavailable';
      // A replica that has fallen back to memory does not hold the lock of its folder.
      const store = typeof chunks === 'string' && !hasNoStorage ? indexedDbChunks(chunks)
        : typeof chunks === 'object' && kind !== 'memory' ? chunks : recordChunks(host);
      startFiles(host, { store, http, sha256, hmac, newPeerFiles }, wishes);
    }
    return () => host.files?.stop();
  });
}
