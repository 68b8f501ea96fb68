// `npm run api` writes this file with scripts/deprecated-entries.mjs.
export * from '../dist/model/entry.js';
export {
  /** @deprecated Internal to Oxbow. */
  ALL,
  /** @deprecated Import it from `@oxbow/sdk`. */
  AccessRule,
  /** @deprecated Import it from `@oxbow/sdk`. */
  AcrossTx,
  /** @deprecated Internal to Oxbow. */
  AnyTables,
  /** @deprecated Import it from `@oxbow/sdk`. */
  App,
  /** @deprecated Internal to Oxbow. */
  AppDefinition,
  /** @deprecated Import it from `@oxbow/sdk`. */
  ArgsIn,
  /** @deprecated Import it from `@oxbow/sdk`. */
  ArgsListOf,
  /** @deprecated Import it from `@oxbow/sdk`. */
  ArgsOf,
  /** @deprecated Import it from `@oxbow/sdk`. */
  ArgsOut,
  /** @deprecated Import it from `@oxbow/sdk`. */
  CheckTx,
  /** @deprecated Import it from `@oxbow/sdk`. */
  Deed,
  /** @deprecated Internal to Oxbow. */
  Done,
  /** @deprecated Internal to Oxbow. */
  DoneThere,
  /** @deprecated Import it from `@oxbow/sdk`. */
  Each,
  /** @deprecated Internal to Oxbow. */
  Execution,
  /** @deprecated Internal to Oxbow. */
  FILE_TABLE,
  /** @deprecated Internal to Oxbow. */
  FIRST_FORM,
  /** @deprecated Internal to Oxbow. */
  FORM_TABLE,
  /** @deprecated Internal to Oxbow. */
  FileRow,
  /** @deprecated Internal to Oxbow. */
  Form,
  /** @deprecated Internal to Oxbow. */
  Guard,
  /** @deprecated Internal to Oxbow. */
  Hits,
  /** @deprecated Internal to Oxbow. */
  IndexHit,
  /** @deprecated Internal to Oxbow. */
  IndexShape,
  /** @deprecated Import it from `@oxbow/sdk`. */
  Inverse,
  /** @deprecated Internal to Oxbow. */
  Invocation,
  /** @deprecated Internal to Oxbow. */
  Issue,
  /** @deprecated Import it from `@oxbow/sdk`. */
  Key,
  /** @deprecated Internal to Oxbow. */
  KeyField,
  /** @deprecated Import it from `@oxbow/sdk`. */
  KeyOf,
  /** @deprecated Import it from `@oxbow/sdk`. */
  MergeContext,
  /** @deprecated Import it from `@oxbow/sdk`. */
  MutationContext,
  /** @deprecated Internal to Oxbow. */
  MutationDefinition,
  /** @deprecated Import it from `@oxbow/sdk`. */
  MutationName,
  /** @deprecated Import it from `@oxbow/sdk`. */
  MutationOf,
  /** @deprecated Import it from `@oxbow/sdk`. */
  MutationOptions,
  /** @deprecated Internal to Oxbow. */
  NO_EFFECTS,
  /** @deprecated Internal to Oxbow. */
  NO_READS,
  /** @deprecated Internal to Oxbow. */
  NamedSpaces,
  /** @deprecated Internal to Oxbow. */
  NewGuard,
  /** @deprecated Internal to Oxbow. */
  NoIndexes,
  /** @deprecated Internal to Oxbow. */
  OUTCOME_TABLE,
  /** @deprecated Internal to Oxbow. */
  Observed,
  /** @deprecated Internal to Oxbow. */
  Others,
  /** @deprecated Internal to Oxbow. */
  PARTS_MAX,
  /** @deprecated Internal to Oxbow. */
  PRIMARY,
  /** @deprecated Internal to Oxbow. */
  ParsedArgs,
  /** @deprecated Import it from `@oxbow/sdk`. */
  Patch,
  /** @deprecated Internal to Oxbow. */
  Prefix,
  /** @deprecated Import it from `@oxbow/sdk`. */
  PresenceIn,
  /** @deprecated Import it from `@oxbow/sdk`. */
  PresenceOf,
  /** @deprecated Import it from `@oxbow/sdk/queries`. */
  QueryOf,
  /** @deprecated Internal to Oxbow. */
  QueryRun,
  /** @deprecated Internal to Oxbow. */
  Range,
  /** @deprecated Internal to Oxbow. */
  RangeRead,
  /** @deprecated Internal to Oxbow. */
  ReadSet,
  /** @deprecated Import it from `@oxbow/sdk`. */
  ReadTx,
  /** @deprecated Internal to Oxbow. */
  Reader,
  /** @deprecated Import it from `@oxbow/sdk`. */
  RefusalPolicy,
  /** @deprecated Internal to Oxbow. */
  Refusals,
  /** @deprecated Import it from `@oxbow/sdk`. */
  Rejection,
  /** @deprecated Internal to Oxbow. */
  ReportMutation,
  /** @deprecated Import it from `@oxbow/sdk/backend`. */
  ReportOf,
  /** @deprecated Import it from `@oxbow/sdk`. */
  RowOf,
  /** @deprecated Import it from `@oxbow/sdk`. */
  ScanOf,
  /** @deprecated Import it from `@oxbow/sdk`. */
  ServerContext,
  /** @deprecated Import it from `@oxbow/sdk`. */
  ServerRulesOf,
  /** @deprecated Internal to Oxbow. */
  SettledOutcome,
  /** @deprecated Internal to Oxbow. */
  Shapes,
  /** @deprecated Import it from `@oxbow/sdk`. */
  SpacesTx,
  /** @deprecated Internal to Oxbow. */
  Standing,
  /** @deprecated Internal to Oxbow. */
  TRANSACT,
  /** @deprecated Internal to Oxbow. */
  TableData,
  /** @deprecated Import it from `@oxbow/sdk`. */
  TableName,
  /** @deprecated Import it from `@oxbow/sdk`. */
  TableOf,
  /** @deprecated Import it from `@oxbow/sdk`. */
  TableReadTx,
  /** @deprecated Internal to Oxbow. */
  TableShape,
  /** @deprecated Import it from `@oxbow/sdk`. */
  TableTx,
  /** @deprecated Internal to Oxbow. */
  Tables,
  /** @deprecated Import it from `@oxbow/sdk`. */
  Tx,
  /** @deprecated Internal to Oxbow. */
  TxCore,
  /** @deprecated Import it from `@oxbow/sdk`. */
  UpdateFacts,
  /** @deprecated Import it from `@oxbow/sdk`. */
  Words,
  /** @deprecated Internal to Oxbow. */
  Written,
  /** @deprecated Internal to Oxbow. */
  compareTexts,
  /** @deprecated Internal to Oxbow. */
  copyValue,
  /** @deprecated Internal to Oxbow. */
  covers,
  /** @deprecated Import it from `@oxbow/sdk`. */
  defineApp,
  /** @deprecated Internal to Oxbow. */
  droppedStep,
  /** @deprecated Import it from `@oxbow/sdk`. */
  each,
  /** @deprecated Internal to Oxbow. */
  execute,
  /** @deprecated Internal to Oxbow. */
  fieldText,
  /** @deprecated Internal to Oxbow. */
  fileKey,
  /** @deprecated Internal to Oxbow. */
  fileOfRow,
  /** @deprecated Internal to Oxbow. */
  formAt,
  /** @deprecated Internal to Oxbow. */
  formEffect,
  /** @deprecated Internal to Oxbow. */
  formIn,
  /** @deprecated Internal to Oxbow. */
  formOf,
  /** @deprecated Internal to Oxbow. */
  formRowOf,
  /** @deprecated Internal to Oxbow. */
  freezeValue,
  /** @deprecated Internal to Oxbow. */
  hasSteps,
  /** @deprecated Internal to Oxbow. */
  inverseOf,
  /** @deprecated Internal to Oxbow. */
  isApp,
  /** @deprecated Internal to Oxbow. */
  isInRange,
  /** @deprecated Internal to Oxbow. */
  isNewer,
  /** @deprecated Internal to Oxbow. */
  isOutside,
  /** @deprecated Internal to Oxbow. */
  keyOfRow,
  /** @deprecated Internal to Oxbow. */
  keyText,
  /** @deprecated Internal to Oxbow. */
  keyValue,
  /** @deprecated Internal to Oxbow. */
  liftArgs,
  /** @deprecated Internal to Oxbow. */
  liftRow,
  /** @deprecated Internal to Oxbow. */
  migrateArgs,
  /** @deprecated Internal to Oxbow. */
  migrateRow,
  /** @deprecated Internal to Oxbow. */
  modelLimits,
  /** @deprecated Internal to Oxbow. */
  mustBeApp,
  /** @deprecated Import it from `@oxbow/sdk`. */
  mutation,
  /** @deprecated Internal to Oxbow. */
  neededBy,
  /** @deprecated Internal to Oxbow. */
  observe,
  /** @deprecated Internal to Oxbow. */
  outcomeEffect,
  /** @deprecated Internal to Oxbow. */
  outcomeIn,
  /** @deprecated Internal to Oxbow. */
  parseArgs,
  /** @deprecated Internal to Oxbow. */
  placeOf,
  /** @deprecated Internal to Oxbow. */
  placeWithin,
  /** @deprecated Internal to Oxbow. */
  placesOf,
  /** @deprecated Internal to Oxbow. */
  prefixText,
  /** @deprecated Internal to Oxbow. */
  queryAcross,
  /** @deprecated Internal to Oxbow. */
  refusalByNeeds,
  /** @deprecated Internal to Oxbow. */
  refusalByPredecessors,
  /** @deprecated Internal to Oxbow. */
  reissuedKey,
  /** @deprecated Internal to Oxbow. */
  reissuedSeqIn,
  /** @deprecated Import it from `@oxbow/sdk`. */
  reject,
  /** @deprecated Internal to Oxbow. */
  runQuery,
  /** @deprecated Internal to Oxbow. */
  samePlace,
  /** @deprecated Internal to Oxbow. */
  sameResult,
  /** @deprecated Internal to Oxbow. */
  sameValue,
  /** @deprecated Internal to Oxbow. */
  startOf,
  /** @deprecated Internal to Oxbow. */
  stepsRunAfter,
  /** @deprecated Import it from `@oxbow/sdk`. */
  table,
  /** @deprecated Import it from `@oxbow/sdk`. */
  unchecked,
  /** @deprecated Internal to Oxbow. */
  undone,
  /** @deprecated Import it from `@oxbow/sdk`. */
  withServerRules,
  /** @deprecated Import it from `@oxbow/sdk`. */
  words,
} from '../dist/model/entry.js';
