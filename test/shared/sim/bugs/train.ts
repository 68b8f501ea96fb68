/** Planted bugs in transfers over a slow link that keeps breaking (../train/). */
import type { Scene } from '../swarm.js';
import { TRAIN, type Ride } from '../train/draw.js';
import type { PlantedBug } from './planted-bug.js';

const [sdk, server] = ['packages/sdk/src', 'packages/server/src'];
const PROGRESS = 'a transfer makes progress while the link keeps breaking';
const HANG_UP = 'nobody ends a link that carries data';
const on = (ride: Partial<Ride>): Scene => ({ train: { ...TRAIN, ...ride } });

export const TRAIN_BUGS: readonly (PlantedBug & { readonly home: Scene })[] = [
  {
    name: 'new-snapshot-for-each-link',
    what: 'an interrupted first load gets a new snapshot',
    breaks: PROGRESS, home: on({ errand: 'a first load' }),
    file: `${server}/group/space-feed.ts`,
    find: 'begunCsn !== undefined && !this.#isBaseOwed',
    put: 'false',
  },
  {
    name: 'deadline-ignores-size',
    what: 'a large update gets no more time than a small one',
    breaks: HANG_UP, home: on({ errand: 'a large update', bytesPerMs: 12, openMs: 0 }),
    file: `${sdk}/protocol/exchange/link-flow.ts`,
    find: 'return Math.floor(longest / limits.slowCharsPerMs);',
    put: 'return 0;',
    without: { file: `${sdk}/replica/links/sync-link.ts`, find: 'this.#slices?.slice(frame)', put: 'undefined' },
  },
  {
    name: 'long-frame-starts-over',
    what: 'a large update starts over after each cut',
    breaks: PROGRESS, home: on({ errand: 'a large update', bytesPerMs: 25 }),
    file: `${sdk}/protocol/exchange/slices.ts`,
    find: 'this.#theirs?.has(hash)',
    put: 'false',
  },
  {
    name: 'chunk-starts-over',
    what: 'a chunk of a file is always sent whole',
    breaks: PROGRESS, home: on({ errand: 'the upload of a file', bytesPerMs: 25 }),
    file: `${sdk}/features/files/machine/file-server.ts`,
    find: 'bytes.length > this.#partBytes',
    put: 'false',
  },
  {
    name: 'same-results-first',
    what: 'each link asks for the results of queries in the same order',
    breaks: PROGRESS, home: on({ errand: 'many small results', bytesPerMs: 25 }),
    file: `${sdk}/features/queries/machine/open-queries.ts`,
    find: 'missedLinks > 0',
    put: 'false',
  },
  {
    name: 'offline-space-starts-over',
    what: 'a space for offline use loses its first pages in a tunnel',
    breaks: PROGRESS, home: on({ errand: 'spaces for offline use', tunnelMs: 12_000 }),
    file: `${sdk}/features/stored-spaces/refresh.ts`,
    find: 'this.#begun.add(job.task.space);',
    put: '',
  },
  {
    name: 'asking-again-on-a-busy-link',
    what: 'a space that waits behind the data of others asks for its rows again',
    breaks: PROGRESS, home: on({ errand: 'first loads of several spaces', bytesPerMs: 12, openMs: 0 }),
    file: `${sdk}/protocol/exchange/link-exchanges.ts`,
    find: 'this.#flow.isBusy(nowMs)',
    put: 'false',
  },
];
