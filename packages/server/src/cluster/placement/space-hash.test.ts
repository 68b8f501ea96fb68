import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { SpaceId } from '@oxbow/sdk/internal';
import { hashOf, partitionOf } from './space-hash.js';

// reason: any text can name a space here.
const partition = (name: string, partitions = 256): number => partitionOf(name as SpaceId, partitions);

it('computes the same hashes as the reference implementation of MurmurHash3', () => {
  // Values of the reference implementation for seed 0.
  expect(hashOf('')).toBe(0);
  expect(hashOf('hello')).toBe(0x248bfa47);
  expect(hashOf('hello, world')).toBe(0x149bbb7f);
  expect(hashOf('The quick brown fox jumps over the lazy dog')).toBe(0x2e4ff723);
});

it('never changes the partition of a space, because the data is stored there', () => {
  expect(['home/ann', 'home/bob', 'räume', '部屋', '🎉'].map((name) => partition(name)))
    .toEqual([180, 121, 194, 195, 31]);
});

it('hashes the UTF-8 bytes of a name', async () => {
  await fc.assert(fc.property(fc.string({ unit: 'binary' }), (text) => {
    const latin = Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte));
    if (latin.every((one) => one < '\x80')) expect(hashOf(latin.join(''))).toBe(hashOf(text));
    expect(hashOf(text)).toBe(hashOf(new TextDecoder().decode(new TextEncoder().encode(text))));
  }));
});

it('keeps spaces together whose names have the same text in braces', () => {
  expect(partition('{team-42}/rooms')).toBe(partition('{team-42}/desks'));
  expect(partition('old/{team-42}')).toBe(partition('team-42'));
  const whole = ['{}', '{}/rooms', 'a}b{', 'a{b', '}{'].map((name) => partition(name, 2 ** 20));
  expect(new Set(whole).size).toBe(whole.length);
});

it('spreads names evenly over the partitions', () => {
  const counts = Array.from({ length: 256 }, () => 0);
  for (let i = 0; i < 25_600; i++) {
    const at = partition(`home/user-${i}`);
    counts[at] = (counts[at] ?? 0) + 1;
  }
  expect(Math.min(...counts)).toBeGreaterThan(50);
  expect(Math.max(...counts)).toBeLessThan(160);
});
