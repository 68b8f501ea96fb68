/**
 * The parts of the model that a server needs for updates over several spaces. They are not exported
 * from the main entry of the model, so that pages load them only for apps with such updates.
 */
export { OtherSpaces } from './other-spaces.js';
export { TRANSACT } from './parse-args.js';
export { ALREADY_RUN, digestOf, ROWS_CHANGED, transactApp, workIdOf } from './transact.js';
export type { NamedRows } from './transact.js';
export { hasRun, remembering, TRANSACTED_TABLE } from './transacted-ids.js';
