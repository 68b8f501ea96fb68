import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { withProgress } from './progress.js';

const NAMES = { waiting: 'Waiting', writing: 'Writing', reading: 'Checking' };
beforeEach(() => void vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'performance'] }));
afterEach(() => void vi.useRealTimers());

/** What a run prints that takes this long for each of its three steps, and then fails. */
async function printed(isTTY: boolean, stepMs: number): Promise<string> {
  let text = '';
  await expect(withProgress(NAMES, (progress) => {
    vi.advanceTimersByTime(stepMs);
    progress('writing', 1_500_000);
    vi.advanceTimersByTime(stepMs);
    progress('reading', 1_000_000, 4_000_000);
    vi.advanceTimersByTime(stepMs);
    return Promise.reject(new Error('failed'));
  }, { isTTY, write: (more) => (text += more) })).rejects.toThrow('failed');
  vi.advanceTimersByTime(60_000);
  return text;
}

test('a terminal gets one line, which is rewritten and erased at the end', async () => {
  expect((await printed(true, 500)).split('\r\u001b[K'))
    .toEqual(['', 'Waiting, 1 s', 'Writing: 1.5 MB, 1 s', 'Checking: 25 % of 4.0 MB, 2 s', '']);
});

test('a log gets a plain line every ten seconds', async () => {
  expect(await printed(false, 10_000)).toBe('Waiting, 10 s\nWriting: 1.5 MB, 20 s\nChecking: 25 % of 4.0 MB, 30 s\n');
});

test('a short run prints nothing', async () => {
  expect(await printed(true, 100) + await printed(false, 3_000)).toBe('');
});
