import {
  defineApp, observe, table, Tables, type SpaceId, type Tx,
} from '@oxbow/sdk/internal';
import { describe, expect, test } from 'vitest';
import { AppCode, type AppCall } from './app-code.js';

test('an `access` rule that was stopped is not asked again for a minute, and then gets another run', () => {
  let [nowMs, runs] = [0, 0];
  const code = new AppCode({
    limitMs: 1, elapsedMs: () => nowMs, stopped: () => undefined,
    asApp: (_call, _limitMs, run) => (runs++ === 0 ? { kind: 'stopped', why: 'time' } : { kind: 'done', result: run() }),
  });
  // reason: any text can be the id of a space in a test.
  const call: AppCall = { what: 'access', space: 'team' as SpaceId, user: 'ann' };
  const askAt = (ms: number, asked = call): string => {
    nowMs = ms;
    return code.run(asked, () => 'rw').kind;
  };
  expect([askAt(0), askAt(59_000), runs]).toEqual(['stopped', 'stopped', 1]);
  expect(askAt(59_000, { ...call, user: 'bob' })).toBe('done');
  expect(askAt(61_000)).toBe('done');
});

describe('a run that was stopped for its time', () => {
  const tables = { order: table<{ id: string; lines: unknown[] }>()({ key: 'id' }) };
  // reason: any text can be the id of a space in a test.
  const call: AppCall = { what: 'query', space: 'shop' as SpaceId };

  /** Runs a query that reads a list of this length, and needs this much time. */
  function limitsFor(length: number, neededMs: number, line: () => unknown = () => ({})) {
    const app = defineApp({ name: 'shop', version: 1, tables, mutations: {} });
    const rows = new Tables(app);
    rows.apply([{ table: 'order', key: 'a', row: { id: 'a', lines: Array.from({ length }, line) } }]);
    const limits: number[] = [];
    const code = new AppCode({
      limitMs: 500, elapsedMs: () => 0, stopped: () => undefined,
      asApp(_call, limitMs, run) {
        limits.push(limitMs);
        const result = run();
        return neededMs <= limitMs ? { kind: 'done', result } : { kind: 'stopped', why: 'time' };
      },
    });
    const read = (tx: object) => (tx as Tx<typeof tables>).order.all()[0]?.lines.length;
    const { kind } = code.run(call, () => observe(app, rows, read));
    return { kind, limits };
  }

  test('runs again with more time if it has frozen much', () => {
    expect(limitsFor(300_000, 700)).toEqual({ kind: 'done', limits: [500, 801] });
  });

  test('is stopped again after at most two more seconds if it never ends', () => {
    expect(limitsFor(2_100_000, Infinity)).toEqual({ kind: 'stopped', limits: [500, 2_500] });
  });

  test('does not run again if it has frozen little or nothing', () => {
    expect(limitsFor(1_000, 700)).toEqual({ kind: 'stopped', limits: [500] });
    expect(limitsFor(400_000, 700, () => 0)).toEqual({ kind: 'stopped', limits: [500] });
  });
});
