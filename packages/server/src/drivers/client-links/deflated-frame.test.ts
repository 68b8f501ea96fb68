import { deflateSync } from 'node:zlib';
import { expect, test, vi } from 'vitest';
import { DeflatedFrames } from './deflated-frame.js';

vi.mock('node:zlib', { spy: true });

test('frames that many clients get are compressed once, and old ones are forgotten', () => {
  const frames = new DeflatedFrames();
  for (let client = 0; client < 100; client++) for (const size of [5_000, 6_000]) frames.of('a'.repeat(size));
  expect(deflateSync).toHaveBeenCalledTimes(2);
  frames.of('b'.repeat(9_000_000));
  frames.of('a'.repeat(5_000));
  expect(deflateSync).toHaveBeenCalledTimes(4);
});

test('pages of equal length do not displace each other', () => {
  vi.mocked(deflateSync).mockClear();
  const frames = new DeflatedFrames();
  for (let client = 0; client < 3; client++) for (const page of 'ab') frames.of(page.repeat(5_000));
  expect(deflateSync).toHaveBeenCalledTimes(2);
});
