/** Nothing that a query returns or a listener throws keeps the others from being told. */
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { defineApp, memory, mutation, openReplica, table, unchecked } from '../index.js';
import { sameResult } from '../model/index.js';

const app = defineApp({
  name: 'titles', version: 1,
  tables: { issue: table<{ id: number; title: string }>()({ key: 'id' }) },
  mutations: { name: mutation({ args: unchecked<string>(), apply: (tx, title) => tx.issue.put({ id: 1, title }) }) },
});

function tree(title: unknown) {
  const root = { children: [] as object[], title };
  for (let id = 0; id < 100; id++) root.children.push({ id, parent: root });
  return root;
}

const RESULTS = {
  'links to parents': tree,
  'a property on a list': (title: unknown) => Object.assign([1], { title }),
  'a getter that throws': (title: unknown) => ({ get broken() { throw new Error('broken'); }, title }),
  'a chain deeper than the stack': (title: unknown) =>
    ({ chain: Array.from({ length: 50_000 }).reduce((next) => ({ next }), {}), title }),
};

describe.each([true, false])('with dev set to %s', (dev) => {
  test.each(Object.entries(RESULTS))('a result with %s shows an edit, which is saved', async (_, resultOf) => {
    const replica = await openReplica({ app, dev, storage: memory() });
    onTestFinished(() => replica.close());
    const team = await replica.open('team');
    const odd = team.live((tx) => resultOf(tx.issue.get(1)?.title));
    const plain = team.live((tx) => tx.issue.get(1)?.title);
    const shown: unknown[] = [];
    odd.subscribe(() => shown.push(odd.get().title));
    plain.subscribe(() => shown.push(plain.get()));
    await team.mutate.name('new').until('saved');
    expect(shown).toEqual(['new', 'new']);
  });
});

test('equal results with cycles count as unchanged', () => {
  expect([sameResult(tree('a'), tree('a')), sameResult(tree('a'), tree('b'))]).toEqual([true, false]);
});

test('an error from onReport is thrown only after the edit is saved', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const replica = await openReplica({ app, storage: memory(), onReport: (error) => { throw error; } });
  const team = await replica.open('team');
  team.live((tx) => tx.issue.all()).subscribe(() => { throw new Error('broken'); });
  await team.mutate.name('new').until('saved');
  expect(() => vi.advanceTimersByTime(1)).toThrow('A subscriber threw: broken');
  await replica.close();
});
