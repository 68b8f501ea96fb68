/** Three real processes with `--keep`, of which two are killed. No device has a link to another. */
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { tabs } from '@oxbow/sdk';
import { keysFile, memory, openReplica, server } from '@oxbow/sdk/node';
import { peers } from '@oxbow/sdk/peers';
import { expect, onTestFinished, test } from 'vitest';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { addPeersKey } from '../../../packages/server/src/drivers/peers/peers-file.js';
import { bundledApp } from '../cluster/bundled-app.js';
import { Nodes } from '../cluster/nodes.js';
import { overheard } from '../../features/spaces/overheard.js';
import { app } from './tally-app.js';

const WAIT = { timeout: 120_000, interval: 100 };
const SPACES = ['hall', 'quay', 'harbour'];

const connection = (): never => {
  throw new Error('the devices of this test do not connect with each other');
};

test.each([
  ['without', []], ['with', ['--partitions']],
])('%s partitions, updates that reach the last node are seen there, and are committed once', async (_, flags) => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-keep-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  addPeersKey(join(folder, 'peers.json'));
  const nodes = await Nodes.start({
    folder, app: await bundledApp(folder, 'tally-app'), readyMs: WAIT.timeout,
    flags: [...flags, '--peers', join(folder, 'peers.json'), '--keep', 'n=3,w=1,r=2'],
  });
  onTestFinished(() => nodes.stop());
  const reports: string[] = [];
  const certified = new Set<string>();
  const noteCertificate = (user: string) => (frame: string) => {
    if (!frame.includes('"certificate"')) return;
    for (const space of SPACES) if (frame.includes(space)) certified.add(`${user} in ${space}`);
  };
  const browser = { storage: memory(), tabs: new MemoryTabs() };
  /** Ann has two tabs. */
  const open = async (user: string) => {
    const inTab = user === 'ann' ? [tabs({ driver: browser.tabs.tab((task) => void setImmediate(task)) })] : [];
    const replica = await openReplica({
      app, user, storage: user === 'ann' ? browser.storage : memory(),
      onReport: ({ code }) => reports.push(code),
      sync: [
        overheard(server(nodes.urls, { token: `dev:${user}` }), noteCertificate(user)), ...inTab,
        peers({ connection, keys: keysFile(join(folder, `keys-${user}`)) }),
      ],
    });
    onTestFinished(() => replica.close({ discard: true }));
    const spaces = await Promise.all(SPACES.map((name) => replica.open(name)));
    const totals = (view: 'tentative' | 'committed'): number[] =>
      spaces.map((space) => space.query((tx) => tx.tally.get('all')?.total ?? 0, { view }));
    return { replica, spaces, totals };
  };
  const [firstTab, ann, bob] = [await open('ann'), await open('ann'), await open('bob')];
  // Rows may come before the certificate, without which a device can neither give nor fetch a file.
  await expect.poll(() => certified.size, WAIT).toBe(2 * SPACES.length);
  const add = (by: number) => ann.spaces.map((space) => space.mutate.add({ by, also: [] }));
  await Promise.all(add(1).map((receipt) => receipt.until('decided')));
  await expect.poll(() => bob.totals('committed'), WAIT).toEqual([1, 1, 1]);
  // Bob misses a commit on which Ann's later updates build.
  bob.replica.goOffline();
  await Promise.all(add(2).map((receipt) => receipt.until('decided')));
  for (const node of nodes.numbers) {
    await expect.poll(() => nodes.status(node), WAIT).toMatchObject({
      state: 'ready', votersLevel: 3, ...(flags.length > 0 && { partitions: { isDivided: true, lacking: 0 } }),
    });
  }

  await Promise.all([nodes.signal(0, 'SIGKILL'), nodes.signal(1, 'SIGKILL')]);
  // The updates over all spaces follow those in each, and are followed by others.
  const receipts = [
    ...add(10), ...ann.spaces.map((space) => space.mutate.add({ by: 100, also: SPACES })), ...add(1_000),
  ];
  await expect.poll(() => receipts.map(({ stage }) => stage), WAIT).toEqual(receipts.map(() => 'shared'));
  await ann.replica.close({ discard: true });
  await firstTab.replica.close({ discard: true });
  await nodes.signal(2, 'SIGKILL');
  nodes.spawn(2);

  bob.replica.goOnline();
  await expect.poll(() => bob.totals('tentative'), WAIT).toEqual([1_313, 1_313, 1_313]);
  expect(bob.totals('committed')).toEqual([3, 3, 3]);
  const metrics = async (): Promise<string> => (await fetch(nodes.http(2, '/metrics'))).text();
  await expect.poll(metrics, WAIT).toMatch(/^oxbow_kept_files 3$/m);

  // Only the node can bring the updates now.
  bob.replica.goOffline();
  nodes.spawn(0);
  nodes.spawn(1);
  const kept = join(nodes.data(2), 'kept');
  expect(existsSync(kept)).toBe(true);
  await expect.poll(() => readdirSync(kept), WAIT).toEqual([]);
  const cal = await open('cal');
  await expect.poll(() => cal.totals('committed'), WAIT).toEqual([1_313, 1_313, 1_313]);

  // Bob carries the same updates. His own one is committed after them.
  const last = bob.spaces.map((space) => space.mutate.add({ by: 10_000, also: [] }));
  bob.replica.goOnline();
  await Promise.all(last.map((receipt) => receipt.until('decided')));
  expect(bob.totals('tentative')).toEqual([11_313, 11_313, 11_313]);
  expect(bob.spaces.map((space) => space.query((tx) => tx.tally.get('all')?.by))).toEqual(SPACES.map(() => ['ann', 'bob']));
  expect(reports.filter((code) => /^ke(ep|pt)|invariant/.test(code))).toEqual([]);
}, 600_000);
