/**
 * Checks the rows that an execution has written against the constraints of their tables. It runs
 * after all writes, so an update may break a constraint on its way, as it must to swap two values.
 *
 * Everything is read through the transaction, so the update runs again when those rows change, and
 * its conflict names whoever changed them. For the same reason, nothing is read without need.
 */
import { explain } from '../../protocol/data/explain.js';
import type { Effect, Row } from '../../protocol/index.js';
import type { AppDefinition, ConstraintContext, TableConstraints } from '../define/definition.js';
import { Rejection } from '../define/rejection.js';
import type { TableAccess } from '../rows/table-access.js';
import { TablePart } from '../rows/table-part.js';
import type { Transaction } from '../rows/transaction.js';
import type { TxCore } from '../rows/tx.js';
import { freezeRow } from '../values/freeze.js';
import { fieldText } from '../values/key.js';
import * as modelLimits from '../values/limits.js';
import type { BrokenConstraint, NamedSpaces } from './execution.js';
import { forgetRejection, mustBeRejection, refusalIn } from './verdict.js';

/** An execution that has made all its writes. */
export interface Written {
  readonly app: AppDefinition;
  readonly transaction: Transaction;
  readonly tx: TxCore;
  readonly others: NamedSpaces | undefined;
}

/** The rows of one space, as a constraint sees them. */
interface Place {
  readonly transaction: Transaction;
  readonly tx: TxCore;
  readonly context: ConstraintContext;
}

/**
 * Returns the first constraint that the writes break. `context` names the home space. Errors:
 * `limit-exceeded`, `row-not-migrated`, `bad-mutation`, and those of the app's functions.
 */
export function brokenConstraint(
  { app, transaction: home, tx: homeTx, others }: Written, context: ConstraintContext,
): BrokenConstraint | undefined {
  const places: Place[] = [{ transaction: home, tx: homeTx, context }];
  for (const [space, transaction] of others?.transactions ?? []) {
    if (transaction.effects().length === 0) continue;
    places.push({ transaction, tx: homeTx.in(space), context: { ...context, space } });
  }
  home.enter('reading');
  // A constraint sees one space, so it has no `tx.in`.
  home.others = undefined;
  try {
    let broken: BrokenConstraint | undefined;
    for (const refusalOf of [declaredRefusal, functionsRefusal]) {
      for (const place of places) {
        for (const effect of place.transaction.effects()) {
          const constraints = app.constraintsByTable?.get(effect.table);
          // Rows of another partition are missing until a run has asked for them. If `references`
          // stopped at the first one, each would cost a round trip. Functions do stop, so they can
          // rely on `unique` and `references`.
          if (constraints === undefined || (broken && refusalOf === functionsRefusal)) continue;
          const rejection = refusalOf(place, constraints, effect);
          broken ??= rejection && { table: effect.table, rejection };
        }
      }
    }
    return broken;
  } finally {
    home.others = others;
  }
}

/** Checks `unique` and `references`. */
function declaredRefusal(
  { transaction, tx }: Place,
  { shape, unique, references, referencedBy }: TableConstraints,
  { table, key, row }: Effect,
): Rejection | undefined {
  // A new part has none of the writes, so it shows the table as the update has found it.
  const found = new TablePart(transaction, shape);
  const rowsOf = (name: string): TableAccess => Reflect.get(tx, name);

  if (row) {
    const mustCheck = (fields: readonly string[]): boolean =>
      fields.every((field) => hasValue(row, field))
      && fields.some((field) => fieldText(row[field]) !== fieldText(found.row(key)?.[field]));
    for (const { name: index, fields } of unique) {
      if (!mustCheck(fields)) continue;
      const twins = rowsOf(table).index(index).get(...fields.map((field) => row[field]));
      if (twins.limit(2).count() > 1) return new Rejection('not-unique', { table, index });
    }
    for (const { field, target } of references) {
      if (!mustCheck([field])) continue;
      const isKey = fieldText(row[field]).length <= modelLimits.keyCharsMax;
      if (isKey && rowsOf(target).has(row[field])) continue;
      return new Rejection('reference-missing', { table, field });
    }
  } else {
    const deleted = referencedBy.length > 0 && found.row(key);
    if (!deleted || !hasValue(deleted, shape.key)) return undefined;
    for (const { table: child, field, index } of referencedBy) {
      const children = index ? rowsOf(child).index(index) : rowsOf(child).scan();
      if (children.get(deleted[shape.key]).none()) continue;
      return new Rejection('still-referenced', { table: child, field });
    }
  }
  return undefined;
}

/** Asks the table's function in `constraints`. */
function functionsRefusal(
  { transaction, tx, context }: Place,
  { shape, rule }: TableConstraints,
  { table, key, row }: Effect,
): Rejection | undefined {
  const found = new TablePart(transaction, shape);
  if (rule === undefined || (!row && !found.row(key))) return undefined;
  const write = {
    // An update whose constraint never looks at the old row does not depend on it.
    get before(): Row | undefined {
      const old = found.row(key);
      return old && found.handOut(key, old);
    },
    after: row ? freezeRow(row) : undefined,
  };
  forgetRejection();
  try {
    const verdict = rule(tx, write, context);
    if (verdict === false) return new Rejection('check-failed', { table });
    return refusalIn(verdict, explain(() => `constraints.${table}`));
  } catch (thrown) {
    return mustBeRejection(thrown);
  }
}

/** False for whatever an index lists under null, which `unique` and `references` exempt. */
export const hasValue = (row: Row, field: string): boolean =>
  fieldText(row[field]) !== fieldText(null);
