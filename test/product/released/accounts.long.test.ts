/**
 * Today's servers go on with the data of released builds that had partitions: with transactions
 * that are not settled, in the middle of a division, with `--processes`, after regrouping, and with
 * kept updates.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { Served } from '../../servers/cluster/served.js';
import { buildsWith, buildsWithAccounts, Scene, settled, WAIT } from './accounts-scene.js';
import { ACCOUNTS_SERVER, bundledAccounts, heldSpaces, HISTORY_DAYS } from './accounts-servers.js';
import { unpackFolder } from './packed-folder.js';
import {
  balancesAfter, balancesAt, commit, COMMITTED, DECIDED, EARNED, grant, KEPT, round, UNDECIDED,
} from './payments.js';
import { startCluster, statusOf } from './servers.js';

describe.each(buildsWithAccounts)('the partitions of build %s:', (build) => {
  test('of two prepared transactions, the decided one is completed and the other one is dropped', async () => {
    const scene = new Scene(build).soonAfter();
    const folder = scene.unpack('partitions.gz');
    expect(await heldSpaces(join(folder, 'a'))).toEqual([DECIDED.to, UNDECIDED.to]);
    const { urls } = await scene.running(startCluster(folder, true, undefined, ACCOUNTS_SERVER));
    const bank = await scene.client(urls);
    expect(await balancesAt(bank)).toEqual(balancesAfter([...COMMITTED, DECIDED]));
    expect(await grant(bank)).toBe('repeated');

    const author = await scene.client(urls, { store: join(folder, 'replica') });
    await settled(author);
    await commit(await scene.client(urls, { isReleased: true }), round('later'));
    expect(await balancesAt(bank)).toEqual(balancesAfter([...COMMITTED, DECIDED, UNDECIDED, ...round('later')]));
    expect(await balancesAt(bank, scene.times.earnedAt.partitions)).toEqual(balancesAfter(EARNED));
  });

  test('a division that is half done comes to its end, while a client of the last release writes', async () => {
    const scene = new Scene(build).soonAfter();
    const servers = await scene.running(startCluster(scene.unpack('dividing.gz'), true, undefined, ACCOUNTS_SERVER));
    await commit(await scene.client(servers.urls, { isReleased: true }), round('later'));
    await expect.poll(async () => (await statusOf(servers)).partitions, WAIT).toMatchObject({ undivided: 0, isDivided: true });
    const bank = await scene.client(servers.urls);
    expect(await grant(bank)).toBe('repeated');
    expect(await balancesAt(bank)).toEqual(balancesAfter([...COMMITTED, ...round('dividing'), ...round('later')]));
    // Version 0.2 began the past of a space again when it moved. It has moved the first account.
    const past = balancesAt(bank, scene.times.earnedAt.dividing);
    if (build === '4166b556') await expect(past).rejects.toMatchObject({ code: 'history-missing' });
    else expect(await past).toEqual(balancesAfter(EARNED));
    const notes = await bank.read(['account/0'], (tx) => tx.in('account/0').account.get('money')?.notes, {
      at: scene.times.writtenAt, timeoutMs: WAIT.timeout,
    });
    expect(notes).toEqual(['earned', 'paid-0', 'paid-11', 'dividing-0', 'dividing-11']);
  });

  test('a server with two processes starts with its rows and its past, and goes on', async () => {
    const scene = new Scene(build);
    const served = await Served.prepare(bundledAccounts);
    scene.atEnd(() => served.end());
    unpackFolder(scene.stored('processes.gz'), served.data);
    served.start('--processes', '2', '--history', `${HISTORY_DAYS}d`);
    const bank = await scene.client([served.url]);
    await commit(bank, round('later'));
    expect(await balancesAt(bank)).toEqual(balancesAfter([...COMMITTED, ...round('later')]));
    expect(await balancesAt(bank, scene.times.earnedAt.processes)).toEqual(balancesAfter(EARNED));
    expect(await served.stop()).toBe(0);
  });
});

test.each(buildsWith('regrouped.gz'))('a cluster that build %s has regrouped has its rows and its past, and goes on without a node', async (build) => {
  const scene = new Scene(build).soonAfter();
  const servers = await scene.running(startCluster(scene.unpack('regrouped.gz'), true, ['a', 'b', 'c', 'd'], ACCOUNTS_SERVER));
  const bank = await scene.client(servers.urls);
  const stored = [...COMMITTED, DECIDED, ...round('regrouped')];
  expect(await balancesAt(bank)).toEqual(balancesAfter(stored));
  // The cluster began with the data of version 0.2.
  expect(await balancesAt(bank, new Scene('4166b556').times.earnedAt.partitions)).toEqual(balancesAfter(EARNED));
  await expect.poll(async () => (await statusOf(servers)).partitions?.moves, WAIT)
    .toMatchObject({ isAtRest: true, nodes: Array.from({ length: 4 }, () => ({ leads: 64 })) });

  await servers.all[1]?.close();
  await commit(bank, round('later'));
  expect(await balancesAt(bank)).toEqual(balancesAfter([...stored, ...round('later')]));
});

test.each(buildsWith('kept.gz'))('updates that a node of build %s has kept are committed without their author', async (build) => {
  const scene = new Scene(build).soonAfter();
  const folder = scene.unpack('kept.gz');
  const keptFiles = (): string[] => readdirSync(join(folder, 'c', 'kept'));
  expect(keptFiles()).not.toEqual([]);
  const { urls } = await scene.running(startCluster(folder, false, undefined, {
    ...ACCOUNTS_SERVER, peers: { file: scene.stored('peers.json') }, keep: {},
  }));
  await expect.poll(keptFiles, WAIT).toEqual([]);
  expect(await balancesAt(await scene.client(urls, { user: 'bob' }))).toEqual(balancesAfter([...EARNED, ...KEPT]));
});
