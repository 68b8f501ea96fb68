/**
 * The app model: which tables and mutations an app has, and what a mutation does to a given state.
 * Browser, Node and server run the same code. internal.ts adds what a page loads only on demand.
 */
export { defineApp } from './define/app.js';
export { copyValue } from './values/copy.js';
export type {
  AccessRule, AppDefinition, Deed, Inverse, MergeContext, MutationContext, MutationDefinition,
  RefusalPolicy, ServerContext,
} from './define/definition.js';
export { execute } from './run/execute.js';
export type { Execution, Invocation, NamedSpaces } from './run/execution.js';
export {
  FIRST_FORM, FORM_TABLE, formAt, formEffect, formIn, formOf, formRowOf, hasSteps, migrateRow,
} from './define/form.js';
export type { Form } from './define/form.js';
export { withServerRules } from './define/server-rules.js';
export type { PutOptions } from './rows/table-access.js';
export type { FileRow } from './rows/file-row.js';
export { freezeValue } from './values/freeze.js';
export type {
  AnyTables, App, ArgsIn, ArgsListOf, ArgsOf, ArgsOut, CheckTx, KeyField, MutationName, MutationOf,
  MutationOptions, NoIndexes, Patch, Prefix, ReadTx, RowOf, ScanOf, TableOf, TableReadTx, TableTx,
  Tx, UpdateFacts,
} from './define/inference.js';
export type { AcrossTx, KeyOf, PresenceIn, PresenceOf, TableName } from './define/inference.js';
export type { QueryOf, ReportOf, ServerRulesOf } from './define/inference.js';
export { inverseOf, undone } from './run/inverse.js';
export type { Done, DoneThere, Written } from './run/inverse.js';
export { isApp, mustBeApp } from './define/is-app.js';
export { compareTexts, fieldText, keyText, keyValue, prefixText } from './values/key.js';
export type { Key } from './values/key.js';
// React Native's Babel preset cannot compile `export * as`.
import * as modelLimits from './values/limits.js';
export { modelLimits };
export { caseless } from './define/caseless.js';
export type { Caseless } from './define/caseless.js';
export { each, words } from './define/list-parts.js';
export type { Each, Words } from './define/list-parts.js';
export { mutation, unchecked } from './define/mutation.js';
export { neededBy, Refusals, refusalByNeeds } from './run/needs.js';
export type { Standing } from './run/needs.js';
export {
  OUTCOME_TABLE, outcomeEffect, outcomeIn, reissuedKey, reissuedSeqIn,
} from './rows/outcome-row.js';
export type { SettledOutcome } from './rows/outcome-row.js';
export { migrateArgs, parseArgs, TRANSACT } from './run/parse-args.js';
export type { ParsedArgs } from './run/parse-args.js';
export { observe, runQuery } from './run/query.js';
export type { SpacesTx } from './run/query-across.js';
export type { Observed, QueryRun } from './run/query.js';
export { REMOVE } from './rows/patch.js';
export * from './rows/reader.js';
export { reject, Rejection } from './define/rejection.js';
export { sameResult, sameValue } from './values/same.js';
export type { Issue } from './values/schema.js';
export { table } from './define/table.js';
export { TableData } from './rows/table-data.js';
export {
  keyOfRow, indexKeyOf, indexKeysOf, indexKeyWithin, sameIndexKey, startOf,
} from './rows/table-shape.js';
export type { IndexShape, Shapes, TableShape } from './rows/table-shape.js';
export { Difference } from './rows/difference.js';
export { summandsOf } from './rows/summands.js';
export { Tables } from './rows/tables.js';
export { NO_EFFECTS, NO_READS } from './rows/transaction.js';
export type { Others } from './rows/transaction.js';
export type { TxCore } from './rows/tx.js';
