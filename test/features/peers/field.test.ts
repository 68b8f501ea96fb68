/** Devices with real stores close the app in the office, and start it again without a server. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as sdk from '@oxbow/sdk/node';
import { keepOffline } from '@oxbow/sdk/offline';
import { createPairing } from '@oxbow/sdk/pairing';
import { peers } from '@oxbow/sdk/peers';
import { expect, onTestFinished, test } from 'vitest';
import { addPeersKey } from '../../../packages/server/src/drivers/peers/peers-file.js';
import { createServer, silentLogger } from '../../../packages/server/src/index.js';
import { releasedSdk } from '../../product/released/builds.js';
import { Wires } from '../groups/wires.js';

const WAIT = { timeout: 30_000, interval: 20 };
const today = { ...sdk, peers };
const released = await releasedSdk<typeof today>();

type Reading = { readonly id: string; readonly value: number };

const appOf = ({ defineApp, mutation, table, unchecked }: typeof today) => defineApp({
  name: 'field', version: 1, tables: { reading: table<Reading>()({ key: 'id' }) },
  mutations: { set: mutation({ args: unchecked<Reading>(), apply: (tx, row) => tx.reading.put(row, { overwrite: true }) }) },
});

async function office() {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-field-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'peers.json');
  addPeersKey(file);
  const server = createServer({
    app: appOf(today), data: join(folder, 'data'), port: 0, auth: { devAuth: true }, peers: { file },
    logger: silentLogger,
  });
  const { url } = await server.listen();
  onTestFinished(() => server.close());
  const wires = new Wires();
  const start = async (user: string, build = today) => {
    const keys = build.keysFile(join(folder, `${user}.keys`));
    const replica = await build.openReplica({
      app: appOf(build), storage: build.file(join(folder, user)), onReport: () => undefined,
      sync: [build.server(url, { token: `dev:${user}` }), build.peers({ keys, connection: () => wires.connection(user) })],
    });
    onTestFinished(() => replica.close());
    return replica;
  };
  /** The user writes these values while the server is there, and closes the app. */
  const visit = async (user: string, values: readonly number[], build = today) => {
    const replica = await start(user, build);
    const site = await replica.open('site/1');
    await expect.poll(() => replica.peers.isCertified, WAIT).toBe(true);
    await Promise.all(values.map((value) => site.mutate.set({ id: 'tank', value }).until('committed')));
    await replica.close({ discard: true });
  };
  const revoke = (user: string) => writeFileSync(file, JSON.stringify({
    ...JSON.parse(readFileSync(file, 'utf8')), revoked: [{ user, at: new Date(Date.now() + 60_000).toISOString() }],
  }));
  return { server, start, visit, revoke };
}

type Device = sdk.Replica<ReturnType<typeof appOf>>;

const connect = async (a: Device, b: Device) => a.peers.connect(await b.peers.answer(await a.peers.invite()));
const write = async (device: Device, space: string, id: string) => void (await device.open(space)).mutate.set({ id, value: 1 });
const sees = (device: Device, space: string, values: Record<string, number>) => expect.poll(async () =>
  (await device.open(space)).query((tx) => Object.fromEntries(tx.reading.all().map(({ id, value }) => [id, value]))), WAIT).toEqual(values);

test('a device that has only downloaded a space for offline use serves it without opening it', async () => {
  const { server, start, visit } = await office();
  await visit('ben', [1]);
  await visit('ann', Array.from({ length: 150 }, (_, i) => i + 1));
  const downloading = await start('cleo');
  const kept = keepOffline(downloading, ['site/1']);
  await expect.poll(() => kept.get(), WAIT).toMatchObject({ available: 1, current: true });
  await downloading.close({ discard: true });
  await server.close();

  const [ben, cleo] = [await start('ben'), await start('cleo')];
  const receipt = (await ben.open('site/1')).mutate.set({ id: 'valve', value: 1 });
  await connect(ben, cleo);
  await sees(ben, 'site/1', { tank: 150, valve: 1 });
  await receipt.until('shared');
}, 120_000);

test('devices that open nothing but a new space sync it', async () => {
  const { server, start, visit } = await office();
  for (const user of ['ann', 'ben']) await visit(user, [1]);
  await server.close();
  const [ann, ben] = [await start('ann'), await start('ben')];
  await write(ann, 'site/2', 'pump');
  await write(ben, 'site/2', 'valve');
  await connect(ann, ben);
  for (const device of [ann, ben]) await sees(device, 'site/2', { pump: 1, valve: 1 });
}, 120_000);

test.each([
  ['gets the commit that it has missed', today, released], ['passes on a commit from a newer store', released, today],
])('a peer of the last release %s, and hears of the work of a third device', async (_, anns, bens) => {
  const { server, start, visit } = await office();
  const online = await start('cleo');
  await online.open('other');
  await expect.poll(() => online.peers.isCertified, WAIT).toBe(true);
  await online.close({ discard: true });
  await visit('ann', [1]);
  await visit('ben', [2], released);
  await visit('ann', [3]);
  await server.close();

  const [ann, ben, cleo] = [await start('ann', anns), await start('ben', bens), await start('cleo')];
  await write(ann, 'site/1', 'pump');
  await write(ben, 'site/1', 'valve');
  await connect(ann, ben);
  for (const device of [ann, ben]) await sees(device, 'site/1', { tank: 3, pump: 1, valve: 1 });

  const [newer, older] = anns === today ? [ann, ben] : [ben, ann];
  await write(cleo, 'site/1', 'gate');
  await connect(cleo, newer);
  await write(older, 'site/1', 'pipe');
  for (const device of [newer, older]) await sees(device, 'site/1', { tank: 3, pump: 1, valve: 1, gate: 1, pipe: 1 });
}, 120_000);

test('a stored space that is still empty carries work from one device to another', async () => {
  const { server, start, visit } = await office();
  for (const user of ['ann', 'ben', 'cleo']) await visit(user, []);
  await server.close();
  const [ann, ben, cleo] = [await start('ann'), await start('ben'), await start('cleo')];
  await write(ann, 'site/1', 'pump');
  await connect(ann, ben);
  await connect(ben, cleo);
  await sees(cleo, 'site/1', { pump: 1 });
}, 120_000);

test.for(['ann', 'mallory'])('a pairing with a revoked device never says that it is connected, if %s invites', async (who) => {
  const { server, start, visit, revoke } = await office();
  for (const user of ['ann', 'mallory']) await visit(user, [1]);
  const [ann, mallory] = [await start('ann'), await start('mallory')];
  for (const device of [ann, mallory]) await device.open('site/1');
  await connect(ann, mallory);
  revoke('mallory');
  await expect.poll(() => ann.peers.list, WAIT).toEqual([]);
  await server.close();

  const steps: string[] = [];
  const pairingOn = (device: Device) => {
    const pairing = createPairing({ peers: device.peers, page: 'https://field.example/' });
    pairing.subscribe(() => steps.push(pairing.state.step));
    return pairing;
  };
  const [inviter, other] = who === 'ann' ? [pairingOn(ann), pairingOn(mallory)] : [pairingOn(mallory), pairingOn(ann)];
  await inviter.start();
  await other.enter(inviter.state.link ?? '');
  await inviter.enter(other.state.link ?? '');
  const message = expect.stringContaining(who === 'ann' ? 'the other device' : 'this device');
  expect(inviter.state).toMatchObject({ step: 'inviting', error: { code: 'peer-revoked', message } });
  await expect.poll(() => other.state, WAIT).toMatchObject({ step: 'idle', link: undefined, error: { code: 'peer-revoked' } });
  expect(steps).not.toContain('connected');
});

test.for(['today', 'the last release'])('devices that are already connected can connect again, with a peer of %s', async (version) => {
  const { server, start, visit } = await office();
  const build = version === 'today' ? today : released;
  await visit('ann', [1]);
  await visit('ben', [2], build);
  await server.close();
  const [ann, ben] = [await start('ann'), await start('ben', build)];
  for (const device of [ann, ben]) await device.open('site/1');
  // Random fingerprints decide which of two links stays.
  for (let round = 0; round < 30; round++) {
    await connect(ann, ben);
    expect(ann.peers.list.map(({ replica }) => replica)).toContain(ben.id);
  }
  await write(ann, 'site/1', 'pump');
  await sees(ben, 'site/1', { tank: 2, pump: 1 });
});
