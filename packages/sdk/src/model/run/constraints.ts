/**
 * Checks the rows that an execution has written against the constraints of their tables. It runs
 * after all writes, so an update may break a constraint on its way, as it must to swap two values.
 *
 * Everything is read through the transaction, so the update runs again when those rows change, and
 * its conflict names whoever changed them. For the same reason, nothing is read without need.
 */
import { explain } from '../../protocol/data/explain.js';
import type { Effect, KeyText, Row } from '../../protocol/index.js';
import type {
  AppDefinition, ConstraintContext, TableConstraints, UniqueIndex, Verdict,
} from '../define/definition.js';
import { Rejection } from '../define/rejection.js';
import type { Scan } from '../rows/scan.js';
import type { TableAccess } from '../rows/table-access.js';
import { TablePart } from '../rows/table-part.js';
import { indexKeyOf } from '../rows/table-shape.js';
import type { Transaction } from '../rows/transaction.js';
import type { TxCore } from '../rows/tx.js';
import { freezeRow } from '../values/freeze.js';
import { fieldText, keyValue } from '../values/key.js';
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
  /** True for the space in which the update was made, which its author may always read. */
  readonly isHome?: boolean;
}

/**
 * Returns the first constraint that the writes break. `context` names the home space. Errors:
 * `limit-exceeded`, `row-not-migrated`, `bad-mutation`, and those of the app's functions.
 */
export function brokenConstraint(
  { app, transaction: home, tx: homeTx, others }: Written, context: ConstraintContext,
): BrokenConstraint | undefined {
  const places: Place[] = [{ transaction: home, tx: homeTx, context, isHome: true }];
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
  { transaction, tx, isHome }: Place,
  { shape, unique, references, referencedBy }: TableConstraints,
  { table, key, row }: Effect,
): Rejection | undefined {
  // A new part has none of the writes, so it shows the table as the update has found it.
  const found = new TablePart(transaction, shape);
  const rowsOf = (name: string): TableAccess => Reflect.get(tx, name);
  // A row whose step has failed counts with its stored values. The server checks those that the
  // corrected step gives it (late-conversion.ts).
  const indexOf = (name: string, index: string): Scan =>
    // reason: a bundled app has its own copy of the class, which alone can read the private fields.
    (rowsOf(name).constructor as typeof TableAccess).asStored(rowsOf(name), index);
  // A mutation may have looked the key up in a space to which its author may only write.
  const refusal = (code: string, fields: readonly string[], rule: object): Rejection =>
    new Rejection(code, { ...rule, fields: [...fields], ...(isHome && { key: keyValue(key) }) });

  if (row) {
    for (const index of unique) {
      const claim = uniqueClaim(index, row);
      if (claim === undefined || claim === uniqueClaim(index, found.row(key))) continue;
      const { name, fields } = index;
      const twins = indexOf(table, name).get(...fields.map((field) => row[field]));
      if (!hasSeveralHolders(index, twins)) continue;
      return refusal('not-unique', fields, { table, index: name });
    }
    for (const { field, target } of references) {
      if (!hasValue(row, field)) continue;
      if (fieldText(row[field]) === fieldText(found.row(key)?.[field])) continue;
      const isKey = fieldText(row[field]).length <= modelLimits.keyCharsMax;
      if (isKey && rowsOf(target).has(row[field])) continue;
      return refusal('reference-missing', [field], { table, field });
    }
  } else {
    const deleted = referencedBy.length > 0 && found.row(key);
    if (!deleted || !hasValue(deleted, shape.key)) return undefined;
    for (const { table: child, field, index } of referencedBy) {
      const children = index ? indexOf(child, index) : rowsOf(child).scan();
      if (children.get(deleted[shape.key]).none()) continue;
      return refusal('still-referenced', [shape.key], { table: child, field, target: table });
    }
  }
  return undefined;
}

/** The values that no other row may have, as one text. Undefined if the row is exempt. */
export function uniqueClaim(index: UniqueIndex, row: Row | undefined): KeyText | undefined {
  if (row === undefined || isExempt(index, row)) return undefined;
  return index.fields.every((field) => hasValue(row, field)) ? indexKeyOf(index, row, '') : undefined;
}

const isExempt = ({ unless }: UniqueIndex, row: Row): boolean =>
  unless !== undefined && row[unless] === true;

function hasSeveralHolders(index: UniqueIndex, twins: Iterable<Row>): boolean {
  let holders = 0;
  for (const twin of twins) if (!isExempt(index, twin) && ++holders > 1) return true;
  return false;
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
  transaction.answers ??= new Map();
  return askFunction(table, () => rule(tx, write, context));
}

/** Calls a function in `constraints`, and returns its rejection. Errors: those of the function. */
export function askFunction(table: string, call: () => Verdict): Rejection | undefined {
  forgetRejection();
  try {
    const verdict = call();
    if (verdict === false) return new Rejection('check-failed', { table });
    return refusalIn(verdict, explain(() => `constraints.${table}`));
  } catch (thrown) {
    return mustBeRejection(thrown);
  }
}

/** False for whatever an index lists under null, which `unique` and `references` exempt. */
export const hasValue = (row: Row, field: string): boolean =>
  fieldText(row[field]) !== fieldText(null);
