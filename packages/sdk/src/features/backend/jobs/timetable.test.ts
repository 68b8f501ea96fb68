import { expect, test } from 'vitest';
import type { ScheduleRow } from '../rows/jobs.js';
import { Timetable } from './timetable.js';

const berlin = (cron: string): Timetable => new Timetable('a', { cron, timeZone: 'Europe/Berlin' });

function rowAt(timetable: Timetable, date: string): ScheduleRow {
  const step = timetable.next(undefined, Date.parse(date));
  if (typeof step === 'number') throw new Error('a new schedule needs a row');
  expect(step.isRun).toBe(false);
  return { ...step, lastRunAt: null };
}

/** The runs of a worker that wakes this late each time, as day and time in UTC. */
function runsOf(cron: string, from: string, count: number, lateMs = 0): string[] {
  const timetable = berlin(cron);
  let row = rowAt(timetable, from);
  return Array.from({ length: count }, () => {
    const step = timetable.next(row, Number(timetable.next(row, row.until)) + lateMs);
    if (typeof step === 'number' || !step.isRun) throw new Error('no run is due');
    row = { ...row, until: step.until };
    return new Date(step.until).toISOString().slice(8, 16);
  });
}

test.each([0, 999, 600_000])('a fixed time runs once on the days on which clocks change, also %i ms late', (lateMs) => {
  expect(runsOf('30 2 * * *', '2027-03-27T00:00Z', 3, lateMs)).toEqual(['27T01:30', '28T01:00', '29T00:30']);
  expect(runsOf('30 2 * * *', '2027-10-30T00:00Z', 3, lateMs)).toEqual(['30T00:30', '31T00:30', '01T01:30']);
  expect(runsOf('30 2,14 * * *', '2027-10-31T00:00Z', 2, lateMs)).toEqual(['31T00:30', '31T13:30']);
});

test('a worker that comes back in the repeated hour makes the run of the first one', () => {
  expect(runsOf('30 2 * * *', '2027-10-31T00:00Z', 2, 70 * 60_000)).toEqual(['31T00:30', '01T01:30']);
});

test('an interval keeps its pace while clocks change', () => {
  expect(runsOf('0 * * * *', '2027-03-27T23:30Z', 3)).toEqual(['28T00:00', '28T01:00', '28T02:00']);
  expect(runsOf('0 * * * *', '2027-10-30T23:30Z', 3)).toEqual(['31T00:00', '31T01:00', '31T02:00']);
});

test('of the runs that were missed, only the latest is made', () => {
  expect(runsOf('0 6 * * *', '2027-01-01T00:00Z', 1, 9.5 * 86_400_000)).toEqual(['10T05:00']);
  expect(runsOf('* * * * * *', '2027-01-01T00:00Z', 1, 20 * 86_400_000)).toEqual(['21T00:00']);
});

test('a schedule begins anew if its pattern has changed, or its row is far in the future', () => {
  const now = Date.parse('2027-06-01T00:00Z');
  const anew = { until: now, isRun: false };
  expect(berlin('0 7 * * *').next(rowAt(berlin('0 6 * * *'), '2027-01-01'), now)).toMatchObject(anew);
  expect(berlin('0 6 * * *').next(rowAt(berlin('0 6 * * *'), '2037-01-01'), now)).toMatchObject(anew);
});

test.each([
  ['61 * * * *', 'UTC'], ['* * *', 'UTC'], ['0 0 31 2 *', 'UTC'], ['2030-01-01T00:00:00', 'UTC'],
  ['* * * * *', 'Europe/Atlantis'], ['* * * * *', ''], ['', 'UTC'],
])("'%s' in '%s' is no schedule", (cron, timeZone) => {
  expect(() => new Timetable('a', { cron, timeZone })).toThrow(expect.objectContaining({ code: 'bad-schedule' }));
});
