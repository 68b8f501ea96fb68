/**
 * Tests a cluster under faults. Clients with the real SDK write and read all the time, while faults
 * happen one after the other. At the end, the recorded requests and answers are checked: they must
 * be linearizable.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { History } from '../../shared/checkers/history.js';
import { checkLinearizable } from '../../shared/checkers/linearizability.js';
import { lists, type ListInput, type ListOutput } from '../../shared/checkers/model.js';
import { Random } from '../../shared/sim/world/random.js';
import type { Fault } from './faults.js';
import type { Nodes } from './nodes.js';
import { Writer } from './writer.js';

/** A client that writes and reads, one operation at a time. */
export interface Client {
  readonly name: string;
  /** What was reported to this client as committed. */
  readonly committed: readonly string[];
  write(): Promise<void>;
  read(): Promise<void>;
}

export interface Trial {
  readonly nodes: Nodes;
  /** The faults to cause, one in each round. After the last one, the list begins again. */
  readonly faults: readonly Fault[];
  readonly rounds: number;
  readonly seed: number;
  /** The spaces that every client writes to. Default: one. */
  readonly spaces?: readonly string[];
}

export const CLIENTS = ['ann', 'bob', 'cem', 'dia'];
/**
 * How long a client waits between two operations. This keeps the history so short that the
 * linearizability checker can finish.
 */
const PAUSE_MS = 60;
/** On a busy machine, a killed node needs many seconds to start again. */
const PATIENCE_MS = 60_000;

/**
 * Checks that every acknowledged append is kept, once and in one order, and that the cluster goes
 * on after each fault. If a fault stops the cluster, the error names the round and contains the
 * logs of the nodes.
 */
export async function holdsThrough(trial: Trial): Promise<void> {
  const history = new History<ListInput, ListOutput>();
  const { nodes: { urls }, spaces = ['faults'] } = trial;
  const writers = await Promise.all(CLIENTS.map((name, i) =>
    Writer.open(name, urlsFor(i, urls), history, spaces)));
  await underFire(trial, writers);
  await settled(writers);
  expectSound(trial, writers, history);
  for (const writer of writers) await writer.close();
}

/** Each client begins at another node, so that every node has clients. */
export const urlsFor = (client: number, urls: readonly string[]): readonly string[] =>
  [...urls.slice(client % urls.length), ...urls.slice(0, client % urls.length)];

/**
 * Runs all rounds while the clients write and read. After each fault, every client must get a new
 * commit in every space.
 */
export async function underFire(trial: Trial, clients: readonly Client[]): Promise<void> {
  const { nodes, faults, rounds, seed, spaces = [] } = trial;
  const random = new Random(seed);
  let isOver = false;
  const loops = clients.map(async (client) => {
    while (!isOver) {
      await client.write();
      await client.read();
      await sleep(PAUSE_MS);
    }
  });
  for (let round = 0; round < rounds; round++) {
    const fault = faults[round % faults.length];
    if (fault === undefined) continue;
    try {
      await fault.run(nodes, () => random.unit());
      await progress(clients, Math.max(1, spaces.length));
    } catch (error) {
      isOver = true;
      const words = `round ${round} (${fault.name}, seed ${seed}): ${String(error)}`;
      throw new Error(`${words}\n${nodes.logs.join('\n')}`, { cause: error });
    }
  }
  isOver = true;
  await Promise.all(loops);
}

/** Waits until each client has got this many new commits. */
async function progress(clients: readonly Client[], commits: number): Promise<void> {
  const before = clients.map(({ committed }) => committed.length);
  const deadline = Date.now() + PATIENCE_MS;
  while (!clients.every(({ committed }, i) => committed.length >= (before[i] ?? 0) + commits)) {
    if (Date.now() > deadline) {
      const counts = clients.map(({ name, committed }, i) => `${name} ${committed.length - (before[i] ?? 0)}`);
      throw new Error(`a client could not commit in every space: ${counts.join(', ')} commits`);
    }
    await sleep(20);
  }
}

/** Waits until all clients have the same committed lists. */
async function settled(writers: readonly Writer[]): Promise<void> {
  const deadline = Date.now() + 20_000;
  const texts = (): string[] => writers.map((writer) => JSON.stringify(writer.lists()));
  while (new Set(texts()).size > 1) {
    if (Date.now() > deadline) throw new Error(`the writers differ: ${texts().join('\n')}`);
    await sleep(20);
  }
}

function expectSound(
  { rounds }: Trial, writers: readonly Writer[], history: History<ListInput, ListOutput>,
): void {
  const values = Object.values(writers[0]?.lists() ?? {}).flat();
  expect(new Set(values).size, 'a value stands twice').toBe(values.length);
  const told = writers.flatMap(({ committed }) => committed);
  expect(told.filter((value) => !values.includes(value)), 'acknowledged and lost').toEqual([]);
  expect(told.length).toBeGreaterThan(rounds * CLIENTS.length);
  expect(checkLinearizable(lists, history.operations())).toMatchObject({ kind: 'linearizable' });
}
