/**
 * An update names the history in which its author knew each other space that it uses, because only
 * that shows a restored server with a slow clock that the update is older than a deletion.
 */
import { assert, expect, test } from 'vitest';
import { JointSpace } from '../../../packages/sdk/src/features/multi-space/machine/joint-space.js';
import { committed } from '../../../packages/sdk/src/replica/testing/one-space.js';
import { TestServer } from '../../../packages/server/src/group/testing/test-server.js';
import { Device } from './world.js';

const rowsOf = (history: string) => ({ history, csn: 1, at: 10, lamport: 1, ledger: [], pages: [] });

function twoSpaces() {
  const device = new Device(new TestServer(), 'ann', 1);
  const home = device.open('home');
  const shop = device.open('shop');
  const give = () => home.mutate('give', { to: 'shop', amount: 3 }, 0);
  const histories = () => home.tentative.map(({ context }) => context.histories);
  return { home, shop, give, histories };
}

test('an update names the history that the other space had when the update was made', () => {
  const { home, shop, give, histories } = twoSpaces();
  home.receiveBase(rowsOf('old'));
  give();
  shop.receiveBase(rowsOf('old'));
  give();
  shop.receiveBase(rowsOf('restored'));
  give();

  expect(histories()).toEqual([undefined, { shop: 'old' }, { shop: 'restored' }]);
});

test.each([
  ['may read', false], ['may only write to', true],
])('the retry of a lost commit names a lost history for another space that its user %s', (_, isForbidden) => {
  const { home, shop, give, histories } = twoSpaces();
  home.receiveBase(rowsOf('old'));
  const { id } = give();
  home.receiveCommits('old', home.tentative.map((update) => committed(2, update, { user: 'ann' })));
  home.receiveBase(rowsOf('restored'));
  shop.receiveBase(rowsOf('restored'));
  if (isForbidden) {
    const { state: { layers: { neighbours } }, settler } = shop.insides;
    assert(neighbours instanceof JointSpace);
    shop.dropRows();
    neighbours.setForbidden(true, settler.change);
  }

  home.retry(id, undefined, 20);

  expect(histories()).toEqual([{ home: 'lost', shop: 'lost' }]);
});
