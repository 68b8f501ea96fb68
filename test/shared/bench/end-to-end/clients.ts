/** Runs the clients of one product, in a process of their own, and sends the figures. */
import { setTimeout as sleep } from 'node:timers/promises';
import { WebSocket } from 'ws';
import { randomFor } from '../../../chance.js';
import type { Item } from '../bench-app.js';
import { newItem } from '../items.js';
import { ownMs } from '../processor-time.js';
import { quantile } from '../statistics.js';
import { CountingProxy } from './counting-proxy.js';
import { memoryMib, processorUs } from './process-trees.js';

export interface Order {
  readonly part: 'teams' | 'bytes' | 'calm';
  readonly url: string;
  /** The URL of a module that exports `connect`. */
  readonly client: string;
  /** The processes of the server and its database. Their children count, too. */
  readonly pids: readonly number[];
  /** This process has loaded profiler.mjs. */
  readonly profiledPid: number | undefined;
  readonly teams: number;
  readonly warmUpS: number;
  readonly measureS: number;
  /** For how long the server is watched after the writes, with all clients connected. */
  readonly idleS: number;
  /** The pause before that, in which V8 gives back the memory that the writes have needed. */
  readonly settleS: number;
  readonly writesPerS: number;
  /** The size of the first load, and of the catch-up. */
  readonly rows: number;
  readonly commits: number;
}

export interface Client {
  /** The client is connected, and has what the server had. */
  isSynced(): boolean;
  /** Writes the rows in one transaction, and does not wait for the server. */
  write(items: readonly Item[]): void;
}

/** `heard` gets the id of each row that the client can read from now on. */
export type Connect = (url: string, team: string, heard: (id: string) => void) => Promise<Client>;

const TEAM_SIZE = 10;
const WARM_UP_WRITES_PER_S = 20;
const PATIENCE_MS = 120_000;
/** The server starts its profiler, or writes the profile, within this time. */
const PROFILER_MS = 1_000;

/**
 * The other products use the global WebSocket, and here get the same library as Oxbow's client.
 * Their servers accept permessage-deflate, which is off by default. Only connections to this host
 * ask for it, so all others cost what they cost by default.
 */
let deflatingHost = '';
Object.assign(globalThis, {
  WebSocket: class extends WebSocket {
    constructor(url: string, protocols?: string | string[]) {
      super(url, protocols, { perMessageDeflate: new URL(url).host === deflatingHost });
      // As in a browser, a client may listen only for the `close` that follows each error.
      this.on('error', () => undefined);
    }
  },
});

const order = JSON.parse(process.argv[2] ?? '') as Order;
const { connect } = await import(order.client) as { connect: Connect };

const random = randomFor(order.part);

async function until(what: string, count: () => number, wanted: number): Promise<void> {
  for (const endMs = performance.now() + PATIENCE_MS; count() !== wanted; await sleep(2)) {
    if (performance.now() > endMs) throw new Error(`Expected ${wanted} ${what}, but got ${count()}.`);
  }
}

interface Member extends Client {
  readonly ids: ReadonlySet<string>;
}

async function member(url: string, team: string, onNew?: (id: string) => void): Promise<Member> {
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
  const clients: Member[] = [];
  for (let team = 0; team < order.teams; team++) {
    const members = await Promise.all(Array.from({ length: TEAM_SIZE }, (_, at) =>
      member(order.url, `${order.part}-${team}`, (id) => {
        const write = sent.get(id);
        if (write === undefined || write.by === team * TEAM_SIZE + at) return;
        delaysMs.push(performance.now() - write.atMs);
      })));
    clients.push(...members);
    await until('clients in sync', () => members.filter((one) => one.isSynced()).length, TEAM_SIZE);
  }
  for (let team = 0; team < order.teams; team++) clients[team * TEAM_SIZE]?.write([newItem()]);
  await until('clients with a first row', () => clients.filter(({ ids }) => ids.size === 1).length,
    clients.length);
  // The writes follow the clock, so a slow server gets no less to do.
  const write = async (seconds: number, perS: number): Promise<void> => {
    sent.clear();
    delaysMs.length = 0;
    const startMs = performance.now();
    for (let count = 1; count <= seconds * perS; count++) {
      await sleep(Math.max(0, startMs + count * 1_000 / perS - performance.now()));
      const [item, by] = [newItem(), random.uint32() % clients.length];
      sent.set(item.id, { by, atMs: performance.now() });
      clients[by]?.write([item]);
    }
    await until('deliveries to teammates', () => delaysMs.length, sent.size * (TEAM_SIZE - 1));
  };
  await write(order.warmUpS, WARM_UP_WRITES_PER_S);
  await toggleProfile();
  const [beforeUs, clientsBeforeMs, startMs] = [processorUs(order.pids), ownMs(), performance.now()];
  await write(order.measureS, order.writesPerS);
  const [tookMs, clientsMs] = [performance.now() - startMs, ownMs() - clientsBeforeMs];
  const serverMs = (processorUs(order.pids) - beforeUs) / 1_000;
  const memory = memoryMib(order.pids);
  await toggleProfile();
  return {
    delay_p50_ms: quantile(delaysMs, 0.5), delay_p99_ms: quantile(delaysMs, 0.99),
    cpu_ms_per_write: serverMs / sent.size, memory_mib: memory,
    server_cores: serverMs / tookMs, clients_cores: clientsMs / tookMs,
    ...(order.idleS > 0 && { idle_cores: await idleCores() }),
  };
}

async function idleCores(): Promise<number> {
  await sleep(order.settleS * 1_000);
  const [beforeUs, startMs] = [processorUs(order.pids), performance.now()];
  await sleep(order.idleS * 1_000);
  return (processorUs(order.pids) - beforeUs) / 1_000 / (performance.now() - startMs);
}

async function toggleProfile(): Promise<void> {
  if (order.profiledPid === undefined) return;
  process.kill(order.profiledPid, 'SIGUSR2');
  await sleep(PROFILER_MS);
}

async function measureBytes(): Promise<Record<string, number>> {
  const [writer, witness] = [await member(order.url, 'large'), await member(order.url, 'large')];
  await until('clients in sync', () => [writer, witness].filter((one) => one.isSynced()).length, 2);
  const items = Array.from({ length: order.rows }, newItem);
  const batch = order.rows / 10;
  for (let from = 0; from < order.rows; from += batch) {
    writer.write(items.slice(from, from + batch));
    await until('rows at a teammate', () => witness.ids.size, from + batch);
  }
  const proxies = [await CountingProxy.to(order.url), await CountingProxy.to(order.url)] as const;
  deflatingHost = new URL(proxies[1].url).host;
  const readers = await Promise.all(proxies.map(({ url }) => member(url, 'large')));
  const kbUntil = async (what: string, rows: number): Promise<number[]> => {
    for (const { ids } of readers) await until(what, () => ids.size, rows);
    return Promise.all(proxies.map(async (proxy) => await proxy.cut() / 1_000));
  };
  const [firstLoad = NaN, firstLoadDeflated = NaN] = await kbUntil('rows of the first load', order.rows);
  for (let count = 1; count <= order.commits; count++) {
    writer.write([newItem()]);
    await until('rows at a teammate', () => witness.ids.size, order.rows + count);
  }
  for (const proxy of proxies) proxy.resume();
  const [catchUp = NaN, catchUpDeflated = NaN] =
    await kbUntil('rows after the catch-up', order.rows + order.commits);
  return {
    json_kb: JSON.stringify(items).length / 1_000,
    first_load_kb: firstLoad, first_load_deflate_kb: firstLoadDeflated,
    catch_up_kb: catchUp, catch_up_deflate_kb: catchUpDeflated,
  };
}

const figures = await (order.part === 'bytes' ? measureBytes() : measureTeams());
process.send?.(figures, () => process.exit(0));
