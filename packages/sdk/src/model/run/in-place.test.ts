/** In production, nothing that the app changes in place reaches the stored rows or the update. */
import { describe, expect, it } from 'vitest';
import { computed, reactive } from 'vue';
import { defineApp, execute, mutation, reject, table, Tables, unchecked, type Tx } from '../index.js';
import { freezeRow, frozenValues } from '../values/freeze.js';
import { copiedValues } from '../values/working-copy.js';
import { observe, observeCopies } from './query.js';
import { query } from '../define/query.js';
import { answerQuery } from './named-query.js';
import { CALL } from '../testing/item-app.js';

const stored = () => ({
  id: 'e', title: 'Dinner', guests: ['ann'], at: new Date(0), seats: new Map([['ann', { row: 1 }]]), tags: new Set(['a']),
  menu: { dishes: Array.from({ length: 20 }, (_, price) => ({ price })) }, votes: Array.from({ length: 300 }, () => 0),
});
type Event = ReturnType<typeof stored>;
const tables = { event: table<Event>()({ key: 'id', indexes: { byTitle: ['title'] } }) };
type EventTx = Tx<typeof tables>;

function spoil(event: Event): Event {
  event.title = 'Supper';
  event.guests.push('bob');
  event.at.setTime(1);
  for (const seat of event.seats.values()) seat.row += 1;
  event.tags.clear();
  for (const dish of event.menu.dishes) dish.price += 1;
  event.votes = [1];
  return event;
}

function rowsOf(app: ConstructorParameters<typeof Tables>[0]): Tables {
  const rows = new Tables(app);
  rows.apply([{ table: 'event', key: 'e' as never, row: stored() }]);
  return rows;
}

describe.each([
  ['server', false], ['client', false], ['server', true], ['client', true],
] as const)('on a %s in production, with pureReads: %s', (side, pureReads) => {
  function run(apply: (tx: EventTx, args: Event) => unknown, args: unknown = null) {
    const app = defineApp({ name: 'a', version: 1, tables, pureReads, mutations: { m: mutation({
      args: unchecked(), check: (tx) => tx.event.all().length > 0, apply: apply as never,
    }) } });
    const rows = rowsOf(app);
    const update = { ...CALL.update, name: 'm', version: 1, args };
    const { outcome, effects } = execute(app, rows, { update, user: 'bob', side, dev: false });
    expect(rows.row('event', 'e' as never)).toEqual(stored());
    return { outcome, written: effects.map(({ row }) => row) };
  }

  it.each<[string, (tx: EventTx) => Event]>([
    ['get', (tx) => tx.event.get('e') as Event],
    ['all', (tx) => tx.event.all()[0] as Event],
    ['an index', (tx) => tx.event.index('byTitle').first() as Event],
    ['an iterator', (tx) => [...tx.event.scan()][0] as Event],
  ])('a row from %s is stored only if the mutation writes it', (_, read) => {
    expect(run((tx) => (spoil(read(tx)), reject('full')))).toMatchObject({ outcome: { code: 'full' }, written: [] });
    expect(run((tx) => void spoil(read(tx)))).toEqual({ outcome: { kind: 'applied' }, written: [] });
    expect(run((tx) => tx.event.put(spoil(read(tx)))).written).toEqual([spoil(stored())]);
    expect(run((tx) => (spoil(read(tx)), tx.event.update('e', {}))).written).toEqual([spoil(stored())]);
  });

  it('a mutation gets the same object each time that it reads a row', () => {
    expect(run((tx) => (tx.event.all().includes(tx.event.get('e') as Event) ? undefined : reject('other'))).outcome).toEqual({ kind: 'applied' });
  });

  it('a row cannot be changed behind its schema after it was written', () => {
    expect(run((tx) => (tx.event.put(stored()), void spoil(tx.event.get('e') as Event))).written).toEqual([stored()]);
  });

  it('the next run of an update gets the arguments as they were', () => {
    const args = stored();
    expect(run((tx, event) => tx.event.put(spoil(event)), args).written).toEqual([spoil(stored())]);
    expect(args).toEqual(stored());
  });
});

it('a named query cannot change the rows of the server', () => {
  const app = defineApp({
    name: 'a', version: 1, tables, mutations: {},
    queries: { q: query({ run: (tx) => spoil(tx.event.get('e') as Event).title }) },
  });
  const rows = rowsOf(app);
  expect(answerQuery(app, rows, { name: 'q', args: undefined, space: 's', user: 'ann', dev: false }).ok).toBe(true);
  expect(rows.row('event', 'e' as never)).toEqual(stored());
});

it('an access rule cannot change them either', () => {
  const app = defineApp({ name: 'a', version: 1, tables, mutations: {} });
  const rows = rowsOf(app);
  expect(observeCopies(app, rows, (tx) => spoil(Object(tx).event.get('e')), false).ok).toBe(true);
  expect(rows.row('event', 'e' as never)).toEqual(stored());
});

describe('the copy of a row with long lists', () => {
  const app = defineApp({ name: 'a', version: 1, tables, mutations: {} });
  function copyOfEvent(): Event {
    const run = observeCopies(app, rowsOf(app), (tx: object) => (tx as EventTx).event.get('e'), false);
    if (!run.ok || run.result === undefined) throw new Error('The event was not found.');
    return run.result;
  }

  it('leaves out those lists until they are read', () => {
    const before = copiedValues;
    const event = copyOfEvent();
    expect(copiedValues - before).toBeLessThan(20);
    expect(event.votes).toBe(event.votes);
    expect(copiedValues - before).toBeGreaterThan(300);
  });

  it('can be cloned, spread and turned into JSON like a plain object', () => {
    expect(structuredClone(copyOfEvent())).toStrictEqual(stored());
    expect({ ...copyOfEvent() }).toStrictEqual(stored());
    expect(JSON.stringify(copyOfEvent())).toBe(JSON.stringify(stored()));
  });

  /** Works like `klona/full`, and like `copyStrict` of fast-copy. */
  function cloneWithDescriptors<T>(value: T): T {
    if (Array.isArray(value)) return value.map(cloneWithDescriptors) as T;
    if (Object.getPrototypeOf(value) !== Object.prototype) return structuredClone(value);
    const clone = {};
    for (const [name, field] of Object.entries(Object.getOwnPropertyDescriptors(value))) {
      Object.defineProperty(clone, name, 'value' in field ? { ...field, value: cloneWithDescriptors(field.value) } : field);
    }
    return clone as T;
  }

  it('shares nothing with a clone that keeps property descriptors', () => {
    const event = copyOfEvent();
    const before = cloneWithDescriptors(event);
    spoil(event);
    const after = cloneWithDescriptors(event);
    spoil(event);
    expect(before).toStrictEqual(stored());
    expect(after).toStrictEqual(spoil(stored()));
  });

  it('is not changed through such a clone', () => {
    const event = copyOfEvent();
    spoil(cloneWithDescriptors(event));
    expect(event).toStrictEqual(stored());
  });

  it('keeps a list of its own after the app has frozen it', () => {
    const event = Object.freeze(copyOfEvent());
    const clone = cloneWithDescriptors(event);
    event.votes.pop();
    expect(event.votes).toHaveLength(299);
    expect(clone.votes).toHaveLength(300);
  });

  it('can be made reactive by Vue', () => {
    const event = reactive(copyOfEvent());
    const count = computed(() => event.votes.length);
    expect(count.value).toBe(300);
    event.votes.push(1);
    expect(count.value).toBe(301);
    event.votes = [];
    expect(count.value).toBe(0);
  });
});

describe('an app with pureReads', () => {
  const seen: unknown[] = [];
  const look = (tx: object): boolean => seen.push((tx as EventTx).event.all()[0]) > 0;
  const app = defineApp({
    name: 'a', version: 1, tables, pureReads: true,
    mutations: { m: mutation({ check: look, apply: () => undefined, server: { authorize: look, check: look } }) },
    queries: { q: query({ run: look }) },
  });

  it('gives the stored row, frozen, to checks, rules and queries', () => {
    const rows = rowsOf(app);
    const update = { ...CALL.update, name: 'm', version: 1, args: undefined };
    execute(app, rows, { update, user: 'bob', side: 'server', dev: false });
    answerQuery(app, rows, { name: 'q', args: undefined, space: 's', user: 'ann', dev: false });
    observeCopies(app, rows, look, false);
    observe(app, rows, look);
    expect(seen.map((row) => row === rows.row('event', 'e' as never))).toEqual(Array(6).fill(true));
    expect(Object.isFrozen(seen[0])).toBe(true);
  });

  it('freezes a row only once', () => {
    const rows = rowsOf(app);
    observe(app, rows, look);
    const before = frozenValues;
    observe(app, rows, look);
    expect(frozenValues).toBe(before);
  });

  it('freezes the rest of a row after a run was stopped in the middle of it', () => {
    let isStopped = true;
    const row = {
      id: 'e',
      at: new Date(0),
      get title() {
        if (isStopped) throw new Error('stopped');
        return 'Dinner';
      },
      guests: ['ann'],
    };
    expect(() => freezeRow(row)).toThrow('stopped');
    isStopped = false;
    expect(Object.isFrozen(freezeRow(row).guests)).toBe(true);
  });

  it('is held to its promise in development', () => {
    const run = observe(app, rowsOf(app), (tx: object) => spoil((tx as EventTx).event.get('e') as Event), true);
    expect(run).toMatchObject({ ok: false, error: expect.any(TypeError) });
  });
});
