/** Planted bugs in the order of updates across spaces. */
import { NOBODY_HOLDS_UP } from '../absence.js';
import { FOLLOWS_ACROSS } from '../checks/shown.js';
import { SHARED_MONEY, type Sharing } from '../sharing.js';
import type { Scene } from '../swarm.js';
import { ABSENT_PEER, MESH_ACROSS } from '../worlds.js';
import { inScene, type ListedBug, type PlantedBug } from './planted-bug.js';

const order = 'packages/sdk/src/features/multi-space/machine';
const atServer = 'packages/server/src/group/predecessors.ts';

const PLAIN: Sharing = {
  posts: 0.7, unopened: 0.3, closeEveryMs: 0, writeOnly: 0, revokeEveryMs: 0, eraseEveryMs: 0, fileEveryMs: 0,
};

/** Programs are often offline, so that their updates wait in several spaces. They lose none. */
const OFFLINE: Scene = {
  servers: 1, programs: 2, browsers: 0, sharing: 1, erasure: 0, files: 0,
  faults: {
    money: SHARED_MONEY, sharing: PLAIN, turmoilMs: 6_000, mutateEveryMs: 200, burst: 1, titleChars: 0,
    restore: undefined, app: {},
    programs: {
      isCopied: false, powerLoss: 0, offlineEveryMs: 1_000, runs: { everyMs: 0, activeMax: 1_000 },
      store: { fullEveryMs: 0, broken: 0, deletedEveryMs: 0, evicted: 0 },
    },
  },
};

const RIGHTS_END: Scene['faults'] = { sharing: { ...PLAIN, revokeEveryMs: 1_000 } };

const bugs: readonly ListedBug[] = [
  {
    name: 'no-predecessors',
    what: 'an update does not record which updates of other spaces it follows',
    breaks: "an author's updates take effect in their order in every space",
    file: `${order}/predecessors.ts`,
    find: '...others.map(nameOf), ',
    put: '',
  },
  {
    name: 'predecessors-of-the-home-only',
    what: 'two updates that meet only in a third space may change places there',
    breaks: "an author's updates take effect in their order in every space",
    file: `${order}/placed.ts`,
    find: 'return [home, ...run.parts.keys()];',
    put: 'return [home];',
  },
  {
    name: 'unread-updates-overtaken',
    what: 'the app writes and sends although the store has failed to read older unsent updates',
    breaks: "an author's updates take effect in their order in every space",
    faults: {
      sharing: { ...PLAIN, unreadable: 0.4, unopened: 0.5 },
      programs: { ...OFFLINE.faults?.programs, crashEveryMs: 1_500 },
    },
    file: 'packages/sdk/src/host/replica-host.ts',
    find: 'if (this.#releaseSending && this.#cancelRetry && this.store) return true;',
    put: '',
  },
  {
    name: 'need-elsewhere-unrecorded',
    what: 'an update is applied although it needs a rejected update of another space',
    breaks: 'an update that depends on a rejected one of another space is rejected, and no other',
    file: `${order}/predecessors.ts`,
    find: '...needed.map(asNeeded)',
    put: '...needed.map(nameOf)',
  },
  {
    name: 'predecessor-always-stands',
    what: 'the server takes a rejected update of another space for an applied one',
    breaks: 'an update that depends on a rejected one of another space is rejected, and no other',
    file: atServer,
    find: "(one) => standings.get(one) ?? 'unknown'",
    put: "() => 'stands'",
  },
  {
    name: 'lost-right-blocks-all',
    what: 'updates wait for ever behind one in a space to which their author has lost the right',
    breaks: 'everything settles once the faults are over',
    faults: RIGHTS_END,
    file: `${order}/send-order.ts`,
    find: 'const FORBIDDEN_MS = 5_000;',
    put: 'const FORBIDDEN_MS = Infinity;',
  },
  {
    name: 'overtaken-is-applied',
    what: 'an update that later ones have overtaken is applied when the right to its space returns',
    breaks: "an author's updates take effect in their order in every space",
    faults: RIGHTS_END,
    file: atServer,
    find: 'refusalByPredecessors(update, ',
    put: 'refusalByPredecessors({ ...update, order: { follows: update.order?.follows ?? [] } }, ',
  },
];

const bugsBetweenGroups: readonly ListedBug[] = [
  {
    name: 'other-group-not-asked',
    what: 'a leader executes an update before another group has committed the one that it follows',
    breaks: "an author's updates take effect in their order in every space",
    file: atServer,
    find: 'elsewhere.push({ ...one, readers: found.readers });',
    put: 'continue;',
  },
];

const bugsAmongPeers: readonly ListedBug[] = [
  {
    name: 'peers-are-no-predecessors',
    what: "an update does not record that it follows a peer's update with another home",
    breaks: FOLLOWS_ACROSS,
    file: `${order}/peer-updates.ts`,
    find: 'if (this.#read().size === 0) return NOBODY;',
    put: 'return NOBODY;',
  },
  {
    name: 'peers-are-not-awaited',
    what: "an update does not wait for a peer's update that it follows, and its author is not told",
    breaks: FOLLOWS_ACROSS,
    file: `${order}/send-order.ts`,
    find: "this.#abandons(placed, before, link)) return without(one, 'unknown');",
    put: "true) return 'dropped';",
  },
];

const bugsWithAbsentPeer: readonly ListedBug[] = [
  {
    name: 'server-waits-for-a-peer-for-ever',
    what: "only the device counts the wait for a peer's update, and starts again with each run",
    breaks: NOBODY_HOLDS_UP,
    file: 'packages/server/src/group/peer-patience.ts',
    find: 'allowance.spentMs >= PATIENCE_MS',
    put: 'false',
  },
  {
    name: 'server-gives-up-a-peer-silently',
    what: "the server runs an update without a peer's update whose rows it has used, and tells nobody",
    breaks: FOLLOWS_ACROSS,
    file: atServer,
    find: "isEarly ||= one.ofPeer === 'used';",
    put: '',
  },
];

const bugsWithFiles: readonly ListedBug[] = [
  {
    name: 'circle-is-never-broken',
    what: 'imported updates that wait for each other in a circle wait for ever',
    breaks: 'everything settles once the faults are over',
    faults: {
      sharing: { ...PLAIN, fileEveryMs: 300 }, turmoilMs: 8_000, restore: { backupAtMs: 1_000, restoreAfterMs: 5_000, deaf: 0.8 },
      programs: { ...OFFLINE.faults?.programs, files: { everyMs: 300, bundles: 0, people: 1 } },
    },
    file: `${order}/send-order.ts`,
    find: 'const CIRCLE_MS = 10_000;',
    put: 'const CIRCLE_MS = Infinity;',
  },
];

export const AUTHOR_ORDER_BUGS: readonly PlantedBug[] = [
  ...inScene(OFFLINE, bugs), ...inScene({ ...OFFLINE, servers: 3, partitions: 4 }, bugsBetweenGroups),
  ...inScene({ ...OFFLINE, programs: 3, files: 1 }, bugsWithFiles),
  ...inScene({ ...MESH_ACROSS, servers: 1, browsers: 0 }, bugsAmongPeers),
  ...inScene({ ...ABSENT_PEER, servers: 1 }, bugsWithAbsentPeer),
];
