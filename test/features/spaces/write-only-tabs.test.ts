/** A space that the user may not read, in a tab that leaves the server to another tab. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { memory, server, type Storage } from '@oxbow/sdk/node';
import { createServer } from '@oxbow/server';
import { systemClock } from '../../../packages/sdk/src/drivers/system-clock.js';
import { systemEntropy } from '../../../packages/sdk/src/drivers/system-entropy.js';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { promised } from '../../../packages/sdk/src/host/promised.js';
import { TabHost } from '../../../packages/sdk/src/features/tabs/tab-host.js';
import { joinSpaces } from '../../../packages/sdk/src/features/multi-space/machine/joint-spaces.js';
import type { SpaceReplica } from '../../../packages/sdk/src/replica/space/space.js';
import { testApp as app } from '../../../packages/server/src/group/testing/test-app.js';

it('no tab keeps its guess in a space with the right `w` when the update is committed', async () => {
  const data = mkdtempSync(join(tmpdir(), 'oxbow-write-only-'));
  const authorize = async () => ({ user: 'ann', spaces: { 'home/ann': 'rw', 'home/bob': 'w' } } as const);
  const node = createServer({ app, data, port: 0, auth: { authorize }, logger: { log: () => undefined } });
  const { url } = await node.listen();
  const browser = new MemoryTabs();
  // reason: a storage in memory can be shared.
  const storage = memory() as Required<Storage>;
  const start = async () => {
    const host = new TabHost({
      app, storage, joinSpaces, clock: systemClock, entropy: systemEntropy, dev: true,
      transports: [server(url, { token: 'ann' })], onReport: () => undefined,
    }, browser.tab((task) => void setTimeout(task)), storage);
    await promised((done) => host.start(done));
    const open = (name: string) => promised<SpaceReplica<typeof app>>((done) => host.open(name, done));
    return { host, home: await open('home/ann'), other: await open('home/bob') };
  };
  const tabs = [await start(), await start()] as const;
  try {
    const [, { home, other }] = tabs;
    const gift = home.mutate('give', { to: 'home/bob', amount: 2 }, Date.now());
    expect(other.query((tx) => tx.counter.all())).toHaveLength(1);
    await expect.poll(() => gift.stage, { timeout: 20_000 }).toBe('committed');
    const shown = () => tabs.map((tab) => tab.other.query((tx) => tx.counter.all()));
    await expect.poll(shown, { timeout: 20_000 }).toEqual([[], []]);
  } finally {
    for (const { host } of tabs.toReversed()) await promised((done) => host.close(done));
    await node.close();
    rmSync(data, { recursive: true, force: true });
  }
});
