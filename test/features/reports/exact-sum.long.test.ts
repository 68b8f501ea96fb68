/** Reports over a cluster with partitions in real processes, while money moves and a node dies. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { liveReport, runReport, type ReportResult } from '@oxbow/sdk/backend';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { SEED } from '../../chance.js';
import { bundledApp } from '../../servers/cluster/bundled-app.js';
import { Nodes } from '../../servers/cluster/nodes.js';
import { urlsFor } from '../../servers/cluster/trial.js';
import { Random } from '../../shared/sim/world/random.js';
import { app } from './ledger-app.js';

const ACCOUNTS = Array.from({ length: 1_000 }, (_, number) => `account/${number}`);
const EUROS = 100;
const OPEN_AT_ONCE = 100;
const GIVERS = 12;
const ALL = { spaces: 'account/*', timeoutMs: 60_000 };
const PATIENT = { timeout: 60_000, interval: 20 };

it('a report over 1,000 spaces gives the exact sum while money moves and a node is killed', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-reports-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const nodes = await Nodes.start({
    folder, app: await bundledApp(folder, 'ledger-app'), flags: ['--partitions', '--history', '1h'],
  });
  onTestFinished(() => nodes.stop());
  const replicaAt = async (node: number) => {
    const replica = await openReplica({
      app, storage: memory(), onReport: () => undefined,
      sync: [server(urlsFor(node, nodes.urls), { token: 'dev:bank' })],
    });
    onTestFinished(() => replica.close({ discard: true }));
    return replica;
  };
  const [clerk, teller, auditor, watcher] =
    await Promise.all([replicaAt(0), replicaAt(0), replicaAt(0), replicaAt(1)]);
  for (let from = 0; from < ACCOUNTS.length; from += OPEN_AT_ONCE) {
    await Promise.all(ACCOUNTS.slice(from, from + OPEN_AT_ONCE).map(async (name) => {
      const account = await clerk.open(name);
      await account.mutate.open(EUROS).until('decided');
      await account.close();
    }));
  }
  await clerk.close({ discard: true });

  let [gifts, isOver] = [0, false];
  const random = new Random(SEED);
  const giving = ACCOUNTS.slice(0, GIVERS).map(async (name) => {
    const home = await teller.open(name);
    while (!isOver) {
      const to = random.pick(ACCOUNTS.slice(GIVERS));
      await home.mutate.give({ to, euros: random.int(1, 10) }).until('decided');
      gifts += 1;
      await sleep(250);
    }
  });
  const live: ReportResult<number>[] = [];
  const end = new AbortController();
  const watching = (async () => {
    const options = { ...ALL, everyMs: 100, signal: end.signal };
    for await (const result of liveReport(watcher, 'money', options)) live.push(result);
  })().catch((error: unknown) => error);
  await expect.poll(() => gifts > GIVERS && live.length > 1, PATIENT).toBe(true);

  // The auditor loses its link with node 0. The watcher keeps its link, and only loses leaders.
  let killed: Promise<void> | undefined;
  const single = await runReport(auditor, 'money', {
    ...ALL,
    onProgress: ({ done }) => {
      if (done >= 300) killed ??= nodes.signal(0, 'SIGKILL');
    },
  });
  await killed;
  expect(nodes.isRunning(0)).toBe(false);
  const [giftsBefore, roundsBefore] = [gifts, live.length];
  await expect.poll(() => gifts > giftsBefore + GIVERS && live.length > roundsBefore + 1, PATIENT).toBe(true);
  isOver = true;
  await Promise.all(giving);
  end.abort('enough');
  expect(await watching).toBe('enough');

  for (const { values, spaces } of [single, ...live]) {
    expect({ sum: values.get('all'), spaces }).toEqual({ sum: ACCOUNTS.length * EUROS, spaces: ACCOUNTS.length });
  }
  const last = live.at(-1);
  expect(last?.values, 'money has moved').not.toEqual(single.values);
  expect(last?.mapped).toBeLessThan(ACCOUNTS.length / 2);
  const again = await runReport(auditor, 'money', { ...ALL, at: last?.at ?? 0 });
  expect(again.values, 'a live result is that of its moment').toEqual(last?.values);
}, 300_000);
