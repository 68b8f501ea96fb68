// `npm run api` writes this file with scripts/deprecated-entries.mjs.
export * from '../dist/protocol/entry.js';
export {
  /** @deprecated Internal to Oxbow. */
  Ack,
  /** @deprecated Internal to Oxbow. */
  AppliedEntry,
  /** @deprecated Internal to Oxbow. */
  AppliedRow,
  /** @deprecated Internal to Oxbow. */
  BARRIERS_SINCE,
  /** @deprecated Internal to Oxbow. */
  Barrier,
  /** @deprecated Internal to Oxbow. */
  BarrierAt,
  /** @deprecated Internal to Oxbow. */
  BarrierFailed,
  /** @deprecated Internal to Oxbow. */
  BarrierMessage,
  /** @deprecated Internal to Oxbow. */
  BaseSnapshot,
  /** @deprecated Internal to Oxbow. */
  BegunPage,
  /** @deprecated Import it from `@oxbow/sdk`. */
  BundleHeader,
  /** @deprecated Internal to Oxbow. */
  BundleReader,
  /** @deprecated Internal to Oxbow. */
  CLOSE_TOO_LARGE,
  /** @deprecated Internal to Oxbow. */
  CLOSE_UNREADABLE,
  /** @deprecated Internal to Oxbow. */
  Certificate,
  /** @deprecated Internal to Oxbow. */
  CertificateMessage,
  /** @deprecated Internal to Oxbow. */
  CertifiedRight,
  /** @deprecated Internal to Oxbow. */
  Certify,
  /** @deprecated Import it from `@oxbow/sdk`. */
  CommitEntry,
  /** @deprecated Internal to Oxbow. */
  Commits,
  /** @deprecated Internal to Oxbow. */
  Context,
  /** @deprecated Internal to Oxbow. */
  DEFLATE,
  /** @deprecated Internal to Oxbow. */
  DEFLATE_PAST,
  /** @deprecated Internal to Oxbow. */
  Delays,
  /** @deprecated Internal to Oxbow. */
  Digest,
  /** @deprecated Internal to Oxbow. */
  Digests,
  /** @deprecated Import it from `@oxbow/sdk`. */
  Effect,
  /** @deprecated Internal to Oxbow. */
  EntryBatch,
  /** @deprecated Internal to Oxbow. */
  Exchange,
  /** @deprecated Internal to Oxbow. */
  ExchangeConfig,
  /** @deprecated Internal to Oxbow. */
  FILE_STATUS,
  /** @deprecated Internal to Oxbow. */
  Fail,
  /** @deprecated Internal to Oxbow. */
  FileAsk,
  /** @deprecated Internal to Oxbow. */
  FileCode,
  /** @deprecated Internal to Oxbow. */
  FileId,
  /** @deprecated Internal to Oxbow. */
  FileOptions,
  /** @deprecated Internal to Oxbow. */
  FileRequest,
  /** @deprecated Internal to Oxbow. */
  FileRules,
  /** @deprecated Internal to Oxbow. */
  FileSlice,
  /** @deprecated Internal to Oxbow. */
  FixedAddress,
  /** @deprecated Internal to Oxbow. */
  FormerPlace,
  /** @deprecated Internal to Oxbow. */
  FoundFile,
  /** @deprecated Internal to Oxbow. */
  HASH_BYTES,
  /** @deprecated Internal to Oxbow. */
  HEADS_BEAT_MS,
  /** @deprecated Internal to Oxbow. */
  HEADS_PER_ANSWER_MAX,
  /** @deprecated Internal to Oxbow. */
  HEADS_SILENT_MS,
  /** @deprecated Internal to Oxbow. */
  HandOver,
  /** @deprecated Internal to Oxbow. */
  Have,
  /** @deprecated Internal to Oxbow. */
  HeadsAnswer,
  /** @deprecated Internal to Oxbow. */
  HeadsQuestion,
  /** @deprecated Internal to Oxbow. */
  Held,
  /** @deprecated Internal to Oxbow. */
  Hello,
  /** @deprecated Internal to Oxbow. */
  Holder,
  /** @deprecated Internal to Oxbow. */
  HolderSink,
  /** @deprecated Internal to Oxbow. */
  HolderSource,
  /** @deprecated Internal to Oxbow. */
  KEEP_FEATURE,
  /** @deprecated Internal to Oxbow. */
  KEEP_PREFIX,
  /** @deprecated Internal to Oxbow. */
  KEPT_FILES_KNOWN_MAX,
  /** @deprecated Internal to Oxbow. */
  KEPT_FILE_CHARS_MAX,
  /** @deprecated Internal to Oxbow. */
  KeepFind,
  /** @deprecated Internal to Oxbow. */
  KeepPut,
  /** @deprecated Internal to Oxbow. */
  KeptAnswer,
  /** @deprecated Internal to Oxbow. */
  KeptFile,
  /** @deprecated Internal to Oxbow. */
  KeptOwner,
  /** @deprecated Internal to Oxbow. */
  KeyText,
  /** @deprecated Internal to Oxbow. */
  LEDGER_TABLE,
  /** @deprecated Internal to Oxbow. */
  LISTED_NAMES_MAX,
  /** @deprecated Internal to Oxbow. */
  LastCommits,
  /** @deprecated Internal to Oxbow. */
  Leave,
  /** @deprecated Internal to Oxbow. */
  LedgerLine,
  /** @deprecated Internal to Oxbow. */
  LinkBinding,
  /** @deprecated Internal to Oxbow. */
  LinkExchanges,
  /** @deprecated Internal to Oxbow. */
  LinkExchangesConfig,
  /** @deprecated Internal to Oxbow. */
  LinkFlow,
  /** @deprecated Internal to Oxbow. */
  ListAnswer,
  /** @deprecated Internal to Oxbow. */
  ListQuestion,
  /** @deprecated Internal to Oxbow. */
  MadeEntry,
  /** @deprecated Internal to Oxbow. */
  Mark,
  /** @deprecated Internal to Oxbow. */
  MarkAnswer,
  /** @deprecated Internal to Oxbow. */
  Marker,
  /** @deprecated Internal to Oxbow. */
  Members,
  /** @deprecated Internal to Oxbow. */
  Message,
  /** @deprecated Internal to Oxbow. */
  NameAndVersion,
  /** @deprecated Internal to Oxbow. */
  Needs,
  /** @deprecated Internal to Oxbow. */
  OCTET_STREAM,
  /** @deprecated Internal to Oxbow. */
  Open,
  /** @deprecated Internal to Oxbow. */
  Opened,
  /** @deprecated Internal to Oxbow. */
  Order,
  /** @deprecated Import it from `@oxbow/sdk`. */
  Outcome,
  /** @deprecated Import it from `@oxbow/sdk`. */
  OxbowError,
  /** @deprecated Internal to Oxbow. */
  PROTOCOL_NEWEST,
  /** @deprecated Internal to Oxbow. */
  PROTOCOL_OLDEST,
  /** @deprecated Internal to Oxbow. */
  Page,
  /** @deprecated Internal to Oxbow. */
  PageRow,
  /** @deprecated Internal to Oxbow. */
  PageStaging,
  /** @deprecated Internal to Oxbow. */
  Parts,
  /** @deprecated Internal to Oxbow. */
  PastPage,
  /** @deprecated Internal to Oxbow. */
  PastQuestion,
  /** @deprecated Internal to Oxbow. */
  PeerMessage,
  /** @deprecated Internal to Oxbow. */
  Piece,
  /** @deprecated Internal to Oxbow. */
  Ping,
  /** @deprecated Internal to Oxbow. */
  PlaceOfUpdate,
  /** @deprecated Internal to Oxbow. */
  PlainUpdate,
  /** @deprecated Internal to Oxbow. */
  Pong,
  /** @deprecated Internal to Oxbow. */
  Predecessor,
  /** @deprecated Internal to Oxbow. */
  PresenceFrame,
  /** @deprecated Internal to Oxbow. */
  PresenceListener,
  /** @deprecated Internal to Oxbow. */
  PresenceTable,
  /** @deprecated Internal to Oxbow. */
  Present,
  /** @deprecated Internal to Oxbow. */
  PriorCommit,
  /** @deprecated Internal to Oxbow. */
  Prove,
  /** @deprecated Internal to Oxbow. */
  QUIET,
  /** @deprecated Internal to Oxbow. */
  ROWS_FIRST,
  /** @deprecated Internal to Oxbow. */
  ReceivedBase,
  /** @deprecated Internal to Oxbow. */
  Reception,
  /** @deprecated Import it from `@oxbow/sdk`. */
  RecoveryInfo,
  /** @deprecated Internal to Oxbow. */
  RefusedUpdates,
  /** @deprecated Import it from `@oxbow/sdk`. */
  ReplicaId,
  /** @deprecated Internal to Oxbow. */
  ReportTask,
  /** @deprecated Internal to Oxbow. */
  Revocation,
  /** @deprecated Internal to Oxbow. */
  Revocations,
  /** @deprecated Internal to Oxbow. */
  RevocationsMessage,
  /** @deprecated Internal to Oxbow. */
  Rival,
  /** @deprecated Import it from `@oxbow/sdk`. */
  Row,
  /** @deprecated Internal to Oxbow. */
  SLICES,
  /** @deprecated Internal to Oxbow. */
  SMALL_MESSAGES,
  /** @deprecated Internal to Oxbow. */
  Sending,
  /** @deprecated Internal to Oxbow. */
  Signal,
  /** @deprecated Internal to Oxbow. */
  SignalBudget,
  /** @deprecated Internal to Oxbow. */
  SignatureCheck,
  /** @deprecated Internal to Oxbow. */
  Signatures,
  /** @deprecated Internal to Oxbow. */
  Signed,
  /** @deprecated Internal to Oxbow. */
  SignedCommits,
  /** @deprecated Internal to Oxbow. */
  SignedNote,
  /** @deprecated Internal to Oxbow. */
  SignedPlace,
  /** @deprecated Internal to Oxbow. */
  SignedPresence,
  /** @deprecated Internal to Oxbow. */
  SignedUpdate,
  /** @deprecated Internal to Oxbow. */
  SignedUpdates,
  /** @deprecated Internal to Oxbow. */
  SnapshotPage,
  /** @deprecated Internal to Oxbow. */
  SpaceAndCsn,
  /** @deprecated Internal to Oxbow. */
  SpaceFail,
  /** @deprecated Import it from `@oxbow/sdk`. */
  SpaceId,
  /** @deprecated Internal to Oxbow. */
  SpaceMessage,
  /** @deprecated Internal to Oxbow. */
  SpaceOffer,
  /** @deprecated Internal to Oxbow. */
  StoredFile,
  /** @deprecated Import it from `@oxbow/sdk`. */
  Summary,
  /** @deprecated Internal to Oxbow. */
  TASKS_PER_LINK_MAX,
  /** @deprecated Internal to Oxbow. */
  TICKET_QUESTION,
  /** @deprecated Internal to Oxbow. */
  TabEntry,
  /** @deprecated Internal to Oxbow. */
  Taken,
  /** @deprecated Internal to Oxbow. */
  TaskResult,
  /** @deprecated Internal to Oxbow. */
  TentativeRun,
  /** @deprecated Internal to Oxbow. */
  Ticket,
  /** @deprecated Internal to Oxbow. */
  Told,
  /** @deprecated Internal to Oxbow. */
  Transfer,
  /** @deprecated Internal to Oxbow. */
  Transferred,
  /** @deprecated Internal to Oxbow. */
  Unsigned,
  /** @deprecated Internal to Oxbow. */
  Update,
  /** @deprecated Internal to Oxbow. */
  UpdateBody,
  /** @deprecated Import it from `@oxbow/sdk`. */
  UpdateId,
  /** @deprecated Import it from `@oxbow/sdk/peers`. */
  UpdateRange,
  /** @deprecated Internal to Oxbow. */
  Updates,
  /** @deprecated Internal to Oxbow. */
  Upload,
  /** @deprecated Import it from `@oxbow/sdk`. */
  Value,
  /** @deprecated Internal to Oxbow. */
  VersionRange,
  /** @deprecated Internal to Oxbow. */
  VersionVector,
  /** @deprecated Internal to Oxbow. */
  Vouched,
  /** @deprecated Internal to Oxbow. */
  Wants,
  /** @deprecated Internal to Oxbow. */
  Welcome,
  /** @deprecated Import it from `@oxbow/sdk/peers`. */
  WhyMissing,
  /** @deprecated Import it from `@oxbow/sdk/peers`. */
  WhyWithheld,
  /** @deprecated Internal to Oxbow. */
  Withheld,
  /** @deprecated Internal to Oxbow. */
  appliedEntry,
  /** @deprecated Internal to Oxbow. */
  bareEntry,
  /** @deprecated Internal to Oxbow. */
  byReplica,
  /** @deprecated Internal to Oxbow. */
  calledAt,
  /** @deprecated Internal to Oxbow. */
  checkLimits,
  /** @deprecated Internal to Oxbow. */
  checksum,
  /** @deprecated Internal to Oxbow. */
  chunkCount,
  /** @deprecated Internal to Oxbow. */
  cutPages,
  /** @deprecated Internal to Oxbow. */
  decodeBatch,
  /** @deprecated Internal to Oxbow. */
  decodeCertificate,
  /** @deprecated Internal to Oxbow. */
  decodeEffects,
  /** @deprecated Internal to Oxbow. */
  decodeEntry,
  /** @deprecated Internal to Oxbow. */
  decodeHeadsQuestion,
  /** @deprecated Internal to Oxbow. */
  decodeKeepQuestion,
  /** @deprecated Internal to Oxbow. */
  decodeKeptAnswer,
  /** @deprecated Internal to Oxbow. */
  decodeListAnswer,
  /** @deprecated Internal to Oxbow. */
  decodeListQuestion,
  /** @deprecated Internal to Oxbow. */
  decodeMessage,
  /** @deprecated Internal to Oxbow. */
  decodePeerMessage,
  /** @deprecated Internal to Oxbow. */
  decodePresence,
  /** @deprecated Internal to Oxbow. */
  decodeRevocations,
  /** @deprecated Internal to Oxbow. */
  decodeRows,
  /** @deprecated Internal to Oxbow. */
  decodeStoredFile,
  /** @deprecated Internal to Oxbow. */
  decodeTaskArgs,
  /** @deprecated Internal to Oxbow. */
  decodeUpdate,
  /** @deprecated Internal to Oxbow. */
  droppedHistory,
  /** @deprecated Internal to Oxbow. */
  encodeBatch,
  /** @deprecated Internal to Oxbow. */
  encodeCertificate,
  /** @deprecated Internal to Oxbow. */
  encodeEffects,
  /** @deprecated Internal to Oxbow. */
  encodeEntry,
  /** @deprecated Internal to Oxbow. */
  encodeHeadsAnswer,
  /** @deprecated Internal to Oxbow. */
  encodeKeepFrame,
  /** @deprecated Internal to Oxbow. */
  encodeListAnswer,
  /** @deprecated Internal to Oxbow. */
  encodeListQuestion,
  /** @deprecated Internal to Oxbow. */
  encodeMessage,
  /** @deprecated Internal to Oxbow. */
  encodeOthers,
  /** @deprecated Internal to Oxbow. */
  encodePastPage,
  /** @deprecated Internal to Oxbow. */
  encodePeerMessage,
  /** @deprecated Internal to Oxbow. */
  encodeRow,
  /** @deprecated Internal to Oxbow. */
  encodeRows,
  /** @deprecated Internal to Oxbow. */
  encodeUpdate,
  /** @deprecated Internal to Oxbow. */
  encodeVouched,
  /** @deprecated Internal to Oxbow. */
  errorMessage,
  /** @deprecated Internal to Oxbow. */
  fileIdOf,
  /** @deprecated Internal to Oxbow. */
  fileIdsIn,
  /** @deprecated Internal to Oxbow. */
  fileRules,
  /** @deprecated Internal to Oxbow. */
  fileTarget,
  /** @deprecated Internal to Oxbow. */
  filesUrlOf,
  /** @deprecated Internal to Oxbow. */
  hasLargeValue,
  /** @deprecated Internal to Oxbow. */
  hashOfChunk,
  /** @deprecated Internal to Oxbow. */
  hashOfList,
  /** @deprecated Internal to Oxbow. */
  hexOf,
  /** @deprecated Internal to Oxbow. */
  highest,
  /** @deprecated Internal to Oxbow. */
  invariant,
  /** @deprecated Internal to Oxbow. */
  isCounted,
  /** @deprecated Internal to Oxbow. */
  isDroppedHistory,
  /** @deprecated Internal to Oxbow. */
  isFileId,
  /** @deprecated Internal to Oxbow. */
  isForbiddenKey,
  /** @deprecated Internal to Oxbow. */
  isForeign,
  /** @deprecated Internal to Oxbow. */
  isHeadsQuestion,
  /** @deprecated Internal to Oxbow. */
  isKeepHello,
  /** @deprecated Internal to Oxbow. */
  isKeepQuestion,
  /** @deprecated Internal to Oxbow. */
  isKeptAnswer,
  /** @deprecated Internal to Oxbow. */
  isLinkUrl,
  /** @deprecated Internal to Oxbow. */
  isListAnswer,
  /** @deprecated Internal to Oxbow. */
  isListQuestion,
  /** @deprecated Internal to Oxbow. */
  isOfKey,
  /** @deprecated Internal to Oxbow. */
  isOthersFrame,
  /** @deprecated Internal to Oxbow. */
  isPeerFrame,
  /** @deprecated Internal to Oxbow. */
  isPresenceFrame,
  /** @deprecated Internal to Oxbow. */
  isRecoveringHistory,
  /** @deprecated Internal to Oxbow. */
  isReplicaId,
  /** @deprecated Internal to Oxbow. */
  isReportTask,
  /** @deprecated Internal to Oxbow. */
  isReserved,
  /** @deprecated Internal to Oxbow. */
  isRevokedBy,
  /** @deprecated Internal to Oxbow. */
  isRival,
  /** @deprecated Internal to Oxbow. */
  isSeatOf,
  /** @deprecated Internal to Oxbow. */
  isSignedUpdate,
  /** @deprecated Internal to Oxbow. */
  isSpaceId,
  /** @deprecated Internal to Oxbow. */
  isTabOf,
  /** @deprecated Internal to Oxbow. */
  isTicketQuestion,
  /** @deprecated Internal to Oxbow. */
  isWellFormed,
  /** @deprecated Internal to Oxbow. */
  ledgerLineOf,
  /** @deprecated Internal to Oxbow. */
  ledgerPages,
  /** @deprecated Internal to Oxbow. */
  ledgerRow,
  /** @deprecated Internal to Oxbow. */
  limits,
  /** @deprecated Internal to Oxbow. */
  markOf,
  /** @deprecated Internal to Oxbow. */
  mayVouchFor,
  /** @deprecated Internal to Oxbow. */
  negotiateVersion,
  /** @deprecated Internal to Oxbow. */
  pageHash,
  /** @deprecated Internal to Oxbow. */
  pieceBytes,
  /** @deprecated Internal to Oxbow. */
  presenceLimits,
  /** @deprecated Internal to Oxbow. */
  profileOf,
  /** @deprecated Internal to Oxbow. */
  proofOf,
  /** @deprecated Internal to Oxbow. */
  protocolVersions,
  /** @deprecated Internal to Oxbow. */
  readBatch,
  /** @deprecated Internal to Oxbow. */
  readPastPage,
  /** @deprecated Internal to Oxbow. */
  readPastQuestion,
  /** @deprecated Internal to Oxbow. */
  readReportTask,
  /** @deprecated Internal to Oxbow. */
  readTicket,
  /** @deprecated Internal to Oxbow. */
  realHistory,
  /** @deprecated Internal to Oxbow. */
  recoveringHistory,
  /** @deprecated Internal to Oxbow. */
  replicaOfKeyHash,
  /** @deprecated Internal to Oxbow. */
  safeType,
  /** @deprecated Internal to Oxbow. */
  seatId,
  /** @deprecated Internal to Oxbow. */
  seatOf,
  /** @deprecated Internal to Oxbow. */
  signableCertificate,
  /** @deprecated Internal to Oxbow. */
  signableCommit,
  /** @deprecated Internal to Oxbow. */
  signableConsent,
  /** @deprecated Internal to Oxbow. */
  signableFile,
  /** @deprecated Internal to Oxbow. */
  signableKey,
  /** @deprecated Internal to Oxbow. */
  signableLink,
  /** @deprecated Internal to Oxbow. */
  signableRevocations,
  /** @deprecated Internal to Oxbow. */
  signableUpdate,
  /** @deprecated Internal to Oxbow. */
  sizeOfFile,
  /** @deprecated Internal to Oxbow. */
  spaceTag,
  /** @deprecated Internal to Oxbow. */
  storedEntry,
  /** @deprecated Internal to Oxbow. */
  tabId,
  /** @deprecated Internal to Oxbow. */
  tabNumberOf,
  /** @deprecated Internal to Oxbow. */
  unreachable,
  /** @deprecated Internal to Oxbow. */
  updateKey,
  /** @deprecated Internal to Oxbow. */
  valueForm,
  /** @deprecated Internal to Oxbow. */
  wholeMs,
  /** @deprecated Internal to Oxbow. */
  withWholeTimes,
} from '../dist/protocol/entry.js';
