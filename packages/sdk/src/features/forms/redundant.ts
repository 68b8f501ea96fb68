/** Finds the rejected changes that have lost nothing, because their typing was saved after all. */
import type { Space } from '../../api/space.js';
import type { AppDefinition } from '../../model/index.js';
import { conflictsMax } from '../../protocol/data/limits.js';
import { noteAs, notedAs } from './drivers/noted-keys.js';
import { isObject, type EditOfRow } from './machine/edits.js';
import { followedBy, isInRow, UNTOUCHED, type FormShape, type Typing } from './machine/typing.js';

/** The typing of an editable conflict. `forms` would all show it, and `form` is the first. */
export interface RefusedTyping extends Typing {
  readonly key: string;
  readonly id: string;
  readonly form: FormShape;
  readonly forms: readonly FormShape[];
}

/** An edit of the user's that the server has just accepted. Its row has had the values `from`. */
export interface SavedEdit extends EditOfRow {
  readonly name: string;
}

/**
 * Returns the keys of the changes whose typing is or has been in their committed row, and notes the
 * new ones, so that a later edit of the row doesn't make them unsaved again. A row's other changes
 * count only all together, because one that takes back an earlier one must stay with it.
 */
export function redundantIn(
  space: Space<AppDefinition>, typings: readonly RefusedTyping[], saved: readonly SavedEdit[],
): string[] {
  if (typings.length === 0) return [];
  const noted = new Set(notedAs('redundant', space.id).split('\n'));
  const byRow = new Map<string, RefusedTyping[]>();
  for (const typing of typings.filter(({ key }) => !noted.has(key))) {
    byRow.set(typing.id, [...byRow.get(typing.id) ?? [], typing]);
  }
  const found = space.query((tx) => [...byRow.values()]
    // reason: the forms are those of this space's app.
    .filter((ofRow) => areSaved(ofRow, saved, ({ form, id }) => form.row(tx as never, id)))
    .flat().map(({ key }) => key), { view: 'committed' });
  for (const key of found) noted.add(key);
  // Keys that this tab doesn't list stay, because it may be behind another tab.
  if (found.length > 0) noteAs('redundant', space.id, [...noted].slice(-conflictsMax));
  return typings.map(({ key }) => key).filter((key) => noted.has(key));
}

/** True if each of a row's changes was saved, or what they come to in the end. */
function areSaved(
  ofRow: readonly RefusedTyping[], saved: readonly SavedEdit[],
  rowOf: (typing: RefusedTyping) => unknown,
): boolean {
  function wasInRow(values: Typing, typing: RefusedTyping): boolean {
    const row = rowOf(typing);
    if (!isObject(row)) return false;
    const edits = saved.filter(({ name, id }) => name === typing.form.edit && id === typing.id);
    const states = [row, ...edits.map(({ from }) => ({ ...row, ...from }))];
    return states.some((state) => isInRow(values, state));
  }

  if (ofRow.every((typing) => wasInRow(typing, typing))) return true;
  const sum = ofRow.reduce(followedBy, UNTOUCHED);
  const isTakenBack = isInRow(sum, sum.from);
  return !isTakenBack && ofRow.every((typing) => wasInRow(sum, typing));
}
