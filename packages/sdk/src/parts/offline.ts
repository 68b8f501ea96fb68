/**
 * What a page does not need to start, but may need soon or when the network is gone. `openReplica`
 * loads it with one request, once the first space is open (host/chores.ts).
 */
import { waitForSeen } from '../api/session-wait.js';
import { readWhenCurrent } from '../api/space-read.js';
import { streamReader } from '../drivers/transport/inflate.js';
import { httpLinks } from '../drivers/transport/transport-http.js';
import { unsyncedFiles } from '../features/export/rescue.js';
import { exportBundle, importBundle } from '../features/export/space-bundles.js';
import { comeBack } from '../features/page-cache/page-return.js';
import { forget } from '../features/stored-spaces/forget.js';
import { stored } from '../features/stored-spaces/stored.js';
import { discard, tendStoredSpaces } from '../features/stored-spaces/stored-spaces.js';
import { deliver, deliverBeforeClose, syncNow } from '../features/stored-spaces/sync-now.js';
import { reportStalls } from '../host/stall-report.js';
import { provide } from '../host/on-demand.js';
// See host/on-demand.ts.
export {} from '../host/replica-host.js';

export const part = provide('offline', {
  waitForSeen, streamReader, unsyncedFiles, exportBundle, importBundle, comeBack, forget, stored,
  discard, tendStoredSpaces, reportStalls, httpLinks, syncNow, deliver, deliverBeforeClose,
  readWhenCurrent,
});
