import { afterEach, expect, test, vi } from 'vitest';
import { randomFor } from '../../../../test/chance.js';
import { momentText } from '../backup/past-state.js';
import { readMoment } from './moment.js';

const NOW = Date.parse('2026-03-01T12:00:00Z');
afterEach(() => vi.unstubAllEnvs());

test.each([
  ['2026-03-01T13:30:00Z', '2026-03-01T13:30:00.000Z'],
  [' 2026-03-01 9:05 utc ', '2026-03-01T09:05:00.000Z'],
  ['2026-03-01 14:30:15,25+05:30', '2026-03-01T09:00:15.250Z'],
  ['2026-03-01 14:30:15.123456-08', '2026-03-01T22:30:15.123456Z'],
  ['90 minutes ago', '2026-03-01T10:30:00.000Z'],
  ['2d ago', '2026-02-27T12:00:00.000Z'],
  ['1772366400', '2026-03-01T12:00:00.000Z'],
  ['1772366400123', '2026-03-01T12:00:00.123Z'],
  ['1772366400123.0068', '2026-03-01T12:00:00.123007Z'],
  ['1772366400123456', '2026-03-01T12:00:00.123456Z'],
])('--at reads "%s" as %s', (text, moment) => {
  expect(momentText(readMoment(text, NOW))).toBe(moment);
});

test('a date stands for the end of its millisecond, as in replica.read', () => {
  expect(readMoment('1772366400123', NOW)).toBe(1_772_366_400_123_999);
});

test('a date without a zone is local time, also without a time of day', () => {
  vi.stubEnv('TZ', 'Europe/Berlin');
  expect(['2026-07-01 14:30', '2026-01-01'].map((text) => momentText(readMoment(text, NOW))))
    .toEqual(['2026-07-01T12:30:00.000Z', '2025-12-31T23:00:00.000Z']);
  // Summer time skips this hour.
  expect(() => readMoment('2026-03-29 02:30', NOW)).toThrow('a date that exists');
});

test.each([
  '', '12', 'yesterday', '2026-02-30', '2026-03-01 24:30', '2026-13-01', '01/03/2026', '1969-12-31Z', '5ms ago',
  '2h', '-1772366400', '17723664001', '9999999999999999', '999999d ago', '2026-03-01 14:30 CET',
])('--at refuses "%s"', (text) => {
  expect(() => readMoment(text, NOW)).toThrow(expect.objectContaining({ code: 'bad-moment' }));
});

test('any text is refused, or gives a moment that --at reads back from its own messages', () => {
  const samples = ['2026-03-01T14:30:15.123456+05:30', '1772366400123.456', '15 min ago'];
  const draws = randomFor('moments');
  const random = (count: number): number => draws.uint32() % count;
  let accepted = 0;
  for (let round = 0; round < 5_000; round++) {
    const chars = [...samples[round % samples.length] ?? ''];
    for (let edits = 1 + random(3); edits > 0; edits--) {
      chars.splice(random(chars.length), random(2), ...'0123456789-:.TZ +'.charAt(random(20)));
    }
    let us: number;
    try {
      us = readMoment(chars.join(''), NOW);
    } catch (error) {
      expect(error).toMatchObject({ code: 'bad-moment' });
      continue;
    }
    accepted += 1;
    expect(readMoment(momentText(us), NOW)).toBe(us);
  }
  expect(accepted).toBeGreaterThan(200);
});
