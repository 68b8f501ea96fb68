/** The list of pending updates gets new items only for the updates that have changed. */
import { describe, expect, test } from 'vitest';
import { committed, foreign, OneSpace } from '../testing/one-space.js';
import { shelfApp } from '../testing/shelf-app.js';

const item = (id: string) => ({ id, shelf: id, rank: 0 });

function withQueue(length: number) {
  const one = new OneSpace(shelfApp);
  for (let n = 0; n < length; n++) one.mutate('put', item(`i${n}`));
  one.write();
  return one;
}

describe('the list of pending updates', () => {
  test('makes a linear number of items while a queue drains', () => {
    const one = withQueue(200);
    const items = new Set(one.space.pending());
    for (const [at, update] of one.space.tentative.entries()) {
      one.commit(committed(at + 1, update));
      const pending = one.space.pending();
      expect(pending.map(({ id }) => id)).toEqual(one.space.tentative.map(({ id }) => id));
      for (const pendingItem of pending) items.add(pendingItem);
    }
    expect(items.size).toBeLessThanOrEqual(400);
  });

  test('keeps its items around an update that arrives in the middle', () => {
    const { space } = withQueue(4);
    const before = space.pending();
    space.insides.settler.insert([foreign(['bob', 1, 3], ['put', item('other')])]);
    space.insides.changed();
    expect(space.pending().map((one) => before.indexOf(one))).toEqual([0, 1, -1, 2, 3]);
  });

  test('has a new item for an update that has reached another stage', () => {
    const one = withQueue(1);
    one.mutate('put', item('unsaved'));
    const before = one.space.pending();
    one.write();
    expect(one.space.pending().map((now) => before.indexOf(now))).toEqual([0, -1]);
  });

  test('has a new item for an update whose outcome has changed', () => {
    const one = withQueue(1);
    one.mutate('move', { id: 'late', shelf: 'b' });
    const before = one.space.pending();
    expect(before[1]?.outcome.kind).toBe('rejected');
    const effects = [{ table: 'item', key: 'late', row: item('late') }];
    one.commit(committed(1, foreign(['bob', 1, 1], ['put', item('late')]), { effects }));
    expect(one.space.pending()[1]?.outcome.kind).toBe('applied');
  });
});
