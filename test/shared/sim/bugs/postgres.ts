/**
 * Planted bugs of the PostgreSQL engine. A bug in a statement is planted in the database in memory.
 * The laws of the database keep the real statements equal to those.
 */
import { NO_FAULTS, type DatabaseFaults } from '../../../../packages/server/src/engine/postgres/testing/memory-database.js';
import type { DatabaseSwarm } from '../database.js';
import { NO_MONEY, type Money } from '../money.js';
import type { Scene } from '../swarm.js';
import { QUIET_NETWORK } from '../world/network.js';
import type { ListedBug, PlantedBug } from './planted-bug.js';

const engine = 'packages/server/src/engine/postgres';
const transactions = 'packages/server/src/transactions';
const tables = `${engine}/testing/memory-tables.ts`;

type Faults = NonNullable<Scene['faults']>;

interface Only extends Omit<Faults, 'database'> {
  readonly database?: Partial<Omit<DatabaseSwarm, 'faults'>>;
  readonly statements?: Partial<DatabaseFaults>;
}

/** Three nodes and their clients, with these faults and no others. */
export const onDatabase = ({ database, statements, servers, programs, ...others }: Only, scene: Scene = {}): Scene => ({
  postgres: 1, servers: 3, partitions: 4, programs: 3, browsers: 0, peers: 0, sharing: 0, history: 0,
  outage: 'none', ...scene,
  faults: {
    turmoilMs: 15_000, mutateEveryMs: 500, burst: 1, titleChars: 0, money: NO_MONEY, network: QUIET_NETWORK,
    app: {}, ...others,
    programs: { crashEveryMs: 0, partitionEveryMs: 0, offlineEveryMs: 0, ...programs },
    servers: {
      spares: 0, crashEveryMs: 0, pauseEveryMs: 0, cutEveryMs: 0, commandEveryMs: 0, stopEveryMs: 0, eraseEveryMs: 0,
      ...servers,
    },
    database: {
      together: [], isSynchronous: true, hasTimelines: true, crashEveryMs: 0, outageEveryMs: 0,
      failoverEveryMs: 0, skewMs: 0, killsAll: 0, cutOffEveryMs: 0, suspectEveryMs: 0, hitsLoans: 0,
      hitsLoads: 0, ...database,
      faults: { ...NO_FAULTS, ...statements },
    },
  },
});

const inOnly = (only: Only, bugs: readonly ListedBug[], scene?: Scene): readonly PlantedBug[] =>
  bugs.map((bug) => ({ ...bug, home: onDatabase(only, scene) }));

const GIFTS: Money = { ...NO_MONEY, gifts: 0.7 };

export const POSTGRES_BUGS: readonly PlantedBug[] = [
  ...inOnly({ statements: { late: 0.2, lateMs: 300, lostAfter: 0.1, runMs: 20 }, mutateEveryMs: 200 }, [
    {
      name: 'unknown-result-settled-by-reading',
      what: 'a node reads its fence to learn whether a failed batch is committed',
      breaks: 'no fault of its database stops a node',
      file: `${engine}/batches.ts`,
      find: 'database.write(fencing, batch, done)',
      put: `database.write(fencing, batch, (answer) => answer.kind !== 'passing' ? done(answer)
        : calls.persist((read) => database.settle(term, read), (count) =>
          count !== fencing.batch ? this.#settle(flight, fencing)
            : (this.#forget(flight), this.#isWriting = false, this.#maybeBegin())))`,
    },
    {
      name: 'new-commits-in-a-repeated-batch',
      what: 'a batch that is sent again takes along the commits that have arrived meanwhile',
      breaks: 'no acknowledged commit is lost',
      file: `${engine}/batches.ts`,
      find: 'flight.attempts += 1;',
      put: `if (flight.attempts++ > 0 && batch === flight.batch) {
        flight.queued.push(...this.#queue.splice(0));
        batch = flight.batch = batchOf(flight.queued.filter(isSlot).flatMap((slot) => slot.spaces), false);
      }`,
    },
  ]),
  ...inOnly({ statements: { runMs: 30 }, database: { crashEveryMs: 1_000 }, mutateEveryMs: 200 }, [{
    name: 'told-before-the-standby-has-it',
    what: 'a node reports a batch that a crashed primary has, without waiting for the standby',
    breaks: 'no acknowledged commit is lost',
    file: `${engine}/batches.ts`,
    find: 'return this.#write(flight, EMPTY_BATCH, []);',
    put: 'return this.#tellWhenPassed(flight, fencing.highestUs);',
  }], { servers: 1 }),
  ...inOnly({
    statements: { runMs: 100, travelMs: 50 }, database: { crashEveryMs: 1_500, failoverEveryMs: 2_000 },
    turmoilMs: 30_000, mutateEveryMs: 2_000,
  }, [{
    name: 'new-history-for-an-untold-batch',
    what: 'a node begins a new history when a failover loses a batch of which nobody was told',
    breaks: 'a database that loses nothing keeps its history',
    file: `${engine}/batches.ts`,
    find: 'if (count < this.#sureCount)',
    put: 'if (count < fencing.batch)',
  }], { servers: 1 }),
  ...inOnly({
    statements: { slow: 0.03, slowMs: 4_000 }, database: { suspectEveryMs: 1_000 }, programs: { readEveryMs: 2_000 },
  }, [
    {
      name: 'no-fence-in-an-empty-batch',
      what: 'an empty batch succeeds without its fence',
      breaks: 'everything settles once the faults are over',
      file: `${engine}/batches.ts`,
      find: "if (written.kind === 'fenced') return this.#settle(flight, fencing);",
      put: `if (written.kind === 'fenced') {
        return batch.commits.length === 0 ? this.#tellWhenPassed(flight, 0) : this.#settle(flight, fencing);
      }`,
    },
    {
      name: 'barrier-by-an-earlier-batch',
      what: 'a barrier is answered by a batch that began before it',
      breaks: 'no fault of its database stops a node',
      file: `${engine}/batches.ts`,
      find: 'for (const queued of flight.queued) {',
      put: `const barriers = this.#queue.filter((queued) => !isSlot(queued));
        this.#queue = this.#queue.filter(isSlot);
        for (const queued of [...flight.queued, ...barriers]) {`,
    },
  ]),
  ...inOnly({
    statements: { travelMs: 20 }, database: { hitsLoads: 0.5 }, servers: { stopEveryMs: 2_000, downMs: 500 },
    turmoilMs: 25_000,
  }, [{
    name: 'load-without-its-barrier',
    what: 'a node uses what it has loaded without proving that it still owns the space',
    breaks: 'a node loads a space as it was after one commit',
    file: `${engine}/database-store.ts`,
    find: '(finish) => afterProof(() => {',
    put: '(finish) => ((then) => then())(() => {',
  }]),
  ...inOnly({
    keptEntries: 4, database: { hitsLoads: 1 }, programs: { count: 5 },
    servers: { stopEveryMs: 1_000, downMs: 300 },
  }, [
    {
      name: 'ledger-loaded-before-the-commits',
      what: 'a node loads the ledger of a space before its commits',
      breaks: 'a node loads a space as it was after one commit',
      file: `${engine}/database-store.ts`,
      find: 'const { database, calls } = this.#parts;\n    calls.persist<SpaceLog',
      put: `const { database, calls } = this.#parts;
        return calls.persist((done) => database.loadLedger(space, done), (lines) =>
          calls.persist((done) => database.loadCommits(space, done), (commits) => then(spaceLogOf(commits, lines))));
        calls.persist<SpaceLog`,
    },
    {
      name: 'trim-without-the-ledger',
      what: 'old commits are deleted with their lines of the ledger',
      breaks: 'a node loads a space as it was after one commit',
      file: tables,
      find: 'this.#put(ledger, replica, line);',
      put: '',
    },
  ]),
  ...inOnly({ database: { isSynchronous: false } }, [{
    name: 'no-timeline-check',
    what: 'a batch is written on another timeline than its term began on',
    breaks: 'no acknowledged commit is lost',
    file: `${engine}/batches.ts`,
    find: 'term, loans, timeline, batch',
    put: 'term, loans, timeline: undefined, batch',
  }]),
  ...inOnly({
    money: { ...NO_MONEY, gifts: 0.05, countEveryMs: 200 }, mutateEveryMs: 1_000,
    database: { failoverEveryMs: 4_000, skewMs: 30_000 },
  }, [{
    name: 'timestamps-of-take-ignored',
    what: 'the heir of a partition ignores the highest timestamp of the former owner',
    breaks: 'the past does not change',
    file: `${engine}/owners.ts`,
    find: 'time.raise(highestUs);',
    put: '',
  }], { history: 1 }),
  ...inOnly({ money: GIFTS, statements: { slow: 0.03, slowMs: 8_000 }, turmoilMs: 25_000 }, [{
    name: 'lender-lets-go-by-timer',
    what: 'a lender frees its space after a time, without taking the loan back',
    breaks: 'no fault of its database stops a node',
    file: `${transactions}/lender.ts`,
    find: '>= patienceMs) this.#takeBack(loan);',
    put: '>= patienceMs) this.#free(loan.vote.space, loan.vote.transaction);',
  }]),
  ...inOnly({ money: GIFTS, slowCode: 0.2, turmoilMs: 5_000 }, [{
    name: 'lender-ignores-pulses',
    what: 'a lender takes its loans back from a home that is in a long turn',
    breaks: 'everything settles once the faults are over',
    file: `${transactions}/lender.ts`,
    find: 'loan.renewedMs = now;',
    put: '',
  }]),
  ...inOnly({
    money: { ...GIFTS, appends: 1 }, database: { hitsLoans: 0.1, loanFaults: ['taken-back'] }, programs: { count: 4 },
  }, [{
    name: 'no-fence-for-a-space-that-was-read',
    what: 'a home needs no fence for a space that its update has only read',
    breaks: 'an update is committed only if what it has read is still there',
    file: `${transactions}/home.ts`,
    find: 'if (fence !== undefined) borrowed.push',
    put: 'if (fence !== undefined && entry !== undefined) borrowed.push',
  }]),
  ...inOnly({ money: GIFTS, database: { hitsLoans: 0.2, loanFaults: ['taken-over'] } }, [{
    name: 'take-before-close-lent',
    what: 'an heir takes partitions while the fences that their owner has lent still exist',
    breaks: 'no fault of its database stops a node',
    file: `${engine}/owners.ts`,
    find: 'database.closeLent(term, done)',
    put: 'database.free(term, done)',
    without: {
      file: tables,
      find: 'if (this.fences(term).length > 0) return;',
      put: 'if (this.#fences.has(term)) return;',
    },
  }]),
  ...inOnly({ turmoilMs: 3_000 }, [{
    name: 'unreachable-node-keeps-partitions',
    what: 'a node that has no link with the others keeps its partitions',
    breaks: 'a client that reaches a majority commits',
    file: `${engine}/owners.ts`,
    find: 'this.#isCutOff ? this.#turns.size : 0',
    put: '0',
  }], { outage: 'direction' }),
];
