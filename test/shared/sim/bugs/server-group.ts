/**
 * Planted bugs that show in a group of three servers: in their log, their disks, the links between
 * them, and the states that they compute.
 */
import type { Scene } from '../swarm.js';
import { inScene, type ListedBug, type PlantedBug } from './planted-bug.js';

const server = 'packages/server/src';

/** Nodes lose their disks, or single bits of their logs change. */
const LOST_DISKS: Scene['faults'] = { servers: { loseEveryMs: 700, commandEveryMs: 0, spares: 0 } };
const ERASURES: Scene['faults'] = { servers: { eraseEveryMs: 700 }, programs: { offlineEveryMs: 2_000 } };

const bugs: readonly ListedBug[] = [
  {
    name: 'votes-leave-before-the-disk',
    what: 'messages that must wait for the disk are sent while the disk is still writing',
    breaks: 'a slot has one value for ever',
    faults: { servers: { powerLoss: 1, crashEveryMs: 500, crashMany: 0.6, crashInSync: 0.05 } },
    file: `${server}/log/member-run.ts`,
    find: 'this.#options.wal.flushed(this.#onFlushed);',
    put: 'this.#options.wal.flushed(() => undefined);\n    this.#flushed();',
  },
  {
    name: 'damage-taken-for-a-torn-tail',
    what: 'a log that is damaged in the middle goes on from the last record before the damage',
    breaks: 'a server notices damage of its log',
    faults: LOST_DISKS,
    file: `${server}/log/wal/scan.ts`,
    find: 'return { links, last, offset, isDamaged: proves(segment, offset, last) };',
    put: 'return { links, last, offset, isDamaged: false };',
  },
  {
    name: 'marks-prove-nothing',
    what: 'damaged records at the end of the log count as half-written, although the log itself says that they were on disk',
    breaks: 'a server notices damage of its log',
    faults: { servers: { ...LOST_DISKS?.servers, stopEveryMs: 1_000 } },
    file: `${server}/log/wal/scan.ts`,
    find: 'if (link !== undefined && (last === undefined || link.durable >= missing)) return true;',
    put: `const isProof = link !== undefined && (last === undefined || link.durable >= missing);
    if (isProof && link.kind === 'record') return true;`,
  },
  {
    name: 'lost-log-taken-for-a-new-one',
    what: 'a server that lost its log goes on under its old id',
    breaks: 'a server notices damage of its log',
    faults: LOST_DISKS,
    file: `${server}/engine/embedded/system/cluster-host.ts`,
    find: 'return this.#isNoted({ kind: \'forgetful\', id, cluster });',
    put: `void [id, cluster];
    const former = this.#parts.notes.read();
    return former?.kind !== 'member' || this.#isNoted({ ...former, isLogged: false });`,
  },
  {
    name: 'ledger-left-behind',
    what: 'a state that one server sends to another does not say which updates are settled',
    breaks: 'all replicas are equal in the end',
    faults: LOST_DISKS,
    file: `${server}/store/records/store-keys.ts`,
    find: 'if (kind !== KIND.meta) return kind <= KIND.transaction;',
    put: 'if (kind !== KIND.meta) return kind <= KIND.transaction && kind !== KIND.ledger;',
  },
  {
    name: 'deletion-forgotten',
    what: 'the server accepts updates that were written to a space before it was deleted',
    breaks: 'no row of a deleted space comes back',
    faults: ERASURES,
    file: `${server}/store/records/store-writes.ts`,
    find: 'deleted: this.#before?.deleted,',
    put: 'deleted: undefined,',
  },
  {
    name: 'deletion-skips-no-commit',
    what: 'a replica with the rows of a deleted space receives only the next commit, and so keeps these rows',
    breaks: 'an entry is chosen in one slot',
    faults: ERASURES,
    file: `${server}/space/store/erasure.ts`,
    find: "before.csn + (what === 'space' ? 2 : 1)",
    put: 'before.csn + 1',
  },
  {
    name: 'older-server-leads-on',
    what: 'a server that went back to an older version of the app executes updates on rows of the newer version',
    breaks: "the committed view of … is the server's order",
    faults: {
      turmoilMs: 6_000, mutateEveryMs: 100,
      app: { upgradeAtMs: 1_500, serverAtMs: 1_500, newer: 0.5, changed: 0.6, restarts: 1 },
      // Each restart upgrades a server, so other faults would soon leave no older one.
      servers: {
        commandEveryMs: 0, spares: 0, crashEveryMs: 0, crashInSync: 0, stopEveryMs: 0, failEveryMs: 0,
        loseEveryMs: 0, eraseEveryMs: 0, cutEveryMs: 0, pauseEveryMs: 0, stallEveryMs: 0,
        downMs: 20, store: { meanMs: 1, slow: 0, tears: false },
      },
    },
    file: `${server}/space/running/migrate.ts`,
    find: 'formOf(tables).version > app.version;',
    put: 'formOf(tables).version > app.version + 1;',
  },
];

export const SERVER_GROUP_BUGS: readonly PlantedBug[] =
  inScene({ servers: 3, browsers: 0 }, bugs);
