/**
 * A device whose app has stopped using `peers()` sends its work under a new ID, and cannot prove
 * that the old one was its own. Its user must still learn of updates that ran out of order.
 */
import { file, keysFile } from '@oxbow/sdk/node';
import { peers } from '@oxbow/sdk/peers';
import { expect, test } from 'vitest';
import { addPeersKey } from '../../../packages/server/src/drivers/peers/peers-file.js';
import { app } from '../spaces/cards-app.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';

const UNTIL_SERVER_GOES_ON = { timeoutMs: 180_000 };

/**
 * Ann and Bob are offline, and both have a card on the board 'todo'. Bob has never written there,
 * because a commit would prove his ID.
 */
async function office() {
  const stage = await Stage.start(app);
  addPeersKey(stage.path('peers.json'));
  await stage.restart({ peers: { file: stage.path('peers.json') } });

  async function withPeers(user: string) {
    const sync = [peers({ keys: keysFile(stage.path(`${user}.keys`)) })];
    const device = await stage.device(user, { storage: file(stage.path(user)), sync });
    const todo = await device.open('todo');
    const doing = await device.open('doing');
    await device.sync();
    await expect.poll(() => device.peers.isCertified, PATIENT).toBe(true);
    return { device, todo, doing };
  }

  const ann = await withPeers('ann');
  await ann.todo.mutate.put({ id: 'card', title: 'Roof' }).until('decided');
  const bob = await withPeers('bob');
  ann.device.goOffline();
  bob.device.goOffline();
  const withoutPeers = (user: string) => stage.device(user, { storage: file(stage.path(user)) });
  return { ann, bob, withoutPeers };
}

test('a deletion that could not wait for a peer\'s move is a conflict', async () => {
  const { ann, bob, withoutPeers } = await office();
  await ann.todo.mutate.move({ id: 'card', to: 'doing' }).until('saved');
  await bob.device.importUnsynced(await ann.device.exportUnsynced(), { signedOnly: true });
  await bob.doing.mutate.remove({ id: 'card' }).until('saved');
  await bob.device.close({ discard: true });

  const device = await withoutPeers('bob');
  await device.sync(UNTIL_SERVER_GOES_ON);

  const doing = await device.open('doing');
  expect(doing.conflicts).toMatchObject([{ name: 'remove', changed: 'order' }]);
}, 240_000);

test('a late edit does not overwrite the correction of a peer who had seen it', async () => {
  const { ann, bob, withoutPeers } = await office();
  await bob.todo.mutate.put({ id: 'card', title: 'Rof tiles' }).until('saved');
  await ann.todo.importBundle(await bob.todo.exportBundle());
  await bob.device.close({ discard: true });
  ann.todo.mutate.put({ id: 'card', title: 'Roof tiles' });
  ann.device.goOnline();
  await ann.device.sync(UNTIL_SERVER_GOES_ON);

  const device = await withoutPeers('bob');
  await expect(device.sync()).rejects
    .toMatchObject({ code: 'update-rejected', rejected: [{ name: 'put', outcome: { code: 'too-late' } }] });

  expect(await ann.todo.read((tx) => tx.card.get('card')?.title)).toBe('Roof tiles');
}, 240_000);
