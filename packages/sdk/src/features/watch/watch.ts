/** `watch`: the changed rows of a table, in one space or in many. */
import type { Across } from '../../api/across.js';
import { INSIDES } from '../../api/insides.js';
import type { Space } from '../../api/space.js';
import type { AppDefinition, KeyOf, Reader, RowOf, TableName } from '../../model/index.js';
import { OxbowError } from '../../protocol/index.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';
import type { View } from '../../replica/space/live.js';
import { ChangedRows, type Watch, type WatchedRows } from './machine/changed-rows.js';

/** The options of {@link watch}. */
export interface WatchOptions {
  /** Which rows the watch sees. The default, `tentative`, includes pending updates. */
  readonly view?: View | undefined;
  /** Watches only the rows whose key starts with this string. */
  readonly startsWith?: string | undefined;
}

/**
 * Tells you which rows of a table have changed, so that you can update a search index, a canvas or
 * another store. The cost of a change doesn't depend on the size of the table. A watch counts as a
 * live query.
 *
 * Errors: `bad-argument`, `too-many-queries`, `space-not-open`.
 *
 * @example
 * ```ts
 * const issues = watch(space, 'issue');
 *
 * function show() {
 *   const news = issues.take();
 *   if (news.kind === 'all') {
 *     chart.reset(news.rows);
 *     return;
 *   }
 *   for (const { key, before, now } of news.changes) {
 *     chart.change(key, before, now);
 *   }
 * }
 *
 * issues.subscribe(show);
 * show();
 * ```
 */
export function watch<A extends AppDefinition, N extends TableName<A>>(
  space: Space<A> | Across<A>, table: N, options?: WatchOptions,
): Watch<RowOf<A, N>, KeyOf<A, N>>;
export function watch<A extends AppDefinition>(
  space: Space<A> | Across<A>, table: string, options: WatchOptions = {},
): Watch<unknown, unknown> {
  mustKnowOptions('watch', options, { view: true, startsWith: true });
  const { view = 'tentative', startsWith } = options;
  if (Object(space)[INSIDES]?.parts === undefined || typeof (startsWith ?? '') !== 'string') {
    throw new OxbowError('bad-argument', "Write: watch(space, 'table', { view, startsWith }).");
  }
  const { app, ...source } = 'missing' in space ? ofMany(space, view) : ofOne(space, view);
  if (!app.shapes.has(table)) {
    throw new OxbowError('bad-argument', `Cannot watch '${table}': the app has no such table.`);
  }
  return new ChangedRows({ ...source, table, view, startsWith });
}

type Source = Pick<WatchedRows, 'lives' | 'readers'> & { readonly app: AppDefinition };

function ofOne<A extends AppDefinition>(space: Space<A>, view: View): Source {
  const { parts } = space[INSIDES];
  return {
    app: parts.app, lives: parts.replica.lives,
    readers: () => new Map([[space.id, parts.replica.rows(view)]]),
  };
}

function ofMany<A extends AppDefinition>(across: Across<A>, view: View): Source {
  const { lives, runner: { app } } = across[INSIDES].parts;
  const readers = (): ReadonlyMap<string, Reader> => {
    const { spaces, error } = across[INSIDES];
    if (error !== undefined) throw error;
    return spaces?.rows(view) ?? new Map<string, Reader>();
  };
  return { app, lives, readers };
}
