/**
 * The parts of the model that a server needs for updates, reports and queries over several spaces.
 * They are not exported from the main entry of the model, so that pages load them only when they
 * use them.
 *
 * This entry is internal. It keeps its released names, and new ones go into `@oxbow/sdk/internal`.
 */
export { inPresentForm, withoutDroppedSteps } from './define/past-form.js';
export { queryNames, queryOf, type QueryDefinition } from './define/query.js';
export { reportOf } from './define/report.js';
export { PARTNER_TABLE, partnerEffect } from './rows/partner-row.js';
export { mapSpace } from './run/map-reduce.js';
export { answerQuery, queryArgs, queryForbidden, reduceParts } from './run/named-query.js';
export { OtherSpaces } from './run/other-spaces.js';
export { TRANSACT } from './run/parse-args.js';
export {
  ALREADY_RUN, digestOf, ROWS_CHANGED, transactApp, workIdOf,
} from './run/transact.js';
export type { NamedRows } from './run/transact.js';
export { TRANSACTED_TABLE } from './rows/outcome-row.js';
export { hasRun, remembered, remembering } from './run/transacted-ids.js';
