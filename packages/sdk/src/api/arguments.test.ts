/** Calls as a program in plain JavaScript may write them. */
import { afterAll, expect, it } from 'vitest';
import { memory } from '../drivers/storage/storage-memory.js';
import { shelfApp as app } from '../replica/testing/shelf-app.js';
import { openReplica } from '../open-replica.js';

const replica = await openReplica({ app, storage: memory() });
const space = await replica.open('a');
afterAll(() => replica.close({ discard: true }));

const wrong = (value: unknown) => value as never;
const fn = () => 1;

it.each<[string, () => unknown, string]>([
  ['openReplica without options', () => openReplica(wrong(undefined)), 'Write: openReplica({'],
  ['openReplica with one transport for sync', () => openReplica({ app, storage: memory(), sync: wrong({}) }), 'Expected a list'],
  ['replica.read with one name', () => replica.read(wrong('a'), fn), "Expected a list. Write: replica.read(['a', 'b']"],
  ['replica.read without names', () => replica.read(wrong(fn), wrong(undefined)), 'Expected a list'],
  ['replica.read without a function', () => replica.read(['a'], wrong(undefined)), 'Expected a function'],
  ['replica.read with a number for its options', () => replica.read(['a'], fn, wrong(500)), 'Expected an object'],
  ['replica.transact with one name', () => replica.transact(wrong('ab'), { id: 'x' }, fn), 'Expected a list. Write: replica.transact('],
  ['replica.transact without options', () => replica.transact(['a'], wrong(fn), wrong(undefined)), 'Expected an object'],
  ['replica.transact without a function', () => replica.transact(['a'], { id: 'x' }, wrong(undefined)), 'Expected a function'],
  ['space.read with the name of a table', () => space.read(wrong('item')), 'Write: space.read('],
  ['space.read with null for its options', () => space.read(fn, wrong(null)), 'Expected an object'],
  ['space.query with the name of a table', () => space.query(wrong('item')), 'Write: space.query('],
  ['space.live with the name of a table', () => space.live(wrong('item')), 'Write: space.live('],
  ['space.subscribe without a function', () => space.subscribe(wrong(undefined)), 'Write: space.subscribe('],
])('%s fails with bad-argument and shows the right call', async (_, call, words) => {
  await expect(Promise.resolve().then(call)).rejects.toMatchObject({
    code: 'bad-argument', message: expect.stringContaining(words) as string,
  });
});
