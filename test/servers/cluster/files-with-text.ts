import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Returns the files that contain the text. Searches them byte by byte, as `grep -a` does. */
export function holds(folder: string, text: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
    .filter((path) => {
      try {
        return readFileSync(path).includes(text);
      } catch (error) {
        // A running server may delete a file between the two steps. Any other error must be seen,
        // because the file may contain the text.
        if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return false;
        throw error;
      }
    });
}
