/**
 * Today's code opens what released builds have stored of updates over several spaces, of
 * `transact`, of the past and of peers, on one server. The programs of the last release work with
 * today's.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { restoreData } from '../../../packages/server/src/backup/backup-data.js';
import { Nodes } from '../../servers/cluster/nodes.js';
import { credit } from './accounts-app.js';
import { buildsWithAccounts, Scene, settled, WAIT } from './accounts-scene.js';
import { ACCOUNTS_SERVER } from './accounts-servers.js';
import { clientsFor, isInThisRun, LAST_RELEASE, releasedProgram } from './builds.js';
import {
  balancesAfter, balancesAt, balancesShown, CARRIED, commit, COMMITTED, EARNED, fill, grant, make, round, SIGNED,
  WAITING,
} from './payments.js';
import { startNode } from './servers.js';

describe.each(buildsWithAccounts.filter(isInThisRun))('the accounts that build %s stored:', (build) => {
  async function withServer() {
    const scene = new Scene(build).soonAfter();
    const peers = { file: scene.stored('peers.json') };
    const { urls } = await scene.running(startNode(scene.unpack('accounts-node.gz'), {}, peers, ACCOUNTS_SERVER));
    return { scene, urls };
  }

  test.each(clientsFor(build))('%s finds the rows, the past and the id of transact on the server, and goes on', async (_, isReleased) => {
    const { scene, urls } = await withServer();
    const bank = await scene.client(urls, { isReleased });
    expect(await grant(bank)).toBe('repeated');
    expect(await balancesAt(bank)).toEqual(balancesAfter(COMMITTED));
    await commit(bank, round('later'));
    expect(await balancesAt(bank)).toEqual(balancesAfter([...COMMITTED, ...round('later')]));
    expect(await balancesAt(bank, scene.times.earnedAt.node)).toEqual(balancesAfter(EARNED));
  });

  test('a restored backup has the rows and the id of transact', async () => {
    const scene = new Scene(build).soonAfter();
    await restoreData(scene.stored('accounts.backup'), join(scene.folder, 'restored'));
    const { urls } = await scene.running(startNode(join(scene.folder, 'restored'), {}, undefined, ACCOUNTS_SERVER));
    const bank = await scene.client(urls);
    expect(await grant(bank)).toBe('repeated');
    expect(await balancesAt(bank)).toEqual(balancesAfter(COMMITTED));
  });

  test.each(clientsFor(build))('%s shows the waiting updates of a store, and commits them in their order', async (_, isReleased) => {
    const { scene, urls } = await withServer();
    const bank = await scene.client(urls, { isReleased, store: scene.unpack('accounts-replica.gz'), offline: true });
    expect(await balancesShown(bank)).toEqual(balancesAfter([...COMMITTED, ...WAITING]));
    await settled(bank);
    expect(await balancesAt(bank)).toEqual(balancesAfter([...COMMITTED, ...WAITING]));
  });

  test('exported updates are committed in their order, and once, although their author sends them, too', async () => {
    const { scene, urls } = await withServer();
    const elsewhere = await scene.client(urls);
    await elsewhere.importUnsynced(readFileSync(scene.stored('accounts.oxbow')), { signedOnly: false });
    await settled(elsewhere);
    expect(await balancesAt(elsewhere)).toEqual(balancesAfter([...COMMITTED, ...WAITING]));
    const author = await scene.client(urls, { store: scene.unpack('accounts-replica.gz') });
    await settled(author);
    expect(await balancesAt(author)).toEqual(balancesAfter([...COMMITTED, ...WAITING]));
  });

  test('a new update comes after the waiting updates of a store', async () => {
    const { scene, urls } = await withServer();
    const bank = await scene.client(urls, { store: scene.unpack('accounts-replica.gz'), offline: true });
    await balancesShown(bank);
    const last = { from: 'account/2', to: 'account/0', euros: 3500, note: 'fifth' };
    await make(bank, last);
    await settled(bank);
    expect(await balancesAt(bank)).toEqual(balancesAfter([...COMMITTED, ...WAITING, last]));
  });

  test.each(clientsFor(build))('%s with peers() keeps its certificate, and brings the update that it carries', async (_, isReleased) => {
    const { scene, urls } = await withServer();
    const device = scene.unpack('peer-replica.gz');
    const bank = await scene.client(urls, { isReleased, store: join(device, 'store'), keys: join(device, 'keys'), offline: true });
    const all = balancesAfter([...COMMITTED, CARRIED, SIGNED, ...WAITING]);
    await expect.poll(() => balancesShown(bank), WAIT).toEqual(all);
    await expect.poll(() => bank.peers.isCertified, WAIT).toBe(true);
    await settled(bank);
    expect(await balancesAt(bank)).toEqual(all);
  });

  test('a colleague imports a file with signed updates, and brings them to the server', async () => {
    const { scene, urls } = await withServer();
    const cem = await scene.client(urls, { user: 'cem', keys: join(scene.folder, 'keys') });
    await expect.poll(() => balancesShown(cem), WAIT).toEqual(balancesAfter(COMMITTED));
    await expect.poll(() => cem.peers.isCertified, WAIT).toBe(true);
    await cem.importUnsynced(readFileSync(scene.stored('peer.oxbow')), { signedOnly: true });
    const fifth = (balances: readonly string[]) => balances[5];
    await expect.poll(async () => fifth(await balancesAt(cem)), WAIT).toBe(fifth(balancesAfter([...COMMITTED, CARRIED, SIGNED])));
  });

  if (build !== LAST_RELEASE) return;

  test('today\'s client works with a server of that build, also with updates that it made offline', async () => {
    const scene = new Scene(build);
    const nodes = await Nodes.start({ folder: scene.folder, count: 1, ...releasedProgram(scene.folder, 'accounts'), flags: ['--history', '1d'] });
    scene.atEnd(() => nodes.stop());
    const bank = await scene.client(nodes.urls);
    const earnedAt = await fill(bank);
    expect(await grant(bank)).toBe('repeated');
    bank.goOffline();
    for (const payment of WAITING) await make(bank, payment);
    await settled(bank);
    expect(await balancesAt(bank)).toEqual(balancesAfter([...COMMITTED, ...WAITING]));
    expect(await balancesAt(bank, earnedAt)).toEqual(balancesAfter(EARNED));
  });

  test('today\'s clients close spaces and compete by transact on a server of that build', async () => {
    const scene = new Scene(build);
    const nodes = await Nodes.start({ folder: scene.folder, count: 1, ...releasedProgram(scene.folder, 'accounts') });
    scene.atEnd(() => nodes.stop());
    const bank = await scene.client(nodes.urls);
    for (let i = 0; i < 10; i++) {
      const space = await bank.open('shop');
      await space.mutate.earn({ euros: 1, note: 'earned' }).until('committed');
      space.close();
      // The space is opened again at each stage of closing.
      await new Promise((later) => setTimeout(later, i * i * 3));
    }
    const backends = [bank, await scene.client(nodes.urls), await scene.client(nodes.urls)];
    await Promise.all(backends.flatMap((backend, b) => [1, 2, 3, 4, 5].map((i) =>
      backend.transact(['shop'], { id: `${b}-${i}`, timeoutMs: 60_000 }, (tx) => credit(tx.in('shop'), 1, 'sold')))));
    expect(await bank.read(['shop'], (tx) => tx.in('shop').account.get('money')?.euros, { timeoutMs: 60_000 })).toBe(25);
  });
});
