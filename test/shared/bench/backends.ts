/** The parts of `npm run bench -- backends`. Each also runs alone, under its name. */
import { measureFeed } from './backends/feed.js';
import { measureJobs } from './backends/jobs.js';
import { measureKeep } from './backends/keep.js';
import { measureLocks } from './backends/locks.js';
import { measureReports } from './backends/reports.js';
import { measurePresence } from './backends/presence.js';
import { measurePeerPresence } from './peers.js';
import { documented } from './server-docs.js';

export const partsOfBackends = {
  presence: documented('presence', measurePresence),
  'presence-peers': documented('presence-peers', measurePeerPresence),
  locks: documented('locks', measureLocks),
  jobs: documented('jobs', measureJobs),
  feed: documented('feed', measureFeed),
  reports: documented('reports', measureReports),
  keep: documented('keep', measureKeep),
};
