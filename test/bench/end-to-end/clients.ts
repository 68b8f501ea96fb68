/** Runs the clients of one product, in a process of their own, and sends the figures. */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Item } from '../bench-app.js';
import { quantile } from '../statistics.js';
import { CountingProxy } from './counting-proxy.js';
import { memoryMib, processorUs } from './process-trees.js';

export interface Order {
  readonly url: string;
  /** The URL of a module that exports `connect`. */
  readonly client: string;
  /** The processes of the server and its database. Their children count, too. */
  readonly pids: readonly number[];
  readonly teams: number;
  readonly warmUpS: number;
  readonly measureS: number;
  /** The size of the first load, and of the catch-up. */
  readonly rows: number;
  readonly commits: number;
}

export interface Client {
  /** Writes the rows in one transaction, and does not wait for the server. */
  write(items: readonly Item[]): void;
}

/** `heard` gets the id of each row that the client can read from now on. */
export type Connect = (url: string, team: string, heard: (id: string) => void) => Promise<Client>;

const TEAM_SIZE = 10;
const WRITES_PER_S = 20;
const PATIENCE_MS = 300_000;
const WORDS = ('the of and to in is that for it with as on be at by this from or have an they which ' +
  'meeting order invoice customer project review draft budget release ticket comment address ' +
  'monday friday morning office delivery payment contract inspection photo summary question ' +
  'please change check send approve cancel update before after during between without').split(' ');

const order = JSON.parse(process.argv[2] ?? '') as Order;
const { connect } = await import(order.client) as { connect: Connect };

const newItem = (): Item => ({
  id: randomUUID(),
  v: Array.from({ length: 20 }, () => WORDS[Math.floor(Math.random() * WORDS.length)]).join(' '),
});

async function until(what: string, isDone: () => boolean): Promise<void> {
  for (const endMs = performance.now() + PATIENCE_MS; !isDone(); await sleep(5)) {
    if (performance.now() > endMs) throw new Error(`Waited in vain until ${what}.`);
  }
}

async function member(url: string, team: string, onNew?: (id: string) => void) {
  const ids = new Set<string>();
  const client = await connect(url, team, (id) => {
    if (!ids.has(id)) onNew?.(id);
    ids.add(id);
  });
  return { ...client, ids };
}

async function measureTeams(): Promise<Record<string, number>> {
  const sent = new Map<string, { readonly by: number; readonly atMs: number }>();
  const delaysMs: number[] = [];
  const clients: Client[] = [];
  for (let team = 0; team < order.teams; team++) {
    const members = await Promise.all(Array.from({ length: TEAM_SIZE }, (_, at) =>
      member(order.url, `team-${team}`, (id) => {
        const write = sent.get(id);
        if (write === undefined || write.by === team * TEAM_SIZE + at) return;
        delaysMs.push(performance.now() - write.atMs);
      })));
    members[0]?.write([newItem()]);
    await until('a team has its first row', () => members.every(({ ids }) => ids.size === 1));
    clients.push(...members);
  }
  // The writes follow the clock, so a slow server gets no less to do.
  const write = async (seconds: number, isMeasured: boolean): Promise<void> => {
    const startMs = performance.now();
    for (let count = 0; count < seconds * WRITES_PER_S; count++) {
      await sleep(Math.max(0, startMs + count * 1_000 / WRITES_PER_S - performance.now()));
      const [item, by] = [newItem(), Math.floor(Math.random() * clients.length)];
      if (isMeasured) sent.set(item.id, { by, atMs: performance.now() });
      clients[by]?.write([item]);
    }
  };
  await write(order.warmUpS, false);
  const beforeUs = processorUs(order.pids);
  await write(order.measureS, true);
  await until('all teammates have all rows', () => delaysMs.length === sent.size * (TEAM_SIZE - 1));
  return {
    delay_p50_ms: quantile(delaysMs, 0.5), delay_p99_ms: quantile(delaysMs, 0.99),
    cpu_ms_per_write: (processorUs(order.pids) - beforeUs) / 1_000 / sent.size,
    memory_mib: memoryMib(order.pids),
  };
}

async function measureBytes(): Promise<Record<string, number>> {
  const [writer, witness] = [await member(order.url, 'large'), await member(order.url, 'large')];
  const items = Array.from({ length: order.rows }, newItem);
  const batch = order.rows / 10;
  for (let from = 0; from < order.rows; from += batch) {
    writer.write(items.slice(from, from + batch));
    await until('the server has the rows', () => witness.ids.size === from + batch);
  }
  const proxy = await CountingProxy.to(order.url);
  const reader = await member(proxy.url, 'large');
  await until('the first load is done', () => reader.ids.size === order.rows);
  const firstLoad = await proxy.cut();
  for (let count = 1; count <= order.commits; count++) {
    writer.write([newItem()]);
    await until('the server has the commit', () => witness.ids.size === order.rows + count);
  }
  proxy.resume();
  await until('the catch-up is done', () => reader.ids.size === order.rows + order.commits);
  return {
    json_kb: JSON.stringify(items).length / 1_000,
    first_load_kb: firstLoad / 1_000, catch_up_kb: await proxy.cut() / 1_000,
  };
}

const figures = { ...await measureTeams(), ...await measureBytes() };
process.send?.(figures, () => process.exit(0));
