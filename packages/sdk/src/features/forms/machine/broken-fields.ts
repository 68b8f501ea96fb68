/**
 * Finds the inputs of a form that a constraint has refused. The rejection names a row and its
 * fields, and it stays true of the form only while those fields hold the values that were refused.
 */
import { editOf, isObject, valueIn } from './edits.js';
import { pick, type Fields } from './typing.js';

/** The rejections that the user can cure by changing a field. */
export type BrokenCode = 'not-unique' | 'reference-missing';

/** A rejection, with the values that the form had when it was saved. */
export interface RefusedSave {
  readonly code: string;
  readonly detail?: unknown;
  readonly values: Fields;
}

/** `values` has all fields of the form for the row `id`, as it shows them now. */
export function brokenFields(
  saves: readonly RefusedSave[], id: string, values: Fields,
): Readonly<Record<string, BrokenCode>> {
  return Object.fromEntries(saves.flatMap(({ code, detail, values: refused }) => {
    if (code !== 'not-unique' && code !== 'reference-missing') return [];
    if (!isObject(detail) || valueIn(detail, 'key') !== id) return [];
    const named = valueIn(detail, 'fields');
    if (!Array.isArray(named)) return [];
    const fields = Object.keys(values).filter((field) => named.includes(field));
    const isCorrected = Object.keys(editOf(refused, pick(values, fields)).to).length > 0;
    return isCorrected ? [] : fields.map((field) => [field, code] as const);
  }));
}
