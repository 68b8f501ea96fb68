/**
 * The order after a peer's update in another home, with real stores, tabs and a real server. The
 * updates travel in files, which a device takes in just like those from a connection.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { tabs } from '@oxbow/sdk';
import { file, keysFile, memory, openReplica, server, type Replica } from '@oxbow/sdk/node';
import { peers } from '@oxbow/sdk/peers';
import { createServer } from '@oxbow/server';
import { describe, expect, it, onTestFinished } from 'vitest';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { addPeersKey } from '../../../packages/server/src/drivers/peers/peers-file.js';
import { app } from '../spaces/cards-app.js';

type Device = Replica<typeof app>;

/** Ann is offline, and has moved a card from 'todo' to 'doing'. */
async function office() {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-peer-order-'));
  addPeersKey(join(folder, 'peers.json'));
  const node = createServer({
    app, data: join(folder, 'data'), port: 0, auth: { devAuth: true },
    logger: { log: () => undefined }, peers: { file: join(folder, 'peers.json') },
  });
  const { url } = await node.listen();
  onTestFinished(async () => {
    await node.close();
    rmSync(folder, { recursive: true });
  });

  async function start(user: string, storage = file(join(folder, user)), browser?: MemoryTabs): Promise<Device> {
    const sync = [
      server(url, { token: `dev:${user}` }),
      peers({ keys: keysFile(join(folder, `${user}.keys`)) }),
      ...(browser ? [tabs({ driver: browser.tab((task) => void setTimeout(task)) })] : []),
    ];
    const replica = await openReplica({ app, user, storage, sync, onReport: () => undefined });
    onTestFinished(() => replica.close({ discard: true }));
    return replica;
  }

  const ann = await start('ann');
  const todo = await ann.open('todo');
  await todo.mutate.put({ id: 'card', title: 'Roof' }).until('decided');
  await loadBoards(ann);
  await expect.poll(() => ann.peers.isCertified).toBe(true);
  ann.goOffline();
  await todo.mutate.move({ id: 'card', to: 'doing' }).until('saved');
  return { start, ann };
}

/** 'doing' comes first, so that a link would send its updates first. */
async function loadBoards(device: Device): Promise<void> {
  for (const name of ['doing', 'todo']) {
    const board = await device.open(name);
    await board.read(() => undefined);
  }
}

async function takeMove(device: Device, ann: Device): Promise<void> {
  await loadBoards(device);
  await expect.poll(() => device.peers.isCertified).toBe(true);
  device.goOffline();
  await device.importUnsynced(await ann.exportUnsynced(), { signedOnly: true });
}

async function deleteCard(device: Device) {
  const doing = await device.open('doing');
  await expect.poll(() => doing.query((tx) => tx.card.has('card'))).toBe(true);
  const deletion = doing.mutate.remove({ id: 'card' });
  await deletion.until('saved');
  return deletion;
}

async function expectCardIsGone(device: Device): Promise<void> {
  const todo = await device.open('todo');
  const doing = await device.open('doing');
  await expect.poll(() => todo.pending().length + doing.pending().length).toBe(0);
  expect(await todo.read((tx) => tx.card.all())).toEqual([]);
  expect(await doing.read((tx) => tx.card.all())).toEqual([]);
  expect(device.health.conflicts).toBe(0);
}

describe('a card that a peer has moved to another board stays deleted there', () => {
  it('if the move came in a signed file', async () => {
    const { start, ann } = await office();
    const bob = await start('bob');
    await takeMove(bob, ann);
    await deleteCard(bob);

    bob.goOnline();

    await expectCardIsGone(bob);
  });

  it('if the move came in a bundle, so that only its author can bring it', async () => {
    const { start, ann } = await office();
    const bob = await start('bob');
    await loadBoards(bob);
    const bundle = await (await ann.open('todo')).exportBundle();
    await (await bob.open('todo')).importBundle(bundle);
    const deletion = await deleteCard(bob);

    await (await bob.open('elsewhere')).mutate.put({ id: 'later', title: '' }).until('decided');
    expect(deletion.stage).toBe('saved');
    ann.goOnline();

    await expectCardIsGone(bob);
  });

  it('if the device restarts, and the app opens only that board', async () => {
    const { start, ann } = await office();
    const before = await start('bob');
    await takeMove(before, ann);
    await deleteCard(before);
    await before.close({ discard: true });

    const bob = await start('bob');
    const doing = await bob.open('doing');
    await expect.poll(() => doing.pending()).toEqual([]);

    await expectCardIsGone(bob);
  });

  it('if it is deleted in a tab that leaves the connections to another', async () => {
    const { start, ann } = await office();
    const browser = new MemoryTabs();
    const storage = memory();
    const leader = await start('bob', storage, browser);
    await takeMove(leader, ann);
    const second = await start('bob', storage, browser);
    await second.open('todo');
    await deleteCard(second);

    leader.goOnline();

    await expectCardIsGone(second);
  });
});
