import { runInNewContext } from 'node:vm';
import { z } from 'zod';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { Guard } from './guard.js';
import { defineApp, execute, mutation, reject, Tables, unchecked } from '../index.js';
import type { OxbowError, ReplicaId } from '../../protocol/index.js';

const app = defineApp({
  name: 'test',
  version: 1,
  tables: {},
  mutations: {
    run: mutation({
      args: unchecked<{ readonly run: () => unknown }>(),
      apply: (_tx, a) => void a.run(),
    }),
  },
});

/** Runs the function as a mutation that this guard watches. Returns the kind of the outcome. */
function watched(run: () => unknown, guard: Guard, dev = true): string {
  const { outcome } = execute(app, new Tables(app), {
    // reason: test data may use any text as an id.
    update: { id: { replica: 'r1' as ReplicaId, seq: 1 }, name: 'run', version: 1, args: { run }, at: 0 },
    user: null, side: 'client', dev, guard,
  });
  return outcome.kind;
}

function reportsOf(run: () => unknown, dev = true): readonly OxbowError[] {
  const reports: OxbowError[] = [];
  watched(run, new Guard(app, (error) => reports.push(error)), dev);
  return reports;
}

const touching = (mutation: string, touched: string): unknown => expect.objectContaining({
  code: 'mutation-not-deterministic',
  message: expect.stringContaining(`Mutation '${mutation}' touches ${touched}, `) as string,
});

const NAMES = ['Date', 'setTimeout', 'setInterval', 'queueMicrotask', 'fetch'] as const;
const world = (): unknown[] => [
  Math.random, crypto.randomUUID, performance.now, Intl.Collator, String.prototype.localeCompare, ...NAMES.map((name) => globalThis[name]),
];

describe('the guard', () => {
  const touches: [string, () => unknown][] = [
    ['Date.now', () => Date.now()],
    ['new Date()', () => new Date()],
    ['Date()', () => Date()],
    ['Math.random', () => Math.random()],
    ['setTimeout', () => clearTimeout(setTimeout(() => undefined, 0))],
    ['setInterval', () => clearInterval(setInterval(() => undefined, 1000))],
    ['queueMicrotask', () => queueMicrotask(() => undefined)],
    ['fetch', () => fetch('not a url').catch(() => undefined)],
    ['crypto.randomUUID', () => crypto.randomUUID()],
    ['crypto.getRandomValues', () => crypto.getRandomValues(new Uint8Array(1))],
    ['performance.now', () => performance.now()],
    ['Date.setHours', () => new Date(0).setHours(17)],
    ['Date.toLocaleDateString', () => new Date(0).toLocaleDateString()],
    ['Number.toLocaleString', () => (1234.5).toLocaleString()],
    ['BigInt.toLocaleString', () => 1234n.toLocaleString()],
    ['String.localeCompare', () => 'a'.localeCompare('b')],
    ['String.toLocaleUpperCase', () => 'i'.toLocaleUpperCase()],
    ['Intl.NumberFormat', () => new Intl.NumberFormat('de').format(5)],
    ['Intl.Collator', () => ['b', 'a'].sort(new Intl.Collator().compare)],
    ['Intl.PluralRules', () => new Intl.PluralRules().select(1)],
    ['Intl.DateTimeFormat', () => Intl.DateTimeFormat().resolvedOptions().timeZone],
    ['the time zone', () => new Date('2026-12-24T17:00')],
    ['the time zone', () => Date.parse('24 Dec 2026')],
    ['the time zone', () => new Date(2026, 11, 24)],
  ];
  it.each(touches)('reports a mutation that uses %s', (touched, run) => {
    expect(reportsOf(run)).toContainEqual(touching('run', touched));
  });

  it('reports the clock, the zone and the locale of Temporal, but not its arithmetic', () => {
    vi.stubGlobal('Temporal', runInNewContext('Temporal'));
    const { Now, PlainDate } = Reflect.get(globalThis, 'Temporal') as {
      Now: Record<string, () => unknown>;
      PlainDate: { from(text: string): { add(length: object): unknown; toLocaleString(): string } };
    };
    onTestFinished(() => void vi.unstubAllGlobals());
    for (const name of ['instant', 'plainDateISO', 'plainDateTimeISO', 'plainTimeISO', 'zonedDateTimeISO']) {
      expect(reportsOf(() => Now[name]?.())).toContainEqual(touching('run', `Temporal.Now.${name}`));
    }
    const day = PlainDate.from('2026-12-24');
    expect(reportsOf(() => day.toLocaleString()))
      .toContainEqual(touching('run', 'Temporal.PlainDate.prototype.toLocaleString'));
    expect(reportsOf(() => day.add({ days: 1 }))).toEqual([]);
  });

  it.each(touches)('leaves %s working', (_touched, run) => {
    expect(watched(run, new Guard(app, () => undefined))).toBe('applied');
  });

  it('reports each problem once for each mutation', () => {
    const reports: OxbowError[] = [];
    const guard = new Guard(app, (error) => reports.push(error));
    for (let i = 0; i < 3; i++) watched(() => [Math.random(), Math.random(), Date.now()], guard);
    expect(reports).toEqual([touching('run', 'Math.random'), touching('run', 'Date.now')]);
  });

  it('reports the place in the code', () => {
    const rollsDice = (): number => Math.random();
    const [report] = reportsOf(rollsDice);
    expect(report?.cause).toMatchObject({ stack: expect.stringContaining('rollsDice') as string });
  });

  it('reports a schema that gives each replica different arguments', () => {
    const reports: OxbowError[] = [];
    const args = z.object({ id: z.string().default(() => crypto.randomUUID()) });
    const made = defineApp({
      name: 'test', version: 1, tables: {}, mutations: { add: mutation({ args, apply: () => undefined }) },
    });
    const guard = new Guard(made, (error) => reports.push(error));
    expect(guard.parse({ name: 'add', version: 1, args: {} })).toMatchObject({ kind: 'ready' });
    expect(reports).toEqual([touching('add', 'crypto.randomUUID')]);
  });

  it('reports an error that a mutation throws, once, with the error itself', () => {
    const reports: OxbowError[] = [];
    const guard = new Guard(app, (error) => reports.push(error));
    const error = new TypeError('no such thing');
    for (let i = 0; i < 3; i++) expect(watched(() => { throw error; }, guard)).toBe('rejected');
    expect(reports.map(({ code, cause }) => [code, cause])).toEqual([['mutation-failed', error]]);
    expect(reports[0]?.message).toBe("Mutation 'run' threw, and had no effect: no such thing");
    watched(() => { throw new TypeError('nor this'); }, guard);
    expect(reports).toHaveLength(2);
  });

  it('does not report a rejection that is thrown', () => {
    expect(reportsOf(() => { throw reject('full'); })).toEqual([]);
  });

  it.each(['2026-12-24T17:00Z', '2026-12-24T17:00:00.5+05:30', '2026-12-24', '2026', 'Thu, 24 Dec 2026 17:00:00 GMT'])(
    'does not report the date %s, which is the same everywhere', (text) => {
      expect(reportsOf(() => [new Date(text).getUTCHours(), Date.parse(text)])).toEqual([]);
    });

  it('allows new Date(number), and instanceof Date works', () => {
    let seen: unknown;
    const run = (): void => {
      const date = new Date(86_400_000);
      seen = [date.getTime(), date instanceof Date, Date.UTC(1970, 0, 2), Date.parse('1970-01-02')];
    };
    expect(reportsOf(run)).toEqual([]);
    expect(seen).toEqual([86_400_000, true, 86_400_000, 86_400_000]);
  });

  it('reports what a nested mutation does as part of the outer one', () => {
    const reports: OxbowError[] = [];
    const guard = new Guard(app, (error) => reports.push(error));
    const before = world();
    guard.watch('outer', () => guard.watch('inner', () => Math.random()));
    expect(reports).toEqual([touching('outer', 'Math.random')]);
    world().forEach((thing, i) => expect(thing).toBe(before[i]));
  });

  it('keeps a global function that other code has replaced between two mutations', () => {
    const guard = new Guard(app, () => undefined);
    const random = Math.random;
    watched(() => Math.random(), guard);
    Math.random = () => 0.25;
    try {
      let drawn: unknown;
      watched(() => { drawn = Math.random(); }, guard);
      expect([drawn, Math.random()]).toEqual([0.25, 0.25]);
    } finally {
      Math.random = random;
    }
  });

  it('puts all global functions back, also after a mutation that throws', () => {
    const before = world();
    watched(() => expect(world()).not.toEqual(before), new Guard(app, () => undefined));
    expect(world()).toEqual(before);
    const thrown = watched(() => { throw new Error('no'); }, new Guard(app, () => undefined));
    expect(thrown).toBe('rejected');
    world().forEach((thing, i) => expect(thing).toBe(before[i]));
  });

  it('leaves global functions alone outside development', () => {
    const before = world();
    let during: unknown;
    expect(reportsOf(() => { during = world(); Math.random(); }, false)).toEqual([]);
    expect(during).toEqual(before);
  });
});
