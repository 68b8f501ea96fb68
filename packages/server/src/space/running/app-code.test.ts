import type { SpaceId } from '@oxbow/sdk/protocol';
import { expect, test } from 'vitest';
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
