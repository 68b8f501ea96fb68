/** The named scenes of the simulation, for `--world`. cli.ts says what each of them contains. */
import { HEALING } from './healing.js';
import { NO_MONEY } from './money.js';
import { MORNING } from './morning.js';
import { SHARED_MONEY } from './sharing.js';
import type { Scene } from './swarm.js';

/** Servers stop mutations, and build each index row by row. */
const APP_CODE = { stopsCode: 0.03, indexUnits: 1 };
/** Some updates outlast an election timeout, some are stopped, and a turn migrates one row. */
export const LONG_TURNS = { slowCode: 0.05, stopsCode: 0.03, migrationMs: 0 };
/** So many commits that replicas rewrite their pages, and delete trimmed commits from the disk. */
export const MANY_COMMITS: Scene['faults'] = {
  keptChars: 2_000, keptEntries: 1_000, titleChars: 0, spaces: ['team'], money: NO_MONEY, app: {},
  turmoilMs: 12_000, mutateEveryMs: 50, burst: 4, programs: { isCopied: false, crashEveryMs: 4_000 },
};

/** Devices often get all rows, in many pages, and spaces are erased. */
export const SMALL_PAGES: Scene = {
  servers: 1, programs: 2, browsers: 1, pageRows: 1, combined: 1, features: ['erasure', 'closed spaces'], idle: 0,
  faults: { keptEntries: 4, programs: { crashEveryMs: 1_500 } },
};

/** A busy space with many pages, whose commits are folded and then leave the disk. */
export const FOLDS: Scene = {
  servers: 1, programs: 2, browsers: 1, pageRows: 1, idle: 0, faults: { ...MANY_COMMITS, turmoilMs: 6_000 },
};

/** The tabs have only a phone's faults, so that the time until an update is saved has a bound. */
export const PHONE: Scene = {
  servers: 1, programs: 0, browsers: 1, tabs: 3, idle: 0,
  faults: {
    turmoilMs: 100_000, mutateEveryMs: 1_000, burst: 1, restore: undefined, app: { upgradeAtMs: Infinity },
    browsers: {
      isPhone: true, alone: 0, openEveryMs: 1_000,
      closeEveryMs: 0, crashEveryMs: 0, quitEveryMs: 0, freezeEveryMs: 0, leaveEveryMs: 0,
      disk: { meanMs: 5, slow: 0, tears: false }, store: { fullEveryMs: 0, broken: 0, deletedEveryMs: 0, evicted: 0 },
    },
  },
};

/** Peers work on while their server is restored without a recovery. */
export const MESH_RESTORE: Scene = {
  servers: 1, programs: 3, browsers: 0, peers: 1, combined: 1, features: ['restore'], idle: 0,
};

/** Peers write to each other's rows from different homes, and often have no server. */
export const MESH_ACROSS: Scene = {
  programs: 3, peers: 1, sharing: 1, idle: 0, outage: 'none',
  faults: {
    turmoilMs: 8_000, mutateEveryMs: 900, burst: 1, titleChars: 0,
    money: { ...SHARED_MONEY, gifts: 0.8 }, sharing: { posts: 0.1, unopened: 0.2 },
    mesh: { meetEveryMs: 100, aloneEveryMs: 0, aloneFromMs: 1_000, skewMs: 0 },
  },
};

/** Two such peers, who lose no disks or rights. Then one of them stays away. */
export const ABSENT_PEER: Scene = {
  ...MESH_ACROSS, programs: 2, browsers: 0, rights: 0, erasure: 0, files: 0,
  faults: {
    ...MESH_ACROSS.faults, turmoilMs: 2_000, restore: undefined, app: { upgradeAtMs: Infinity },
    spaces: ['team', 'other', 'third'], money: { ...SHARED_MONEY, gifts: 0.8, few: 1 },
    mesh: {
      ...MESH_ACROSS.faults?.mesh, liars: 0, hasNewcomer: false, revoked: undefined, isGathering: false, hasAbsentee: true,
    },
    programs: {
      isCopied: false, powerLoss: 0, runs: { everyMs: 0, activeMax: 1_000 },
      store: { fullEveryMs: 0, broken: 0, deletedEveryMs: 0, evicted: 0 },
    },
  },
};

/** Commits expire while devices are away, and a restarted server has only those that are left. */
export const EXPIRY = { keptMs: 400, servers: { crashEveryMs: 2_000 } };

/** Restarted servers read their spaces one after the other, and have no room for all commits. */
export const LITTLE_MEMORY = { keptCharsInAll: 6_000, keptEntries: 20, servers: { crashEveryMs: 2_000 } };

const LOOKING_BACK = { ...NO_MONEY, gifts: 0.5, appends: 0.5, countEveryMs: 300 };

export const WORLDS: Readonly<Record<string, Scene>> = {
  main: {},
  node: { servers: 1, browsers: 0, reads: 1 },
  tabs: { servers: 1, programs: 0, reads: 1 },
  phone: PHONE,
  mesh: { servers: 1, browsers: 0, peers: 1, reads: 1 },
  'mesh-restore': MESH_RESTORE,
  'mesh-across': MESH_ACROSS,
  'absent-peer': ABSENT_PEER,
  morning: MORNING,
  healing: HEALING,
  combined: { combined: 1, reads: 1 },
  offline: {
    combined: 1, browsers: 0, features: ['offline spaces', 'rights from rows', 'several spaces', 'erasure', 'restore'],
  },
  unreadable: {
    servers: 1, programs: 2, browsers: 0, sharing: 1, files: 0,
    faults: {
      sharing: { unreadable: 0.2, unopened: 0.5 },
      programs: { isCopied: false, powerLoss: 0, crashEveryMs: 1_500, offlineEveryMs: 1_000 },
    },
  },
  workspaces: { combined: 1, browsers: 0, features: ['workspaces'] },
  cluster: { servers: 3, browsers: 0, partitions: 0 },
  partitions: { servers: 3, browsers: 0, partitions: 4 },
  clocks: { servers: 3, browsers: 0, partitions: 2, clocks: 1 },
  past: { servers: 3, browsers: 0, partitions: 2, clocks: 1, history: 1 },
  'lost-past': { postgres: 1, history: 2, faults: { money: LOOKING_BACK, database: { isSynchronous: false, failoverEveryMs: 0 }, servers: { eraseEveryMs: 0 } } },
  'set-back': { setBack: 1 },
  releases: { releases: 1 },
  constraints: { constraints: 1 },
  saves: { saves: 1 },
  postgres: { postgres: 1 },
  'app-code': { faults: APP_CODE },
  'long-turns': { servers: 3, browsers: 0, faults: LONG_TURNS },
  'long-turns-postgres': { postgres: 1, faults: LONG_TURNS },
  guest: { postgres: 1, faults: { ...APP_CODE, database: { lockEveryMs: 3_000, fullEveryMs: 5_000 } } },
  'gathered-commits': { sharing: 1, faults: { gatherRunsMin: 1 } },
  'short-logs': { reads: 1, faults: { keptChars: 2_000 } },
  expiry: { faults: EXPIRY },
  'expiry-combined': { combined: 1, faults: EXPIRY },
  'expiry-recovery': { recovery: { keptMs: 1_000 } },
  'little-memory': { faults: LITTLE_MEMORY },
  'little-memory-postgres': { postgres: 1, faults: LITTLE_MEMORY },
  'many-commits': { servers: 1, programs: 2, browsers: 0, faults: MANY_COMMITS },
  'small-pages': SMALL_PAGES,
  folds: FOLDS,
  resting: { servers: 1, reads: 1, faults: { loneTickMs: 500 } },
  regrouping: { regrouping: 1 },
  backends: { backends: 1 },
  presence: { presence: 1 },
  text: { text: 1, reads: 1 },
  queries: { combined: 1, queries: 1 },
  snapshots: { snapshots: 1 },
  files: { uploads: 1 },
  keep: { keep: 1 },
  recovery: { recovery: {} },
  train: { train: {} },
  calls: { combined: 1, calls: 1 },
  answers: { calls: 1, queries: 1, browsers: 0 },
  serverless: { serverless: 1, reads: 1 },
};
