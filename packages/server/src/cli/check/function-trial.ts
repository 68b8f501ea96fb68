/**
 * Finds the rows of a backup that their function in `constraints` would refuse even if an update
 * left them unchanged. A function may read any row of its space, so this keeps one space at a time
 * in memory, as a server does.
 */
import { inspect } from 'node:util';
import { objectionTo, type AppDefinition, type Row, type TableShape } from '@oxbow/sdk/internal';
import { countOf, type Finding } from '../../releases/finding.js';
import { AppCode } from '../../space/running/app-code.js';
import { IndexedRows, tablesWithoutIndexes } from '../../space/running/indexed-rows.js';
import type { StoredRow } from './row-trial.js';

/** What the function gets as `mutation`. No mutation has a dot in its name. */
const CHECK = '.check';
const EXAMPLES_MAX = 10;

export class FunctionTrial {
  readonly #app: AppDefinition;
  readonly #hasFunctions: boolean;
  readonly #refused = new Map<string, { count: number; examples: string[] }>();
  #space = '';
  #tables = tablesWithoutIndexes();
  #toJudge: (readonly [TableShape, Row])[] = [];

  constructor(app: AppDefinition) {
    this.#app = app;
    this.#hasFunctions = [...app.constraintsByTable?.values() ?? []].some(({ rule }) => rule);
  }

  /**
   * The rows of a space must follow each other. `migrated` is the row as the app will have it, or
   * undefined if it doesn't fit the app, and so stays as it is.
   */
  add({ space, table, key, row }: StoredRow, migrated: Row | undefined): void {
    if (!this.#hasFunctions) return;
    if (space !== this.#space) this.#judgeSpace();
    this.#space = space;
    this.#tables.apply([{ table, key, row: migrated ?? row }]);
    const constraints = this.#app.constraintsByTable?.get(table);
    if (migrated && constraints?.rule) this.#toJudge.push([constraints.shape, migrated]);
  }

  findings(): readonly Finding[] {
    this.#judgeSpace();
    return Array.from(this.#refused, ([table, { count, examples }]) => ({
      name: `rows-refused:${table}`,
      problem: `${countOf(count, 'row')} of the table '${table}' would break its function in \`constraints\`` +
        `${count > examples.length ? ', for example' : ''}:`,
      examples,
      harm: 'These rows would stay as they are, although your code relies on the constraint, and users\' edits of them could be rejected.',
      cure: 'Correct or delete them with a mutation or `transact`. If the function only forbids changes, as a lock does, ' +
        `let it return true when the \`mutation\` in its last parameter is '${CHECK}'.`,
    }));
  }

  #judgeSpace(): void {
    const space = this.#space;
    const rows = new IndexedRows(this.#app, this.#tables, new AppCode());
    for (const [{ name: table, key }, row] of this.#toJudge) {
      const write = { table, before: row, after: row };
      const objection = objectionTo(this.#app, rows, write, { space, mutation: CHECK });
      if (objection === undefined) continue;
      const group = this.#refused.get(table) ?? { count: 0, examples: [] };
      this.#refused.set(table, group);
      group.count += 1;
      if (group.count > EXAMPLES_MAX) continue;
      group.examples.push(`${key} ${inspect(row[key])} in the space '${space}': the function ${objection}`);
    }
    this.#tables = tablesWithoutIndexes();
    this.#toJudge = [];
  }
}
