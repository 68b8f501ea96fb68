/**
 * Runs the functions in `constraints` on the rows of an import. Such a function may read any row of
 * its space, so it can't run with the other checks, but only once the closed space has all rows.
 */
import { objectionTo, OxbowError, type AppDefinition } from '@oxbow/sdk/internal';
import type { SpaceActor } from '../actor.js';
import { IMPORT } from '../store/import-mark.js';
import { wasStopped, type AppCode } from '../running/app-code.js';
import { isBehind } from '../running/migrate.js';
import type { Mistake } from './bad-line.js';
import { readExportLine } from './export-lines.js';
import { RowReader, type RowRules } from './row-reader.js';

/**
 * The rows of an export are not judged, because updates have written them under these functions,
 * and a function such as a lock may refuse today what it once allowed.
 */
export const needsJudging = ({ origin, isUnchecked }: RowRules, app: AppDefinition): boolean =>
  origin !== 'exported' && isUnchecked !== true
  && [...app.constraintsByTable?.values() ?? []].some(({ rule }) => rule !== undefined);

/** Returns a function that judges one line. Its errors: `import-invalid`. */
export function lineJudge(
  { space, rows }: SpaceActor, rules: RowRules, app: AppDefinition, code: AppCode,
): (line: number, text: string) => Mistake | undefined {
  const reader = new RowReader(space, rules, app, code);
  // The functions are written for rows that have had all their steps.
  const isMigrated = !isBehind(app, rows);
  return (line, text) => {
    const item = readExportLine(text, line);
    if (!isMigrated || item.kind !== 'row' || item.key !== undefined) return undefined;
    const { table, version = app.version } = item;
    if (version < app.version || !app.constraintsByTable?.get(table)?.rule) return undefined;
    const after = rows.row(table, reader.effectOf(item, line).key);
    if (after === undefined) return undefined;
    const ran = code.run({ what: 'import', space, name: table }, () =>
      objectionTo(app, rows, { table, before: undefined, after }, { space, mutation: IMPORT }));
    if (ran.kind !== 'done') {
      throw new OxbowError('import-invalid', `Line ${line} has a row whose function in \`constraints\` ${wasStopped(ran)}`);
    }
    if (ran.result === undefined) return undefined;
    const what = `has a row of '${table}', and its function in \`constraints\` ${ran.result}. ` +
      `Correct the row, or let the function pass it when the \`mutation\` is '${IMPORT}'.`;
    return { line, what, kind: `function ${table} ${ran.result}` };
  };
}
