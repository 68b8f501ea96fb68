/**
 * Today's code goes on with the random ids, idempotency keys, spaces kept offline and files in
 * texts that released builds have stored.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { buildsWith, Scene, WAIT } from './accounts-scene.js';
import { clientsFor, LAST_RELEASE, releasedSdk } from './builds.js';
import { startNode } from './servers.js';
import {
  ARCHIVE, DEPOT, imageOf, keptOrders, MANUAL, orderByCall, ordersOn, pageWith, sendOrders, signIn, today, YARD_SERVER,
  type YardFacts,
} from './yard.js';

const PATIENT = { timeoutMs: WAIT.timeout };

describe.each(buildsWith('yard.json'))('the yard that build %s stored:', (build) => {
  async function withServer() {
    const scene = new Scene(build).soonAfter();
    const facts = JSON.parse(readFileSync(scene.stored('yard.json'), 'utf8')) as YardFacts;
    const folder = scene.unpack('yard.gz');
    const { urls } = await scene.running(startNode(join(folder, 'node'), {}, undefined, YARD_SERVER));
    const as = (user: string, options?: Parameters<typeof signIn>[2]) => scene.running(signIn(urls, user, options));
    const bobsDevice = (of = today) => as('bob', { of, storage: of.file(join(folder, 'bob')), offline: true });
    return { scene, facts, folder, urls, as, bobsDevice };
  }

  test.each(clientsFor(build))('pending updates keep their random ids and the keys of their jobs if %s sends them', async (_, isReleased) => {
    const { facts: { orders, jobKeys }, bobsDevice } = await withServer();
    expect([orders.map(({ isUrgent }) => isUrgent), jobKeys.length]).toEqual([[true, true], 2]);
    const bob = await bobsDevice(isReleased ? await releasedSdk<typeof today>() : today);
    expect(await ordersOn(bob)).toEqual(orders);
    expect(await sendOrders(bob)).toEqual({ orders, jobKeys });
  });

  test('exported updates keep their random ids and the keys of their jobs on another device', async () => {
    const { facts: { orders, jobKeys }, folder, as } = await withServer();
    const phone = await as('bob');
    await phone.importUnsynced(readFileSync(join(folder, 'bob.oxbow')), { signedOnly: false });
    await expect.poll(() => sendOrders(phone), WAIT).toEqual({ orders, jobKeys });
  });

  test('a call with a stored idempotency key does not run again', async () => {
    const { urls, as } = await withServer();
    expect(await orderByCall(urls, 'sand')).toMatchObject({ outcome: { kind: 'applied' }, repeated: true });
    expect(await orderByCall(urls, 'gravel')).toMatchObject({ code: 'key-reused' });
    const depot = await (await as('ann')).open(DEPOT);
    expect(await depot.read((tx) => tx.order.all(), PATIENT)).toMatchObject([{ what: 'sand' }]);
  });

  test('a space that was kept offline has its rows and its file without a connection', async () => {
    const { facts: { images }, bobsDevice } = await withServer();
    const bob = await bobsDevice();
    const download = today.keepOffline(bob, [ARCHIVE], { files: true });
    await expect.poll(() => download.get(), WAIT).toMatchObject({ total: 1, available: 1 });
    const archive = await bob.open(ARCHIVE);
    expect(archive.query((tx) => tx.order.all())).toMatchObject([{ what: images.archive }]);
    const image = await today.files(archive).blob(images.archive);
    expect(Buffer.from(await image.arrayBuffer())).toEqual(imageOf(ARCHIVE));
  });

  test('a plain text has the image that it mentions', async () => {
    const { facts: { images }, as } = await withServer();
    const manual = await (await as('cem')).open(MANUAL);
    expect(await manual.read((tx) => today.textOf(tx.body, 'page'), PATIENT)).toBe(pageWith(images.manual));
    const image = await today.files(manual).blob(images.manual, PATIENT);
    expect(Buffer.from(await image.arrayBuffer())).toEqual(imageOf(MANUAL));
  });

  if (build !== LAST_RELEASE) return;

  test('a client of that build keeps spaces offline', async () => {
    const { as } = await withServer();
    const of = await releasedSdk<typeof today>();
    const [ann, cem] = [await as('ann'), await as('cem', { of })];
    expect(await keptOrders(ann, cem, of)).toEqual(['nails', 'nails', 'planks', 'planks']);
  });
});
