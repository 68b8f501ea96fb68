import { expect, onTestFinished, test, vi } from 'vitest';
import { freezeValue } from '../model/index.js';
import { newCopier } from './own-copy.js';

const newRow = () => ({ tags: ['a'], due: new Date(0), seen: new Set([1]), votes: new Map([['ann', { n: 1 }]]) });

test('every part of the copy of a frozen row can be changed, without changing the row', () => {
  const row = freezeValue(newRow());
  const copy = newCopier()(row);
  expect(copy).toEqual(newRow());
  copy.tags.push('b');
  copy.due.setTime(1);
  copy.seen.clear();
  for (const vote of copy.votes.values()) vote.n = 2;
  expect(row).toEqual(newRow());
});

test('a row keeps its copy from one result to the next, unless the copy was changed', () => {
  const [copy, kept, edited] = [newCopier(), newRow(), newRow()];
  const first = copy({ kept, edited });
  first.edited.tags.pop();
  const second = copy({ kept, edited });
  expect(second.kept).toBe(first.kept);
  expect(second.edited).toEqual(newRow());
});

test('cycles, getters and instances of classes stay as they are', () => {
  const tree = { children: [] as object[], pattern: /a/, get size() { return this.children.length; } };
  tree.children.push(tree);
  const copy = newCopier()(tree);
  expect(copy.children.pop()).toBe(copy);
  expect(copy.pattern).toBe(tree.pattern);
  expect([copy.size, tree.size]).toEqual([0, 1]);
});

test('a list is copied without a descriptor for each item, and keeps its holes and named fields', () => {
  const list = Object.assign(Array<number>(1_000).fill(1, 10, 990), { total: 980 });
  const descriptors = vi.spyOn(Object, 'getOwnPropertyDescriptor');
  onTestFinished(() => descriptors.mockRestore());
  const copy = newCopier()(list);
  expect(descriptors.mock.calls.map(([, key]) => key)).toEqual(['length', 'total']);
  expect(copy).toStrictEqual(list);
});
