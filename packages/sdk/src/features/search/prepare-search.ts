/** Builds an index of words in slices, so that the first search freezes no page. */
import type { Across } from '../../api/across.js';
import { INSIDES } from '../../api/insides.js';
import type { Space } from '../../api/space.js';
import { systemClock } from '../../drivers/system-clock.js';
import type { AppDefinition, Reader, TableName } from '../../model/index.js';
import { pairsIndexOf } from '../../model/rows/table-shape.js';
import { Slice } from '../../model/words/word-index.js';
import { OxbowError } from '../../protocol/index.js';

/**
 * Builds a word index in small slices, so that the page stays responsive. Without this, the first
 * search builds the whole index in one go. You can read, write and search in the meantime, and
 * calling it again costs nothing. If the space is closed first, it resolves without finishing.
 *
 * Errors: `bad-argument`.
 *
 * @example
 * ```ts
 * input.addEventListener('focus', () => prepareSearch(wiki, 'page', 'byWord'));
 * ```
 */
export async function prepareSearch<A extends AppDefinition>(
  space: Space<A> | Across<A>, table: TableName<A>, index: string,
): Promise<void> {
  if (Object(space)[INSIDES]?.parts === undefined) {
    throw new OxbowError('bad-argument', "Write: prepareSearch(space, 'table', 'index').");
  }
  const app = 'missing' in space ? space[INSIDES].parts.runner.app : space[INSIDES].parts.app;
  const shape = app.shapes.get(table)?.indexes.find(({ name }) => name === index);
  if (shape?.list?.split === undefined) {
    throw new OxbowError(
      'bad-argument', `Cannot prepare '${index}' of '${table}': the app has no such index with words().`,
    );
  }
  const clock = 'missing' in space ? systemClock : space[INSIDES].parts.clock;
  for (;;) {
    const slice = new Slice();
    for (const reader of readersOf(space)) {
      for (const name of [index, pairsIndexOf(index)]) reader.scan(table, name, slice, false);
    }
    if (slice.charsLeft > 0) return;
    await new Promise<void>((resolve) => { clock.after(0, resolve); });
  }
}

/** The rows may be replaced between two slices, so each slice asks for them again. */
function readersOf<A extends AppDefinition>(space: Space<A> | Across<A>): Iterable<Reader> {
  if ('missing' in space) return space[INSIDES].spaces?.rows('tentative').values() ?? [];
  const { parts } = space[INSIDES];
  const replica = parts.isOpen() ? parts.page.present.machine.space(space.id) : undefined;
  return replica === undefined ? [] : [replica.rows('tentative')];
}
