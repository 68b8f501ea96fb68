/** Tells the operator where the mirror has left the team's table different from Oxbow. */
import type { Key } from '../../../../model/index.js';
import { OxbowError } from '../../../../protocol/index.js';
import type { Queries } from '../../base/database.js';
import { noteFailures } from '../../base/status.js';
import type { Place } from './changes.js';

/** A report names so many rows, each by the start of its key. */
const NAMED = { rowsMax: 20, charsMax: 200 };

export type Difference = { readonly keys: readonly Key[] } & (
  | { readonly kind: 'unexplained' | 'withheld' }
  | { readonly kind: 'values'; readonly columns: readonly string[] });

/** Stores the report for `mirrorStatus`, and returns it for `onReport`. */
export async function noteDifference(
  db: Queries, schema: string, place: Place, difference: Difference,
): Promise<OxbowError> {
  const keys = difference.keys.slice(0, NAMED.rowsMax)
    .map((key) => String(key).slice(0, NAMED.charsMax));
  const code = 'mirror-rows-differ';
  const message = `${describe(place, difference, keys.map((key) => JSON.stringify(key)).join(', '))} To keep your rows as they are, run: delete from ${schema}.failure where code = '${code}'. To replace all copied rows with those of Oxbow, run: update ${schema}.state set requests = requests + 1 where direction = 'write'.`;
  // With a key of its own, a report does not replace that of an earlier outage or release.
  const key = difference.kind === 'unexplained' ? '' : keys[0] ?? '';
  await noteFailures(db, schema, [{ direction: 'adopted', space: place.space, table: place.name, key, code, message }]);
  return new OxbowError(code, message);
}

function describe(
  { space, table: { table } }: Place, difference: Difference, named: string,
): string {
  const count = difference.keys.length;
  switch (difference.kind) {
    case 'unexplained':
      return `${table} differs from '${space}' in ${count} of its rows, such as ${named}. The mirror has no record of which side has changed, so it leaves them alone.`;
    case 'withheld':
      return `${table} lacks ${count} of the rows of '${space}', such as ${named}. You may have deleted them, and the mirror cannot tell whether a device has written them since, so it inserts each only with its next edit.`;
    case 'values':
      return `After a release, ${table} keeps its values of ${difference.columns.join(', ')} in ${count} of the rows of '${space}', such as ${named}, because they may be yours. The next edit of such a row sets all columns that \`row\` returns.`;
  }
}
