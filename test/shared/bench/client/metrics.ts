/**
 * Describes what the client benchmark measures: the meaning and unit of each number, and whether
 * more or less is better. If a library has no value for something, it also says why.
 */

export const PEERS = [
  'oxbow', 'replicache', 'rxdb', 'pouchdb', 'dexie', 'tinybase', 'yjs', 'indexeddb',
] as const;
export type PeerName = (typeof PEERS)[number];

export interface PeerFacts {
  readonly title: string;
  /** The names of its npm packages. The version of the first one is shown. */
  readonly packages: readonly string[];
}

export const peerFacts: Readonly<Record<PeerName, PeerFacts>> = {
  oxbow: { title: 'Oxbow', packages: [] },
  replicache: { title: 'Replicache', packages: ['replicache'] },
  rxdb: { title: 'RxDB (Dexie)', packages: ['rxdb'] },
  pouchdb: { title: 'PouchDB', packages: ['pouchdb-browser', 'pouchdb-find'] },
  dexie: { title: 'Dexie', packages: ['dexie'] },
  tinybase: { title: 'TinyBase', packages: ['tinybase'] },
  yjs: { title: 'Yjs (y-indexeddb)', packages: ['yjs', 'y-indexeddb'] },
  indexeddb: { title: 'IndexedDB alone', packages: [] },
};

export interface MetricFacts {
  readonly title: string;
  readonly better: 'more' | 'less';
  readonly meaning: string;
}

const NO_DURABILITY =
  'Replicache promises no durability: it writes to its store when idle, and does not say when.';
const NO_LIVE = 'IndexedDB has no queries that call back when data changes.';
const BUILT_IN = 'IndexedDB comes with the browser.';
const NO_MERGE = {
  dexie: 'Dexie alone does not sync, so no changes of others arrive.',
  tinybase: 'The plain store of TinyBase has no pending edits. Its mergeable store is another product.',
  indexeddb: 'IndexedDB does not sync.',
};
const SPACES = { live_20_spaces_p50_ms: 'This row compares Oxbow with itself.' };
const LARGE = {
  ...SPACES,
  open_300k_day_ms: 'Storing the events takes minutes, so only Dexie is compared, the fastest at 50,000.',
};

export const metricFacts = {
  applied_per_s: {
    title: 'Writes applied /s', better: 'more',
    meaning: '10,000 single inserts into an empty database, one after the other; each ends when reads see it',
  },
  durable_per_s: {
    title: 'Durable writes /s, one by one', better: 'more',
    meaning: '2,000 single inserts, one after the other; each ends when it is durable',
  },
  durable_pipelined_per_s: {
    title: 'Durable writes /s, pipelined', better: 'more',
    meaning: '5,000 single inserts without waiting, until the last one is durable',
  },
  live_p50_ms: {
    title: 'Live query, ms', better: 'less',
    meaning: 'from the change of one event to the callback of a live query over its day (50 of 10,000 events); median of 300',
  },
  live_20_spaces_p50_ms: {
    title: 'Live query over 20 spaces, ms', better: 'less',
    meaning: 'the same with `replica.across`; the events of each day are spread over 20 spaces',
  },
  bulk_10k_ms: {
    title: 'First load of 10,000, ms', better: 'less',
    meaning: '10,000 events into an empty database, until they are visible and, if the library can say so, durable',
  },
  open_10k_all_ms: {
    title: 'Cold open, all 10,000, ms', better: 'less',
    meaning: 'from `open()` in a new browser process to the array of all events',
  },
  open_50k_all_ms: {
    title: 'Cold open, all 50,000, ms', better: 'less', meaning: 'the same with 50,000 events',
  },
  open_50k_day_ms: {
    title: 'Cold open, one day of 50,000, ms', better: 'less',
    meaning: 'the same, to the 50 events of one day by an index',
  },
  open_300k_day_ms: {
    title: 'Cold open, one day of 300,000, ms', better: 'less',
    meaning: 'the same with 300,000 events on the device; Oxbow has a space for each month, and opens one with `replica.across`',
  },
  rebase_1000_ms: {
    title: 'Rebase in the same page, ms', better: 'less',
    meaning: 'a page with 10,000 events and 1,000 unconfirmed edits receives 1,000 changes of others, half of them to the same events; until a live query has seen all',
  },
  rebase_1000_restarted_ms: {
    title: 'Rebase after a restart, ms', better: 'less',
    meaning: 'the same in a new browser process, from the stored events',
  },
  gzip_kib: {
    title: 'Weight of a first page, KiB gzip', better: 'less',
    meaning: 'the smallest import for this, split and minified by esbuild: the files that load before it runs, joined, with gzip -9',
  },
  gzip_all_kib: {
    title: 'Weight in all, KiB gzip', better: 'less',
    meaning: 'the same with all files that the page may load later',
  },
  disk_bytes_per_row: {
    title: 'Disk, bytes per event', better: 'less',
    meaning: 'the IndexedDB folder with 10,000 different events, after the browser has ended',
  },
  heap_mib: {
    title: 'Page memory, MiB', better: 'less',
    meaning: 'after opening 10,000 events, reading all of them once, and a garbage collection',
  },
} as const satisfies Record<string, MetricFacts>;

export type MetricName = keyof typeof metricFacts;

// reason: `Object.keys` returns the keys as plain texts, without their type.
export const METRICS = Object.keys(metricFacts) as MetricName[];

/** The rows that are measured unless others are named. The others compare only two figures. */
export const USUAL_METRICS = METRICS.filter((metric) => !(metric in LARGE));

/** Why a library has no value for a measurement. */
export const absences: Readonly<Partial<Record<PeerName, Partial<Record<MetricName, string>>>>> = {
  replicache: { ...LARGE, durable_per_s: NO_DURABILITY, durable_pipelined_per_s: NO_DURABILITY },
  rxdb: LARGE,
  pouchdb: LARGE,
  dexie: { ...SPACES, rebase_1000_ms: NO_MERGE.dexie, rebase_1000_restarted_ms: NO_MERGE.dexie },
  tinybase: {
    ...LARGE, rebase_1000_ms: NO_MERGE.tinybase, rebase_1000_restarted_ms: NO_MERGE.tinybase,
  },
  yjs: LARGE,
  indexeddb: {
    ...LARGE,
    live_p50_ms: NO_LIVE, gzip_kib: BUILT_IN, gzip_all_kib: BUILT_IN,
    rebase_1000_ms: NO_MERGE.indexeddb, rebase_1000_restarted_ms: NO_MERGE.indexeddb,
  },
};
