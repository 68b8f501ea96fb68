/** Planted bugs that show when one update writes to several spaces. */
import { SHARED_MONEY } from '../sharing.js';
import type { Scene } from '../swarm.js';
import { only, soundClients } from './partitions.js';
import { inScene, type ListedBug, type PlantedBug } from './planted-bug.js';

const sdk = 'packages/sdk/src';
const server = 'packages/server/src';

const GIFTS: Scene = {
  servers: 1, programs: 3, browsers: 0,
  faults: {
    spaces: ['team', 'other'], turmoilMs: 6_000, restore: undefined, app: {},
    money: { gifts: 0.5, appends: 0, swapEveryMs: 0, countEveryMs: 0, few: 0 },
  },
};

/** The network is slow. Updates take so long that other clients often write meanwhile. */
const SLOW: Scene['faults'] = {
  mutateEveryMs: 200, burst: 1,
  network: {
    meanMs: 40, loss: 0, duplication: 0, reordering: 0, cutEveryMs: 0, carriedChars: 0, holes: 0,
  },
};
/**
 * Backends swap the money of two spaces by `transact`, and count all money by `replica.read`.
 * Clients of a third space give money to the others during a swap. Without these gifts, the sum
 * would stay right even if a swap overwrote newer rows.
 */
const BACKENDS: Scene['faults'] = {
  ...SLOW, spaces: ['team', 'other', 'third'],
  money: { gifts: 0.3, appends: 0, swapEveryMs: 300, countEveryMs: 200, few: 0 },
  programs: { isCopied: false, files: { everyMs: 0, bundles: 0, people: Infinity } },
};

/**
 * The server keeps few commits, so clients often get all rows instead. Clients lose updates from
 * their disks, and then send the remaining ones under new ids.
 */
const LATE_AND_FORGETFUL: Scene['faults'] = {
  keptEntries: 4,
  programs: {
    isCopied: false, powerLoss: 0.7, crashEveryMs: 1_500, offlineEveryMs: 2_000,
    store: { fullEveryMs: 0, broken: 0, deletedEveryMs: 0, evicted: 0 },
  },
};

/**
 * The server is restored from a backup. Then all clients send their updates again under new ids,
 * one space after the other.
 */
const RESTORED: Scene['faults'] = {
  mutateEveryMs: 200, restore: { backupAtMs: 1_000, restoreAfterMs: 3_000, deaf: 0.5 },
  programs: { isCopied: false, offlineEveryMs: 1_000 },
};

const bugs: readonly ListedBug[] = [
  {
    name: 'parts-in-several-slots',
    what: 'the server logs the commits of an update over several spaces one after the other, and not together',
    breaks: 'an update happens in all its spaces or in none',
    file: `${server}/group/spaces/pipeline.ts`,
    find: 'for (const commit of commits) this.#addTo(bundle, commit);',
    put: 'commits.forEach((commit, i) => this.#addTo(i === 0 ? bundle : this.#newBundle(now), commit));',
  },
  {
    name: 'gift-into-nothing',
    what: 'the server applies an update over several spaces only in the space where it was made',
    breaks: 'gifts neither make nor lose money',
    file: `${server}/space/decision.ts`,
    find: 'const written = visited.filter(({ effects }) => effects.length > 0);',
    put: 'const written = visited.slice(0, 0);',
  },
  {
    name: 'change-below-a-part',
    what: 'a replica does not run an update again when something changes in another space',
    breaks: 'the tentative views of all spaces are one replay',
    faults: SLOW,
    file: `${sdk}/features/multi-space/machine/joint-rebase.ts`,
    find: 'if (lane.above.meets(part.execution.reads, part.rank)) return true;',
    put: '',
  },
  {
    name: 'part-stays-behind',
    what: 'a replica removes an update from one of its spaces, but still shows its effects in the other one',
    breaks: 'the tentative views of all spaces are one replay',
    file: `${sdk}/features/multi-space/machine/joint-rebase.ts`,
    find: 'else this.#removePart(this.#reach(space, part), part);',
    put: '',
  },
  {
    name: 'old-rows-below-a-part',
    what: 'a replica does not run an update again when all rows of another space are replaced',
    breaks: 'the tentative views of all spaces are one replay',
    faults: LATE_AND_FORGETFUL,
    file: `${sdk}/features/multi-space/machine/joint-space.ts`,
    find: 'this.rerun([...log.entries.filter(isOverSpaces), ...parts], change);',
    put: 'this.rerun([...log.entries.filter(isOverSpaces), ...parts.slice(0, 0)], change);',
  },
  {
    name: 'issued-anew-below-a-part',
    what: 'an update that gets a new id is ordered before an update of another space that it should follow',
    breaks: 'an own update is above all parts',
    faults: RESTORED,
    file: `${sdk}/replica/identity/reissue.ts`,
    find: 'const top = layers.log.all.findLast(',
    put: 'const top = layers.log.entries.findLast(',
  },
  {
    name: 'parts-shown-apart',
    what: 'a replica shows what an update did in one space before it has the commit of the other space',
    breaks: 'an update appears in all open spaces together',
    file: `${sdk}/features/multi-space/machine/commits-together.ts`,
    find: 'return needed.filter(([space, csn]) => (this.#csnOf(space) ?? Infinity) < csn);',
    put: 'return [];',
  },
  {
    name: 'moment-asked-once',
    what: 'a read of several spaces sees each of them at a different moment',
    breaks: 'gifts neither make nor lose money',
    faults: { ...BACKENDS, spaces: ['team', 'other'] },
    file: `${sdk}/features/multi-space/cut.ts`,
    find: 'if (haveStood(replicas, second))',
    put: 'if (!haveStood(replicas, second))',
  },
  {
    name: 'work-done-twice',
    what: 'the server executes a `transact` call of a backend again if the backend repeats it with the same id',
    breaks: 'the work of an id is done once',
    faults: BACKENDS,
    file: `${sdk}/model/run/transacted-ids.ts`,
    find: '=> remembered(reader, id) !== undefined;',
    put: '=> reader === undefined && id === undefined;',
  },
  {
    name: 'changed-rows-overwritten',
    what: 'a backend overwrites rows that have changed since it read them',
    breaks: 'gifts neither make nor lose money',
    faults: BACKENDS,
    file: `${sdk}/model/run/transact.ts`,
    find: 'return isSame ? undefined : reject(ROWS_CHANGED);',
    put: 'return isSame || ROWS_CHANGED ? undefined : undefined;',
  },
];

/** The spaces are in different partitions. So several groups must agree about each update. */
const PARTITIONS: Scene = {
  servers: 3, programs: 3, browsers: 0, partitions: 4,
  faults: {
    turmoilMs: 6_000, mutateEveryMs: 200, app: {},
    money: { gifts: 0.5, appends: 0.5, swapEveryMs: 300, countEveryMs: 200, few: 0 },
    servers: { eraseEveryMs: 0 },
  },
};

const bugsBetweenGroups: readonly ListedBug[] = [
  {
    name: 'work-elsewhere-unchecked',
    what: 'a backend overwrites rows of another group that have changed since it read them',
    breaks: 'gifts neither make nor lose money',
    // With slow disks, gifts arrive between the first comparison of the rows and the commit.
    faults: {
      turmoilMs: 4_000, mutateEveryMs: 300, ...soundClients({}),
      money: { gifts: 1, appends: 0, swapEveryMs: 300, countEveryMs: 0, few: 0 },
      servers: only({}, { disk: { meanMs: 5, slow: 0, tears: false } }),
    },
    file: `${sdk}/model/run/transact.ts`,
    find: '    for (const [table, key] of seen.keys) part.readKey(table, key);\n    for (const range of seen.ranges) part.readRange({ range: () => range });\n',
    put: '',
  },
  {
    name: 'update-during-a-hold',
    what: 'a space commits the updates of clients while it waits for the decision of another group',
    breaks: 'an entry is chosen in one slot',
    file: `${server}/group/group-transactions.ts`,
    find: 'return this.isHeld(space) ? this.#whileHeld([space], update) : undefined;',
    put: 'return void [space, update];',
    without: {
      file: `${server}/space/actor.ts`,
      find: 'invariant(entry.csn === this.nextCsn,',
      put: 'invariant(true,',
    },
  },
];

/** An operator deletes spaces while programs write to them from other spaces. */
const DELETIONS: Scene = {
  servers: 1, programs: 3, browsers: 0, sharing: 1, rights: 0, erasure: 1, files: 0, closing: 0,
  faults: { money: SHARED_MONEY },
};

const bugsWithDeletions: readonly ListedBug[] = [
  {
    name: 'deleted-space-written-from-elsewhere',
    what: 'an update writes to another space that was deleted after the update was made',
    breaks: 'a deleted space gets no rows from older updates',
    file: `${server}/space/actor.ts`,
    find: "isMadeBefore(deleted, made, now, history)) return 'deleted';",
    put: 'isMadeBefore(deleted, made, now, history)) void made;',
  },
  {
    name: 'deletion-unknown-without-commits',
    what: 'an update writes to a deleted space if its author had no commit of that space',
    breaks: 'a deleted space gets no rows from older updates',
    file: `${server}/space/store/erasure.ts`,
    find: 'at < deleted.at && isPast(deleted.at)',
    put: 'at < 0',
  },
  {
    name: 'deletion-unknown-with-commits',
    what: 'an update writes to a deleted space whose old rows its author still had',
    breaks: 'a deleted space gets no rows from older updates',
    file: `${server}/space/store/erasure.ts`,
    find: 'return csn < deleted.csn;',
    put: 'return false;',
  },
  {
    name: 'detail-sent-to-all',
    what: 'all readers of a space get the detail of a rejection',
    breaks: 'only its author gets the detail of a rejection',
    file: `${sdk}/model/rows/public-entry.ts`,
    find: 'outcome: publicOutcome(entry.outcome),',
    put: '',
  },
  {
    name: 'arguments-sent-to-all',
    what: 'all readers of a space get the arguments of an update',
    breaks: "no device holds another user's arguments from a commit",
    file: `${sdk}/protocol/wire/made-entry.ts`,
    find: 'this.#withBody(withheld(this.body))',
    put: 'this',
  },
];

export const SEVERAL_SPACES_BUGS: readonly PlantedBug[] = [
  ...inScene(GIFTS, bugs), ...inScene(PARTITIONS, bugsBetweenGroups),
  ...inScene(DELETIONS, bugsWithDeletions),
];
