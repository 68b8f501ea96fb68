/** Today's code goes on with the devices and the export of a group of a released build. */
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { importFile } from '../../../packages/server/src/cli/import/import-file.js';
import { buildsWith, Scene, settled, WAIT } from './accounts-scene.js';
import { ACCOUNTS_SERVER } from './accounts-servers.js';
import { clientsFor, releasedSdk } from './builds.js';
import { admit, connect, GroupDevices, type Sdk } from './group-devices.js';
import { ACCOUNTS, balancesAfter, balancesAt, commit, EARNED, round, WAITING } from './payments.js';
import { startForImport } from './servers.js';

const COMMITTED = [...EARNED, ...round('paid')];

describe.each(buildsWith('group.gz'))('the group that build %s stored:', (build) => {
  test.each(clientsFor(build))('the primary commits what a member with %s has waiting, and admits a new member', async (_, isReleased) => {
    const scene = new Scene(build).soonAfter();
    const devices = new GroupDevices(scene.unpack('group.gz'));
    const ann = await scene.running(devices.open('ann'));
    expect(await balancesAt(ann.bank)).toEqual(balancesAfter(COMMITTED));
    expect(ann.group.state).toMatchObject({ role: 'primary', deputy: 'bob', members: [{ user: 'ann' }, { user: 'bob' }] });

    const bob = await scene.running(devices.open('bob', isReleased ? await releasedSdk<Sdk>() : undefined));
    await connect(ann, bob);
    await settled(bob.bank);
    const cem = await scene.running(devices.open('cem'));
    await admit(ann, cem, 'cem');
    expect(await balancesAt(cem.bank)).toEqual(balancesAfter([...COMMITTED, ...WAITING]));
  });

  test('the deputy takes over with its stored key and copies', async () => {
    const scene = new Scene(build).soonAfter();
    const bob = await scene.running(new GroupDevices(scene.unpack('group.gz')).open('bob'));
    await expect.poll(() => bob.group.state, WAIT).toMatchObject({ role: 'deputy', lacks: [] });
    await bob.group.takeOver();
    await settled(bob.bank);
    expect(await balancesAt(bob.bank)).toEqual(balancesAfter([...COMMITTED, ...WAITING]));
  });

  test('the export is imported into a server, and the store of a member goes on there', async () => {
    const scene = new Scene(build).soonAfter();
    const { urls, give } = await scene.running(startForImport(scene.folder, ACCOUNTS_SERVER));
    const imported: string[] = [];
    await importFile(scene.stored('group.jsonl'), {}, give, ({ space }) => imported.push(space));
    expect(imported.sort()).toEqual(ACCOUNTS.toSorted());

    const device = join(scene.unpack('group.gz'), 'bob');
    const bob = await scene.client(urls, { user: 'bob', store: join(device, 'store'), keys: join(device, 'keys') });
    await settled(bob);
    await commit(bob, round('later'));
    expect(await balancesAt(await scene.client(urls))).toEqual(balancesAfter([...COMMITTED, ...WAITING, ...round('later')]));
  });
});
