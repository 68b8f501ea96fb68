/**
 * Regroups clusters of real processes while clients pay from account to account. At each step of
 * the regrouping, the first node that gets there is killed (cluster/self-kill.ts).
 */
import { execFile } from 'node:child_process';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { OxbowError } from '@oxbow/sdk/internal';
import { expect, test } from 'vitest';
import type { PartitionsStatus } from '../../../packages/server/src/cluster/status/partitions-status.js';
import { SEED } from '../../chance.js';
import { History } from '../../shared/checkers/history.js';
import { checkLinearizable } from '../../shared/checkers/linearizability.js';
import { lists } from '../../shared/checkers/model.js';
import { bundledApp } from '../../servers/cluster/bundled-app.js';
import { Nodes, type NodesOptions } from '../../servers/cluster/nodes.js';
import { underFire, urlsFor, type Client } from '../../servers/cluster/trial.js';
import type { ListHistory } from '../../servers/cluster/writer.js';
import { STEPS, type Step } from '../../shared/sim/regrouping.js';
import { Scene, settled, WAIT } from './accounts-scene.js';
import { bundledAccounts, HISTORY_DAYS } from './accounts-servers.js';
import {
  ACCOUNTS, balancesAfter, balancesAt, commit, COMMITTED, DECIDED, EARNED, fill, UNDECIDED,
  type Bank, type Payment,
} from './payments.js';
import { CLUSTER_SECRET } from './servers.js';

const BUILD = '4166b556';
const REST_MS = 240_000;

test(`the stored 256 groups of build ${BUILD} are merged, and a node is killed at each step`, async () => {
  const scene = new Scene(BUILD);
  const folder = scene.unpack('partitions.gz');
  const nodes = await start(scene, { folder, secret: CLUSTER_SECRET });
  await expect.poll(() => statusOf(nodes), { timeout: REST_MS, interval: 500 })
    .toMatchObject({ groups: 256, here: 256, leaderless: 0 });
  await settled(await scene.client(nodes.urls, { store: join(folder, 'replica') }));

  await holdsThroughKills(scene, nodes, {
    // The sources of a merge end, so they have no old copies to delete.
    steps: STEPS.filter((step) => step !== 'old-copies-deleted'),
    order: () => oxbow(nodes, 'regroup'),
    isDone: ({ groups }) => groups === 3,
    before: [...COMMITTED, DECIDED, UNDECIDED],
    earnedAt: scene.times.earnedAt.partitions,
  });
}, 2 * REST_MS);

test('a node joins a new cluster and gets its share, and a node is killed at each step', async () => {
  const scene = new Scene(BUILD);
  const nodes = await start(scene, { folder: scene.folder, count: 4, founders: 3 });
  nodes.spawn(3);
  const earnedAt = await fill(await scene.client(nodes.urls.slice(0, 3)));

  await holdsThroughKills(scene, nodes, {
    steps: STEPS,
    order: () => oxbow(nodes, 'add', 'd'),
    isDone: ({ moves }) => moves?.nodes.map(({ leads }) => leads).join() === '64,64,64,64',
    before: COMMITTED, earnedAt,
  });
}, 2 * REST_MS);

const killsIn = (scene: Scene): string => join(scene.folder, 'kills');

async function start(scene: Scene, options: Omit<NodesOptions, 'app'>): Promise<Nodes> {
  mkdirSync(killsIn(scene));
  const nodes = await Nodes.start({
    ...options, app: await bundledAccounts(scene.folder), logLevel: 'info', readyMs: REST_MS,
    flags: ['--partitions', '--history', `${HISTORY_DAYS}d`],
    execArgv: ['--import', await bundledApp(scene.folder, 'self-kill')],
    env: { OXBOW_KILL_AT: killsIn(scene) },
  });
  scene.atEnd(() => nodes.stop());
  return nodes;
}

interface Regrouping {
  readonly steps: readonly Step[];
  readonly order: () => Promise<unknown>;
  readonly isDone: (status: PartitionsStatus) => boolean;
  /** What is committed already, and a time at which only `EARNED` was. */
  readonly before: readonly Payment[];
  readonly earnedAt: number;
}

async function holdsThroughKills(scene: Scene, nodes: Nodes, regrouping: Regrouping): Promise<void> {
  const { before, earnedAt } = regrouping;
  const history: ListHistory = new History();
  const payers = await Promise.all(['old', 'new'].map(async (name, at) => new Payer(name, history,
    await scene.client(urlsFor(at, nodes.urls.slice(0, 3)), { isReleased: name === 'old' }))));
  const fault = { name: 'a kill at each step', run: () => killAtEachStep(scene, nodes, regrouping) };
  await underFire({ nodes, faults: [fault], rounds: 1, seed: SEED, spaces: ACCOUNTS }, payers);

  for (const payer of payers) await payer.readAll();
  expect(checkLinearizable(lists, history.operations())).toMatchObject({ kind: 'linearizable' });
  // The checker has judged the order of the new notes.
  const anyOrder = (balances: readonly string[]): string[][] =>
    balances.map((text) => text.split(/[ ()]/).sort());
  const bank = await scene.client(nodes.urls);
  const expected = balancesAfter([...before, ...payers.flatMap(({ paid }) => paid)]);
  expect(anyOrder(await balancesAt(bank))).toEqual(anyOrder(expected));
  expect(await balancesAt(bank, earnedAt)).toEqual(balancesAfter(EARNED));
}

/** Gives the order, and starts killed nodes again until the groups are at rest. */
async function killAtEachStep(scene: Scene, nodes: Nodes, { steps, order, isDone }: Regrouping): Promise<void> {
  for (const step of steps) writeFileSync(join(killsIn(scene), step), '');
  const waiting = (): string[] => readdirSync(killsIn(scene));
  // The node that takes the order may die before it answers.
  await expect.poll(() => waiting().length < steps.length || order().then(() => true), WAIT).toBe(true);
  let deaths = 0;
  for (const deadline = Date.now() + REST_MS; ; await sleep(250)) {
    const dead = nodes.numbers.filter((node) => !nodes.isRunning(node));
    for (const node of dead) nodes.spawn(node);
    deaths += dead.length;
    const status = await statusOf(nodes);
    const isAtRest = status?.moves?.isAtRest === true && isDone(status);
    if (isAtRest && deaths >= steps.length) break;
    if (Date.now() > deadline) throw new Error(`no kill at ${waiting().join()}: ${JSON.stringify(status)}`);
  }
  expect({ waiting: waiting(), deaths }).toEqual({ waiting: [], deaths: steps.length });
  await nodes.ready();
}

const oxbow = (nodes: Nodes, ...args: readonly string[]): Promise<unknown> =>
  promisify(execFile)(process.execPath, [
    'packages/server/bin/oxbow.js', 'cluster', ...args, '--url', nodes.url(0), '--cluster-secret-file', nodes.secretFile,
  ]);

const statusOf = async (nodes: Nodes): Promise<PartitionsStatus | undefined> =>
  (await nodes.status(0))?.partitions;

/** Each payment appends its note to two accounts, so each account is a list for the checker. */
class Payer implements Client {
  readonly name: string;
  readonly paid: Payment[] = [];
  readonly #history: ListHistory;
  readonly #bank: Bank;

  constructor(name: string, history: ListHistory, bank: Bank) {
    this.name = name;
    this.#history = history;
    this.#bank = bank;
  }

  get committed(): readonly string[] {
    return this.paid.map(({ note }) => note);
  }

  /** The money goes round, so that no account gets poor. */
  async write(): Promise<void> {
    const [from, to, value] = [this.#account(0), this.#account(5), `${this.name}#${this.paid.length}`];
    const asked = [from, to].map((key) => this.#history.asked(`${this.name} ${key}`, { kind: 'append', key, value }));
    const payment = { from, to, euros: 1, note: value };
    await commit(this.#bank, [payment]);
    for (const operation of asked) operation.answered('ok');
    this.paid.push(payment);
  }

  async read(): Promise<void> {
    await this.#read(this.#account(4), 5_000).catch((error: unknown) => {
      // There was no leader in time. The released SDK has an error class of its own.
      if (!(error instanceof Error) || error.name !== OxbowError.name) throw error;
    });
  }

  async readAll(): Promise<void> {
    for (const account of ACCOUNTS) await this.#read(account, WAIT.timeout);
  }

  async #read(key: string, timeoutMs: number): Promise<void> {
    const space = await this.#bank.open(key);
    const operation = this.#history.asked(this.name, { kind: 'read', key });
    try {
      const notes = await space.read((tx) => tx.account.get('money')?.notes ?? [], { timeoutMs });
      operation.answered(notes.filter((note) => note.includes('#')).join());
    } catch (error) {
      operation.refused();
      throw error;
    }
  }

  #account(ahead: number): string {
    return ACCOUNTS[(this.paid.length + ahead) % ACCOUNTS.length] ?? '';
  }
}
