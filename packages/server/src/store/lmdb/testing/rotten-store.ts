/**
 * Opens state stores whose files were damaged, and prints one line for each: the right data, or an
 * error code. It runs as a separate process, because LMDB may end it with a signal.
 */
import { writeSync } from 'node:fs';
import { apply, close, entry, load, opened, put, space } from '../../../space/testing/store-calls.js';
import type { StateStore } from '../../../space/store/state-store.js';
import { openStore, type FileKind } from './file-kinds.js';

/** Returns everything that a reader of the store sees, as JSON. */
export async function describeStore(
  kind: FileKind, path: string, checkBytesMax: number,
): Promise<string> {
  const store = openStore(kind, { path, applyDelayMs: 1, checkBytesMax });
  try {
    const { appliedSlot } = await opened(store);
    const content = await contentOf(store);
    // Write something, too. Damage must not make LMDB overwrite other data.
    await apply(store, appliedSlot + 1, [{ space: space('new'), entries: [
      entry(1, { effects: [put('n', { text: 'y'.repeat(3_000) })] }),
    ] }]);
    if (await contentOf(store) !== content) return 'changed by a write';
    return `${appliedSlot} ${content}`;
  } catch (error) {
    return `code ${codeOf(error)}`;
  } finally {
    await close(store);
  }
}

export const SPACES = 40;
/**
 * The end of each printed line. If it is missing, the process has crashed while it wrote the line.
 */
export const END = ' .';

async function contentOf(store: StateStore): Promise<string> {
  const content: unknown[] = [];
  for (let index = 0; index < SPACES; index++) {
    const stored = await load(store, space(`space-${index}`));
    if (stored === undefined) throw new Error(`space ${index} is taken for new`);
    content.push([stored.head, stored.rows, stored.ledger, stored.entries]);
  }
  return JSON.stringify(content);
}

function codeOf(error: unknown): string {
  const code = error instanceof Error && 'code' in error ? error.code : undefined;
  return typeof code === 'string' ? code : `none: ${String(error)}`;
}

if (process.argv[2] === '--paths') {
  const kind = process.argv[3] === 'state' ? 'state' : 'partitions';
  for (const path of process.argv.slice(4)) {
    writeSync(1, `${path}\t${await describeStore(kind, path, 0)}${END}\n`);
  }
}
