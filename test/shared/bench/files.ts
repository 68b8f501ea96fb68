/**
 * Measures what files cost a single server: memory for a large file, processor time beside a bare
 * server, and the delay of commits during uploads. It fails if the memory grows too much. Linux
 * only.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { FileClient, ticketOf } from '../../../packages/server/src/drivers/testing/file-client.js';
import { RawClient } from '../../../packages/server/src/drivers/testing/raw-client.js';
import { Nodes } from '../../servers/cluster/nodes.js';
import { bundle } from './bundle.js';
import { ask, inLanes, LargeFile } from './files/large-file.js';
import { runLoad } from './load.js';
import { startClock } from './processor-time.js';
import { median, quantile } from './statistics.js';

const scratch = fileURLToPath(new URL('../../../.tmp/bench', import.meta.url));
/** The growth hardly depends on the size of the file. */
const GROWTH_MB_MAX = 100;
const FULL = { largeMib: 1_024, timedMib: 64, rounds: 3, measureMs: 1_500 };
const QUICK = { largeMib: 16, timedMib: 8, rounds: 1, measureMs: 200 };

type Figures = Record<string, number>;

interface Served {
  readonly url: string;
  readonly pid: number;
  readonly client: FileClient;
}

export async function measureFiles({ isQuick }: { readonly isQuick: boolean }): Promise<Figures> {
  const size = isQuick ? QUICK : FULL;
  mkdirSync(scratch, { recursive: true });
  const folder = mkdtempSync(join(scratch, 'files-'));
  const nodes = await Nodes.start({
    folder, app: await bundle('files/app.ts', folder), count: 1, isAlone: true, env: { NODE_ENV: 'production' },
  });
  try {
    const url = nodes.url(0);
    const link = await RawClient.connect({ url, app: 'bench', replica: 'files', token: 'dev:ann' });
    await link.open('files');
    const served = { url, pid: nodes.pid(0) ?? 0, client: new FileClient(url, await ticketOf(link, 'files')) };
    return {
      'oxbow.growth_mb': await growthMb(served, size.largeMib),
      ...await processorTimes(served, join(folder, 'bare'), size),
      ...await commitDelays(served, size),
    };
  } finally {
    await nodes.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

/** From the resident memory of the idle server to the highest that the kernel has ever seen. */
async function growthMb({ pid, client }: Served, mib: number): Promise<number> {
  const mbOf = (name: string): number => 1_024e-6 *
    Number(new RegExp(`${name}:\\s*(\\d+)`).exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]);
  const file = new LargeFile(mib);
  const before = mbOf('VmRSS');
  await file.upload(client);
  const afterUpload = mbOf('VmHWM') - before;
  await file.download(client);
  const growth = mbOf('VmHWM') - before;
  if (growth <= GROWTH_MB_MAX) return growth;
  throw new Error(`The server's memory has grown by ${Math.round(growth)} MB, ${Math.round(afterUpload)} of ` +
    `them during the upload. At most ${GROWTH_MB_MAX} are allowed.`);
}

/** The two servers take turns, so that other work on the machine slows both. */
async function processorTimes(
  { pid, client }: Served, folder: string, { timedMib, rounds }: typeof FULL,
): Promise<Figures> {
  mkdirSync(folder);
  const bare = fork(await bundle('files/bare-server.ts', folder), [folder], { execArgv: [] });
  // reason: that is what bare-server.ts sends.
  const [{ port }] = await once(bare, 'message') as [AddressInfo];
  const samples = new Map<string, number[]>();
  const time = async (name: string, server: number, task: () => Promise<void>): Promise<void> => {
    const used = startClock(server);
    await task();
    samples.set(name, [...samples.get(name) ?? [], used().allUs / 1_000 / timedMib]);
  };
  try {
    for (let round = 0; round < rounds; round++) {
      const file = new LargeFile(timedMib);
      const urlOf = (number: number): string => `http://127.0.0.1:${port}/${round}-${number}`;
      await time('oxbow.upload_ms_per_mib', pid, () => file.upload(client));
      await time('bare.upload_ms_per_mib', bare.pid ?? 0, () =>
        inLanes(file.numbers, (number) => ask(urlOf(number), file.chunk(number))));
      await time('oxbow.download_ms_per_mib', pid, () =>
        inLanes(file.numbers, (piece) => ask(client.url({ id: file.id, piece }))));
      await time('bare.download_ms_per_mib', bare.pid ?? 0, () =>
        inLanes(file.numbers, (number) => ask(urlOf(number))));
    }
  } finally {
    bare.disconnect();
  }
  return Object.fromEntries([...samples].map(([name, values]) => [name, median(values)]));
}

async function commitDelays(
  { url, client }: Served, { rounds, measureMs }: typeof FULL,
): Promise<Figures> {
  const p99 = async (): Promise<number> => quantile(
    (await runLoad({ url, what: 'commits', writers: 16, warmUpMs: measureMs / 4, measureMs })).latenciesMs, 0.99);
  const alone: number[] = [];
  const beside: number[] = [];
  const speeds: number[] = [];
  for (let round = 0; round < rounds; round++) {
    alone.push(await p99());
    const measured = p99().then((ms) => beside.push(ms));
    const [beganMs, uploaded] = [performance.now(), { mib: 0, isOver: false }];
    const uploads = async (): Promise<void> => {
      while (!uploaded.isOver) {
        const file = new LargeFile(16);
        await file.upload(client);
        uploaded.mib += file.mib;
      }
    };
    await Promise.all([uploads(), measured.finally(() => (uploaded.isOver = true))]);
    speeds.push(uploaded.mib * 1_000 / (performance.now() - beganMs));
  }
  return {
    'alone.commit_p99_ms': median(alone), 'uploads.commit_p99_ms': median(beside),
    'uploads.mib_per_s': median(speeds),
  };
}
