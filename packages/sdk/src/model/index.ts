/**
 * The app model: which tables and mutations an app has, and what a mutation does to a given state.
 * Browser, Node and server run the same code.
 */
export { defineApp } from './app.js';
export { copyValue } from './copy.js';
export type {
  AppDefinition, Deed, Inverse, MutationDefinition, RefusalPolicy,
} from './definition.js';
export { execute } from './execute.js';
export type { Execution, Invocation, NamedSpaces } from './execution.js';
export {
  FIRST_FORM, FORM_TABLE, formAt, formEffect, formIn, formOf, formRowOf, hasSteps, liftRow,
} from './form.js';
export type { Form } from './form.js';
export { droppedStep, stepsRunAfter } from './steps-run.js';
export { freezeValue } from './freeze.js';
// The class itself is imported from guard.js: pages load it only in development.
export type { Guard, NewGuard, ReportMutation } from './guard.js';
export type {
  AnyTables, App, ArgsIn, ArgsListOf, ArgsOf, ArgsOut, CheckTx, KeyField, MutationName, MutationOf,
  MutationOptions, NoIndexes, Patch, Prefix, ReadTx, RowOf, ScanOf, TableOf, TableReadTx, TableTx,
  Tx, UpdateFacts,
} from './inference.js';
export { inverseOf } from './inverse.js';
export type { Done, DoneThere } from './inverse.js';
export { isApp, mustBeApp } from './is-app.js';
export { compareTexts, fieldText, keyText, keyValue, prefixText } from './key.js';
export type { Key } from './key.js';
export * as modelLimits from './limits.js';
export { mutation, unchecked } from './mutation.js';
export { neededBy, Refusals, refusalByNeeds, refusalByPredecessors } from './needs.js';
export type { Standing } from './needs.js';
export { OUTCOME_TABLE, outcomeEffect, outcomeIn } from './outcome-row.js';
export type { SettledOutcome } from './outcome-row.js';
export { liftArgs, parseArgs, TRANSACT } from './parse-args.js';
export type { ParsedArgs } from './parse-args.js';
export { observe, queryAcross, runQuery } from './query.js';
export type { Observed, QueryRun, SpacesTx } from './query.js';
export * from './reader.js';
export { reject, Rejection } from './rejection.js';
export { sameResult, sameValue } from './same.js';
export type { Issue } from './schema.js';
export { table } from './table.js';
export { TableData } from './table-data.js';
export { keyOfRow, placeOf, placeWithin, samePlace, startOf } from './table-shape.js';
export type { IndexShape, Shapes, TableShape } from './table-shape.js';
export { Tables } from './tables.js';
export { NO_EFFECTS, NO_READS } from './transaction.js';
export type { Others } from './transaction.js';
export type { TxCore } from './tx.js';
