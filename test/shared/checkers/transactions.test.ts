/**
 * Tests the checker in transactions.ts with histories that are known to be good or bad, and with
 * thousands of small random ones, for which a plain search through all orders gives the verdict.
 */
import { describe, expect, test } from 'vitest';
import { runs, seeds } from '../../chance.js';
import { Random } from '../sim/world/random.js';
import { checkTransactions, type Step, type Transaction } from './transactions.js';

/**
 * Makes a transaction from a short text: `x+1` appends 1 to the list x, and `x=1,2` reads x as
 * [1, 2]. `at` has the positions of the request and the answer. By default, all transactions
 * overlap.
 */
function did(
  name: string, steps: string,
  { at: [askedAt, answeredAt] = [0, 100], end = 'committed' }: {
    readonly at?: readonly [number, number]; readonly end?: Transaction['end'];
  } = {},
): Transaction {
  return {
    name, end, askedAt, answeredAt,
    steps: steps.split(' ').filter(Boolean).map((step): Step => {
      const [list = '', rest = ''] = step.split(/[+=]/);
      return step.includes('+')
        ? { kind: 'append', list, value: rest }
        : { kind: 'read', list, values: rest === '' ? [] : rest.split(',') };
    }),
  };
}

const anomalyOf = (...history: readonly Transaction[]): string => {
  const verdict = checkTransactions(history);
  return verdict.kind === 'violation' ? verdict.anomaly : verdict.kind;
};
const sound = 'strictly-serializable';

describe('the checker of transactions accepts', () => {
  test('an empty history', () => expect(anomalyOf()).toBe(sound));
  test('transactions that see each other in one order', () =>
    expect(anomalyOf(did('A', 'x= x+1 y+1'), did('B', 'x=1 x+2 y=1'), did('C', 'x=1,2 y=1'))).toBe(sound));
  test('a transaction that reads its own values', () =>
    expect(anomalyOf(did('A', 'x+1 x=1 x+2 x=1,2'), did('B', 'x=1,2'))).toBe(sound));
  test('a read that overlaps an append, with or without the value', () => {
    expect(anomalyOf(did('A', 'x+1', { at: [0, 3] }), did('B', 'x=', { at: [1, 2] }))).toBe(sound);
    expect(anomalyOf(did('A', 'x+1', { at: [0, 3] }), did('B', 'x=1', { at: [1, 2] }))).toBe(sound);
  });
  test('a transaction without an answer that has happened', () =>
    expect(anomalyOf(did('A', 'x+1 y+1', { end: 'unknown', at: [0, Infinity] }), did('B', 'x=1 y=1'))).toBe(sound));
  test('a transaction without an answer that never happens', () =>
    expect(anomalyOf(did('A', 'x+1 y+1', { end: 'unknown', at: [0, Infinity] }), did('B', 'x= y=', { at: [5, 6] }))).toBe(sound));
  test('a rejected transaction that nobody sees', () =>
    expect(anomalyOf(did('A', 'x+1', { end: 'aborted', at: [0, 1] }), did('B', 'x=', { at: [5, 6] }))).toBe(sound));
});

describe('the checker of transactions finds', () => {
  test('G0: two transactions wrote in different orders', () =>
    expect(anomalyOf(did('A', 'x+1 y+1'), did('B', 'x+2 y+2'), did('C', 'x=1,2'), did('D', 'y=2,1'))).toBe('G0'));
  test('G0: a transaction wrote between the values of another one', () =>
    expect(anomalyOf(did('A', 'x+1 x+3'), did('B', 'x+2'), did('C', 'x=1,2,3'))).toBe('G0'));
  test('G1a: a read shows a value of a rejected transaction', () =>
    expect(anomalyOf(did('A', 'x+1', { end: 'aborted' }), did('B', 'x=1'))).toBe('G1a'));
  test('G1b: a read shows half of a transaction', () =>
    expect(anomalyOf(did('A', 'x+1 x+2'), did('B', 'x=1'))).toBe('G1b'));
  test('G1c: two transactions read each other\'s values', () =>
    expect(anomalyOf(did('A', 'x+1 y=1'), did('B', 'x=1 y+1'))).toBe('G1c'));
  test('G-single: a transaction saw only one of two parts', () =>
    expect(anomalyOf(did('A', 'x+1 y+1'), did('B', 'x=1 y='))).toBe('G-single'));
  test('G-single: a lost update', () =>
    expect(anomalyOf(did('A', 'x= x+1'), did('B', 'x= x+2'), did('C', 'x=1,2'))).toBe('G-single'));
  test('G2: two transactions did not see each other', () =>
    expect(anomalyOf(did('A', 'x= y+1'), did('B', 'y= x+1'))).toBe('G2'));
  test('G2: two reads disagree on which of two values came first', () =>
    expect(anomalyOf(did('A', 'x+1'), did('B', 'y+1'), did('C', 'x=1 y='), did('D', 'x= y=1'))).toBe('G2'));
  test('a read without a value that was appended before it', () =>
    expect(anomalyOf(did('A', 'x+1', { at: [0, 1] }), did('B', 'x=', { at: [2, 3] }))).toBe('G-single with time'));
  test('a read that shows the later of two values only', () =>
    expect(anomalyOf(
      did('A', 'x+1', { at: [0, 1] }), did('B', 'y+1', { at: [2, 3] }), did('C', 'x= y=1', { at: [0, 9] }),
    )).toBe('G-single with time'));
  test('two transactions whose order contradicts their time', () =>
    expect(anomalyOf(did('A', 'x+1', { at: [2, 3] }), did('B', 'x+2', { at: [0, 1] }), did('C', 'x=1,2'))).toBe('G0 with time'));
  test.each([
    ['two orders', 'x=1,2', 'x=2'], ['value twice', 'x=1,1', 'x='], ['unknown value', 'x=7', 'x='],
    ['internal', 'x=1 x=1,2', 'x='], ['internal', 'x=1,3 x+3', 'x='], ['internal', 'x+3 x=1', 'x='],
  ])('an impossible read: %s', (anomaly, first, second) =>
    expect(anomalyOf(did('A', 'x+1'), did('B', 'x+2'), did('C', first), did('D', second))).toBe(anomaly));
});

test('a report explains the shortest circle, with one fact in each line', () => {
  const verdict = checkTransactions([
    did('ann 1', 'x+1 y+1'), did('bob 1', 'x=1 z+1'), did('cem 1', 'z=1 y='), did('dia 1', 'x=1 y='),
  ]);
  expect(verdict).toMatchObject({ words: [
    'These transactions have no possible order (G-single: a transaction read some values, but not the ones before them).',
    '  dia 1 came before ann 1: dia 1 read y without 1, which ann 1 appended.',
    '  ann 1 came before dia 1: dia 1 read x up to 1, which ann 1 appended.',
  ].join('\n') });
});

test('a value that is appended twice is a mistake of the test', () =>
  expect(() => checkTransactions([did('A', 'x+1'), did('B', 'x+1')])).toThrow('B and A append 1 to x, but each value must be unique'));

describe('random histories', () => {
  test('get the same verdict as from a search through all orders', () => {
    const counts = { good: 0, bad: 0 };
    for (const seed of seeds(runs(3_000))) {
      const history = randomHistory(new Random(seed), { count: 5, lists: 2, wrong: seed % 3 === 0 ? 0 : 0.4 });
      const isGood = hasOrder(history);
      expect(anomalyOf(...history) === sound, `seed ${seed}: ${JSON.stringify(history)}`).toBe(isGood);
      counts[isGood ? 'good' : 'bad']++;
    }
    expect(Math.min(counts.good, counts.bad)).toBeGreaterThan(runs(300));
  });

  test('of ten thousand transactions are checked, and a single old read is found', () => {
    const history = randomHistory(new Random(1), { count: 10_000, lists: 200, wrong: 0 });
    expect(anomalyOf(...history)).toBe(sound);
    const late = did('late', 'l7=', { at: [1e6, 1e6 + 1] });
    expect(anomalyOf(...history, late)).toBe('G-single with time');
  });
});

/**
 * Runs transactions one after the other and records them. Neighbours in this order may overlap in
 * time. With the probability `wrong`, a read gets an answer from the past. At the end, one
 * transaction reads all lists.
 */
function randomHistory(
  random: Random, { count, lists, wrong }: { readonly count: number; readonly lists: number; readonly wrong: number },
): Transaction[] {
  const values = Array.from({ length: lists }, (): string[] => []);
  const read = (list: number, isOld: boolean): Step => {
    const all = values[list] ?? [];
    return { kind: 'read', list: `l${list}`, values: isOld ? all.slice(0, random.int(0, all.length + 1)) : [...all] };
  };
  const history = Array.from({ length: count }, (_, index): Transaction => {
    const steps: Step[] = [];
    const changed = new Set<number>();
    for (let i = random.int(1, 4); i > 0; i--) {
      const list = random.int(0, lists);
      if (random.chance(0.5)) {
        steps.push(read(list, !changed.has(list) && random.chance(wrong)));
        // A second read of the list must give the same answer, so there is none.
        changed.add(list);
      } else {
        const value = `${index}.${i}`;
        values[list]?.push(value);
        changed.add(list);
        steps.push({ kind: 'append', list: `l${list}`, value });
      }
    }
    return {
      name: `t${index}`, steps, end: 'committed',
      askedAt: 10 * index - random.int(0, 25), answeredAt: 10 * index + random.int(1, 25),
    };
  });
  const all = values.map((_, list) => read(list, false));
  return [...history, { name: 'last', steps: all, end: 'committed', askedAt: 20 * count + 100, answeredAt: 20 * count + 101 }];
}

/** Tries all orders of the transactions. */
function hasOrder(history: readonly Transaction[], lists: ReadonlyMap<string, readonly string[]> = new Map()): boolean {
  if (history.length === 0) return true;
  return history.some((next) => {
    if (history.some(({ answeredAt }) => answeredAt < next.askedAt)) return false;
    const after = new Map(lists);
    for (const step of next.steps) {
      const values = after.get(step.list) ?? [];
      if (step.kind === 'append') after.set(step.list, [...values, step.value]);
      else if (values.join() !== step.values.join()) return false;
    }
    return hasOrder(history.filter((one) => one !== next), after);
  });
}
