/** Planted bugs in marks and in reports (../backends/reports.ts). */
import { NO_MONEY } from '../money.js';
import type { Scene } from '../swarm.js';
import { onlyBackends } from './backends.js';
import { only } from './partitions.js';
import { inScene, type ListedBug, type PlantedBug } from './planted-bug.js';

const server = 'packages/server/src';

type Faults = NonNullable<Scene['faults']>;

const BUSY: Faults = { ...onlyBackends({ roles: ['reports'], count: 2 }), turmoilMs: 3_000, mutateEveryMs: 100 };

const onOneServer: readonly ListedBug[] = [
  {
    name: 'mark-before-list',
    what: 'a mark does not wait for the list of heads',
    breaks: 'a report shows the rows of its moment',
    faults: BUSY,
    file: `${server}/group/heads/head-changes.ts`,
    find: 'if (cursor.listFrom !== undefined) this.#list(',
    put: 'if (cursor.listFrom !== undefined && ask.mark === undefined) this.#list(',
  },
  {
    name: 'clean-too-early',
    what: 'a live report keeps a result although its space has commits after the moment',
    breaks: 'backends work once the faults are over',
    faults: BUSY,
    file: `${server}/group/tasks/report-tasks.ts`,
    find: 'isUnchanged ? actor.chosenCsn : undefined',
    put: 'actor.chosenCsn',
  },
  {
    name: 'map-on-present-rows',
    what: 'a report maps the rows in memory although they are newer than its moment',
    breaks: 'a report shows the rows of its moment',
    faults: BUSY,
    file: `${server}/group/tasks/report-tasks.ts`,
    find: 'lastUs !== undefined && lastUs <= atUs',
    put: 'lastUs !== undefined',
  },
  {
    name: 'results-outlive-history',
    what: 'a live report keeps its results when the server is restored from a backup',
    breaks: 'backends work once the faults are over',
    faults: { ...BUSY, turmoilMs: 4_000, restore: { backupAtMs: 1_000, restoreAfterMs: 2_000, deaf: 0 } },
    file: 'packages/sdk/src/features/backend/reports/reporter.ts',
    find: 'history !== this.#history || !heads.has(space)',
    put: '!heads.has(space)',
  },
];

const onPartitions: readonly ListedBug[] = [
  {
    name: 'mark-ignores-holds',
    what: 'a mark does not name the spaces that a transaction holds',
    breaks: 'a report shows the rows of its moment',
    faults: {
      ...BUSY, mutateEveryMs: 200, money: { ...NO_MONEY, gifts: 1 },
      servers: only({ count: 4 }, { disk: { meanMs: 20, slow: 0, tears: false } }),
    },
    file: `${server}/group/heads/head-changes.ts`,
    find: '[...heldSpaces(), ...question.journal.unread]',
    put: '[...question.journal.unread]',
  },
];

export const REPORT_BUGS: readonly PlantedBug[] = [
  ...inScene({ backends: 1, servers: 1 }, onOneServer),
  ...inScene({ backends: 1, servers: 3, partitions: 4 }, onPartitions),
];
