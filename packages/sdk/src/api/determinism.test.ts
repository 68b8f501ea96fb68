import { randomUUID } from 'node:crypto';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import * as z from 'zod';
import { memory, openReplica, type OxbowError } from '../index.js';
import { defineApp, mutation, reject, table } from '../model/index.js';
import { MODES } from '../model/testing/run-once.js';

const Item = z.object({ id: z.string() });

/** Opens a space whose mutation `add` runs `during`, and then writes a row. */
async function spaceWith(dev: boolean, during: (id: string) => unknown, { args = Item, schema = Item } = {}) {
  const add = mutation<{ item: typeof item }>()({
    args,
    apply: (tx, row) => (during(row.id) === 'refuse' ? reject('no') : tx.item.put(row)),
  });
  const item = table({ schema, key: 'id' });
  const app = defineApp({ name: 'test', version: 1, tables: { item }, mutations: { add } });
  const reports: OxbowError[] = [];
  const onReport = (error: OxbowError): void => void reports.push(Object.assign(error, { at: Date.now() }));
  const replica = await openReplica({ app, dev, storage: memory(), onReport });
  onTestFinished(() => replica.close({ discard: true }));
  const space = await replica.open('team');
  return { space, reports, add: (id = 'a') => space.mutate.add({ id }) };
}

const refusal = (used: string): unknown => expect.objectContaining({
  code: 'mutation-not-deterministic',
  message: expect.stringContaining(`Mutation 'add' uses ${used}`),
});

const output = globalThis.console;

const globals = (): unknown[] => [
  Date, Date.prototype.constructor, Math.random, crypto.randomUUID, performance.now, setTimeout, fetch, output.log,
  randomUUID, String.prototype.localeCompare, Object.getOwnPropertyDescriptor(Intl.Collator.prototype, 'compare')?.get,
];

const { Now, PlainDate } = Reflect.get(globalThis, 'Temporal');
const dayFormat = new Intl.DateTimeFormat();

const CLOCKS_AND_DICE: [string, () => unknown][] = [
  ['Date.now', () => Date.now()],
  ['new Date()', () => new Date()],
  ['new Date()', () => Date()],
  ['Math.random', () => Math.random()],
  ['crypto.randomUUID', () => crypto.randomUUID()],
  ['crypto.getRandomValues', () => crypto.getRandomValues(new Uint8Array(1))],
  ['performance.now', () => performance.now()],
  ['Temporal.Now.instant', () => Now.instant()],
  ['a date without a time zone', () => new Date('2026-12-24T17:00')],
  ['a date without a time zone', () => Date.parse('24 Dec 2026')],
  ['the time zone', () => new Date(2026, 11, 24)],
];
const OTHERS: [string, () => unknown][] = [
  ['crypto.randomUUID', () => randomUUID()],
  ['setTimeout', () => clearTimeout(setTimeout(() => undefined, 0))],
  ['queueMicrotask', () => queueMicrotask(() => undefined)],
  ['fetch', () => fetch('not a url').catch(() => undefined)],
  ['Date.setHours', () => new Date(0).setHours(17)],
  ['Number.toLocaleString', () => (1234.5).toLocaleString()],
  ['String.localeCompare', () => 'a'.localeCompare('b')],
  ['Intl.NumberFormat.format', () => new Intl.NumberFormat('de').format(5)],
  ['Intl.Collator.compare', () => ['b', 'a'].sort(new Intl.Collator().compare)],
  ['Intl.DateTimeFormat.format', () => dayFormat.format(0)],
  ['Intl.DateTimeFormat.resolvedOptions', () => Intl.DateTimeFormat().resolvedOptions().timeZone],
  ['Temporal.PlainDate.toLocaleString', () => PlainDate.from('2026-12-24').toLocaleString()],
];

describe.each(MODES)('in %s', (_mode, dev) => {
  it.each([...CLOCKS_AND_DICE, ...OTHERS])('each call of a mutation that uses %s throws, and stores nothing', async (used, use) => {
    const { space, add } = await spaceWith(dev, use);
    expect(add).toThrow(refusal(used));
    expect(add).toThrow(refusal(used));
    expect(space.pending()).toEqual([]);
    expect(space.query((tx) => tx.item.all())).toEqual([]);
  });

  it.each(CLOCKS_AND_DICE)('a later call throws if only its branch uses %s', async (used, use) => {
    const { space, add } = await spaceWith(dev, (id) => id === 'late' && use());
    add('early');
    expect(() => add('late')).toThrow(refusal(used));
    add('last');
    expect(space.pending().map(({ id }) => id.seq)).toEqual([1, 2]);
  });

  it('a rejected call does not count as the one that has shown the mutation to be right', async () => {
    const { add } = await spaceWith(dev, (id) => (id === 'early' ? 'refuse' : randomUUID()));
    add('early');
    expect(() => add('late')).toThrow(refusal('crypto.randomUUID'));
  });

  it.each(['args', 'schema'])('a default from the clock is refused in %s', async (where) => {
    const stamped = Item.extend({ at: z.date().default(() => new Date()) });
    const { add } = await spaceWith(dev, () => undefined, { schema: Item.extend({ at: z.date() }), [where]: stamped });
    expect(add).toThrow(refusal('new Date()'));
  });

  it("the error's cause shows the place in the app's code", async () => {
    const rollsDice = (): number => Math.random();
    const { add } = await spaceWith(dev, rollsDice);
    const cause = expect.objectContaining({ stack: expect.stringContaining('rollsDice') });
    expect(add).toThrow(expect.objectContaining({ cause }));
  });

  it('dates that mean the same everywhere work as usual', async () => {
    let seen: unknown;
    const { add } = await spaceWith(dev, () => {
      const texts = ['2026-12-24T17:00Z', '2026-12-24T17:00:00.5+05:30', '2026-12-24', 'Thu, 24 Dec 2026 17:00:00 GMT'];
      const date = new Date(86_400_000);
      seen = [
        texts.map((text) => new Date(text).getUTCDate()), date instanceof Date, date.constructor === Date,
        Date.UTC(1970, 0, 2), PlainDate.from('2026-12-24').add({ days: 1 }).day,
      ];
    });
    expect(add().outcome).toEqual({ kind: 'applied' });
    expect(seen).toEqual([[24, 24, 24, 24], true, true, 86_400_000, 25]);
  });

  it('an error tracker may note the time of a logged line, and of a report', async () => {
    const lines: unknown[] = [];
    const log = vi.spyOn(output, 'log').mockImplementation((line) => void lines.push([line, Date.now()]));
    onTestFinished(() => log.mockRestore());
    const { add, reports } = await spaceWith(dev, () => {
      output.log('adding');
      throw new TypeError('a slip');
    });
    expect(add().outcome).toMatchObject({ code: 'mutation-failed' });
    expect(lines).toHaveLength(1);
    expect(reports).toMatchObject([{ code: 'mutation-failed' }]);
  });

  it('all globals are put back, also after a call that throws or is nested', async () => {
    const before = globals();
    const { add } = await spaceWith(dev, (id): unknown => (id === 'outer' ? add('inner') : Math.random()));
    expect(add).toThrow(refusal('Math.random'));
    expect(add('outer').outcome).toMatchObject({ detail: { code: 'mutate-in-query' } });
    globals().forEach((one, at) => expect(one).toBe(before[at]));
  });

  it('a global that other code has replaced between two calls is kept, and watched', async () => {
    const { add } = await spaceWith(dev, (id) => id === 'late' && Math.random());
    add('early');
    const random = vi.spyOn(Math, 'random').mockReturnValue(0.25);
    onTestFinished(() => random.mockRestore());
    expect(() => add('late')).toThrow(refusal('Math.random'));
    expect(Math.random()).toBe(0.25);
  });
});

it('in development, a later call throws if only its branch uses the time zone', async () => {
  const { add } = await spaceWith(true, (id) => id === 'late' && new Date(0).getHours());
  add('early');
  expect(() => add('late')).toThrow(refusal('Date.getHours'));
});
