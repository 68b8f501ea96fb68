/** Planted bugs that show when the spaces are spread over partitions. */
import type { PartitionSwarm, Scene } from '../swarm.js';
import { inScene, type ListedBug, type PlantedBug } from './planted-bug.js';

const server = 'packages/server/src';

type Faults = NonNullable<Scene['faults']>;
type ServerFaults = NonNullable<Faults['servers']>;

/** Nodes lose their disks, or single bits of their logs change. */
const LOST_DISKS: Faults = { servers: { loseEveryMs: 700, commandEveryMs: 0, spares: 0 } };
/** The log has small files, and servers often start anew and read it. */
const SMALL_FILES: Faults = {
  segmentBytes: 16 * 1_024, mutateEveryMs: 100, titleChars: 0,
  servers: { crashEveryMs: 700, crashMany: 0.2, downMs: 20 },
};

const FAST_DISK = { meanMs: 0.1, slow: 0, tears: false };
const STEADY: PartitionSwarm = {
  count: 4, together: [], sinceMs: 0, calmMs: 1_500, unusedMs: 5_000, cutPassedEveryMs: 0, lateEveryMs: 0,
  fullEveryMs: 0, tokenMs: 0, handOverEveryMs: 0, leaveBehindEveryMs: 0, moveEveryMs: 0, awayMs: 0,
};
/**
 * Servers with these faults and no others, apart from those of their disks and networks. Then most
 * seeds show a bug that needs one kind of fault.
 */
export const only = (
  partitions: Partial<PartitionSwarm>, servers: ServerFaults = {},
): ServerFaults => ({
  spares: 0, crashEveryMs: 0, crashInSync: 0, pauseEveryMs: 0, stallEveryMs: 0, cutEveryMs: 0,
  failEveryMs: 0, loseEveryMs: 0, commandEveryMs: 0, stopEveryMs: 0, eraseEveryMs: 0, wallJumpEveryMs: 0,
  driftPpm: 0, ...servers, partitions: { ...STEADY, ...partitions },
});

const SOUND_NETWORK = {
  meanMs: 1, loss: 0, duplication: 0, reordering: 0, cutEveryMs: 0, carriedChars: 0, holes: 0,
};
/** Clients and their network without faults, so that they use each short chance to see a bug. */
export const soundClients = (programs: NonNullable<Faults['programs']>): Faults => ({
  app: {}, burst: 1, titleChars: 0, network: SOUND_NETWORK,
  programs: {
    crashEveryMs: 0, powerLoss: 0, partitionEveryMs: 0, offlineEveryMs: 0,
    store: { fullEveryMs: 0, broken: 0, deletedEveryMs: 0, evicted: 0 }, ...programs,
  },
});

/** Groups rest as soon as nobody writes. In the end, a server is away for longer than a rest. */
const RESTING: Faults = {
  turmoilMs: 4_000, mutateEveryMs: 800, servers: only({ unusedMs: 100, awayMs: 10_000 }),
};
/** The partitions change their nodes again and again. */
const MOVING: Faults = {
  mutateEveryMs: 100, servers: { partitions: { ...STEADY, moveEveryMs: 300 } },
};
/** When the logs are long, the partitions change their nodes, and it takes long to copy states. */
const SLOW_COPIES: Faults = {
  turmoilMs: 5_500, mutateEveryMs: 25, burst: 1, titleChars: 0, programs: { count: 2 },
  servers: only({ count: 2, calmMs: 3_500, moveEveryMs: 100 }, {
    count: 4, store: { meanMs: 100, slow: 0, tears: false },
    paxos: { keptSlotsMax: 4, windowSlotsMax: 1_024 },
  }),
};
/** Nodes lose their disks, and the new disks lose parts of the states that others send. */
const FETCHED_STATES: Faults = {
  turmoilMs: 5_000, mutateEveryMs: 100, servers: only({}, { loseEveryMs: 500, lostWrites: 0.5 }),
};
/**
 * A group rests, and chooses another leader without telling the former one. The bug shows only if
 * the next write goes to the new leader, since it would wake the former one. So writes are rare,
 * elections are quick, and all reads and writes are in one space. Clients often connect anew,
 * because a router keeps its old connections to a silent leader until the link to it ends.
 */
const LEFT_BEHIND: Faults = {
  spaces: ['team'], turmoilMs: 20_000, mutateEveryMs: 2_000,
  ...soundClients({ count: 5, readEveryMs: 200 }), network: { ...SOUND_NETWORK, cutEveryMs: 500 },
  servers: only({ count: 1, unusedMs: 1, leaveBehindEveryMs: 3_000 }, {
    checkEveryMs: 60_000, disk: FAST_DISK, store: FAST_DISK,
    links: { meanMs: 0.2, slow: 0, loss: 0, duplication: 0, cutEveryMs: 0 },
    paxos: { leaseReads: true, leaseMs: 150, electionCutMs: 150, electionMs: 150 },
  }),
};
/**
 * A leader is cut off, and does not notice it for long. Some clients still reach only this server,
 * while others write to the new leader.
 */
const CUT_OFF: Faults = {
  turmoilMs: 12_000, mutateEveryMs: 200, ...soundClients({ count: 4, readEveryMs: 100 }),
  servers: only({ leaveBehindEveryMs: 4_000 }, {
    links: { meanMs: 0.2, slow: 0, loss: 0, duplication: 0, cutEveryMs: 0 },
    paxos: { leaseReads: false, electionMs: 300, quorumLostMs: 3_000 },
  }),
};
/**
 * The disks of the servers are slow. So a space often waits for its commit of an update that
 * another group has committed. An author who has not opened this space is told of the update
 * already, and others read the space meanwhile.
 */
const LATE_COMMITS: Faults = {
  turmoilMs: 3_000, mutateEveryMs: 100, ...soundClients({ count: 3, readEveryMs: 20 }),
  money: { gifts: 1, appends: 0, swapEveryMs: 0, countEveryMs: 0, few: 1 },
  servers: only({ calmMs: 0 }, {
    links: { meanMs: 0.5, slow: 0, loss: 0, duplication: 0, cutEveryMs: 0 },
    disk: { meanMs: 20, slow: 0, tears: false }, paxos: { leaseReads: true },
  }),
};
/** An operator deletes spaces, or their history. */
const ERASING: Faults = {
  turmoilMs: 4_000, mutateEveryMs: 100, servers: only({}, { eraseEveryMs: 700 }),
};
/** Clients stay connected for longer than a server waits for an acknowledgement. */
const LONG: Faults = { turmoilMs: 4_000, servers: only({ awayMs: 40_000 }) };
/** The links between servers are often full when a leader or a client leaves. */
const FULL_LINKS: Faults = {
  turmoilMs: 4_000, mutateEveryMs: 100,
  servers: only({ fullEveryMs: 100, handOverEveryMs: 200, awayMs: 20_000 }),
};
/** Clients stay connected for longer than their tokens are valid. */
const SHORT_TOKENS: Faults = {
  turmoilMs: 4_000, servers: only({ tokenMs: 2_000, awayMs: 25_000 }),
};

const bugs: readonly ListedBug[] = [
  {
    name: 'trim-of-one-group',
    what: 'the shared log deletes records that one group no longer needs, although another group does',
    breaks: 'a server keeps the votes of all its groups',
    faults: SMALL_FILES,
    file: `${server}/log/wal/log-share.ts`,
    find: '    this.#keepFrom = index;\n    this.#share.trimmed();',
    put: '    this.#wal.trim(index);',
  },
  {
    name: 'records-of-another-group',
    what: 'the shared log looks at a part of the number when it decides which group gets a record',
    breaks: 'a server keeps the votes of all its groups',
    faults: SMALL_FILES,
    file: `${server}/log/wal/log-share.ts`,
    find: 'this.#viewOf(this.#options.groupOf(record.payload)).found(record);',
    put: 'this.#viewOf(this.#options.groupOf(record.payload) & 1).found(record);',
  },
  {
    name: 'begun-with-present-members',
    what: 'a member of a group begins with itself in the list of members, and not with the first list',
    breaks: 'a group has one list of members at a time',
    faults: LOST_DISKS,
    file: `${server}/engine/embedded/groups/groups.ts`,
    find: 'configuration: first, epoch: undefined },',
    put: `configuration: {
          ...first, voters: first.voters.map((one) => (self.startsWith(\`\${one.name}.\`) ? { ...one, id: self } : one)),
        }, epoch: undefined },`,
  },
  {
    name: 'rests-without-a-leader',
    what: 'the members of a resting group go on resting when the node of their leader is lost',
    breaks: 'a group goes on without a lost server',
    faults: RESTING,
    file: `${server}/log/paxos-log.ts`,
    find: '  #memberLinked(member: MemberId, isUp: boolean): void {\n    this.wake();',
    put: '  #memberLinked(member: MemberId, isUp: boolean): void {',
  },
  {
    name: 'read-by-a-resting-leader',
    what: 'a leader that rests answers reads by its old lease',
    breaks: 'reads and updates are linearizable',
    faults: LEFT_BEHIND,
    file: `${server}/log/paxos-log.ts`,
    find: '    this.wake();\n    if (this.#parts.clock.hasSlept?.() === true)',
    put: '    if (this.#isResting) return done(this.#run.member.chosenSlot);\n    if (this.#parts.clock.hasSlept?.() === true)',
  },
  {
    name: 'barrier-without-the-log',
    what: 'a server answers a linearizable read from its own state',
    breaks: 'reads and updates are linearizable',
    faults: CUT_OFF,
    file: `${server}/host/loop/group-host.ts`,
    find: 'barrier: (tag, byQuorum) => log.barrier((slot) =>',
    put: 'barrier: (tag, byQuorum) => ((done: (slot: number) => void) => clock.soon(() => done(0)))((slot) =>',
  },
  {
    name: 'read-during-a-hold',
    what: 'a read does not wait for the commit of an update that other groups have committed already',
    breaks: 'a read shows one moment',
    faults: LATE_COMMITS,
    file: `${server}/group/group-transactions.ts`,
    find: 'return this.#leader?.transactions.readWaitsFor(space);',
    put: 'return void space;',
  },
  {
    name: 'lost-leader-of-another-group',
    what: 'a router forgets all leaders of a client when one group loses its leader',
    breaks: 'acknowledgements arrive once the faults are over',
    file: `${server}/clients/router/routed-client.ts`,
    find: '    this.#forget(route);\n    route.retryMs =',
    put: '    for (const other of this.#routes.values()) this.#forget(other);\n    route.retryMs =',
  },
  {
    name: 'member-id-used-again',
    what: 'a server comes back to a group under its old id, although it has deleted its promises',
    breaks: 'everything settles once the faults are over',
    faults: MOVING,
    file: `${server}/cluster/placement/partition-map.ts`,
    find: 'joins[name] = (joins[name] ?? 0) + 1;',
    put: 'joins[name] = joins[name] ?? 0;',
  },
  {
    name: 'learner-promoted-too-early',
    what: 'a learner votes before it has the log',
    breaks: 'a new voter has the log',
    faults: SLOW_COPIES,
    file: `${server}/engine/embedded/groups/next-members.ts`,
    find: 'present.has(name) && isReady(id));',
    put: 'present.has(name));',
  },
  {
    name: 'state-not-checked',
    what: 'a state from another server is used, although a part of it is missing',
    breaks: 'entries continue where the stored space ends',
    faults: FETCHED_STATES,
    file: `${server}/drivers/testing/memory-store.ts`,
    find: "      if (this.#records.digest(true) !== digest) throw badSnapshot('its digest does not match');\n",
    put: '',
  },
  {
    name: 'acks-for-the-last-leader',
    what: 'a router passes all acks of a client to the leader that has sent last',
    breaks: 'acknowledgements arrive once the faults are over',
    faults: LONG,
    file: `${server}/clients/router/forwarded-flow.ts`,
    find: '    if (last?.forwarded === forwarded) last.chars += chars;',
    put: `    if (last !== undefined) {
      last.chars += chars;
      last.forwarded = forwarded;
    }`,
  },
  {
    name: 'left-said-once',
    what: 'a router does not repeat that a client has left, if the link to the leader was full',
    breaks: 'both ends of a passed link end',
    faults: FULL_LINKS,
    file: `${server}/host/forwarding/forwarded-connections.ts`,
    find: 'else if (!this.#parts.send(node, encodeForwarded(frame))) this.#owed.set(node, [frame]);',
    put: 'else this.#parts.send(node, encodeForwarded(frame));',
  },
  {
    name: 'passed-link-outlives-its-token',
    what: 'a router passes frames on after the token of the client has expired',
    breaks: 'a link ends when its token expires',
    faults: SHORT_TOKENS,
    file: `${server}/clients/rights.ts`,
    find: 'expiresAtMs !== undefined && expiresAtMs <= now;',
    put: 'false;',
  },
  {
    name: 'removal-ignores-planned-moves',
    what: 'a node that is cut off is removed although a drain leaves it as one of two voters',
    breaks: 'everything settles once the faults are over',
    faults: {
      ...soundClients({ count: 1 }), turmoilMs: 4_000, mutateEveryMs: 2_000,
      servers: only({ count: 2, lateEveryMs: 500 }, { commandEveryMs: 150, cutEveryMs: 500 }),
    },
    file: `${server}/engine/embedded/placing.ts`,
    find: 'if (stuck.length === 0) return undefined;',
    put: 'if (stuck.length >= 0) return undefined;',
  },
  {
    name: 'deleted-data-in-the-log',
    what: 'the log keeps the commits of a deleted space',
    breaks: 'no file keeps deleted data',
    faults: ERASING,
    file: `${server}/engine/embedded/member/purging.ts`,
    find: 'if (error === undefined) purgeLog((failure) => this.#ended(slot, failure));',
    put: 'if (error === undefined) this.#ended(slot, undefined);',
  },
];

export const PARTITION_BUGS: readonly PlantedBug[] =
  inScene({ servers: 3, browsers: 0, partitions: 4 }, bugs);
