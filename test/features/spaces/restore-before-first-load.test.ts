/**
 * An update writes to two spaces, and its commit arrives in only one of them, while the other one
 * has never got any rows. Then the server is restored from a backup that lacks the update.
 */
import { describe, expect, test } from 'vitest';
import type { CommitEntry } from '../../../packages/sdk/src/protocol/index.js';
import { committed, foreign } from '../../../packages/sdk/src/replica/testing/one-space.js';
import { spaceOf, TestServer } from '../../../packages/server/src/group/testing/test-server.js';
import { Device } from './world.js';

const moneyOf = (total: number) => [{ table: 'counter', key: 'money', row: { id: 'money', total } }];
const rowsOf = (history: string) => ({ history, csn: 1, at: 10, lamport: 1, ledger: [], pages: [] });
const commitOfBob = (): CommitEntry =>
  committed(1, foreign(['bob', 1, 1], ['add', { id: 'other', by: 1 }]), { user: 'bob' });

/** Both spaces begin with 10 euros, and `home` gives 3 of them to `shop`. */
function gift() {
  const device = new Device(new TestServer(), 'ann', 1);
  const home = device.open('home');
  const shop = device.open('shop');
  home.mutate('give', { to: 'shop', amount: 3 }, 0);
  const [update] = home.tentative;
  if (update === undefined) throw new Error('the gift is not pending');
  const shownInShop = (): number => {
    device.machine.endTurn(0);
    return device.money('shop');
  };
  return { home, shop, update, shownInShop };
}

describe('a space that waits for its part of a committed update', () => {
  function committedAtHome() {
    const { home, shop, update, shownInShop } = gift();
    const commit = { ...committed(1, update, { effects: moneyOf(7) }), parts: { shop: 5 } };
    expect(home.receiveCommits('old', [commit]).kind).toBe('ok');
    expect(shownInShop()).toBe(13);
    return { home, shop, shownInShop };
  }

  test('goes on showing it if its first rows are of the same history', () => {
    const { shop, shownInShop } = committedAtHome();
    shop.receiveBase(rowsOf('old'));
    expect(shownInShop()).toBe(13);
  });

  test('drops it if its first rows are of another history', () => {
    const { shop, shownInShop } = committedAtHome();
    shop.receiveBase(rowsOf('restored'));
    expect(shownInShop()).toBe(10);
  });

  test('drops it if its first commit is of another history', () => {
    const { shop, shownInShop } = committedAtHome();
    shop.receiveCommits('restored', [commitOfBob()]);
    expect(shownInShop()).toBe(10);
  });

  test('drops it if it stays empty, and the home gets another history', () => {
    const { home, shownInShop } = committedAtHome();
    home.receiveBase(rowsOf('restored'));
    expect(shownInShop()).toBe(10);
  });
});

test('a pending update shows again in a space whose commit of it a restore has lost', () => {
  const { shop, update, shownInShop } = gift();
  const part = committed(1, foreign(['lifter', 1, 1], ['.part', null]), { effects: moneyOf(13) });
  const of = { space: spaceOf('home'), csn: 1, id: update.id };
  expect(shop.receiveCommits('old', [{ ...part, of }]).kind).toBe('ok');
  expect(shownInShop()).toBe(13);

  shop.receiveBase(rowsOf('restored'));

  expect(shownInShop()).toBe(13);
});
