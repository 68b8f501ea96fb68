/** Planted bugs that show while groups are split and merged (../regrouping.ts). */
import { SLOTS } from '../regrouping.js';
import type { Scene } from '../swarm.js';
import { only } from './partitions.js';
import { inScene, type ListedBug, type PlantedBug } from './planted-bug.js';

const server = 'packages/server/src';

type Faults = NonNullable<Scene['faults']>;

/** Clients write so often that the spaces change during each step. */
const BUSY: Faults = { mutateEveryMs: 60 };
/** The states are behind their logs. */
const LAGGING: Faults = { ...BUSY, servers: { store: { meanMs: 100, slow: 0, tears: false } } };
const GIFTS: Faults = {
  mutateEveryMs: 150, money: { gifts: 0.5, appends: 0, swapEveryMs: 0, countEveryMs: 0, few: 0 },
};

const bugs: readonly ListedBug[] = [
  {
    name: 'serves-a-sealed-partition',
    what: 'a source goes on executing updates after its seal',
    breaks: 'nothing is committed after the seal',
    faults: { ...BUSY, regrouping: { change: 'merge' } },
    file: `${server}/resharding/regrouper.ts`,
    find: 'map.serverOf(space) === group;',
    put: 'map.groupOf(space) === group;',
  },
  {
    name: 'seal-forgotten',
    what: 'a new leader of a sealed source serves its spaces by an old map',
    breaks: 'nothing is committed after the seal',
    faults: {
      ...BUSY, regrouping: { change: 'merge', kills: 0 },
      servers: only({ count: SLOTS, lateEveryMs: 700, handOverEveryMs: 100 }),
    },
    file: `${server}/resharding/regrouper.ts`,
    find: 'return seal <= map.lastSeal && ',
    put: 'return ',
  },
  {
    name: 'named-before-all-seals',
    what: 'the map names a new group as soon as one of its sources is sealed',
    breaks: 'a slot leaves its group only after the seal',
    faults: { regrouping: { change: 'merge' } },
    file: `${server}/resharding/regrouper.ts`,
    find: 'seal: Math.min(...sources',
    put: 'seal: Math.max(...sources',
  },
  {
    name: 'copied-too-early',
    what: 'a new group begins with a copy that lacks the last commits of its spaces',
    breaks: 'entries continue where the stored space ends',
    faults: { ...LAGGING, regrouping: { change: 'merge' } },
    file: `${server}/resharding/space-copies.ts`,
    find: "    if (rows.seal < seal) return 'behind';\n",
    put: '',
  },
  {
    name: 'sealed-during-a-transaction',
    what: 'a source is sealed although one of its spaces waits for the decision of another group',
    breaks: 'a space moves only when its transactions are settled',
    faults: { ...GIFTS, regrouping: { change: 'merge' } },
    file: `${server}/group/group.ts`,
    find: '    if (this.#transactions?.isUsing((space) => !hasSpace(space)) === true) return;\n',
    put: '',
  },
  {
    name: 'ledger-not-copied',
    what: 'a new group does not know which updates its spaces have',
    breaks: 'an update is committed once',
    faults: { regrouping: { change: 'merge' } },
    file: `${server}/resharding/space-copies.ts`,
    find: 'const sealed = sealBytes(copy, openRecord(key, value));',
    put: `const line = openRecord(key, value);
      const sealed = sealBytes(copy, kind === 'ledger' ? line.replace(/"seq":\\d+/, '"seq":1') : line);`,
  },
  {
    name: 'past-not-caught-up',
    what: 'a new group lacks the past of the commits that came while its spaces were copied',
    breaks: 'the past stays',
    faults: { regrouping: { change: 'merge', hasWrongDates: false }, servers: { hasClocks: true, historyMs: 3_600_000 } },
    file: `${server}/resharding/space-copies.ts`,
    find: '    yield* past.copy(span, before.number, target.put);\n',
    put: '',
  },
  {
    name: 'timestamps-begin-anew',
    what: 'the log of a new group does not continue above the timestamps of its sources',
    breaks: 'the timestamps of a space rise from group to group',
    faults: { regrouping: { change: 'merge', steps: ['group-named', 'group-copied'], kills: 3, hasWrongDates: true }, servers: { hasClocks: true } },
    file: `${server}/resharding/space-copies.ts`,
    find: '    return this.#past.timestampUs;',
    put: '    return 0;',
  },
  {
    name: 'old-copies-deleted-too-early',
    what: 'a source deletes its spaces before the new group has them',
    breaks: 'everything settles once the faults are over',
    faults: { regrouping: { change: 'divide', steps: ['group-named'], kills: 3 } },
    file: `${server}/resharding/old-copies.ts`,
    find: "step === 'beginning' && sources.includes(group)",
    put: 'false',
  },
  {
    name: 'old-copies-stay',
    what: 'only group 0 deletes the spaces that it has given away',
    breaks: 'old copies are deleted',
    faults: { regrouping: { change: 'join' } },
    file: `${server}/resharding/old-copies.ts`,
    find: 'if (group === 0 || mayHaveGiven)',
    put: 'if (group === 0)',
  },
];

/** A node joins and is drained again, so a group is merged with a part that it has given away. */
const takenTwice: PlantedBug = {
  name: 'old-copy-taken-again',
  what: 'a merge looks for a space in a source that has given it away before',
  breaks: 'everything settles once the faults are over',
  home: { regrouping: 1 },
  file: `${server}/resharding/new-groups.ts`,
  find: 'taken.get(map.partitionOf(space)) === source;',
  put: 'taken.has(map.partitionOf(space));',
};

export const REGROUPING_BUGS: readonly PlantedBug[] = [...inScene({ regrouping: 1 }, bugs), takenTwice];
