/**
 * Collects an app's constraints by the table whose rows they judge. The result is plain data, which
 * run/constraints.ts enforces, and which the server's commands read to check stored rows.
 */
import { explain } from '../../protocol/data/explain.js';
import type { Row } from '../../protocol/index.js';
import { PRIMARY } from '../rows/reader.js';
import type { IndexShape, TableShape } from '../rows/table-shape.js';
import type { TxCore } from '../rows/tx.js';
import * as modelLimits from '../values/limits.js';
import { must, mustBeRecord } from './bad-app.js';
import type { MutationContext, MutationDefinition, Verdict } from './definition.js';
import { isBuiltIn } from './form.js';
import type { TableDefinition } from './table.js';

/** A row that an update has written or deleted. At least one of the two versions exists. */
export interface RowWrite<R = Row> {
  /** The row before the update, or undefined if the update has added it. */
  readonly before: R | undefined;
  /** The row as the update leaves it, or undefined if the update has deleted it. */
  readonly after: R | undefined;
}

/** The last parameter of a function in `constraints`. */
export interface ConstraintContext extends MutationContext {
  /** The name of the space that the row is in. */
  readonly space: string;
  /** The name of the mutation that has written the row, or `.transact` for `replica.transact`. */
  readonly mutation: string;
}

export type Constraint = (tx: TxCore, write: RowWrite, context: ConstraintContext) => Verdict;

/** The `field` of each row of `table` holds a key of `target`. */
export interface Reference {
  readonly table: string;
  readonly field: string;
  readonly target: string;
  /** An index of `table` that begins with the field, or `PRIMARY` if the field is its key. */
  readonly index: string;
}

export interface TableConstraints {
  readonly shape: TableShape;
  readonly unique: IndexShape[];
  readonly references: Reference[];
  /** The references that have this table as their target. */
  readonly referencedBy: Reference[];
  /** The table's function in `constraints`. */
  rule?: Constraint;
}

/** Returns undefined if the app has no constraints. Errors: `bad-app`. */
export function constraintsOf(
  tables: Readonly<Record<string, TableDefinition>>,
  rules: Readonly<Record<string, Constraint>>,
  shapes: ReadonlyMap<string, TableShape>,
  definitions: ReadonlyMap<string, MutationDefinition>,
): ReadonlyMap<string, TableConstraints> | undefined {
  const byTable = new Map<string, TableConstraints>();
  const textTables = Array.from(definitions.values(), ({ text }) => text?.table);

  function of(table: string, what: string): TableConstraints {
    const shape = shapes.get(table);
    must(shape !== undefined, explain(() => `${what} names the table '${table}', which the app doesn't have`));
    // A mirror, an editor or a backend would be stuck at a refusal, and no user could resolve it.
    const isOwned = shape.writer || textTables.includes(table) || isBuiltIn(table)
      || tables[table]?.isBuiltIn;
    must(!isOwned, explain(() => `${what} could refuse a write to '${table}', ` + (
      shape.writer ? 'which your database owns. Enforce the rule there, or read the table in a check'
        : textTables.includes(table) ? 'which holds texts. Put the rule into `allow` of its textMutation'
          : 'which Oxbow itself writes. Read the table in a check, or in a constraint of your own table')));
    const found = byTable.get(table) ?? { shape, unique: [], references: [], referencedBy: [] };
    byTable.set(table, found);
    return found;
  }

  for (const [table, { key, unique = [], references = {} }] of Object.entries(tables)) {
    const plainIndexes = shapes.get(table)?.indexes.filter(({ list }) => !list) ?? [];
    must(Array.isArray(unique), explain(() => `unique of table '${table}' must be a list of names of indexes`));
    for (const name of unique) {
      const what = explain(() => `unique of table '${table}'`);
      const index = plainIndexes.find((one) => one.name === name);
      must(index !== undefined, explain(() => `${what} names '${name}', which must be one of its indexes, without each() or words()`));
      of(table, what).unique.push(index);
    }
    mustBeRecord(references, explain(() => `references of table '${table}'`), modelLimits.tablesMax);
    for (const [field, target] of Object.entries<string>({ ...references })) {
      const what = explain(() => `the reference '${table}.${field}'`);
      const index = field === key ? PRIMARY
        : plainIndexes.find(({ fields }) => fields[0] === field)?.name;
      must(index !== undefined, explain(() => `${what} needs an index that begins with its field, without each() or words(). Add one, such as ['${field}']`));
      const reference = { table, field, target, index };
      of(table, what).references.push(reference);
      of(target, what).referencedBy.push(reference);
    }
  }
  mustBeRecord(rules, 'constraints', modelLimits.tablesMax);
  for (const [table, rule] of Object.entries(rules)) {
    const what = explain(() => `constraints.${table}`);
    must(typeof rule === 'function', explain(() => `${what} must be a function`));
    of(table, what).rule = rule;
  }
  return byTable.size > 0 ? byTable : undefined;
}

/**
 * A bundle is executed by the server's code, and servers up to 0.10 would ignore its constraints.
 * They do refuse an app whose `needsServerRules` is truthy, so an app with constraints has this
 * value there. Unlike a getter with a better message, it survives `{ ...app }`.
 */
// reason: only `lacksServerRules` and those servers look at the value.
export const NEEDS_CONSTRAINTS = 'constraints' as unknown as boolean;
