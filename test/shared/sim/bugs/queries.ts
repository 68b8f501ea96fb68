/** Planted bugs in named queries (../queries/). */
import type { Feature } from '../combined.js';
import type { Scene } from '../swarm.js';
import type { PlantedBug } from './planted-bug.js';

const server = 'packages/server/src/group';

const around = (features: readonly Feature[], faults: Scene['faults'] = {}): Scene =>
  ({ queries: 1, combined: 1, servers: 1, browsers: 0, features, faults: { mutateEveryMs: 150, ...faults } });
const SLOW_DISK = { servers: { disk: { meanMs: 60, slow: 0, tears: false } } };

export const QUERY_BUGS: readonly PlantedBug[] = [
  {
    name: 'answer-before-chosen',
    what: 'a leader answers a query before the commits that it has read are chosen',
    breaks: 'an answer shows only chosen commits',
    home: around([], SLOW_DISK),
    file: `${server}/queries/served-query.ts`,
    find: '    if (actor.chosenCsn < csn) return;\n',
    put: '',
  },
  {
    name: 'query-outlives-right',
    what: 'a live query goes on after the right of its user has ended',
    breaks: 'no answer shows a commit after the end of a right',
    home: around(['rights from rows', 'several spaces']),
    file: `${server}/tasks/task-right.ts`,
    find: 'return this.watch?.right ?? this.#given;',
    put: "return this.watch === undefined ? this.#given : 'r';",
  },
  {
    name: 'query-misses-new-rows',
    what: 'a live query does not notice a row that enters the range which it has read',
    breaks: 'at rest, each live query is current',
    home: around([], { programs: { offlineEveryMs: 500, partitionEveryMs: 500 } }),
    file: `${server}/queries/read-sets.ts`,
    find: '[before, row].flatMap(',
    put: '[before].flatMap(',
  },
  {
    name: 'query-goes-back',
    what: 'a space that opens takes a query over before it has the commits of the last answer',
    breaks: 'a part never goes back in time',
    home: around(['closed spaces']),
    file: 'packages/sdk/src/features/queries/machine/query-part.ts',
    find: 'return own.csn >= csn ||',
    put: 'return true ||',
  },
];
