/**
 * Tells whether any of some files has changed. It asks the disk each time, because the events of a
 * file watcher come late: a page can have the new code before the event arrives.
 */
import { statSync } from 'node:fs';

export class WatchedFiles {
  readonly #stamps = new Map<string, string>();

  /** Call this before the file is read, so that a change during the read counts. */
  add(path: string): void {
    this.#stamps.set(path, stampOf(path));
  }

  get hasChanged(): boolean {
    for (const [path, stamp] of this.#stamps) if (stampOf(path) !== stamp) return true;
    return false;
  }
}

function stampOf(path: string): string {
  try {
    const { ino, size, ctimeNs } = statSync(path, { bigint: true });
    return `${ino} ${size} ${ctimeNs}`;
  } catch {
    // The file is missing or cannot be reached. The code that reads it reports why.
    return '';
  }
}
