// `npm run api` writes this file with scripts/deprecated-entries.mjs.
export * from '../dist/model/run/guard.js';
export {
  /** @deprecated Internal to Oxbow. */
  Guard,
  /** @deprecated Internal to Oxbow. */
  NewGuard,
  /** @deprecated Internal to Oxbow. */
  ReportMutation,
} from '../dist/model/run/guard.js';
