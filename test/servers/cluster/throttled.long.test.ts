/**
 * Three nodes that each get a sixth of a core, as in containers with a tight limit. Half a second
 * of the app's code then takes three seconds, which is longer than followers wait for a silent
 * leader. Like the kernel's limit, the test stops each process that has used up its share.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { describe, expect, onTestFinished, test } from 'vitest';
import { MS_PER_TICK, STAT_FIELDS } from '../../../packages/server/src/drivers/watchdog/thread-time.js';
import { bundledApp } from './bundled-app.js';
import { Nodes } from './nodes.js';
import { appOf } from './slow-app.js';

const SHARE = 1 / 6;
const LOOK_MS = 10;
/** The share of a period of 100 ms, which is what Kubernetes uses. */
const CREDIT_MS_MAX = 100 * SHARE;
const ROWS = 600;
const PATIENT = { timeout: 60_000, interval: 100 };

function usedMsOf(pid: number): number {
  const [, , user, system] = STAT_FIELDS.exec(readFileSync(`/proc/${pid}/stat`, 'latin1')) ?? [];
  return (Number(user) + Number(system)) * MS_PER_TICK;
}

async function cluster(flags: readonly string[]) {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-throttled-'));
  const env = { NODE_ENV: 'production', APP_VERSION: '1' };
  const nodes = await Nodes.start({ folder, flags, env, app: await bundledApp(folder, 'slow-app'), logLevel: 'info' });
  let isOver = false;
  let throttling: Promise<unknown> = Promise.resolve();
  onTestFinished(async () => {
    isOver = true;
    await throttling;
    await nodes.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  async function throttle(node: number): Promise<void> {
    const pid = nodes.pid(node) ?? 0;
    let [creditMs, lastMs, lastUsedMs] = [0, performance.now(), usedMsOf(pid)];
    while (!isOver) {
      await sleep(LOOK_MS);
      const [nowMs, usedMs] = [performance.now(), usedMsOf(pid)];
      const hadCredit = creditMs >= 0;
      creditMs = Math.min(CREDIT_MS_MAX, creditMs + (nowMs - lastMs) * SHARE - (usedMs - lastUsedMs));
      [lastMs, lastUsedMs] = [nowMs, usedMs];
      if (hadCredit !== creditMs >= 0) await nodes.signal(node, hadCredit ? 'SIGSTOP' : 'SIGCONT');
    }
  }

  return {
    nodes,
    throttle: () => void (throttling = Promise.all(nodes.numbers.map(throttle))),
    async deploy(version: number): Promise<void> {
      await Promise.all(nodes.numbers.map((node) => nodes.signal(node, 'SIGTERM')));
      env.APP_VERSION = String(version);
      for (const node of nodes.numbers) nodes.spawn(node);
      await nodes.ready();
    },
    async device(user: string, version = 1) {
      const replica = await openReplica({
        app: appOf(version), user, dev: false, storage: memory(), onReport: () => undefined,
        sync: [server(nodes.urls, { token: `dev:${user}` })],
      });
      onTestFinished(() => replica.close({ discard: true }));
      return replica;
    },
    linesOf: (event: string): unknown[] => nodes.logs.flatMap((log) => log.split('\n'))
      .filter((line) => line.startsWith('{') && line.includes(`"event":"${event}"`))
      .map((line) => JSON.parse(line) as unknown),
  };
}

describe.runIf(process.platform === 'linux')('three nodes with a sixth of a core each', () => {
  test('commit slow updates, reject an endless one once, and name both in the log', async () => {
    const { nodes, throttle, device, linesOf } = await cluster([]);
    const { mutate } = await (await device('ann')).open('team');
    await mutate.fill(1).until('decided');
    const leader = await nodes.mustLeader();
    throttle();
    const receipts = [500, 500, 3_600_000].map((ms) => mutate.plan({ ms, spaces: [] }));
    expect(await Promise.all(receipts.map((receipt) => receipt.until('decided'))))
      .toMatchObject([{ kind: 'applied' }, { kind: 'applied' }, { code: 'limit-exceeded' }]);
    const named = { name: 'plan', space: 'team', user: 'ann' };
    await expect.poll(() => linesOf('app-code-stopped'), PATIENT).toMatchObject([named]);
    expect(linesOf('app-code-slow')).toMatchObject([named, named]);
    expect(await nodes.mustLeader()).toBe(leader);
  });

  test('commit a slow update over spaces of several partitions', async () => {
    const { nodes, throttle, device } = await cluster(['--partitions']);
    await expect.poll(() => nodes.status(0), PATIENT)
      .toMatchObject({ partitions: { isDivided: true, leaderless: 0, moves: { isAtRest: true } } });
    const ann = await device('ann');
    const spaces = ['one', 'two', 'three', 'four', 'five', 'six'];
    const [home] = await Promise.all(spaces.map(async (name) => {
      const space = await ann.open(name);
      await space.mutate.fill(1).until('decided');
      return space;
    }));
    throttle();
    expect(await home?.mutate.plan({ ms: 500, spaces: spaces.slice(1) }).until('committed')).toEqual({ kind: 'applied' });
  });

  test('migrate a large space once, and serve another one meanwhile', async () => {
    const { throttle, deploy, device, linesOf } = await cluster(['--migrate-at-once']);
    const old = await device('ann');
    await (await old.open('large')).mutate.fill(ROWS).until('decided');
    await old.close({ discard: true });
    await deploy(2);
    const [ann, bob] = await Promise.all([device('ann', 2), device('bob', 2)]);
    const small = await bob.open('small');
    await small.mutate.fill(1).until('decided');
    throttle();

    const large = await ann.open('large', { wait: false });
    const written = large.mutate.fill(1).until('decided');
    let commitsMeanwhile = 0;
    for (; linesOf('space-migrated').length === 0; commitsMeanwhile++) await small.mutate.fill(1).until('decided');
    expect(await written).toEqual({ kind: 'applied' });
    expect(commitsMeanwhile).toBeGreaterThan(3);
    const versions = await large.read((tx) => tx.item.all().map(({ version }) => version), { timeoutMs: PATIENT.timeout });
    expect(versions).toEqual(Array.from({ length: ROWS }, () => 2));
    expect(linesOf('app-code-stopped')).toEqual([]);
  });
});
