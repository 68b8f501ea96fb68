/** The rows of a table that have changed: docs/reference/live-queries.md. */
export { watch } from '../features/watch/watch.js';
export type { WatchOptions } from '../features/watch/watch.js';
export type { ChangedRow, RowNews, Watch } from '../features/watch/machine/changed-rows.js';
