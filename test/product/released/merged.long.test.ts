/** An operator merges the 256 groups of a released build, and reads all data meanwhile. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { adminTokenOf } from '../../../packages/server/src/admin/admin-http.js';
import { restoreData, withStoppedStore } from '../../../packages/server/src/backup/backup-data.js';
import { listSpaces } from '../../../packages/server/src/backup/space-figures.js';
import { Scene } from './accounts-scene.js';
import { ACCOUNTS_SERVER } from './accounts-servers.js';
import { ACCOUNTS, balancesAfter, balancesAt, commit, COMMITTED, DECIDED, EARNED, round } from './payments.js';
import { CLUSTER_SECRET, startCluster, statusOf } from './servers.js';

test('backups, the list of spaces and the past are whole while the groups of build 4166b556 are merged', async () => {
  const scene = new Scene('4166b556').soonAfter();
  const folder = scene.unpack('partitions.gz');
  const servers = await scene.running(startCluster(folder, true, undefined, ACCOUNTS_SERVER));
  const ask = (path: string, method = 'GET'): Promise<Response> => fetch(
    new URL(path, servers.urls[1]?.replace('ws:', 'http:')),
    { method, headers: { authorization: `Bearer ${adminTokenOf(CLUSTER_SECRET)}` } });
  const bank = await scene.client(servers.urls, { isReleased: true });
  const done = [...COMMITTED, DECIDED];
  expect(await balancesAt(bank)).toEqual(balancesAfter(done));
  expect(await (await ask('/cluster/preview?order=regroup')).text()).toContain('The 256 groups would be merged');
  expect((await statusOf(servers)).partitions).toMatchObject({ groups: 256, regroupings: [] });
  expect(await (await ask('/cluster/regroup', 'POST')).json()).toMatchObject({ code: 'done' });

  let isMerged = false;
  const write = async (): Promise<void> => {
    for (let number = 0; !isMerged; number++) {
      const payments = round(`merging-${number}`);
      await commit(bank, payments);
      done.push(...payments);
      const { groups = 0, regroupings } = (await statusOf(servers)).partitions ?? {};
      isMerged = groups <= 6 && regroupings?.length === 0;
    }
  };
  const list = async (): Promise<void> => {
    while (!isMerged) {
      const lines = (await (await ask('/cluster/spaces')).text()).trim().split('\n');
      expect(lines.map((line) => (JSON.parse(line) as { space?: string }).space ?? line)).toEqual(ACCOUNTS.toSorted());
      await sleep(500);
    }
  };
  const backups: string[] = [];
  const backUp = async (): Promise<void> => {
    while (!isMerged) {
      const answer = await ask('/cluster/backup');
      if (!answer.ok) throw new Error(await answer.text());
      const file = join(scene.folder, `${backups.length}.backup`);
      backups.push(file);
      writeFileSync(file, new Uint8Array(await answer.arrayBuffer()));
      await sleep(1_000);
    }
  };
  await Promise.all([write(), list(), backUp()]);
  expect(await balancesAt(bank)).toEqual(balancesAfter(done));
  expect(await balancesAt(bank, scene.times.earnedAt.partitions)).toEqual(balancesAfter(EARNED));
  await bank.close({ discard: true });
  await servers.close();

  for (const file of backups) {
    await restoreData(file, `${file}.data`);
    const spaces = await withStoppedStore(`${file}.data`, async ({ snapshot }) => listSpaces(await snapshot()));
    expect(spaces.map(({ space }) => space), file).toEqual(ACCOUNTS.toSorted());
  }
}, 300_000);
