/** Compares what a file has for one space with the server's quotas, before anything is written. */
import { existsSync } from 'node:fs';
import { OxbowError, sizeOfFile, type SpaceId } from '@oxbow/sdk/internal';
import { sizeText } from '../../drivers/process/disk-room.js';
import type { Room } from '../../group/tasks/import-task.js';
import { exportedPath, filesNamedIn } from '../files/export-files.js';

/** Errors: `space-full`. */
export function mustFitRows(space: SpaceId, { bytes, bytesMax }: Room): void {
  if (bytes <= bytesMax) return;
  throw new OxbowError('space-full', `The rows of '${space}' need ${sizeText(bytes)} of memory, and a space may have ` +
    `${sizeText(bytesMax)}. Raise --space-quota or the server's memory.`);
}

/** `folder` has the uploads that the lines name. Errors: `files-quota-used`. */
export async function mustFitFiles(
  space: SpaceId, lines: Iterable<string>, folder: string, { filesMax, fileBytesMax }: Room,
): Promise<void> {
  const ids = [...await filesNamedIn(lines)].filter((id) => existsSync(exportedPath(folder, id)));
  const bytes = ids.reduce((sum, id) => sum + sizeOfFile(id), 0);
  if (ids.length <= filesMax && bytes <= fileBytesMax) return;
  throw new OxbowError('files-quota-used', `The rows of '${space}' name ${ids.length} files with ${sizeText(bytes)}, and ` +
    `a space may have ${filesMax} with ${sizeText(fileBytesMax)}. Raise the server's quota for files.`);
}
