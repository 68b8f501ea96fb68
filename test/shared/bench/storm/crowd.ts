/**
 * Real servers with a limited heap and many light devices, for the benchmark `storm` and for tests.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Nodes, type NodesOptions } from '../../../servers/cluster/nodes.js';
import type { Item } from '../bench-app.js';
import { bundle } from '../bundle.js';
import { scratch } from '../own-server.js';
import { Device, type Position } from './device.js';

export interface CrowdOptions extends Pick<NodesOptions, 'engine' | 'flags' | 'count'> {
  readonly heapMb: number;
  /** The root of a built checkout. Default: this one. */
  readonly checkout?: string | undefined;
}

const root = fileURLToPath(new URL('../../../../', import.meta.url));
const PATIENCE_MS = 180_000;
const BATCH_CHARS = 100_000;
const FILLED_AT_ONCE = 10;

export const times = <T>(length: number, make: (index: number) => T): T[] =>
  Array.from({ length }, (_, index) => make(index));

/** A row of about 150 characters. */
export const itemOf = (key: number, version = 0): Item =>
  ({ id: `task-${key}`, v: createHash('sha512').update(`${key} ${version}`).digest('hex') });

export class Crowd {
  readonly nodes: Nodes;
  /** The last commit of each space that `fill` has written. */
  readonly known = new Map<string, Position>();
  readonly #folder: string;
  readonly #devices: Device[] = [];

  private constructor(nodes: Nodes, folder: string) {
    this.nodes = nodes;
    this.#folder = folder;
  }

  static async start({ heapMb, checkout = root, count = 1, ...options }: CrowdOptions): Promise<Crowd> {
    mkdirSync(scratch, { recursive: true });
    const folder = mkdtempSync(join(scratch, 'storm-'));
    return new Crowd(await Nodes.start({
      ...options, folder, count, isAlone: count === 1, env: { NODE_ENV: 'production' },
      app: await bundle('bench-app.ts', folder, join(checkout, 'test/shared/bench')),
      command: join(checkout, 'packages/server/bin/oxbow.js'),
      execArgv: [
        `--max-old-space-size=${heapMb}`, '--expose-gc', '--import', new URL('heap.mjs', import.meta.url).href,
      ],
    }), folder);
  }

  /** Connects a device that has everything that `fill` has written, unless it is new. */
  device(spaces: readonly string[], { isNew = false } = {}): Device {
    const device = new Device(this.nodes.urls, spaces, isNew ? undefined : this.known);
    this.#devices.push(device);
    return device;
  }

  /** Gives each space one commit for each list of rows. */
  async fill(spaces: readonly string[], lists: readonly (readonly Item[])[]): Promise<void> {
    const batch = Math.ceil(BATCH_CHARS / JSON.stringify(lists[0]).length);
    const left = [...spaces];
    await Promise.all(times(FILLED_AT_ONCE, async () => {
      for (let space = left.shift(); space !== undefined; space = left.shift()) {
        const writer = this.device([space]);
        for (let from = 0; from < lists.length; from += batch) {
          await this.commit(writer, space, lists.slice(from, from + batch));
        }
        this.known.set(space, writer.positionIn(space));
        writer.close();
      }
    }));
  }

  async commit(writer: Device, space: string, lists: readonly (readonly Item[])[]): Promise<void> {
    await this.synced([writer]);
    writer.write(space, lists);
    await this.until(() => !writer.hasPending);
  }

  synced(devices: readonly Device[]): Promise<void> {
    return this.until(() => devices.every(({ isSynced }) => isSynced));
  }

  /** Throws at once if a node has ended by itself, as it does when its heap overflows. */
  async until(isDone: () => boolean): Promise<void> {
    const { nodes } = this;
    for (const deadline = Date.now() + PATIENCE_MS; !isDone(); await sleep(10)) {
      const hasDied = nodes.numbers.some((node) => nodes.pid(node) !== undefined && !nodes.isRunning(node));
      if (hasDied || Date.now() > deadline) {
        throw new Error(`${hasDied ? 'A server has died' : 'The devices still wait'}:\n${nodes.logs.join('\n')}`);
      }
    }
  }

  /**
   * Restarts a single server, or kills the leader of a cluster. Returns the node that serves then.
   */
  async replaceServer(): Promise<number> {
    const { nodes } = this;
    if (nodes.numbers.length > 1) {
      await nodes.signal(await nodes.mustLeader(), 'SIGKILL');
      return nodes.mustLeader();
    }
    await nodes.signal(0, 'SIGTERM');
    nodes.spawn(0);
    await nodes.ready();
    return 0;
  }

  pid(node = 0): number {
    const pid = this.nodes.pid(node);
    if (pid === undefined) throw new Error(`Node ${node} does not run.`);
    return pid;
  }

  async heapBytes(node = 0): Promise<number> {
    const printed = (): string | undefined => /^heap (\d+)$/mu.exec(this.nodes.logs[node] ?? '')?.[1];
    this.nodes.logs[node] = '';
    process.kill(this.pid(node), 'SIGUSR2');
    await this.until(() => printed() !== undefined);
    return Number(printed());
  }

  closeDevices(): void {
    for (const device of this.#devices.splice(0)) device.close();
  }

  async stop(): Promise<void> {
    this.closeDevices();
    await this.nodes.stop();
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 5 });
  }
}
