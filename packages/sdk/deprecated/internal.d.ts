// `npm run api` writes this file with scripts/deprecated-entries.mjs.
export * from '../dist/model/internal.js';
export {
  /** @deprecated Internal to Oxbow. */
  AnySchema,
  /** @deprecated Internal to Oxbow. */
  Backoff,
  /** @deprecated Internal to Oxbow. */
  CALLS,
  /** @deprecated Internal to Oxbow. */
  CALL_KEY_CHARS_MAX,
  /** @deprecated Internal to Oxbow. */
  COVERAGE_KEY,
  /** @deprecated Internal to Oxbow. */
  CallAnswer,
  /** @deprecated Internal to Oxbow. */
  CallFrame,
  /** @deprecated Internal to Oxbow. */
  CallRefusal,
  /** @deprecated Internal to Oxbow. */
  CallResult,
  /** @deprecated Internal to Oxbow. */
  CertifiedPattern,
  /** @deprecated Internal to Oxbow. */
  CertifiedPatterns,
  /** @deprecated Internal to Oxbow. */
  DEFLATE_PAST,
  /** @deprecated Internal to Oxbow. */
  EncodedValue,
  /** @deprecated Internal to Oxbow. */
  FAILED_KEY,
  /** @deprecated Internal to Oxbow. */
  FailedRow,
  /** @deprecated Internal to Oxbow. */
  FrameKind,
  /** @deprecated Internal to Oxbow. */
  IdsInTexts,
  /** @deprecated Internal to Oxbow. */
  JOBS_LOCK,
  /** @deprecated Internal to Oxbow. */
  LIST_BEAT_MS,
  /** @deprecated Internal to Oxbow. */
  MIGRATION_TABLE,
  /** @deprecated Internal to Oxbow. */
  OWN_ANSWER_HEADER,
  /** @deprecated Internal to Oxbow. */
  POLL_BATCH_CHARS,
  /** @deprecated Internal to Oxbow. */
  POLL_BATCH_CHARS_MAX,
  /** @deprecated Internal to Oxbow. */
  Path,
  /** @deprecated Internal to Oxbow. */
  PollAnswer,
  /** @deprecated Internal to Oxbow. */
  PollJoiner,
  /** @deprecated Internal to Oxbow. */
  PollParts,
  /** @deprecated Internal to Oxbow. */
  PollQueue,
  /** @deprecated Internal to Oxbow. */
  PollUpload,
  /** @deprecated Internal to Oxbow. */
  QUERIES,
  /** @deprecated Internal to Oxbow. */
  QUERIES_PER_LINK_MAX,
  /** @deprecated Internal to Oxbow. */
  QUERY_ARGS_CHARS_MAX,
  /** @deprecated Internal to Oxbow. */
  QUIET,
  /** @deprecated Internal to Oxbow. */
  QueryAnswer,
  /** @deprecated Internal to Oxbow. */
  QueryQuestion,
  /** @deprecated Internal to Oxbow. */
  QueryRefusal,
  /** @deprecated Internal to Oxbow. */
  QueryResult,
  /** @deprecated Import it from `@oxbow/sdk`. */
  RecoveryInfo,
  /** @deprecated Internal to Oxbow. */
  Reference,
  /** @deprecated Internal to Oxbow. */
  Remark,
  /** @deprecated Internal to Oxbow. */
  SLICED,
  /** @deprecated Internal to Oxbow. */
  SLICES,
  /** @deprecated Internal to Oxbow. */
  SLICE_KEPT_MS,
  /** @deprecated Internal to Oxbow. */
  SeenUpdate,
  /** @deprecated Internal to Oxbow. */
  SliceReceiver,
  /** @deprecated Internal to Oxbow. */
  SliceSender,
  /** @deprecated Internal to Oxbow. */
  TOO_MANY_QUERIES,
  /** @deprecated Internal to Oxbow. */
  TableConstraints,
  /** @deprecated Internal to Oxbow. */
  TextLink,
  /** @deprecated Internal to Oxbow. */
  acceptOlderBundles,
  /** @deprecated Internal to Oxbow. */
  acceptResult,
  /** @deprecated Internal to Oxbow. */
  applyTypes,
  /** @deprecated Internal to Oxbow. */
  asType,
  /** @deprecated Internal to Oxbow. */
  backoffMs,
  /** @deprecated Internal to Oxbow. */
  canRunFaithfully,
  /** @deprecated Internal to Oxbow. */
  charsOfParts,
  /** @deprecated Internal to Oxbow. */
  copiedValues,
  /** @deprecated Internal to Oxbow. */
  copyCommit,
  /** @deprecated Internal to Oxbow. */
  decodeAnswer,
  /** @deprecated Internal to Oxbow. */
  decodeCall,
  /** @deprecated Internal to Oxbow. */
  decodeCalled,
  /** @deprecated Internal to Oxbow. */
  decodeQuery,
  /** @deprecated Internal to Oxbow. */
  decodeQueryValue,
  /** @deprecated Internal to Oxbow. */
  decodeStoredRows,
  /** @deprecated Internal to Oxbow. */
  decodeUnquery,
  /** @deprecated Internal to Oxbow. */
  encodeAnswer,
  /** @deprecated Internal to Oxbow. */
  encodeCall,
  /** @deprecated Internal to Oxbow. */
  encodeCalled,
  /** @deprecated Internal to Oxbow. */
  encodeQuery,
  /** @deprecated Internal to Oxbow. */
  encodeUnquery,
  /** @deprecated Internal to Oxbow. */
  encodeValue,
  /** @deprecated Internal to Oxbow. */
  exactJson,
  /** @deprecated Internal to Oxbow. */
  failedRowsOf,
  /** @deprecated Internal to Oxbow. */
  failedVersion,
  /** @deprecated Internal to Oxbow. */
  fieldsDroppedBy,
  /** @deprecated Internal to Oxbow. */
  fieldsIn,
  /** @deprecated Internal to Oxbow. */
  frozenValues,
  /** @deprecated Internal to Oxbow. */
  hasValue,
  /** @deprecated Internal to Oxbow. */
  hashOfRow,
  /** @deprecated Internal to Oxbow. */
  hashOfRows,
  /** @deprecated Internal to Oxbow. */
  holderOf,
  /** @deprecated Internal to Oxbow. */
  idEndedBy,
  /** @deprecated Internal to Oxbow. */
  isAboutForm,
  /** @deprecated Internal to Oxbow. */
  isBuiltIn,
  /** @deprecated Internal to Oxbow. */
  isCommonCode,
  /** @deprecated Internal to Oxbow. */
  isCoordination,
  /** @deprecated Internal to Oxbow. */
  isCount,
  /** @deprecated Internal to Oxbow. */
  isFullBatch,
  /** @deprecated Internal to Oxbow. */
  isLaterTime,
  /** @deprecated Internal to Oxbow. */
  isMirrored,
  /** @deprecated Internal to Oxbow. */
  isPollParts,
  /** @deprecated Internal to Oxbow. */
  isSameOutcome,
  /** @deprecated Internal to Oxbow. */
  isShownTable,
  /** @deprecated Internal to Oxbow. */
  jobNames,
  /** @deprecated Internal to Oxbow. */
  kindOf,
  /** @deprecated Internal to Oxbow. */
  lacksServerRules,
  /** @deprecated Internal to Oxbow. */
  latestTimeKey,
  /** @deprecated Internal to Oxbow. */
  looksLikeDate,
  /** @deprecated Internal to Oxbow. */
  mayBeInsideId,
  /** @deprecated Internal to Oxbow. */
  mayReturn,
  /** @deprecated Internal to Oxbow. */
  observeCopies,
  /** @deprecated Internal to Oxbow. */
  parseJson,
  /** @deprecated Internal to Oxbow. */
  putAlone,
  /** @deprecated Internal to Oxbow. */
  remarkKey,
  /** @deprecated Internal to Oxbow. */
  ruleOf,
  /** @deprecated Internal to Oxbow. */
  runSteps,
  /** @deprecated Internal to Oxbow. */
  sha256,
  /** @deprecated Internal to Oxbow. */
  signablePattern,
  /** @deprecated Internal to Oxbow. */
  standingWith,
  /** @deprecated Internal to Oxbow. */
  textIdReader,
  /** @deprecated Internal to Oxbow. */
  textLinkOf,
  /** @deprecated Internal to Oxbow. */
  validate,
  /** @deprecated Internal to Oxbow. */
  validateStored,
  /** @deprecated Internal to Oxbow. */
  versionOfRow,
  /** @deprecated Internal to Oxbow. */
  wasCommitted,
  /** @deprecated Internal to Oxbow. */
  wasCommittedIn,
  /** @deprecated Internal to Oxbow. */
  withRows,
  /** @deprecated Internal to Oxbow. */
  withTypes,
} from '../dist/model/internal.js';
