/**
 * What a page does not need to start, but may need soon or when the network is gone. `openReplica`
 * loads it at its end, without waiting, and with one request.
 */
export { waitForSeen } from '../api/session-wait.js';
export { streamReader } from '../drivers/transport/inflate.js';
export { unsyncedFiles } from '../features/export/rescue.js';
export { exportBundle, importBundle } from '../features/export/space-bundles.js';
export { comeBack } from '../features/page-cache/page-return.js';
export { forget } from '../features/stored-spaces/forget.js';
export { stored } from '../features/stored-spaces/stored.js';
export { discard, tendStoredSpaces } from '../features/stored-spaces/stored-spaces.js';
export { reportStalls } from '../host/stall-report.js';
export { SlicedLinks } from '../replica/sliced-links.js';
// See host/on-demand.ts.
export {} from '../host/replica-host.js';
