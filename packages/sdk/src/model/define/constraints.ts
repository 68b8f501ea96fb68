/**
 * Collects an app's constraints by the table whose rows they judge. The result is plain data, which
 * run/constraints.ts enforces, and which the server's commands read to check stored rows.
 */
import { explain } from '../../protocol/data/explain.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';
import { PRIMARY } from '../rows/reader.js';
import { plainFirstField, type TableShape } from '../rows/table-shape.js';
import * as modelLimits from '../values/limits.js';
import { must, mustBeRecord } from './bad-app.js';
import type { Constraint, MutationDefinition, TableConstraints } from './definition.js';
import { isBuiltIn } from './form.js';
import type { TableDefinition } from './table.js';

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
    for (const given of unique) {
      const what = explain(() => `unique of table '${table}'`);
      const options = typeof given === 'object' && given !== null ? given : { index: given };
      mustKnowOptions('unique', options, { index: true, unless: true }, 'bad-app');
      const { index: name, unless } = options;
      must(unless === undefined || typeof unless === 'string', explain(() => `\`unless\` in ${what} must be the name of a boolean field`));
      const index = plainIndexes.find((one) => one.name === name);
      must(index !== undefined, explain(() => `${what} names '${name}', which must be one of its indexes, without each() or words()`));
      of(table, what).unique.push({ ...index, unless });
    }
    mustBeRecord(references, explain(() => `references of table '${table}'`), modelLimits.tablesMax);
    for (const [field, target] of Object.entries<string>({ ...references })) {
      const what = explain(() => `the reference '${table}.${field}'`);
      const index = field === key ? PRIMARY
        : plainIndexes.find((one) => plainFirstField(one) === field)?.name;
      must(index !== undefined, explain(() => `${what} needs an index that begins with its field as a plain name, and has no each() or words(). Add one, such as ['${field}']`));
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
