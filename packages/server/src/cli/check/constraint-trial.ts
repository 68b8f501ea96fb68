/**
 * Finds the rows of a backup that break `unique` or `references`. That depends on all rows of their
 * space, which may not fit in memory. So their claims are sorted on disk, as an import does it.
 */
import { inspect } from 'node:util';
import { keyValue, type AppDefinition, type Row } from '@oxbow/sdk/internal';
import { constraintClaims, keyClaim, type Claim } from '../../space/import/claims.js';
import { ClaimSorter } from '../import/claim-sorter.js';
import { Scratch } from '../import/scratch.js';
import { countOf, type Finding } from '../../releases/finding.js';
import type { StoredRow } from './row-trial.js';

const EXAMPLES_MAX = 10;

/** A claim, and the row that makes it. */
type Claimed = Claim & Pick<StoredRow, 'space' | 'key'>;
type Breach = Exclude<Claimed, { readonly kind: 'key' }>;

export class ConstraintTrial {
  readonly #app: AppDefinition;
  readonly #scratch = new Scratch();
  #claims: ClaimSorter<Claimed> | undefined;

  constructor(app: AppDefinition) {
    this.#app = app;
  }

  /** `migrated` is the row as the app will have it, or undefined if it doesn't fit the app. */
  add({ space, table, key }: StoredRow, migrated: Row | undefined): void {
    const constraints = this.#app.constraintsByTable?.get(table);
    if (constraints === undefined) return;
    const claims = [
      ...(constraints.referencedBy.length > 0 ? [keyClaim(table, key, 0)] : []),
      ...(migrated ? constraintClaims(constraints, migrated, 0) : []),
    ];
    for (const claim of claims) {
      this.#claims ??= new ClaimSorter(this.#scratch.sorter());
      this.#claims.add(space, { space, key, ...claim });
    }
  }

  findings(): readonly Finding[] {
    const found = new Map<string, { breach: Breach; count: number; examples: string[] }>();
    for (const { claim, holder } of this.#claims?.broken() ?? []) {
      if (claim.kind === 'key') continue;
      const name = claim.kind === 'unique'
        ? `rows-not-unique:${claim.table}:${claim.index}`
        : `rows-reference-missing:${claim.table}:${claim.field}`;
      const group = found.get(name) ?? { breach: claim, count: 0, examples: [] };
      found.set(name, group);
      group.count += 1;
      if (group.count <= EXAMPLES_MAX) group.examples.push(this.#exampleOf(claim, holder?.key));
    }
    return Array.from(found, ([name, { breach, count, examples }]) => ({
      name, examples,
      problem: `${countOf(count, 'row')} of the table '${breach.table}' would break ${ruleOf(breach)}` +
        `${count > examples.length ? ', for example' : ''}:`,
      harm: 'These rows would stay as they are, although your code relies on the constraint.',
      cure: 'Correct or delete them with a mutation or `transact`, which also works after you have shipped the constraint.',
    }));
  }

  close(): void {
    this.#scratch.close();
  }

  #exampleOf({ space, table, key }: Breach, twin: string | undefined): string {
    const named = (text: string): string => `${this.#app.shapes.get(table)?.key} ${inspect(keyValue(text))}`;
    return `${named(key)} in the space '${space}'${twin === undefined ? '' : ` has the same values as ${named(twin)}`}`;
  }
}

const ruleOf = (breach: Breach): string => (breach.kind === 'unique'
  ? `the unique index '${breach.index}'` : `the reference from '${breach.field}' to '${breach.target}'`);
