// `npm run api` writes this file with scripts/deprecated-entries.mjs.
export * from '../dist/model/several-spaces.js';
export {
  /** @deprecated Internal to Oxbow. */
  ALREADY_RUN,
  /** @deprecated Internal to Oxbow. */
  NamedRows,
  /** @deprecated Internal to Oxbow. */
  OtherSpaces,
  /** @deprecated Internal to Oxbow. */
  PARTNER_TABLE,
  /** @deprecated Internal to Oxbow. */
  QueryDefinition,
  /** @deprecated Internal to Oxbow. */
  ROWS_CHANGED,
  /** @deprecated Internal to Oxbow. */
  TRANSACT,
  /** @deprecated Internal to Oxbow. */
  TRANSACTED_TABLE,
  /** @deprecated Internal to Oxbow. */
  answerQuery,
  /** @deprecated Internal to Oxbow. */
  digestOf,
  /** @deprecated Internal to Oxbow. */
  hasRun,
  /** @deprecated Internal to Oxbow. */
  inPresentForm,
  /** @deprecated Internal to Oxbow. */
  mapSpace,
  /** @deprecated Internal to Oxbow. */
  partnerEffect,
  /** @deprecated Internal to Oxbow. */
  queryArgs,
  /** @deprecated Internal to Oxbow. */
  queryForbidden,
  /** @deprecated Internal to Oxbow. */
  queryNames,
  /** @deprecated Internal to Oxbow. */
  queryOf,
  /** @deprecated Internal to Oxbow. */
  reduceParts,
  /** @deprecated Internal to Oxbow. */
  remembered,
  /** @deprecated Internal to Oxbow. */
  remembering,
  /** @deprecated Internal to Oxbow. */
  reportOf,
  /** @deprecated Internal to Oxbow. */
  transactApp,
  /** @deprecated Internal to Oxbow. */
  withoutDroppedSteps,
  /** @deprecated Internal to Oxbow. */
  workIdOf,
} from '../dist/model/several-spaces.js';
