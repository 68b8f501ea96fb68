/**
 * Draws from the random seed how many servers and clients a run has, which faults they suffer, and
 * how bad these are. The result is called a *swarm*: some runs have a single kind of fault, others
 * have all at once (Groce et al., "Swarm testing", 2012).
 *
 * To add a new kind of fault, add a field here. Draw it with its own `fork` of the random numbers,
 * so that the other fields still get the same ones. Then plan the fault in the `begin` method of
 * the servers, programs or browsers that suffer it.
 */
import { paxosLimits, type PaxosLimits } from '../../../packages/server/src/paxos/data/limits.js';
import { drawBackends, drawGrowth, type BackendSwarm, type RoleName } from './backends/draw.js';
import { drawFeatures, hasFeature, withOneRule, type Feature } from './combined.js';
import {
  DATABASE_OUTAGES, drawDatabase, drawDisklessServers, drawLoss, slowedDown, type DatabaseSwarm,
} from './database.js';
import { AROUND, drawUploads, ONLY_UPLOADS, type FileSwarm } from './files/draw.js';
import { drawServerless, GROUP_MONEY, type Serverless } from './serverless/draw.js';
import { drawMoney, NO_MONEY, type Money } from './money.js';
import { drawMembers, SITE_SPACES, type Members } from './members.js';
import type { Disaster } from './recovery/draw.js';
import type { Ride } from './train/draw.js';
import { drawKeep, type KeepSwarm } from './keep/draw.js';
import { drawMesh, type Mesh } from './mesh.js';
import { drawOutage, type Outage } from './outage.js';
import { drawRegrouping, drawSpaces, SLOTS, type Regrouping } from './regrouping.js';
import { drawSharing, SHARED_MONEY, type Sharing, type SharingScene } from './sharing.js';
import type { DiskFaults } from './world/disk.js';
import type { NetworkFaults } from './world/network.js';
import type { NodeNetworkFaults } from './world/node-network.js';
import type { Random } from './world/random.js';

/** What the caller fixes for a run. The random seed decides everything else. */
export interface Scene extends SharingScene {
  /** How many rows a page has at most (clients/small-pages.ts). Default: the real bounds. */
  readonly pageRows?: number;
  /** 1: programs also call over HTTP (calls/). It adds to any other scene with servers. */
  readonly calls?: number;
  /** 1: the servers have no disks, and use the PostgreSQL engine (database.ts). */
  readonly postgres?: number;
  /** How many servers there are, 1 to 5. On a database there may be more. */
  readonly servers?: number;
  /** How many replicas in Node there are, each with a disk of its own. */
  readonly programs?: number;
  /** How many partitions the servers share among their Paxos groups or owners. 0: none. */
  readonly partitions?: number;
  /** How many browser profiles there are. */
  readonly browsers?: number;
  /** How many tabs a profile has open at once, at most. */
  readonly tabs?: number;
  /**
   * 0: commits have no timestamps. 1: those of several servers have. 2: in addition, the time
   * services lie, and some clusters refuse updates while they do not know the time.
   */
  readonly clocks?: number;
  /**
   * 1: the servers keep the past of all rows, if their commits have reliable times. 2: they also do
   * so in runs with a restore.
   */
  readonly history?: number;
  /** 1: the programs also sync with each other, without a server (mesh.ts). */
  readonly peers?: number;
  /** 1: users work across spaces that are not all open or allowed (sharing.ts). */
  readonly sharing?: number;
  /** 1: rights come from rows, and clients forget spaces and read across them (members.ts). */
  readonly members?: number;
  /** 1: several features are on together (combined.ts). The seed draws them, unless given. */
  readonly combined?: number;
  readonly features?: readonly Feature[];
  /** 1: groups are split and merged, and nodes are killed at each step (regrouping.ts). */
  readonly regrouping?: number;
  /** 1: backends hold locks and run jobs, on any engine (backends/). */
  readonly backends?: number;
  /** The only role of the backends. */
  readonly role?: RoleName;
  /** 1: programs and tabs use presence (clients/presences.ts), in a world that the seed picks. */
  readonly presence?: number;
  /**
   * 1: clients edit a text and watch tables (clients/typist.ts), in a world that the seed picks.
   */
  readonly text?: number;
  /** 1: the app has constraints (constraints/), in a world that the seed picks. */
  readonly constraints?: number;
  /** 1: users save whole rows (saves/), in one of the worlds of `constraints`. */
  readonly saves?: number;
  /** 1: programs and tabs also ask named queries (queries/). It adds to any other scene. */
  readonly queries?: number;
  /**
   * 1: programs sync with each other and take snapshots (checks/snapshot.ts). There are no tabs.
   */
  readonly snapshots?: number;
  /** 1: devices upload and read files, on any engine (files/). */
  readonly uploads?: number;
  /** 1: the server goes back to old or empty disks, and no other field counts (set-back/). */
  readonly setBack?: number;
  /** 1: releases of the app are shipped and taken back, and no other field counts (releases/). */
  readonly releases?: number;
  /** 1: the nodes keep updates while the majority is lost (keep/). */
  readonly keep?: number;
  /** If set, the run is a train ride with these values, and no other field counts (train/). */
  readonly train?: Partial<Ride>;
  /** The same for a lost day and its recovery (recovery/). */
  readonly recovery?: Partial<Disaster>;
  /** 1: there is no server, and a device is the primary (serverless/). */
  readonly serverless?: number;
  /**
   * 1: all programs and tabs make linearizable reads. Otherwise only the programs around several
   * servers do. It is the default if the seed draws everything.
   */
  readonly reads?: number;
  /** 0: no device asks for quiet links and compressed frames (world/lean-links.ts). */
  readonly lean?: number;
  /** 0: the run does not end with idle links, whose check takes a fifth of a cluster's run. */
  readonly idle?: number;
  /** The lasting fault at the end of a run with several servers (outage.ts). */
  readonly outage?: Outage | 'none';
  /** These faults replace those that the seed draws. */
  readonly faults?: SceneFaults;
}

type SceneFaults =
  Partial<Omit<Swarm, 'app' | 'servers' | 'programs' | 'browsers' | 'mesh' | 'sharing' | 'members' | 'regrouping' | 'backends' | 'uploads' | 'keep' | 'serverless' | 'outage' | 'database'>> & {
    /** Fields that are missing here get the values for an app that does not change. */
    readonly app?: Partial<AppChanges>;
    readonly servers?: Partial<Omit<ServerSwarm, 'paxos'>> & { readonly paxos?: Partial<PaxosLimits> };
    readonly programs?: Partial<ProgramSwarm>;
    readonly browsers?: Partial<BrowserSwarm>;
    readonly mesh?: Partial<Mesh>;
    readonly sharing?: Partial<Sharing>;
    readonly members?: Partial<Members>;
    readonly regrouping?: Partial<Regrouping>;
    readonly backends?: Partial<BackendSwarm>;
    readonly uploads?: Partial<FileSwarm>;
    readonly keep?: Partial<KeepSwarm>;
    readonly serverless?: Partial<Serverless>;
    readonly database?: Partial<DatabaseSwarm>;
  };

export interface Swarm {
  /** Probability that a server stops the code of a mutation, before or after it has run. */
  readonly stopsCode?: number;
  /** Probability that the code of an update takes longer than an election timeout. */
  readonly slowCode?: number;
  /** See `NodeLimits.migrationMsPerTurn`. With 0, each turn migrates one row. */
  readonly migrationMs?: number;
  /** See `NodeLimits.indexUnitsPerTurn`. */
  readonly indexUnits?: number;
  /** See `NodeLimits.keptMs`. */
  readonly keptMs?: number;
  /** See `NodeLimits.keptCharsInAllMax`. With this, a node also reads only two spaces at once. */
  readonly keptCharsInAll?: number;
  /** How many chars of commits the replicas keep (clients/log-trims.ts). Default: no limit. */
  readonly keptChars?: number;
  /** See `limits.gatherRunsMin`, which the short logs of a scene would hardly ever reach. */
  readonly gatherRunsMin?: number;
  /** See `PaxosLimits.loneTickMs`. */
  readonly loneTickMs?: number;
  readonly spaces: readonly string[];
  readonly rooms: readonly string[];
  readonly money: Money;
  /** How long the faults last, in virtual ms. */
  readonly turmoilMs: number;
  /** The mean time between two writes of a client, in ms. */
  readonly mutateEveryMs: number;
  /** How many mutations a client makes at once when it writes, at most. */
  readonly burst: number;
  /**
   * The least length of a booking's title. If it is not 0, titles are so long that links are often
   * cut in the middle of a page of bookings.
   */
  readonly titleChars: number;
  /** Faults of the network between clients and servers. */
  readonly network: NetworkFaults;
  /**
   * How many of the newest commits a server keeps. A client that lacks older ones gets all rows
   * instead.
   */
  readonly keptEntries: number;
  readonly segmentBytes: number;
  readonly app: AppChanges;
  /**
   * If set, the server is restored in this run from a backup that is older than its data, or the
   * database fails over to a standby that is behind.
   */
  readonly restore: Restore | undefined;
  readonly servers: ServerSwarm;
  readonly programs: ProgramSwarm;
  readonly browsers: BrowserSwarm;
  /** Undefined: programs sync only through servers. */
  readonly mesh: Mesh | undefined;
  /** Undefined: everybody has all rights, and programs always open the same spaces. */
  readonly sharing: Sharing | undefined;
  /** Undefined: all rights come from tokens. */
  readonly members: Members | undefined;
  /** Only a run of the world `combined` has them. */
  readonly features?: readonly Feature[];
  /** Missing: no kill is aimed at a regrouping. */
  readonly regrouping?: Regrouping;
  /** Missing: the run has no backends. */
  readonly backends?: BackendSwarm;
  readonly presence?: true;
  readonly text?: true;
  readonly queries?: true;
  readonly constraints?: true;
  readonly saves?: true;
  /** Missing: the app has no files. */
  readonly uploads?: FileSwarm;
  readonly keep?: KeepSwarm;
  readonly calls?: true;
  /** Missing: the run has servers from its start. */
  readonly serverless?: Serverless;
  readonly outage: Outage | undefined;
  /** Undefined: the servers use the embedded engine. */
  readonly database: DatabaseSwarm | undefined;
}

/**
 * Faults of the servers. Names that end in `EveryMs` give the mean time between two faults of a
 * kind in ms, and 0 means that this kind does not occur.
 */
export interface ServerSwarm {
  readonly count: number;
  /** How many further nodes there are that an operator may add to the group. */
  readonly spares: number;
  /** Undefined: the servers keep all spaces in one group. */
  readonly partitions: PartitionSwarm | undefined;
  readonly disk: DiskFaults;
  /**
   * The disk with the state of the server. It may be so slow that the state is far behind the log.
   */
  readonly store: DiskFaults;
  /**
   * Probability that a disk loses a part of a state that comes from another server, although it has
   * reported no error.
   */
  readonly lostWrites: number;
  /** Faults of the network between servers. */
  readonly links: NodeNetworkFaults;
  /** How much too fast or too slow the clocks of the servers may run, in parts per million. */
  readonly driftPpm: number;
  /** True if the commits of the servers have timestamps. */
  readonly hasClocks: boolean;
  /** How often the servers compare their clocks, in ms. Default: 60. */
  readonly askTimeEveryMs?: number;
  /** How long the servers keep the past of rows, in ms. 0: not at all. */
  readonly historyMs: number;
  /** True if the servers refuse updates while they do not know the time (`--strict-time`). */
  readonly isStrict: boolean;
  /** True if the time services of the servers say anything. Otherwise there are none. */
  readonly doesChronyLie: boolean;
  readonly paxos: PaxosLimits;
  /** The time after which the nodes of a group compare their states again. */
  readonly checkEveryMs: number;
  readonly crashEveryMs: number;
  /** Probability that a crash hits several nodes at once. */
  readonly crashMany: number;
  /** Probability that the server crashes while it syncs its log to the disk, for each sync. */
  readonly crashInSync: number;
  /** Probability that a crash is a power failure. */
  readonly powerLoss: number;
  /** The mean time until a crashed node is back. */
  readonly downMs: number;
  readonly pauseEveryMs: number;
  readonly stallEveryMs: number;
  readonly cutEveryMs: number;
  /** How often a disk stops accepting writes. It accepts them again after the next crash. */
  readonly failEveryMs: number;
  /** How often a node loses its disk, or one bit of its log changes while the node is down. */
  readonly loseEveryMs: number;
  /** How often an operator adds or removes a node, or moves the leadership. */
  readonly commandEveryMs: number;
  /** How often an operator stops and starts a node. */
  readonly stopEveryMs: number;
  readonly wallJumpEveryMs: number;
  /** How often an operator deletes a space, or its history. */
  readonly eraseEveryMs: number;
}

/** The partitions of the servers, and the faults that only partitions have. */
export interface PartitionSwarm {
  /** How many partitions there are. A power of two. */
  readonly count: number;
  /** Spaces that stay in group 0. */
  readonly together: readonly string[];
  /**
   * Until this time, the servers run without partitions, and keep all spaces in one group. Then an
   * operator starts them with partitions, one after the other. 0: they have partitions from the
   * start.
   */
  readonly sinceMs: number;
  /** How long the servers are spared from faults at the start, so that they make the partitions. */
  readonly calmMs: number;
  /** If nobody has used a group for this long, its members rest: they stop their heartbeats. */
  readonly unusedMs: number;
  /** How often the links that carry clients' frames between servers break, but no others. */
  readonly cutPassedEveryMs: number;
  /** How often the links between servers have no room for further frames for a moment. */
  readonly fullEveryMs: number;
  /** How long a client's token is valid. 0: it never expires. */
  readonly tokenMs: number;
  /** How often a server hears nothing of group 0 for a while, so that it has an old map. */
  readonly lateEveryMs: number;
  /**
   * How often a server is cut off without noticing it, while the others wake their resting groups
   * and choose new leaders.
   */
  readonly leaveBehindEveryMs: number;
  /** How often a single group changes its leader. */
  readonly handOverEveryMs: number;
  /** How often a partition gets other nodes. */
  readonly moveEveryMs: number;
  /**
   * When the other faults have ended, one server stays down for this long. The groups must go on
   * without it. 0: all servers are there.
   */
  readonly awayMs: number;
}

/**
 * Faults of the replicas in Node. Names that end in `EveryMs` give the mean time between two faults
 * of a kind in ms, and 0 means that this kind does not occur.
 */
export interface ProgramSwarm {
  readonly count: number;
  readonly disk: DiskFaults;
  readonly store: StoreFaults;
  readonly crashEveryMs: number;
  /** Probability that a crash is a power failure, which also takes back completed transactions. */
  readonly powerLoss: number;
  /**
   * True if the data directory of one program is copied, and a second program runs on the copy.
   * Then the power never fails in this run. Otherwise each program could send the same update
   * under a new id of its own, and the server would apply it twice (docs/reference/failures.md).
   */
  readonly isCopied: boolean;
  readonly files: Files;
  readonly runs: Runs;
  /** How often the program loses its network for a while. */
  readonly partitionEveryMs: number;
  /** How often the user chooses to work offline. */
  readonly offlineEveryMs: number;
  /** By how much the clock of a program may differ from the real time. */
  readonly skewMs: number;
  /** How often the program makes a linearizable read. */
  readonly readEveryMs: number;
}

/**
 * Faults of browser profiles and their tabs. Names that end in `EveryMs` give the mean time between
 * two faults of a kind in ms, and 0 means that this kind does not occur.
 */
export interface BrowserSwarm {
  readonly count: number;
  readonly tabsMax: number;
  readonly disk: DiskFaults;
  readonly store: StoreFaults;
  readonly crashEveryMs: number;
  readonly openEveryMs: number;
  readonly closeEveryMs: number;
  /** If true, the tabs also meet the faults of clients/phone.ts. */
  readonly isPhone?: boolean;
  readonly freezeEveryMs: number;
  /** The mean time that a tab stays frozen. */
  readonly frozenMs: number;
  /** How often the whole browser ends. */
  readonly quitEveryMs: number;
  /**
   * How often the user follows a link to another page. The user may come back with the back button.
   */
  readonly leaveEveryMs: number;
  /** The mean time until the user comes back. */
  readonly awayMs: number;
  readonly offlineEveryMs: number;
  /** Probability that the pages of a profile do not use `tabs()`. */
  readonly alone: number;
  /** Probability that all other tabs undo the last update at the moment when one tab freezes. */
  readonly undos: number;
  /** Probability that the user retries a rejected conflict after writing, in one tab or in all. */
  readonly retries: number;
  /** How often one of the tabs of a profile makes a linearizable read. */
  readonly readEveryMs: number;
}

/** Faults of the store in which a replica saves its data. */
export interface StoreFaults {
  /** Mean time between two periods in which the store is full, in ms. 0: never. */
  readonly fullEveryMs: number;
  /** Probability that a write reports an error. The write may have happened all the same. */
  readonly broken: number;
  /** Mean time between deletions of the open store, in ms. 0: never. */
  readonly deletedEveryMs: number;
  /**
   * Probability that a crash is followed by the loss of the whole store. In a browser, also the
   * probability that a store which has survived is damaged.
   */
  readonly evicted: number;
}

/**
 * Programs that run only once: each opens a new replica, writes a little, and ends. Most of these
 * replicas do not connect again before the end of the simulation.
 */
export interface Runs {
  /** Mean time between two runs, in ms. 0: never. */
  readonly everyMs: number;
  /** How many replicas of its own user, and how many of others, the server tells a client about. */
  readonly activeMax: number;
}

/** Files that people carry from one replica to another. */
export interface Files {
  /** Mean time between two uses of a file, in ms. 0: never. */
  readonly everyMs: number;
  /**
   * Probability that a file is a bundle, which shows the rows of a space. The other files have
   * unsynced updates.
   */
  readonly bundles: number;
  /**
   * How many people use the programs. A file of unsynced updates is read only by programs of the
   * same person.
   */
  readonly people: number;
}

/** When the server is backed up, and when it is restored from this backup. */
export interface Restore {
  readonly backupAtMs: number;
  /** The time from the backup to the restore. */
  readonly restoreAfterMs: number;
  /** Probability that a client hears nothing from shortly before the backup until the restore. */
  readonly deaf: number;
}

/** How the app changes while people use it. */
export interface AppChanges {
  /**
   * Probability that a mutation depends on other updates. The probability that a user undoes an
   * update is half of this.
   */
  readonly pins: number;
  /** When version 2 is published, in virtual ms. Infinity: never. */
  readonly upgradeAtMs: number;
  /**
   * Probability that a client runs version 2 if it starts after `upgradeAtMs`. A client may go back
   * to version 1.
   */
  readonly newer: number;
  /** Servers that start after this time run version 2. */
  readonly serverAtMs: number;
  /**
   * Probability, in addition to the usual one, that a client calls `add`, whose arguments differ in
   * version 2.
   */
  readonly changed: number;
  /** How often each client restarts after version 2 is published. */
  readonly restarts: number;
}

const STEADY_APP: AppChanges = {
  pins: 0, upgradeAtMs: Infinity, newer: 0, serverAtMs: Infinity, changed: 0, restarts: 0,
};

const NO_RUNS: Runs = { everyMs: 0, activeMax: 1_000 };
const NO_FILES: Files = { everyMs: 0, bundles: 0, people: Infinity };

/**
 * If the clocks of the servers may run wrong by more than this, in parts per million, leaders do
 * not answer reads by their lease alone.
 */
export const TRUSTED_PPM = 1_000;
const STORE_LAG_MS = 500;
/** Without faults, the servers have made their partitions after this time. */
const CALM_MS = 1_500;
const MEMBERS_TURMOIL_MS = [5_000, 10_000] as const;
const REGROUPING_MS = [1_500, 3_000] as const;
const COMBINED_MS = [5_000, 9_000] as const;
const BACKENDS_MS = [5_000, 9_000] as const;
const SERVERLESS_MS = [12_000, 25_000] as const;
const DIVIDED_AT_MS = 1_200;
/** The fields that say how often a fault happens, and how many of them a regrouping run keeps. */
const RATE = /EveryMs$|^(crashInSync|loss|reordering|holes)$/;
const FAULT_KEPT = 0.2;
const DATABASE_TURMOIL_MS = [8_000, 20_000] as const;

/** Presence meets tabs, peers, rights, routers, regroupings and a database. */
const PRESENCE_SCENES: readonly Scene[] = [
  { servers: 1, programs: 1, browsers: 2 },
  { servers: 1, programs: 3, browsers: 1, peers: 1 },
  { servers: 1, programs: 2, browsers: 1, sharing: 1 },
  { servers: 1, programs: 3, browsers: 0, members: 1 },
  { servers: 3, programs: 2, browsers: 0, partitions: 2 },
  { regrouping: 1 },
  { postgres: 1, programs: 2, browsers: 0, peers: 0 },
];

/** A replica and its copy would be one tab to the others. */
function drawWithPresence(random: Random, scene: Scene): Swarm {
  const around = scene.servers === undefined && scene.postgres === undefined
    ? random.fork('around presence').pick(PRESENCE_SCENES) : {};
  const all = drawSwarm(random, { ...around, outage: 'none', ...scene, presence: 0 });
  return { ...all, presence: true, programs: { ...all.programs, isCopied: false, runs: NO_RUNS } };
}

/** Text meets copies, tabs, peers, rights, restores, erasures, migrations and all servers. */
const TEXT_SCENES: readonly Scene[] = [
  { servers: 1, programs: 3, browsers: 0 },
  { servers: 1, programs: 1, browsers: 2 },
  { servers: 1, programs: 3, browsers: 1, peers: 1 },
  { servers: 1, programs: 3, browsers: 0, members: 1 },
  { servers: 1, combined: 1, features: ['restore', 'migration', 'closed spaces'] },
  { servers: 1, combined: 1, features: ['erasure', 'several spaces', 'rights from rows'] },
  { serverless: 1 },
  { servers: 1, programs: 3, combined: 1, peers: 1, features: ['restore', 'erasure', 'several spaces'] },
  { servers: 3, programs: 3, browsers: 0, partitions: 0, peers: 1 },
  { servers: 3, programs: 2, browsers: 0, partitions: 2 },
  { postgres: 1, programs: 2, browsers: 0, peers: 0 },
];

function drawWithText(random: Random, scene: Scene): Swarm {
  const isGiven = scene.servers !== undefined || scene.postgres !== undefined;
  const around = isGiven ? {} : random.fork('around text').pick(TEXT_SCENES);
  const all = drawSwarm(random, { ...around, outage: 'none', ...scene, text: 0 });
  return { ...all, text: true, burst: Math.min(all.burst, 3), segmentBytes: Math.max(all.segmentBytes, 256 * 1_024) };
}

/** Constraints meet several spaces, tabs, peers, partitions and a database. */
const CONSTRAINT_SCENES: readonly Scene[] = [
  { servers: 1, programs: 3, browsers: 0, sharing: 1 },
  { servers: 1, programs: 1, browsers: 1 },
  { servers: 1, programs: 3, browsers: 0, peers: 1, sharing: 1 },
  { servers: 3, programs: 3, browsers: 0, partitions: 4 },
  { servers: 3, programs: 3, browsers: 0, partitions: 2, peers: 1 },
  { postgres: 1, programs: 2, browsers: 0, peers: 0 },
];

/**
 * It draws until the run has an upgrade, because version 2 adds a constraint, and gifts, without
 * which the devices lack the code for several spaces.
 */
function drawWithConstraints(random: Random, scene: Scene): Swarm {
  const around = scene.servers === undefined ? random.fork('around constraints').pick(CONSTRAINT_SCENES) : {};
  for (let attempt = 0; ; attempt++) {
    const all = drawSwarm(random.fork(`attempt ${attempt}`), { ...around, outage: 'none', ...scene, constraints: 0 });
    if (all.app.upgradeAtMs < Infinity && all.money.gifts > 0) return { ...all, constraints: true };
  }
}

export function drawSwarm(random: Random, scene: Scene = {}): Swarm {
  if (scene.queries === 1) return { ...drawSwarm(random, { ...scene, queries: 0 }), queries: true };
  if (scene.constraints === 1) return drawWithConstraints(random, scene);
  if (scene.saves === 1) {
    const { constraints: _, ...all } = drawWithConstraints(random, { ...scene, saves: 0 });
    return { ...all, saves: true };
  }
  if (scene.text === 1) return drawWithText(random, scene);
  if (scene.calls === 1) return { ...drawSwarm(random, { ...scene, calls: 0 }), calls: true };
  if (scene.presence === 1) return drawWithPresence(random, scene);
  if (scene.snapshots === 1) {
    const faults = { ...scene.faults, mesh: { ...scene.faults?.mesh, snapshotEveryMs: 400 } };
    const programs = random.fork('snapshots').int(3, 6);
    return drawSwarm(random, { servers: 1, programs, ...scene, browsers: 0, peers: 1, snapshots: 0, faults });
  }
  const draw = scene.combined === 1 ? drawCombined
    : scene.uploads === 1 ? drawWithUploads : scene.keep === 1 ? drawWithKeep
    : scene.serverless === 1 ? drawWithoutServer
    : scene.members === 1 ? drawWithMembers : scene.regrouping === 1 ? drawWithRegrouping
    : scene.backends === 1 ? drawWithBackends : drawAll;
  const bare = draw(random, scene);
  const all = scene.backends === 1 ? plusBackends(bare, random, scene) : bare;
  const drawn = withReads(all.database === undefined ? all : slowedDown(all), random, scene);
  const { app, servers, programs, browsers, mesh, sharing, members, database, regrouping, backends, uploads, keep, serverless, ...others } = scene.faults ?? {};
  return {
    ...drawn, ...others,
    ...(drawn.regrouping && { regrouping: { ...drawn.regrouping, ...regrouping } }),
    ...(drawn.backends && { backends: { ...drawn.backends, ...backends } }),
    ...(drawn.keep && { keep: { ...drawn.keep, ...keep } }),
    ...(drawn.uploads && { uploads: { ...drawn.uploads, ...uploads } }),
    ...(drawn.serverless && { serverless: { ...drawn.serverless, ...serverless } }),
    app: app === undefined ? drawn.app : { ...STEADY_APP, ...app },
    servers: { ...drawn.servers, ...servers, paxos: { ...drawn.servers.paxos, ...servers?.paxos } },
    programs: { ...drawn.programs, ...programs },
    browsers: { ...drawn.browsers, ...browsers },
    mesh: drawn.mesh && { ...drawn.mesh, ...mesh },
    sharing: drawn.sharing && { ...drawn.sharing, ...sharing },
    members: drawn.members && { ...drawn.members, ...members },
    database: drawn.database && { ...drawn.database, ...database },
  };
}

/** Reads change the timing of a run, and planted bugs are bound to the seeds of their scenes. */
function withReads(swarm: Swarm, random: Random, scene: Scene): Swarm {
  const { reads = Number(Object.keys(scene).length === 0) } = scene;
  if (reads === 0) return swarm;
  const { programs, browsers } = swarm;
  const readEveryMs = random.fork('reads').pick([700, 2_000]) * Math.max(1, programs.count / 4);
  return {
    ...swarm,
    programs: { ...programs, readEveryMs: programs.readEveryMs || readEveryMs },
    browsers: { ...browsers, readEveryMs },
  };
}

/**
 * The features make the faults here, so most of the usual ones are left out. The checks can restore
 * only a single server.
 */
function drawCombined(random: Random, scene: Scene): Swarm {
  const dice = random.fork('around features');
  const features = withOneRule(scene.features ?? drawFeatures(random.fork('features')));
  const has = (feature: Feature): boolean => features.includes(feature);
  const isAlone = has('restore') || scene.servers === 1;
  const place = isAlone ? 'alone' : dice.pick(['alone', 'alone', 'partitions', 'database'] as const);
  const turmoilMs = scene.faults?.turmoilMs ?? dice.int(...COMBINED_MS) * (place === 'database' ? 2 : 1);
  const mayBrowse = place === 'alone' && !(has('restore') && has('migration'));
  const browserDice = has('erasure') ? random.fork('tabs with erasure') : dice;
  const all = drawAll(random, {
    ...AROUND[place], programs: dice.int(2, 4), browsers: mayBrowse ? browserDice.maybe(0.3, 1) : 0,
    peers: 0, history: 0, outage: 'none', sharing: 1, files: 0,
    closing: Number(has('closed spaces')), erasure: Number(has('erasure')),
    ...(has('rights from rows') && { rights: 0 }), ...scene,
    faults: { database: { isSynchronous: true }, ...scene.faults, turmoilMs },
  });
  const few = keepingFew(dice, 0.4);
  const { servers, programs, sharing, browsers } = all;
  const restore = has('restore') ? drawRestore(random.fork('restore'), turmoilMs) : undefined;
  const steady = { ...STEADY_APP, pins: all.app.pins };
  const run = { turmoilMs, isGroup: place !== 'alone', hasBrowsers: browsers.count > 0, isRestored: has('restore') };
  const spaces = has('rights from rows') ? SITE_SPACES : all.spaces;
  const roles = (['jobs', 'feed'] as const).filter(has);
  return {
    ...all, features, restore, spaces,
    app: has('migration') ? drawUpgrade(random.fork('upgrade'), steady, run) : steady,
    members: has('rights from rows') ? { ...drawMembers(random.fork('members')), changeEveryMs: dice.pick([400, 1_500]) } : undefined,
    ...(has('files') && { uploads: { ...drawUploads(random.fork('uploads')), ...ONLY_UPLOADS, place, devices: 2, actEveryMs: 400 } }),
    ...(roles.length > 0 && {
      backends: { ...drawBackends(random.fork('backends')), ...drawGrowth(dice, turmoilMs, spaces), count: 2, roles },
    }),
    money: has('several spaces') ? SHARED_MONEY : NO_MONEY,
    sharing: sharing && {
      ...sharing, ...(!has('several spaces') && { posts: 0 }), ...(!has('closed spaces') && { unopened: 0 }),
    },
    mutateEveryMs: dice.pick([300, 700]), burst: dice.pick([1, 1, 3]), titleChars: 0,
    segmentBytes: Math.max(all.segmentBytes, 128 * 1_024),
    network: { ...few(all.network), meanMs: dice.pick([1, 10, 40]), carriedChars: 0 },
    programs: { ...programs, store: few(programs.store), isCopied: false, runs: NO_RUNS },
    browsers: drawBrowsers(random.fork('browsers'), { ...browsers, restore }),
    servers: {
      ...few(servers), eraseEveryMs: servers.eraseEveryMs, checkEveryMs: 60_000, askTimeEveryMs: 130,
      paxos: place === 'alone' ? servers.paxos : { ...servers.paxos, tickMs: 80, heartbeatMs: 80, holdMs: 1_000 },
      partitions: servers.partitions && { ...few(servers.partitions), awayMs: 0 },
    },
  };
}

/**
 * Rights from rows alone, with any servers and with peers. The checks need one device for each
 * replica, so none is copied, and no peer lies.
 */
function drawWithMembers(random: Random, scene: Scene): Swarm {
  const all = drawAll(random, {
    sharing: 1, closing: 1, ...scene, rights: 0, erasure: 0, files: 0,
    faults: {
      turmoilMs: random.fork('turmoil').int(...MEMBERS_TURMOIL_MS), ...scene.faults,
      database: { ...scene.faults?.database, isSynchronous: true },
    },
  });
  const { app, programs, browsers, mesh } = all;
  const least = browsers.count > 0 ? 1 : 2;
  return {
    ...all, members: drawMembers(random.fork('members')), spaces: SITE_SPACES, restore: undefined,
    app: { ...STEADY_APP, pins: app.pins },
    // Four spaces with their transactions cost enough without many updates at once.
    burst: Math.min(all.burst, 3),
    // A segment must hold an update over all spaces.
    segmentBytes: Math.max(all.segmentBytes, 32 * 1_024),
    programs: { ...programs, count: Math.max(programs.count, least), isCopied: false },
    mesh: mesh && { ...mesh, liars: 0 },
  };
}

/**
 * Thousands of these runs must be cheap, so they have few clients and one version of the app. And
 * each keeps only a few of the usual faults. With all of them, no regrouping would get anywhere
 * before the faults are over.
 */
function drawWithRegrouping(random: Random, scene: Scene): Swarm {
  const regrouping = { ...drawRegrouping(random.fork('regrouping')), ...scene.faults?.regrouping };
  const { change, secondAfterMs } = regrouping;
  const dice = random.fork('around regrouping');
  const hasOrder = change !== 'divide' || secondAfterMs !== undefined;
  const hasOutage = hasOrder && (scene.outage ?? (dice.chance(0.1) ? 'node' : 'none')) !== 'none';
  const [sinceMs, calmMs] = change === 'divide' ? [DIVIDED_AT_MS, DIVIDED_AT_MS + CALM_MS] : [0, CALM_MS];
  const turmoilMs = calmMs + (secondAfterMs ?? 0) + (hasOutage ? 500 : dice.int(...REGROUPING_MS));
  const count = change === 'drain' ? 4 : 3;
  const all = drawAll(random, {
    programs: 2, browsers: 0, clocks: dice.int(0, 2), history: 1, ...scene,
    servers: count, partitions: SLOTS, faults: { turmoilMs, ...scene.faults },
  });
  const { servers, programs, network } = all;
  const eraseEveryMs = dice.maybe(0.2, 700);
  const money = eraseEveryMs > 0 ? NO_MONEY : drawMoney(dice.fork('gifts'), true);
  const few = keepingFew(dice, FAULT_KEPT);
  return {
    ...all, regrouping, titleChars: 0,
    money: { ...money, swapEveryMs: 3 * money.swapEveryMs, countEveryMs: 2 * money.countEveryMs },
    spaces: drawSpaces(dice.fork('spaces')),
    outage: hasOutage ? 'node' : undefined,
    app: { ...STEADY_APP, pins: all.app.pins },
    mutateEveryMs: 600, burst: 1,
    segmentBytes: (SLOTS + 4) * 4 * 1_024,
    network: { ...few(network), meanMs: dice.pick([1, 10]), carriedChars: 0 },
    programs: { ...few(programs), store: few(programs.store), readEveryMs: 1_500 },
    servers: {
      ...few(servers), eraseEveryMs, commandEveryMs: 0, checkEveryMs: servers.checkEveryMs,
      spares: change === 'join' || secondAfterMs !== undefined ? 4 - count : 0,
      downMs: dice.pick([20, 20, 200, 1_000]),
      links: few(servers.links),
      store: { ...servers.store, meanMs: Math.min(servers.store.meanMs, 40) },
      // Idle ticks, heartbeats and questions about the time would cost more than all the rest.
      askTimeEveryMs: 130,
      paxos: { ...servers.paxos, tickMs: 80, heartbeatMs: 80, holdMs: 1_000 },
      historyMs: servers.hasClocks ? dice.pick([0, 3_000, 3_600_000, 3_600_000]) : 0,
      partitions: {
        ...few(drawPartitions(dice.fork('groups'), SLOTS)), sinceMs, calmMs, unusedMs: dice.pick([100, 100, 600]),
        // The operator's commands decide where the groups are.
        together: [], moveEveryMs: 0, awayMs: 0, tokenMs: 0,
      },
    },
  };
}

/** Turns off each fault of an object, except with the probability `kept`. */
const keepingFew = (dice: Random, kept: number) => <T extends object>(faults: T): T => ({
  ...faults,
  ...Object.fromEntries(Object.keys(faults)
    .filter((name) => RATE.test(name) && !dice.chance(kept)).map((name) => [name, 0])),
});

/**
 * The seed picks a single server, a cluster with partitions or a database. A lease needs a server
 * that answers now and then, so about half of the usual faults are left out. Two programs move
 * money, and the servers keep the past if they can.
 */
function drawWithBackends(random: Random, scene: Scene): Swarm {
  const dice = random.fork('around backends');
  const engine = dice.pick(['alone', 'alone', 'cluster', 'database']);
  const postgres = scene.postgres ?? Number(scene.servers === undefined && engine === 'database');
  const servers = scene.servers ?? (postgres === 1 ? dice.int(1, 4) : engine === 'cluster' ? 3 : 1);
  const turmoilMs = postgres === 1 ? dice.int(...DATABASE_TURMOIL_MS) : dice.int(...BACKENDS_MS);
  const all = drawAll(random, {
    programs: 2, browsers: 0, peers: 0, sharing: 0, clocks: 1, history: 1, outage: 'none',
    partitions: servers > 1 || postgres === 1 ? 4 : 0, ...scene, postgres, servers,
    faults: { turmoilMs, ...scene.faults },
  });
  const few = keepingFew(dice, 0.5);
  const { partitions, paxos } = all.servers;
  return {
    ...all,
    app: { ...STEADY_APP, pins: all.app.pins },
    mutateEveryMs: 600, burst: 1, titleChars: 0,
    segmentBytes: Math.max(all.segmentBytes, 32 * 1_024),
    network: { ...few(all.network), carriedChars: 0 },
    programs: { ...all.programs, isCopied: false, runs: NO_RUNS, files: NO_FILES },
    servers: {
      ...few(all.servers), checkEveryMs: all.servers.checkEveryMs, partitions: partitions && few(partitions),
      askTimeEveryMs: 130, paxos: { ...paxos, tickMs: 80, heartbeatMs: 80, holdMs: 1_000 },
    },
  };
}

/** Backends can also join a run of another kind, such as one with regroupings. */
function plusBackends(swarm: Swarm, random: Random, scene: Scene): Swarm {
  const role = scene.role && { roles: [scene.role] };
  const drawn = { ...drawBackends(random.fork('backends')), ...role };
  const isSlow = drawn.roles.join() === 'feed' && random.fork('listing').chance(0.15);
  // The quiet scenes of planted bugs give their own backends.
  const backends = { ...drawn, ...scene.faults?.backends ?? (isSlow && { listingMs: 5_000 }) };
  const { servers, money } = swarm;
  if (!backends.roles.includes('reports')) return { ...swarm, backends };
  // Reports need the past, and clocks that do not drift apart for good.
  const historyMs = servers.historyMs || 3_600_000;
  const driftPpm = Math.min(servers.driftPpm, 1_000);
  // In a run that was drawn without them, the programs cannot tell which past they must see.
  const countEveryMs = servers.hasClocks && servers.historyMs > 0 ? money.countEveryMs : 0;
  return {
    ...swarm, backends, money: { ...money, countEveryMs },
    // The checks of timestamps know only one log of a server.
    restore: swarm.database && swarm.restore,
    servers: {
      ...servers, hasClocks: true, historyMs, driftPpm,
      wallJumpEveryMs: servers.hasClocks ? servers.wallJumpEveryMs : 0,
    },
  };
}

/** With all faults of the servers at once, hardly any upload would end. So half are left out. */
function drawWithUploads(random: Random, scene: Scene): Swarm {
  const dice = random.fork('around uploads');
  const uploads = { ...drawUploads(random.fork('uploads')), ...scene.faults?.uploads };
  const { place } = uploads;
  const turmoilMs = dice.int(5_000, 8_000) * (place === 'alone' || place === 'database' ? 2 : 1);
  const all = (place === 'regrouping' ? drawWithRegrouping : drawAll)(random, {
    programs: 1, browsers: 0, clocks: 0, outage: 'none', ...AROUND[place], ...scene,
    faults: { turmoilMs, database: { isSynchronous: true }, ...scene.faults },
  });
  const few = keepingFew(dice, place === 'regrouping' ? 1 : 0.5);
  const { partitions, paxos, count } = all.servers;
  const isRestored = all.restore !== undefined;
  return {
    ...all, uploads, spaces: all.spaces.slice(0, 2), money: NO_MONEY,
    app: { ...STEADY_APP, pins: all.app.pins },
    mutateEveryMs: 1_500, burst: 1, titleChars: 0,
    segmentBytes: Math.max(all.segmentBytes, 64 * 1_024),
    network: { ...few(all.network), meanMs: dice.pick([1, 10]), carriedChars: 0 },
    programs: { ...all.programs, isCopied: false, runs: NO_RUNS, files: NO_FILES, readEveryMs: 0 },
    servers: {
      ...few(all.servers), checkEveryMs: 60_000,
      eraseEveryMs: isRestored ? 0 : dice.maybe(0.15, 3_000),
      historyMs: place === 'alone' && !isRestored ? dice.maybe(0.3, 3_000) : 0,
      paxos: count === 1 ? paxos : { ...paxos, tickMs: 80, heartbeatMs: 80, holdMs: 1_000 },
      partitions: partitions && {
        ...few(partitions), awayMs: 0, moveEveryMs: place === 'partitions' ? dice.pick([300, 1_000]) : 0,
      },
    },
  };
}

/** The scene at the end needs all nodes, one version of the app, and spaces that are not erased. */
function drawWithKeep(random: Random, scene: Scene): Swarm {
  const dice = random.fork('around keep');
  const keep = drawKeep(random.fork('keep'), scene.servers);
  const all = drawAll(random, {
    programs: 2, browsers: dice.maybe(0.25, 1), partitions: keep.servers === 3 ? dice.maybe(0.4, 2) : 0,
    peers: 1, outage: 'none', ...scene, servers: keep.servers, faults: { turmoilMs: 9_000, ...scene.faults },
  });
  const few = keepingFew(dice, 0.4);
  const { partitions, paxos } = all.servers;
  return {
    ...all, keep, spaces: all.spaces.slice(0, all.money.gifts > 0 ? undefined : 2),
    app: { ...STEADY_APP, pins: all.app.pins },
    mutateEveryMs: 900, burst: 1, titleChars: 0,
    network: { ...few(all.network), meanMs: dice.pick([1, 10]), carriedChars: 0 },
    mesh: all.mesh && { ...all.mesh, aloneEveryMs: 0, aloneFromMs: Infinity, meetEveryMs: 3_000, isGathering: false },
    servers: {
      ...few(all.servers), checkEveryMs: 60_000, eraseEveryMs: 0, commandEveryMs: 0, spares: 0,
      paxos: { ...paxos, tickMs: 80, heartbeatMs: 80, holdMs: 1_000 },
      partitions: partitions && { ...few(partitions), awayMs: 0, moveEveryMs: 0 },
    },
  };
}

/**
 * The devices are a mesh of programs and browsers, with their usual faults. The server runs only
 * if the group moves there at the end.
 */
function drawWithoutServer(random: Random, scene: Scene): Swarm {
  const dice = random.fork('around serverless');
  const turmoilMs = dice.int(...SERVERLESS_MS);
  const browsers = scene.browsers ?? dice.pick([0, 0, 1, 2]);
  const all = drawAll(random, {
    programs: dice.int(3, 6) - browsers, sharing: 0, ...scene, browsers, servers: 1, peers: 1,
    faults: { turmoilMs, ...scene.faults },
  });
  const few = keepingFew(dice, 0.7);
  // A member that lacks a space can pass on only a part of an update over several spaces.
  const hasGifts = scene.faults?.money === undefined && dice.fork('gifts').chance(0.5);
  const upgrade = dice.fork('upgrade');
  return {
    ...all, ...(hasGifts && { spaces: ['team', 'other'] }), serverless: drawServerless(random.fork('serverless')),
    // To a device, each new view is a server that was restored. People decide when that happens.
    restore: { backupAtMs: Infinity, restoreAfterMs: 0, deaf: 0 },
    outage: scene.outage !== 'none' && (scene.outage !== undefined || dice.chance(0.4)) ? 'node' : undefined,
    // Each device gets the new version of the app at its next start.
    app: {
      ...STEADY_APP, pins: all.app.pins,
      ...(upgrade.chance(0.3) && { upgradeAtMs: upgrade.int(0, Math.floor(turmoilMs * 0.6)), serverAtMs: 0, newer: 1, restarts: 1 }),
    },
    money: hasGifts ? GROUP_MONEY : { ...all.money, swapEveryMs: 0, countEveryMs: 0, few: 0 },
    mutateEveryMs: 1_000, burst: Math.min(all.burst, 3), titleChars: 0,
    network: { ...all.network, carriedChars: 0 },
    servers: { ...all.servers, crashInSync: 0 },
    programs: {
      ...few(all.programs), isCopied: false, files: NO_FILES,
      runs: { ...NO_RUNS, activeMax: dice.fork('active').pick([1, NO_RUNS.activeMax]) },
    },
    browsers: {
      ...all.browsers, store: { ...all.browsers.store, deletedEveryMs: 0, evicted: 0 },
    },
    mesh: all.mesh && {
      ...all.mesh, aloneEveryMs: 0, aloneFromMs: Infinity, hasNewcomer: false, revoked: undefined,
      isGathering: false, meetEveryMs: dice.pick([700, 2_000]), liars: dice.maybe(0.5, 1),
    },
  };
}

function drawAll(random: Random, scene: Scene): Swarm {
  const counts = drawCounts(random.fork('counts'), scene);
  const database = scene.postgres === 1
    ? { ...drawDatabase(random.fork('database'), counts.partitions), ...scene.faults?.database } : undefined;
  const isGroup = counts.servers > 1 || database !== undefined;
  const hasBrowsers = counts.browsers > 0;
  // How long the faults last. This is drawn first, because nothing may be planned for a later time.
  const partitions = counts.partitions === 0 || database !== undefined
    ? undefined : drawPartitions(random.fork('groups'), counts.partitions);
  const isSpread = counts.partitions > 0;
  const range = database === undefined ? turmoilRange(isGroup, hasBrowsers) : DATABASE_TURMOIL_MS;
  const turmoilMs = scene.faults?.turmoilMs ??
    random.fork('turmoil').int(...range) + (partitions?.calmMs ?? 0);
  const isCopied = !isGroup && counts.programs > 0 && random.fork('copy').chance(0.2);
  const burst = random.fork('burst').pick(database ? [1, 1, 1, 3] : isGroup ? [1, 3] : [1, 3, 12]);
  const titleChars = random.fork('titles').chance(database ? 0.05 : 0.15) ? 12_000 : 0;
  const sharing = counts.sharing > 0 ? drawSharing(random.fork('sharing'), scene) : undefined;
  const isLossy = database?.isSynchronous === false;
  const eraseEveryMs = (hasBrowsers && scene.erasure !== 1) || isLossy ? 0 : sharing?.eraseEveryMs;
  // Restore only a server that is alone, and only if no replica was copied. After a restore, a
  // replica and its copy would both give up their common id. And a backup undoes a deletion.
  const mayRestore = !isGroup && !isCopied && (eraseEveryMs ?? 0) === 0;
  const restore = isLossy ? drawLoss(random.fork('restore'), turmoilMs)
    : mayRestore ? maybeRestore(random.fork('restore'), turmoilMs) : undefined;
  const app = drawApp(random.fork('app'), { turmoilMs, isGroup, hasBrowsers, isRestored: restore !== undefined });
  const often = random.fork('often').pick(isGroup ? [100, 300, 800] : [150, 500, 1_000]);
  const servers = {
    ...drawServers(random.fork('servers'), counts.servers, hasBrowsers),
    ...(database && drawDisklessServers(random.fork('diskless'))),
    ...(eraseEveryMs !== undefined && { eraseEveryMs }),
  };
  const programs = drawPrograms(random.fork('programs'), { count: counts.programs, turmoilMs, isCopied, isGroup, app, sharing });
  const hasOthers = sharing !== undefined || !random.fork('spaces').chance(0.7);
  // If an operator deletes a space, its money is gone, and the sum changes. So there is no money in
  // such runs.
  const drawn = (hasOthers || isSpread) && servers.eraseEveryMs === 0
    ? drawMoney(random.fork('gifts'), !isCopied && programs.files.everyMs === 0) : NO_MONEY;
  const money = scene.faults?.money ?? (sharing === undefined ? drawn : SHARED_MONEY);
  const hasThird = sharing !== undefined || (money.gifts > 0 && random.fork('third space').chance(0.5));
  const hasClocks = isGroup && counts.clocks > 0;
  // Without timestamps, a clock that is set back changes the times of commits.
  const hasTimes = (restore === undefined || counts.history === 2) && (hasClocks || (!isGroup && servers.wallJumpEveryMs === 0));
  const historyMs = counts.history > 0 && hasTimes && money.gifts > 0
    ? random.fork('past').pick([3_000, 3_600_000]) : 0;
  // Peers show different rows if they have different versions of the app, different open spaces, or
  // updates from files, which do not travel.
  const mayGather = app.upgradeAtMs === Infinity && money.gifts === 0 && programs.files.everyMs === 0;
  const mesh = counts.peers > 0 ? drawMesh(random.fork('mesh'), { programs: counts.programs, turmoilMs, mayGather }) : undefined;
  const network = drawNetwork(random.fork('network'), titleChars);
  const isStrict = counts.clocks === 2 && random.fork('strict time').chance(0.5);
  // With `--strict-time`, a majority may have to wait for a third clock. And the short tokens end a
  // connection before its router has given up waiting for a leader.
  const owesService = !isStrict && !partitions?.tokenMs;
  const outage = scene.outage ??
    drawOutage(random.fork('outage'), mesh !== undefined, database && DATABASE_OUTAGES);
  return {
    mesh, sharing, database, members: undefined,
    outage: isGroup && owesService && outage !== 'none' ? outage : undefined,
    servers: {
      ...servers, partitions, hasClocks, historyMs, isStrict,
      doesChronyLie: counts.clocks === 2,
    },
    programs, money,
    spaces: isSpread ? SPREAD_SPACES : ['team', ...(hasOthers ? ['other'] : []), ...(hasThird ? ['third'] : [])],
    rooms: ['blue', 'red', 'green'].slice(0, random.fork('rooms').int(1, 4)),
    turmoilMs, burst, titleChars, restore, app,
    // In a large mesh each program writes more rarely, because all others check its signatures.
    mutateEveryMs: (isGroup ? often : often * (burst + 1) / 2) * Math.max(1, mesh ? counts.programs / 4 : 1),
    // Certificates are sent only once. They rely on the order of frames, which a WebSocket keeps.
    network: mesh === undefined ? network : { ...network, loss: 0, reordering: 0 },
    keptEntries: Math.min(random.fork('kept').pick([4, 20, 1_000]), titleChars > 0 ? 20 : Infinity),
    segmentBytes: Math.max(
      random.fork('segments').pick([8, 32, 256]) * 1_024, 20 * titleChars,
      mesh && counts.programs >= MANY_PEERS ? 64 * 1_024 : 0,
      // A segment must hold the map of the partitions, and an update over all spaces.
      partitions === undefined ? 0 : (partitions.count + (money.gifts > 0 ? SPREAD_SPACES.length : 0)) * 4 * 1_024,
    ),
    browsers: drawBrowsers(random.fork('browsers'), { count: counts.browsers, tabsMax: counts.tabs, restore }),
  };
}

type Counts = Required<Omit<Scene, 'constraints' | 'saves' | 'setBack' | 'releases' | 'lean' | 'train' | 'recovery' | 'idle' | 'pageRows' | 'queries' | 'faults' | 'calls' | 'outage' | 'postgres' | 'presence' | 'snapshots' | 'members' | 'combined' | 'features' | 'regrouping' | 'backends' | 'role' | 'uploads' | 'keep' | 'serverless' | 'text' | 'reads' | keyof SharingScene>>;

function drawCounts(random: Random, { faults: _, outage = 'none', postgres, ...fixed }: Scene): Counts {
  const scene = postgres === 1 ? { ...drawDatabaseCounts(random.fork('database')), ...fixed } : fixed;
  const clients = random.fork('clients').pick(['programs', 'programs', 'browsers', 'browsers', 'both'] as const);
  const servers = scene.servers ??
    random.fork('servers').pick(outage === 'none' ? [1, 1, 1, 2, 3, 3, 3, 4, 5] : [2, 3, 3, 3, 4, 5]);
  const isFree = Object.keys(scene).length === 0;
  const peers = scene.peers ?? Number(isFree && clients !== 'browsers' && random.fork('peers').chance(0.25));
  const programs = peers > 0
    // A large mesh around a cluster costs as much as twenty other runs.
    ? Math.min(random.fork('programs').pick([3, 3, 4, 4, 5, 6, 8, 12, 20]), servers > 1 ? 4 : Infinity)
    : random.fork('programs').int(1, 5);
  const drawn = {
    servers, peers,
    partitions: servers === 1 ? 0 : random.fork('partitions').pick([0, 0, 0, 2, 4]),
    programs: clients === 'browsers' && peers === 0 ? 0 : programs,
    browsers: clients === 'programs' ? 0 : random.fork('browsers').int(1, 3),
    tabs: 3,
    // Planted bugs are bound to their seeds, so a run with a scene must not change.
    clocks: isFree ? random.fork('clocks').int(0, 2) : 0,
    history: isFree ? random.fork('history').int(0, 2) : 0,
    sharing: Number(isFree && random.fork('sharing').chance(0.1)),
  };
  const counts = { ...drawn, ...scene };
  // Make sure that there is a client that writes.
  return counts.programs + counts.browsers > 0 ? counts : { ...counts, programs: scene.programs ?? 2, browsers: scene.browsers ?? 1 };
}

/** Browsers and peers cost much time and add little to the engine's work, so they are rare. */
const drawDatabaseCounts = (random: Random): Partial<Counts> => ({
  servers: random.pick([1, 2, 2, 3, 3, 4]), partitions: random.pick([2, 4, 8, 16]), clocks: 1,
  programs: random.pick([2, 2, 3]), browsers: random.maybe(0.05, 1), history: random.int(0, 2),
  peers: random.maybe(0.04, 1), sharing: random.maybe(0.1, 1),
});

/**
 * How long the faults may last, in virtual ms. It is shorter for a group of servers, because that
 * takes more computing time for each virtual second. It is longer for browsers, because tabs need
 * time to open and close.
 */
function turmoilRange(isGroup: boolean, hasBrowsers: boolean): readonly [from: number, to: number] {
  if (isGroup) return hasBrowsers ? [4_000, 12_000] : [2_500, 7_000];
  return hasBrowsers ? [8_000, 30_000] : [4_000, 20_000];
}

const drawDisk = (random: Random): DiskFaults => ({
  meanMs: random.pick([0.1, 1, 5, 20]), slow: random.maybe(0.3, 0.02), tears: random.chance(0.7),
});

function drawNetwork(random: Random, titleChars: number): NetworkFaults {
  return {
    meanMs: random.pick([1, 10, 80]),
    loss: random.maybe(0.3, 0.005, 0.05),
    duplication: random.maybe(0.3, 0.01, 0.1),
    reordering: random.maybe(0.3, 0.01, 0.1),
    cutEveryMs: random.maybe(0.5, 500, 3_000),
    carriedChars: 6 * titleChars,
    holes: random.maybe(0.3, 0.2),
  };
}

const maybeRestore = (random: Random, turmoilMs: number): Restore | undefined =>
  (random.chance(0.45) ? drawRestore(random, turmoilMs) : undefined);

function drawRestore(random: Random, turmoilMs: number): Restore {
  const backupAtMs = random.int(0, Math.floor(turmoilMs / 2));
  // The server is restored either soon after the backup or late. If it is soon, clients have not
  // yet received everything that the backup has.
  const gapMs = random.pick([200, 2_000, turmoilMs - backupAtMs]);
  return { backupAtMs, restoreAfterMs: random.int(0, gapMs), deaf: random.pick([0, 0.5, 0.8]) };
}

interface AppRun {
  readonly turmoilMs: number;
  readonly isGroup: boolean;
  readonly hasBrowsers: boolean;
  readonly isRestored: boolean;
}

function drawApp(random: Random, run: AppRun): AppChanges {
  const steady = { ...STEADY_APP, pins: random.maybe(0.5, 0.4) };
  // A run with tabs and a restored server has enough faults without an upgrade of the app.
  const isSteady = random.chance(0.55) || (run.hasBrowsers && run.isRestored);
  return isSteady ? steady : drawUpgrade(random, steady, run);
}

function drawUpgrade(
  random: Random, steady: AppChanges, { turmoilMs, isGroup, hasBrowsers, isRestored }: AppRun,
): AppChanges {
  const upgradeAtMs = random.int(0, Math.floor(turmoilMs * 0.6));
  const newer = random.pick([0.5, 0.9, 1]);
  const app = { ...steady, upgradeAtMs, newer, serverAtMs: upgradeAtMs, restarts: 1 };
  if (isRestored || isGroup) return app;
  const serverAtMs = random.chance(0.8) ? random.int(upgradeAtMs, turmoilMs) : upgradeAtMs;
  return { ...app, newer: Math.min(newer, 0.9), serverAtMs, changed: 0.5, restarts: hasBrowsers ? 3 : 6 };
}

function drawServers(
  random: Random, count: number, hasBrowsers: boolean,
): Omit<ServerSwarm, 'partitions' | 'hasClocks' | 'historyMs' | 'isStrict' | 'doesChronyLie'> {
  const isGroup = count > 1;
  const disk = { ...drawDisk(random), ...(isGroup && { meanMs: random.pick([0.1, 1, 4]) }) };
  const driftPpm = random.pick([0, 200, TRUSTED_PPM, 50_000]);
  const common = {
    count, disk, driftPpm,
    paxos: drawLimits(random, driftPpm <= TRUSTED_PPM),
    links: {
      meanMs: random.pick([0.2, 1, 8]), slow: random.maybe(0.3, 0.002, 0.02),
      loss: 0, duplication: 0, cutEveryMs: random.maybe(0.3, 1_000, 5_000),
    },
    lostWrites: isGroup ? random.fork('lost writes').maybe(0.3, 0.1) : 0,
    crashInSync: random.maybe(0.4, 0.01, 0.1),
    powerLoss: random.pick([0, 0.5, 1]),
    pauseEveryMs: random.maybe(0.3, 1_000, 4_000),
    stallEveryMs: random.maybe(0.3, 500, 2_000),
    stopEveryMs: random.maybe(0.2, 1_500),
    wallJumpEveryMs: random.maybe(0.2, 1_000),
  };
  if (!isGroup) {
    return {
      ...common, spares: 0, store: disk, powerLoss: 1, checkEveryMs: 60_000,
      crashEveryMs: random.maybe(0.6, 1_000, 5_000), crashMany: 0, downMs: 500,
      cutEveryMs: 0, failEveryMs: 0, loseEveryMs: 0, commandEveryMs: 0, eraseEveryMs: 0,
    };
  }
  const commandEveryMs = random.maybe(0.35, 400, 1_500);
  return {
    ...common,
    crashInSync: common.crashInSync / 10,
    spares: commandEveryMs === 0 ? 0 : 1,
    store: random.chance(0.3) ? { ...disk, meanMs: STORE_LAG_MS, slow: 0 } : disk,
    checkEveryMs: random.pick([300, 1_000, 60_000]),
    crashEveryMs: random.maybe(0.6, 700, 3_000),
    crashMany: random.maybe(0.5, 0.2, 0.6),
    downMs: random.pick([20, 200, 600]),
    cutEveryMs: random.maybe(0.6, 700, 2_500),
    failEveryMs: random.maybe(0.2, 2_500),
    loseEveryMs: random.maybe(0.4, 700, 1_500),
    commandEveryMs,
    // Tabs meet erasure only if the scene asks for it, as that of `combined` does.
    eraseEveryMs: hasBrowsers ? 0 : random.pick([0, 0, 700, 3_000]),
  };
}

/** These spaces lie in as many partitions as possible, whether there are 2, 4 or 8. */
const SPREAD_SPACES = ['team', 'fourth', 'rooms', 'third'];

function drawPartitions(random: Random, count: number): PartitionSwarm {
  const sinceMs = random.fork('since').pick([0, 0, 1_000, 2_000]);
  return {
  count, sinceMs,
  together: random.pick([[], ['third'], ['th*']]),
  calmMs: sinceMs + random.pick([0, CALM_MS, CALM_MS]),
  unusedMs: random.pick([100, 600, 5_000]),
  cutPassedEveryMs: random.maybe(0.4, 500, 2_000),
  lateEveryMs: random.maybe(0.4, 500, 2_000),
  handOverEveryMs: random.maybe(0.4, 300, 1_000),
  moveEveryMs: random.maybe(0.5, 300, 1_000),
  fullEveryMs: random.fork('full').maybe(0.3, 300, 1_000),
  tokenMs: random.fork('tokens').maybe(0.3, 2_000),
  leaveBehindEveryMs: random.fork('left behind').maybe(0.3, 1_500),
  awayMs: random.fork('away').maybe(0.3, 10_000),
  };
}

/** Draws limits for Paxos that are so small that they are often reached. */
function drawLimits(random: Random, isClockTrusted: boolean): PaxosLimits {
  return {
    ...paxosLimits,
    leaseReads: isClockTrusted && random.chance(0.7),
    driftPpm: TRUSTED_PPM,
    windowSlotsMax: random.pick([8, 1_024]),
    partBytesMax: random.pick([2_048, paxosLimits.partBytesMax]),
    keptSlotsMax: random.pick([4, 30, 100_000]),
  };
}

interface ProgramRun {
  readonly count: number;
  readonly turmoilMs: number;
  readonly isCopied: boolean;
  readonly isGroup: boolean;
  readonly app: AppChanges;
  readonly sharing: Sharing | undefined;
}

function drawPrograms(random: Random, { count, turmoilMs, isCopied, isGroup, app, sharing }: ProgramRun): ProgramSwarm {
  // A run in which the app is upgraded has enough faults without files.
  const drawn = app.upgradeAtMs < Infinity ? NO_FILES : drawFiles(random.fork('files'), isGroup, sharing);
  // Each program may send every update of a file again. So many programs use files more rarely.
  const files = count <= 5 ? drawn : { ...drawn, everyMs: drawn.everyMs * count };
  // Programs that run only once are new replicas each time, so the server soon names only some
  // replicas to its clients. A client that reads another replica's bundle then learns only at its
  // next connection that these updates are committed, and the checks do not wait for that.
  const mayRun = !isCopied && !isGroup && files.everyMs === 0;
  return {
    count, isCopied, files,
    runs: mayRun ? drawRuns(random.fork('runs'), turmoilMs) : NO_RUNS,
    disk: drawDisk(random),
    store: {
      fullEveryMs: isCopied ? 0 : random.maybe(0.2, 4_000),
      broken: random.maybe(0.2, 0.1),
      deletedEveryMs: random.maybe(0.2, 3_000),
      evicted: random.maybe(0.2, 0.3),
    },
    crashEveryMs: random.maybe(0.5, 2_000, 8_000),
    powerLoss: isCopied ? 0 : random.maybe(0.3, 0.5),
    partitionEveryMs: random.maybe(0.4, 6_000),
    offlineEveryMs: random.maybe(0.4, 6_000),
    skewMs: random.maybe(0.4, 1_000, 3_600_000),
    readEveryMs: isGroup ? random.pick([100, 400]) : 0,
  };
}

function drawRuns(random: Random, turmoilMs: number): Runs {
  if (!random.chance(0.3)) return NO_RUNS;
  return { everyMs: turmoilMs / random.int(4, 12), activeMax: random.int(1, 5) };
}

function drawFiles(random: Random, isGroup: boolean, sharing: Sharing | undefined): Files {
  if (sharing !== undefined) {
    const everyMs = sharing.fileEveryMs;
    return everyMs === 0 ? NO_FILES : { everyMs, bundles: 0, people: random.int(1, 3) };
  }
  if (isGroup || !random.chance(0.6)) return NO_FILES;
  return {
    everyMs: random.pick([200, 1_000]), bundles: random.pick([0, 0.3]), people: random.int(1, 3),
  };
}

interface BrowserRun {
  readonly count: number;
  readonly tabsMax: number;
  readonly restore: Restore | undefined;
}

function drawBrowsers(random: Random, { count, tabsMax, restore }: BrowserRun): BrowserSwarm {
  const freezeEveryMs = random.maybe(0.7, 2_000, 6_000);
  const leaveEveryMs = random.maybe(0.5, 1_000, 4_000);
  // Do not delete the store of open tabs in some runs. If a tab were frozen while it writes a new
  // store, the next tab would find an empty one. And if the server is restored, a profile that has
  // lost its store cannot say which updates the server has lost.
  const mayBeDeleted = freezeEveryMs === 0 && leaveEveryMs === 0 && restore === undefined;
  return {
    count, tabsMax, freezeEveryMs, leaveEveryMs, readEveryMs: 0,
    disk: drawDisk(random),
    store: {
      fullEveryMs: random.maybe(0.3, 4_000),
      broken: random.maybe(0.2, 0.1),
      deletedEveryMs: mayBeDeleted ? random.maybe(0.8, 6_000) : 0,
      evicted: restore === undefined ? random.maybe(0.8, 0.7) : 0,
    },
    crashEveryMs: random.maybe(0.6, 3_000, 10_000),
    openEveryMs: random.pick([1_000, 4_000]),
    closeEveryMs: random.maybe(0.5, 3_000, 10_000),
    frozenMs: random.pick([300, 4_000, 15_000]),
    quitEveryMs: random.maybe(0.6, 4_000, 8_000),
    awayMs: random.pick([100, 2_000, 10_000]),
    offlineEveryMs: random.maybe(0.4, 6_000),
    alone: random.pick([0, 0.5]),
    undos: random.pick([0, 0.5]),
    retries: random.fork('retries').pick([0, 0.5, 1]),
  };
}

// What the faults allow the checkers to expect

/** True if programs keep everything that they have saved. */
export const programsKeepAll = ({ programs: { powerLoss, store } }: Swarm): boolean =>
  powerLoss === 0 && store.evicted === 0 && store.deletedEveryMs === 0 && store.fullEveryMs === 0;

/** True if the network delivers all frames of an open link in their order, as a WebSocket does. */
export const keepsFrames = ({ network, programs, restore }: Swarm): boolean =>
  network.loss === 0 && network.reordering === 0 && network.holes === 0 &&
  programs.partitionEveryMs === 0 && restore === undefined;

/** True if a program knows the outcome of each of its updates. */
export const forgetsNothing = (swarm: Swarm): boolean =>
  !swarm.programs.isCopied && programsKeepAll(swarm) && (swarm.mesh?.liars ?? 0) === 0;

/**
 * True if every receipt must tell the outcome of its update, even if the server keeps only a short
 * log. The server keeps an outcome until the update's author has seen it. But a second replica may
 * have the same update, because it is a copy of the author or has read the update from a file. For
 * that replica, the outcome may be gone.
 */
export const learnsOutcomes = (swarm: Swarm): boolean =>
  forgetsNothing(swarm) && swarm.programs.files.everyMs === 0;

/**
 * True if a bundle may show updates that are lost. A replica has written them into the bundle, and
 * then the replica or a restored server has lost them.
 */
export const showsGone = (swarm: Swarm): boolean =>
  !programsKeepAll(swarm) || (swarm.restore !== undefined && swarm.programs.files.bundles > 0);

const MANY_PEERS = 8;

/**
 * The largest size of an entry in the server's log, in bytes. It is small, so that the few updates
 * of a run need many entries. But all commits of one update must fit into one entry.
 */
export function payloadBytesMaxOf(
  { titleChars, spaces, money: { gifts }, servers: { partitions }, uploads, backends, features, text, mesh, programs }: Swarm,
): number {
  // Renaming a workspace writes to the homes of its three users.
  const homes = hasFeature({ features: features ?? [] }, 'workspaces') ? 3 : 0;
  // An order also writes its job, in another space.
  const jobs = backends ? 1 : 0;
  const parts = homes + jobs + (gifts > 0 ? spaces.length - 1 : 0);
  // The whole map of the partitions is one commit, and so are the marks of all files.
  const filesBytes = 1_024 * (uploads?.contents ?? 0);
  // A commit of a lock may write a row for each ticket.
  const ticketsBytes = backends && features ? 12 * 1_024 : 0;
  // An edit may write a row for each character that it deletes, and a restore may write all rows.
  const textBytes = text ? 192 * 1_024 : 0;
  // A commit names each peer whose updates it has seen or overtaken.
  const peersBytes = mesh && programs.count >= MANY_PEERS ? 24 * 1_024 : 0;
  // An update that comes from a file, or again after a takeover, also records which peers have used
  // its rows. With the parts of an update of several spaces, a few peers can fill an entry.
  const usersOfRowsBytes = mesh && gifts > 0 ? 12 * 1_024 : 0;
  return 3 * 1_024 * (2 + parts + (partitions?.count ?? 0)) + 8 * titleChars + filesBytes +
    ticketsBytes + textBytes + peersBytes + usersOfRowsBytes;
}

/**
 * How many characters of commits a server keeps. With long titles, this is little. An update that
 * moves a booking is short, but its commit has the whole row with the long title. So the server
 * deletes commits from its log long before the authors have heard of them.
 */
export const keptCharsMaxOf = ({ titleChars }: Swarm): number =>
  (titleChars > 0 ? 3 * titleChars : Infinity);

/** How many of the newest commits the server always keeps, however long they are. */
export const surelyKept = ({ titleChars, keptEntries, keptMs, keptCharsInAll }: Swarm): number => {
  if (keptCharsInAll !== undefined) return 0;
  return keptMs === undefined ? (titleChars > 0 ? 2 : keptEntries) : 1;
};
