/**
 * Recognises whole days that a file writes as times. They must become dates, because a whole day is
 * the same day for every viewer, while midnight in New York is six o'clock in Berlin.
 */
import { asIfUtc, wallOfUtc, type Wall } from '../zone.js';
import { DAY_MS, type Length, type WrittenTime } from './times.js';

/** The lines with which Outlook, Outlook.com and phones mark an event as whole days. */
export const WHOLE_DAY_MARKS = [
  'x-microsoft-cdo-alldayevent', 'x-microsoft-msncalendar-alldayevent', 'x-funambol-allday',
];

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

const nearestMidnight = (ms: number): number => Math.ceil(ms / DAY_MS - 0.5) * DAY_MS;
const pastMidnight = (ms: number): number => ms - nearestMidnight(ms);

export const isMidnight = ({ wall }: WrittenTime): boolean => pastMidnight(asIfUtc(wall)) === 0;

/** The day that begins nearest to this time. */
export const dayNear = ({ wall }: WrittenTime): Wall =>
  ({ ...wallOfUtc(nearestMidnight(asIfUtc(wall))), isDate: true });

export interface Marked {
  readonly start: WrittenTime;
  readonly end: WrittenTime | undefined;
  readonly length: Length | undefined;
  /** True if one of `WHOLE_DAY_MARKS` says so. False if only `VALUE=DATE` does. */
  readonly isByLine: boolean;
}

/** True if the times of an event that is marked as whole days do not contradict that mark. */
export function fillsDays({ start, end, length, isByLine }: Marked): boolean {
  const ms = end ? asIfUtc(end.wall) - asIfUtc(start.wall) : length?.ms ?? 0;
  // Outlook may write the organiser's midnight in UTC. The clocks may change before the end.
  if (isByLine && start.offset === 0 && ms > HOUR_MS) return Math.abs(pastMidnight(ms)) <= HOUR_MS;
  // Some programs end the day at 23:59.
  return isMidnight(start) && pastMidnight(ms) <= 0 && pastMidnight(ms) >= -MINUTE_MS;
}
