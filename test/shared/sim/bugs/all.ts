/**
 * All planted bugs. A planted bug is a change that breaks our sources on purpose, to test whether
 * the simulation notices.
 */
import { BACKEND_BUGS } from './backends.js';
import { CALL_BUGS } from './calls.js';
import { CLOSING_BUGS } from './closing.js';
import { COMBINED_BUGS } from './combined.js';
import { CONSTRAINT_BUGS } from './constraints.js';
import { SAVE_BUGS } from './saves.js';
import { COPY_BUGS } from './copies.js';
import { AUTHOR_ORDER_BUGS } from './author-order.js';
import { FEED_BUGS } from './feed.js';
import { FILE_BUGS } from './files.js';
import { KEEP_BUGS } from './keep.js';
import { HEALING_BUGS } from './healing.js';
import { HOSTING_BUGS } from './hosting.js';
import { LARGE_SPACE_BUGS } from './large-spaces.js';
import { LEAN_LINK_BUGS } from './lean-links.js';
import { MEMBER_BUGS } from './members.js';
import { MORNING_BUGS, NEARBY_BUGS, SNAPSHOT_BUGS } from './nearby.js';
import { OFFLINE_BUGS } from './offline.js';
import { ONE_SERVER_BUGS } from './one-server.js';
import { PARTITION_BUGS } from './partitions.js';
import { PAXOS_BUGS } from './paxos.js';
import { PHONE_BUGS } from './phone.js';
import type { PlantedBug } from './planted-bug.js';
import { POSTGRES_BUGS } from './postgres.js';
import { PRESENCE_BUGS } from './presence.js';
import { QUERY_BUGS } from './queries.js';
import { REGROUPING_BUGS } from './regrouping.js';
import { REPORT_BUGS } from './reports.js';
import { SERVER_GROUP_BUGS } from './server-group.js';
import { SERVERLESS_BUGS } from './serverless.js';
import { SERVICE_BUGS } from './service.js';
import { SEVERAL_SPACES_BUGS } from './several-spaces.js';
import { TAB_BUGS } from './tabs.js';
import { RELEASE_BUGS } from './releases.js';
import { SET_BACK_BUGS } from './set-back.js';
import { TEXT_BUGS } from './text.js';
import { TIME_BUGS } from './time.js';
import { RECOVERY_BUGS } from './recovery.js';
import { TRAIN_BUGS } from './train.js';
import { TRANSACTION_BUGS } from './transactions.js';

export const ALL_BUGS: readonly PlantedBug[] = [
  ...ONE_SERVER_BUGS, ...SERVER_GROUP_BUGS, ...TAB_BUGS, ...PAXOS_BUGS, ...SEVERAL_SPACES_BUGS,
  ...PARTITION_BUGS, ...TIME_BUGS, ...TRANSACTION_BUGS, ...NEARBY_BUGS, ...SNAPSHOT_BUGS, ...AUTHOR_ORDER_BUGS, ...CLOSING_BUGS,
  ...MORNING_BUGS,
  ...SERVICE_BUGS, ...POSTGRES_BUGS, ...MEMBER_BUGS, ...REGROUPING_BUGS, ...BACKEND_BUGS,
  ...FEED_BUGS, ...REPORT_BUGS, ...SERVERLESS_BUGS, ...HEALING_BUGS, ...SET_BACK_BUGS, ...RELEASE_BUGS,
  ...CONSTRAINT_BUGS,
  ...SAVE_BUGS,
  ...FILE_BUGS, ...KEEP_BUGS, ...PRESENCE_BUGS, ...COMBINED_BUGS, ...HOSTING_BUGS, ...TEXT_BUGS,
  ...OFFLINE_BUGS, ...QUERY_BUGS, ...CALL_BUGS, ...LEAN_LINK_BUGS, ...TRAIN_BUGS, ...RECOVERY_BUGS,
  ...PHONE_BUGS, ...LARGE_SPACE_BUGS, ...COPY_BUGS,
];

/**
 * The planted bugs of planted.test.ts. The simulation finds each of them quickly, and
 * each breaks another guarantee.
 */
const QUICK: ReadonlySet<string> = new Set(['skip-the-fsync', 'drop-the-dedupe']);
export const QUICK_BUGS: readonly PlantedBug[] = ALL_BUGS.filter(({ name }) => QUICK.has(name));
