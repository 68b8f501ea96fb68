/**
 * Measures a cluster of three etcd servers, with values of 200 bytes, default settings and real
 * syncs to disk. etcd's own tool sends the requests.
 *
 * To measure how long the cluster stops when its leader is killed, a new write is sent to each
 * remaining server every 10 ms. A single write that waits inside etcd for a new leader would only
 * measure its timeout.
 */
import { execFile, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { etcdBenchmark } from './etcd-tool.js';
import { freePorts } from './free-ports.js';
import { startClock } from './processor-time.js';

const NODES = [0, 1, 2];
/** Both clusters write to this many keys. */
export const KEYS = 100_000;
const QUIET = ['--log-level', 'error', '--logger', 'zap', '--quota-backend-bytes', '4294967296'];

/** The number of clients, of their connections, and of requests. */
export type Load = readonly [clients: number, connections: number, total: number];

/** A cluster that is measured. */
export interface Contender {
  put(load: Load): Promise<ToolReport & { readonly cpuUs: number }>;
  read(load: Load): Promise<ToolReport>;
  failover(): Promise<number>;
  stop(): Promise<void>;
}

/** `scratch` is a folder on the disk to measure. Undefined: etcd or its tool is not available. */
export async function startEtcd(scratch: string): Promise<Contender | undefined> {
  if (spawnSync('etcd', ['--version']).status !== 0) return undefined;
  const tool = etcdBenchmark(scratch);
  if (tool === undefined) return undefined;
  const cluster = await EtcdCluster.start(scratch);
  await cluster.put(0, 'foo');
  return {
    async put(load) {
      const leader = cluster.url(await cluster.leader());
      const clocks = cluster.pids.map(startClock);
      const put = ['put', '--key-size=16', `--key-space-size=${KEYS}`, '--val-size=200'];
      const report = await runTool(tool, [leader], load, put);
      return { ...report, cpuUs: clocks.reduce((sum, stop) => sum + stop().allUs, 0) / load[2] };
    },
    read: (load) =>
      runTool(tool, NODES.map((node) => cluster.url(node)), load, ['range', 'foo', '--consistency=l']),
    failover: () => cluster.failover(),
    stop: () => cluster.stop(),
  };
}

interface ToolReport {
  readonly perS: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

function runTool(
  tool: string, urls: readonly string[], [clients, connections, total]: readonly number[],
  what: readonly string[],
): Promise<ToolReport> {
  const args = [
    `--endpoints=${urls.join(',')}`, `--conns=${connections}`, `--clients=${clients}`, ...what,
    `--total=${total}`,
  ];
  return new Promise((resolve, reject) => {
    execFile(tool, args, { timeout: 120_000, maxBuffer: 1 << 26 }, (error, stdout) => {
      const number = (pattern: RegExp): number => Number(pattern.exec(stdout)?.[1]);
      const perS = number(/Requests\/sec:\s+([\d.e+]+)/);
      if (error !== null || !(perS > 0)) return reject(error ?? new Error('no report'));
      const p50Ms = number(/50% in ([\d.e-]+)/) * 1000;
      resolve({ perS, p50Ms, p99Ms: number(/99% in ([\d.e-]+)/) * 1000 });
    });
  });
}

export class EtcdCluster {
  readonly #folder: string;
  readonly #ports: readonly number[];
  readonly #processes: ChildProcess[] = [];

  private constructor(folder: string, ports: readonly number[]) {
    this.#folder = folder;
    this.#ports = ports;
  }

  static async start(scratch: string): Promise<EtcdCluster> {
    const folder = mkdtempSync(join(scratch, 'etcd-'));
    const cluster = new EtcdCluster(folder, await freePorts(6));
    for (const node of NODES) cluster.#spawn(node, 'new');
    await cluster.leader();
    return cluster;
  }

  get pids(): readonly number[] {
    return this.#processes.flatMap(({ pid }) => pid ?? []);
  }

  url(node: number): string {
    return `http://127.0.0.1:${this.#ports[node] ?? 0}`;
  }

  async leader(): Promise<number> {
    for (let tries = 0; tries < 300; tries++) {
      const all = await Promise.all(NODES.map((node) => this.#status(node)));
      const found = all.findIndex((status) => status?.member === status?.leader);
      if (all[found] !== undefined && await this.put(found, 'warm')) return found;
      await sleep(100);
    }
    throw new Error('etcd has no leader');
  }

  async put(node: number, key: string): Promise<boolean> {
    const value = Buffer.from('x1y2z3w4'.repeat(25)).toString('base64');
    const body = { key: Buffer.from(key).toString('base64'), value };
    return (await this.#call(node, '/v3/kv/put', body)) !== undefined;
  }

  /**
   * Kills the leader. Returns after how many milliseconds one of the other servers has confirmed a
   * write.
   */
  async failover(): Promise<number> {
    const leader = await this.leader();
    const survivors = NODES.filter((node) => node !== leader);
    const started = performance.now();
    this.#processes[leader]?.kill('SIGKILL');
    let tookMs: number | undefined;
    while (tookMs === undefined && performance.now() - started < 20_000) {
      for (const node of survivors) {
        void this.put(node, 'failover').then((isDone) => {
          if (isDone) tookMs ??= performance.now() - started;
        });
      }
      await sleep(10);
    }
    this.#spawn(leader, 'existing');
    await sleep(2_000);
    await this.leader();
    return tookMs ?? Number.NaN;
  }

  async stop(): Promise<void> {
    const ends = this.#processes.map((child) => new Promise((resolve) => {
      child.once('exit', resolve);
      child.kill('SIGKILL');
    }));
    await Promise.all(ends);
    rmSync(this.#folder, { recursive: true, force: true });
  }

  #spawn(node: number, state: 'new' | 'existing'): void {
    const peer = (other: number): string => `http://127.0.0.1:${this.#ports[3 + other] ?? 0}`;
    this.#processes[node] = spawn('etcd', [
      '--name', `n${node}`, '--data-dir', join(this.#folder, `n${node}`),
      '--listen-client-urls', this.url(node), '--advertise-client-urls', this.url(node),
      '--listen-peer-urls', peer(node), '--initial-advertise-peer-urls', peer(node),
      '--initial-cluster', NODES.map((other) => `n${other}=${peer(other)}`).join(','),
      '--initial-cluster-state', state, ...QUIET,
    ], { stdio: 'ignore' });
  }

  async #status(node: number): Promise<{ member: string; leader: string } | undefined> {
    const answer = await this.#call(node, '/v3/maintenance/status', {});
    // reason: etcd answers with an object of this form.
    const status = answer as { header?: { member_id?: string }; leader?: string } | undefined;
    const { header, leader } = status ?? {};
    if (header?.member_id === undefined || leader === undefined) return undefined;
    return { member: header.member_id, leader };
  }

  /** Sends a request to a server. Returns undefined if it did not answer or refused. */
  async #call(node: number, path: string, body: object): Promise<unknown> {
    try {
      const answer = await fetch(this.url(node) + path, {
        method: 'POST', body: JSON.stringify(body), signal: AbortSignal.timeout(500),
      });
      return answer.ok ? await answer.json() : undefined;
    } catch {
      // The server is down or knows no leader. The caller asks again.
      return undefined;
    }
  }
}
