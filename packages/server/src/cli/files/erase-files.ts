/**
 * The part of erasure that is about files. A failure here is only a warning, because the rows must
 * be erased in any case.
 */
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { OxbowError, type SpaceId } from '@oxbow/sdk/internal';
import { deleteFolders } from '../../backup/file-copying.js';
import { filesIn, FolderStore, keptIn } from '../../drivers/files/folder-store.js';
import type { ChunkStore } from '../../files/chunk-store.js';
import type { NodeFlags } from '../asking/ask-node.js';
import { complain } from '../program/terminal.js';
import { sendFilesCommand } from './files.js';
import { filesOf } from './sources.js';

const EXIT_CAREFUL = 2;
/** A space may be getting a new leader, or a store may have had a bad moment. */
const ATTEMPTS = 3;
const PAUSE_MS = 1_000;
const LATER = 'The running server deletes them within a day, or at once with `oxbow files sweep`.';

/** `collect` deletes the rows of files that no row names, and `sweep` the bytes without a row. */
export async function eraseFiles(
  node: NodeFlags, step: 'collect' | 'sweep', space: SpaceId,
): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      await sendFilesCommand(node, `${step}?name=${encodeURIComponent(space)}`);
      return;
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      if (attempt === ATTEMPTS || error.code === 'node-unreachable') {
        return warn(space, `${error.message} ${step === 'sweep' ? LATER : 'Run this command again.'}`);
      }
    }
    await sleep(PAUSE_MS);
  }
}

/** Call this after the erasure. Without the app, it cannot delete the rows of unnamed files. */
export async function sweepStopped(
  data: string, space: SpaceId, s3: ChunkStore | undefined, hadFiles: boolean,
): Promise<void> {
  const { rows, named } = await filesOf(data, space);
  if (rows.some(({ id }) => !named.has(id))) {
    warn(space, 'Only a running server deletes those that no row names. Run this command again with --url.');
  }
  if (s3 === undefined && hadFiles && !existsSync(filesIn(data))) {
    return warn(space, `They are not in this directory, and --files-store is not given. ${LATER}`);
  }
  const places = new Set(rows.map(({ place }) => place));
  try {
    await deleteFolders(s3 ?? new FolderStore(filesIn(data)), space, (place) => places.has(place));
  } catch (error) {
    if (!(error instanceof OxbowError)) throw error;
    warn(space, `${error.message} ${LATER}`);
  }
}

/** Call this after a space was deleted in a stopped server. */
export async function sweepKept(data: string, space: SpaceId): Promise<void> {
  try {
    await deleteFolders(new FolderStore(keptIn(data)), space, () => false);
  } catch (error) {
    if (!(error instanceof OxbowError)) throw error;
    warn(space, `${error.message} A server with --keep deletes them when it starts.`);
  }
}

function warn(space: SpaceId, why: string): void {
  process.exitCode = EXIT_CAREFUL;
  complain(`CAREFUL: files of '${space}' may be left. ${why}`);
}
