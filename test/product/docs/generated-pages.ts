/** The files that are made from the source, each with the function that makes it. */
import { dashboardJson } from '../../servers/monitoring/dashboard.js';
import { agentsPage } from './agents-page.js';
import { flagsPage } from './flags-page.js';
import { llmsPage } from './llms-page.js';
import { logEventsPage } from './log-events-page.js';
import { metricsPage } from './metrics-page.js';
import { statusScriptModule } from './status-script.js';

export const generatedPages: readonly (readonly [page: string, text: () => string])[] = [
  ['llms.txt', llmsPage], ['docs/reference/flags.md', flagsPage],
  ['docs/reference/metrics.md', metricsPage], ['deploy/monitoring/dashboard.json', dashboardJson],
  ['docs/reference/log-events.md', logEventsPage],
  ['packages/server/src/admin/status-page-script.ts', statusScriptModule],
  ['packages/create-oxbow/template/AGENTS.md', agentsPage],
];
