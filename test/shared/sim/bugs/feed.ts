/** Planted bugs in heads and in the change feed (../backends/feed.ts). */
import type { Scene } from '../swarm.js';
import { onlyBackends } from './backends.js';
import { only } from './partitions.js';
import { inScene, type ListedBug, type PlantedBug } from './planted-bug.js';

const [sdk, server] = ['packages/sdk/src/features', 'packages/server/src'];

type Faults = NonNullable<Scene['faults']>;

const quiet = onlyBackends({ roles: ['feed'], count: 2, leaseMs: 2_000 });
const BUSY: Faults = { ...quiet, turmoilMs: 4_000, mutateEveryMs: 200 };
/** Commits are chosen while the list of heads waits for the store. */
const SLOW_STORE: Faults = {
  ...BUSY, servers: { ...BUSY.servers, store: { meanMs: 100, slow: 0, tears: false } },
};

const bugs: readonly ListedBug[] = [
  {
    name: 'list-first',
    what: 'a leader lists the heads before it begins to watch',
    breaks: 'a mark comes after all earlier heads',
    faults: SLOW_STORE,
    file: `${server}/group/heads/head-changes.ts`,
    find: '{ ...question.cursor, listFrom: found.until }',
    put: '{ ...question.cursor, listFrom: found.until, told: endOf(question.journal) }',
  },
  {
    name: 'slow-list-begins-again',
    what: 'a leader reads the list again for each question, so that a slow store never ends it',
    breaks: 'backends work once the faults are over',
    faults: { ...BUSY, backends: { ...BUSY.backends, listingMs: 5_000 } },
    file: `${server}/group/heads/head-changes.ts`,
    find: 'if (pages.get(watch)?.from === listFrom) return;\n    const kept = this.#updatedSlowPage(question, key);',
    put: 'const kept = undefined;',
  },
  {
    name: 'list-once',
    what: 'a leader with a new journal only watches, and does not list the heads again',
    breaks: 'a mark comes after all earlier heads',
    faults: { ...BUSY, servers: only({ count: 2, handOverEveryMs: 300 }) },
    file: `${server}/group/heads/head-changes.ts`,
    find: "listFrom: '' }",
    put: "listFrom: ask.cursor === undefined ? '' : undefined }",
  },
  {
    name: 'last-head-wins',
    what: 'a head from the list replaces a higher one that came before',
    breaks: 'a mark comes after all earlier heads',
    faults: SLOW_STORE,
    file: `${server}/host/questions/head-watch.ts`,
    find: 'Math.max(csn, this.#untold.get(space) ?? 0)',
    put: 'csn',
    without: {
      file: `${server}/group/heads/head-changes.ts`,
      find: '[...found.heads ?? [], ...this.#takeChanges(question)]',
      put: '[...this.#takeChanges(question), ...found.heads ?? []]',
    },
  },
  {
    name: 'heads-ignore-rights',
    what: 'a client gets the heads of spaces that it may not read',
    breaks: 'heads name only readable spaces',
    faults: BUSY,
    file: `${server}/host/questions/head-watch.ts`,
    find: 'if (readable.has(space)) this.#untold',
    put: 'this.#untold',
  },
  {
    name: 'deletion-has-no-head',
    what: 'the head of a space stays as it is when the space is deleted',
    breaks: 'a mark comes after all earlier heads',
    faults: { ...BUSY, mutateEveryMs: 1_000, servers: { ...BUSY.servers, eraseEveryMs: 1_000 } },
    file: `${server}/group/group.ts`,
    find: '    this.#changedInStore(space);\n',
    put: '',
  },
  {
    name: 'cursor-first',
    what: 'the cursor of a feed moves before the handler has run',
    breaks: "the feed's copy is equal to the spaces",
    faults: BUSY,
    file: `${sdk}/backend/feed/delivery.ts`,
    find: 'const { handlers } = this.#parts;',
    put: 'const { handlers } = this.#parts; this.#cursors.set(space, change.csn);',
  },
  {
    name: 'skip-deleted',
    what: 'a feed skips commits that are no longer kept',
    breaks: "the feed's copy is equal to the spaces",
    faults: { ...BUSY, mutateEveryMs: 60, keptEntries: 4 },
    file: `${sdk}/backend/feed/delivery.ts`,
    find: "if (rows === 'newer')",
    put: "if (this.#cursors.of(space) > 0) return this.#done(space, csn); if (rows === 'newer')",
  },
  {
    name: 'cursor-without-history',
    what: 'a feed trusts its cursors in another history',
    breaks: 'backends work once the faults are over',
    faults: { ...BUSY, turmoilMs: 6_000, restore: { backupAtMs: 2_500, restoreAfterMs: 2_500, deaf: 0 } },
    file: `${sdk}/backend/feed/delivery.ts`,
    find: 'round?.history === history && ',
    put: "round !== undefined && history !== '' && ",
  },
];

/** Only a router keeps its client, and so its cursors, when a leader changes. */
const ROUTED = 'list-once';

export const FEED_BUGS: readonly PlantedBug[] = [
  ...inScene({ backends: 1, servers: 1 }, bugs.filter(({ name }) => name !== ROUTED)),
  ...inScene({ backends: 1, servers: 3, partitions: 2 }, bugs.filter(({ name }) => name === ROUTED)),
];
