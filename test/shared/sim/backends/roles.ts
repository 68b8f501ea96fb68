/** All roles of backends. A new one also needs its name and its spaces in draw.ts. */
import type { RoleName } from './draw.js';
import { FeedRole } from './feed.js';
import { JobsRole } from './jobs.js';
import { LocksRole } from './locks.js';
import { ReportsRole } from './reports.js';
import type { Role, RoleParts } from './role.js';

export const ROLES: Readonly<Record<RoleName, new (parts: RoleParts) => Role>> = {
  locks: LocksRole,
  jobs: JobsRole,
  feed: FeedRole,
  reports: ReportsRole,
};
