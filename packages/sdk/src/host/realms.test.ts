/**
 * Values from another JavaScript realm (an iframe, a `vm` context, Jest) are treated like those of
 * our own.
 */
import { createContext, runInContext } from 'node:vm';
import { expect, test } from 'vitest';
import { defineApp, memory, mutation, openReplica, table, unchecked, type OxbowError } from '../index.js';

interface Event {
  readonly id: string;
  readonly day: Date;
  readonly tags: readonly string[];
  readonly facts: { readonly guests: ReadonlySet<string>; readonly seats: ReadonlyMap<string, number> };
}

const app = defineApp({
  name: 'events', version: 1,
  tables: { event: table<Event>()({ key: 'id', indexes: { byDay: ['day'] } }) },
  mutations: {
    add: mutation({ args: unchecked<Event>(), apply: (tx, event) => tx.event.put(event) }),
    copy: mutation({
      args: unchecked<{ readonly id: string }>(),
      apply: (tx, { id }) => tx.event.put({ ...elsewhere<Event>(EVENT), id }),
    }),
    refuse: mutation({
      args: unchecked<unknown>(),
      apply: () => elsewhere('(() => { throw new RangeError("too late"); })()'),
    }),
  },
});

const context = createContext({});
// reason: each caller says what its text makes.
const elsewhere = <T>(text: string): T => runInContext(text, context) as T;

const EVENT = `({
  id: 'a', day: new Date(86400000), tags: ['x'],
  facts: { guests: new Set(['ann']), seats: new Map([['ann', 1]]) },
})`;
const OURS: Event = {
  id: 'a', day: new Date(86_400_000), tags: ['x'],
  facts: { guests: new Set(['ann']), seats: new Map([['ann', 1]]) },
};

test('values of another realm work in arguments, rows, keys, results and options', async () => {
  const options = elsewhere<Partial<Parameters<typeof openReplica>[0]>>('({ offline: true })');
  const storage = memory();
  let replica = await openReplica({ ...options, app, storage });
  let events = await replica.open('team');
  await events.mutate.add(elsewhere(EVENT)).until('saved');
  await events.mutate.copy({ id: 'b' }).until('saved');
  const day = elsewhere<Date>('new Date(86400000)');
  expect(events.query((tx) => tx.event.index('byDay').get(day).all())).toEqual([OURS, { ...OURS, id: 'b' }]);
  expect(events.query((tx) => tx.event.get('a'))?.day).toBeInstanceOf(Date);
  await replica.close({ discard: true });
  // The stored data is the same as for values of our own realm.
  replica = await openReplica({ app, storage });
  events = await replica.open('team');
  expect(events.query((tx) => tx.event.get('a'))).toEqual(OURS);
  await replica.close({ discard: true });
});

test('a live query does not call back if the values of another realm are equal', async () => {
  const replica = await openReplica({ app, storage: memory() });
  const events = await replica.open('team');
  let told = 0;
  const live = events.live((tx) => [elsewhere(EVENT), tx.event.has('missing')]);
  live.subscribe(() => { told += 1; });
  await events.mutate.add({ ...OURS, id: 'missing' }).until('saved');
  expect(told).toBe(1);
  await events.mutate.add({ ...OURS, id: 'missing', tags: [] }).until('saved');
  expect(told).toBe(1);
  await replica.close({ discard: true });
});

test('the message of an error from another realm is reported', async () => {
  const replica = await openReplica({ app, storage: memory(), onReport: () => undefined });
  const events = await replica.open('team');
  expect(events.mutate.refuse({}).outcome).toMatchObject({ detail: { message: 'too late' } });
  await replica.close({ discard: true });
});

test.each([
  ['an instance of a class', 'new (class Person {})()'],
  ['an object that only says that it is a date', '({ __proto__: { [Symbol.toStringTag]: "Date" } })'],
  ['a typed array', 'new Uint8Array(3)'],
  ['a promise', 'Promise.resolve(1)'],
])('%s of another realm is refused like one of our own', async (_, text) => {
  const replica = await openReplica({ app, storage: memory() });
  const events = await replica.open('team');
  const add = (): unknown => events.mutate.add({ ...OURS, tags: elsewhere(text) });
  expect(add).toThrow(expect.objectContaining({ code: 'bad-value' } satisfies Partial<OxbowError>) as Error);
  await replica.close({ discard: true });
});
