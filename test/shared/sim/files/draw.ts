/**
 * Draws a run with files. It takes a server or cluster of another world with some of its faults,
 * and adds devices that upload and read (device.ts), and faults of the chunks (file-world.ts).
 */
import type { Scene } from '../swarm.js';
import type { Random } from '../world/random.js';

export const PLACES = ['alone', 'cluster', 'partitions', 'regrouping', 'database'] as const;

/** Names that end in `EveryMs` give the mean time between two events. 0 means never. */
export interface FileSwarm {
  readonly place: (typeof PLACES)[number];
  readonly devices: number;
  /** How many different files there are. With few, a deleted file soon comes again. */
  readonly contents: number;
  readonly actEveryMs: number;
  readonly cacheBytes: number;
  readonly graceMs: number;
  readonly searchMs: number;
  /** The mean time of a call to a store, and of the deletion of a folder. */
  readonly diskMs: number;
  readonly deleteMs: number;
  /** Probability that a request or its answer is lost, and that its bytes are changed. */
  readonly cut: number;
  readonly garbled: number;
  readonly loseEveryMs: number;
  readonly flipEveryMs: number;
  readonly wipeEveryMs: number;
  /** How often a store is full or away for a while. */
  readonly failEveryMs: number;
  readonly crashEveryMs: number;
  /** How often a device goes offline, usually for longer than the grace time. */
  readonly awayEveryMs: number;
  /** How often a device edits the ids in a shared text, and moves a row to another space. */
  readonly typeEveryMs: number;
  readonly shiftEveryMs: number;
  /** How often the database is copied, and the copies try to delete files in its bucket. */
  readonly copyEveryMs: number;
  /** How often an operator replaces the disks of the running nodes, to then remove a dead one. */
  readonly replaceEveryMs: number;
}

/** Other worlds have their own typists, moves and operators. */
export const ONLY_UPLOADS = { typeEveryMs: 0, shiftEveryMs: 0, copyEveryMs: 0, replaceEveryMs: 0 };

export const CHUNK_BYTES = 16;

/** The servers of each place. */
export const AROUND: Readonly<Record<FileSwarm['place'], Scene>> = {
  alone: { servers: 1 },
  cluster: { servers: 3, partitions: 0 },
  partitions: { servers: 4, partitions: 2 },
  regrouping: { regrouping: 1 },
  database: { postgres: 1, servers: 2, partitions: 4, clocks: 1, peers: 0, sharing: 0 },
};

export const drawUploads = (random: Random): FileSwarm => ({
  place: random.pick(['alone', 'alone', 'cluster', 'partitions', ...PLACES] as const),
  devices: random.int(2, 4),
  contents: random.pick([3, 8, 30]),
  actEveryMs: random.pick([150, 400]),
  cacheBytes: random.pick([0, 200, Infinity]),
  graceMs: random.pick([300, 1_500]),
  searchMs: random.pick([200, 700]),
  diskMs: random.pick([0.5, 5, 30]),
  deleteMs: random.pick([1, 300]),
  cut: random.maybe(0.4, 0.02, 0.1),
  garbled: random.maybe(0.3, 0.05),
  loseEveryMs: random.maybe(0.4, 300, 1_500),
  flipEveryMs: random.maybe(0.4, 300, 1_500),
  wipeEveryMs: random.maybe(0.3, 3_000),
  failEveryMs: random.maybe(0.4, 1_500),
  crashEveryMs: random.maybe(0.4, 3_000),
  awayEveryMs: random.maybe(0.5, 4_000),
  typeEveryMs: random.maybe(0.6, 700),
  shiftEveryMs: random.maybe(0.6, 700),
  copyEveryMs: random.maybe(0.7, 1_000),
  replaceEveryMs: random.maybe(0.5, 500),
});
