import { afterEach, expect, test, vi } from 'vitest';
import { watchFrames } from './frame-watch.js';

afterEach(() => { vi.unstubAllGlobals(); });

/** Plays ten seconds at this frame rate, with `callsIn(frame)` calls in each frame. */
function reportsOf(rate: number, callsIn: (frame: number) => number, hasFrames = true): string[] {
  const due: (() => void)[] = [];
  vi.stubGlobal('requestAnimationFrame', hasFrames ? (run: () => void) => due.push(run) : undefined);
  const reports: string[] = [];
  let frame = 0;
  const wrote = watchFrames({ now: () => frame * 1_000 / rate }, ({ code }) => reports.push(code));
  for (; frame < 10 * rate; frame++) {
    for (let call = callsIn(frame); call > 0; call--) wrote('move');
    for (const run of due.splice(0)) run();
  }
  return reports;
}

test.each([[20, 1], [60, 1], [120, 2]])('a drag at %i frames a second is reported once', (rate, step) => {
  expect(reportsOf(rate, (frame) => Number(frame % step === 0))).toEqual(['mutation-every-frame']);
});

test('ten updates a second, many updates at once, and a backend are not reported', () => {
  expect(reportsOf(60, (frame) => Number(frame % 6 === 0))).toEqual([]);
  expect(reportsOf(60, (frame) => (frame < 3 ? 20_000 : 0))).toEqual([]);
  expect(reportsOf(60, () => 1, false)).toEqual([]);
});
