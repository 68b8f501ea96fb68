/**
 * Rows and arguments are frozen in every mode, so a change in place fails instead of being lost.
 */
import { describe, expect, it } from 'vitest';
import { defineApp, execute, mutation, reject, table, Tables, unchecked, type Tx } from '../index.js';
import { freezeRow, frozenValues } from '../values/freeze.js';
import { observe } from './query.js';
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

const CHANGES: [string, (event: Event) => unknown][] = [
  ['a field', (event) => (event.title = 'Supper')],
  ['a list', (event) => event.guests.push('bob')],
  ['a date', (event) => event.at.setTime(1)],
  ['an object in a map', (event) => event.seats.forEach((seat) => (seat.row += 1))],
  ['a set', (event) => event.tags.clear()],
];

function rowsOf(app: ConstructorParameters<typeof Tables>[0]): Tables {
  const rows = new Tables(app);
  rows.apply([{ table: 'event', key: 'e' as never, row: stored() }]);
  return rows;
}

describe.each([
  ['server', false], ['client', false], ['server', true], ['client', true],
] as const)('on a %s, with dev: %s', (side, dev) => {
  function run(apply: (tx: EventTx, args: Event) => unknown, args: unknown = null) {
    const app = defineApp({ name: 'a', version: 1, tables, mutations: { m: mutation({ args: unchecked(), apply: apply as never }) } });
    const rows = rowsOf(app);
    const update = { ...CALL.update, name: 'm', version: 1, args };
    const { outcome } = execute(app, rows, { update, user: 'bob', side, dev });
    expect(rows.row('event', 'e' as never)).toEqual(stored());
    return outcome;
  }
  const FAILED = { kind: 'rejected', code: 'mutation-failed' };

  describe.each(CHANGES)('a mutation fails if it changes %s', (_what, change) => {
    it.each<[string, (tx: EventTx) => unknown]>([
      ['get', (tx) => tx.event.get('e')],
      ['all', (tx) => tx.event.all()[0]],
      ['an index', (tx) => tx.event.index('byTitle').first()],
      ['an iterator', (tx) => [...tx.event.scan()][0]],
      ['its own write', (tx) => (tx.event.put({ ...stored(), id: 'f' }), tx.event.get('f'))],
    ])('of a row from %s', (_how, read) => {
      expect(run((tx) => void change(read(tx) as Event))).toMatchObject(FAILED);
    });

    it('of its arguments', () => {
      const args = stored();
      expect(run((_tx, event) => void change(event), args)).toMatchObject(FAILED);
      expect(args).toEqual(stored());
    });
  });

  it('a mutation gets the same object each time that it reads a row', () => {
    expect(run((tx) => (tx.event.all().includes(tx.event.get('e') as Event) ? undefined : reject('other')))).toEqual({ kind: 'applied' });
  });
});

describe('an app', () => {
  const seen: unknown[] = [];
  const look = (tx: object): boolean => seen.push((tx as EventTx).event.all()[0]) > 0;
  const app = defineApp({
    name: 'a', version: 1, tables,
    mutations: { m: mutation({ check: look, apply: () => undefined, server: { authorize: look, check: look } }) },
    queries: { q: query({ run: look }) },
  });

  it('gives the stored row, frozen, to checks, rules and queries', () => {
    const rows = rowsOf(app);
    const update = { ...CALL.update, name: 'm', version: 1, args: undefined };
    execute(app, rows, { update, user: 'bob', side: 'server', dev: false });
    answerQuery(app, rows, { name: 'q', args: undefined, space: 's', user: 'ann' });
    observe(app, rows, look);
    expect(seen.map((row) => row === rows.row('event', 'e' as never))).toEqual(Array(5).fill(true));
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
});
