/**
 * Reads recurrence rules (RFC 5545 §3.3.10) and lists their dates. We use rrule-temporal, because
 * it gets every example of the RFC and the BYSETPOS dates right: ical.js fails at two of the
 * examples, and rrule at some BYSETPOS rules. It brings a Temporal polyfill of 50 KB, so import
 * this file only from code that reads calendar files.
 */
import { RRuleTemporal } from 'rrule-temporal';
import { asIfUtc, wallOfUtc, type Wall } from '../zone.js';
import { DAY_MS, writtenTimeOf } from './times.js';

export interface Rule {
  readonly line: number;
  /** The rule without UNTIL, which we check ourselves (`isWithin`). */
  readonly text: string;
  readonly until: Until | undefined;
  /** True if the rule has COUNT or UNTIL. */
  readonly hasEnd: boolean;
}

interface Until {
  readonly wall: Wall;
  readonly isUtc: boolean;
}

/** A limited time, in ms since 1970. `from` is included, `to` is not. */
export interface Window {
  readonly from: number;
  readonly to: number;
}

const DAY = '(?:MO|TU|WE|TH|FR|SA|SU)';
const WORDS: Readonly<Record<string, RegExp>> = {
  FREQ: /^(?:SECONDLY|MINUTELY|HOURLY|DAILY|WEEKLY|MONTHLY|YEARLY)$/,
  INTERVAL: /^0*[1-9]\d*$/,
  COUNT: /^0*[1-9]\d*$/,
  WKST: new RegExp(`^${DAY}$`),
  BYDAY: new RegExp(`^(?:[+-]?[1-9]\\d?)?${DAY}(?:,(?:[+-]?[1-9]\\d?)?${DAY})*$`),
  RSCALE: /^GREGORIAN$/,
  SKIP: /^(?:OMIT|BACKWARD|FORWARD)$/,
};

/**
 * For each part of a rule, the smallest and the greatest value. Negative values count back from the
 * end. Zero is only valid where the smallest value is zero.
 */
const NUMBERS: Readonly<Record<string, readonly [number, number]>> = {
  BYSECOND: [0, 60],
  BYMINUTE: [0, 59],
  BYHOUR: [0, 23],
  BYMONTHDAY: [-31, 31],
  BYYEARDAY: [-366, 366],
  BYWEEKNO: [-53, 53],
  BYMONTH: [1, 12],
  BYSETPOS: [-366, 366],
};

function isValid(name: string, value: string): boolean {
  const [least, greatest] = NUMBERS[name] ?? [];
  if (least === undefined || greatest === undefined) return WORDS[name]?.test(value) ?? false;
  return value.split(',').every((part) => {
    const number = Number(part);
    return /^[+-]?\d+$/.test(part) && number >= least && number <= greatest
      && (number !== 0 || least === 0);
  });
}

function untilOf(value: string): Until | undefined {
  const written = writtenTimeOf(value);
  if (written === undefined) return undefined;
  const { wall, offset } = written;
  return { wall: offset ? wallOfUtc(asIfUtc(wall) - offset) : wall, isUtc: offset !== undefined };
}

/**
 * The parts of a rule that say something. Programs that fill in a form write what is not given as
 * "BYDAY=" or "COUNT=-1", and some escape the rule as if it were text.
 */
function partsOf(text: string): readonly string[] {
  const parts = text.replace(/[\s\\]/g, '').toUpperCase().split(';').map((part) => part.replace(/,$/, ''));
  const hasUntil = parts.some((part) => /^UNTIL=./.test(part));
  return parts.filter((part) => !/^(?:\w+=|COUNT=-1)?$/.test(part) && !(hasUntil && part === 'COUNT=0'));
}

/**
 * Reads the rule of a line. Undefined if the line is empty. Throws if any part of it is not valid,
 * because the library would ignore that part and give wrong dates.
 */
export function ruleOf(text: string, line: number): Rule | undefined {
  const parts = partsOf(text);
  if (parts.length === 0) return undefined;
  const kept: string[] = [];
  let until: Until | undefined;
  for (const part of parts) {
    const [name = '', value = ''] = part.split('=');
    if (name === 'UNTIL' && (until = untilOf(value)) !== undefined) continue;
    if (name.startsWith('X-')) continue;
    if (!isValid(name, value)) throw new Error(`"${part.slice(0, 60)}" is not a valid rule`);
    kept.push(part);
  }
  if (!kept.some((part) => part.startsWith('FREQ='))) throw new Error('it does not say how often');
  const hasEnd = until !== undefined || kept.some((part) => part.startsWith('COUNT='));
  return { line, text: kept.join(';'), until, hasEnd };
}

/**
 * In a series of whole days, the last day or an exception may be given as a time in UTC. Returns
 * the day that is meant. Exchange writes midnight in the organiser's zone, Google writes the last
 * second of the day, and neither names the zone.
 */
export function dayOfUtc(wall: Wall): number {
  const shown = asIfUtc(wall);
  const isLastSecond = wall.second === 59;
  const midnight = Math.ceil((shown + (isLastSecond ? 1000 : 0)) / DAY_MS - 0.5) * DAY_MS;
  return isLastSecond ? midnight - DAY_MS : midnight;
}

/** The day of a local time, as midnight in UTC. */
export const dayOfWall = (wall: Wall): number => Math.floor(asIfUtc(wall) / DAY_MS) * DAY_MS;

/**
 * True if the date is not after UNTIL, which may be a date, a time in UTC or, against the RFC, a
 * local time.
 */
function isWithin(until: Until | undefined, wall: Wall, zone: (wall: Wall) => number): boolean {
  if (until === undefined) return true;
  const { wall: last, isUtc } = until;
  if (wall.isDate) return dayOfWall(wall) <= (isUtc ? dayOfUtc(last) : dayOfWall(last));
  if (last.isDate) return dayOfWall(wall) <= dayOfWall(last);
  return zone(wall) <= (isUtc ? asIfUtc(last) : zone(last));
}

/** Limits the search for dates: a rule may match every second, or never. */
const STEPS_MAX = 20_000;

const PERIODS_MS: Readonly<Record<string, number>> = {
  SECONDLY: 1000, MINUTELY: 60_000, HOURLY: 3_600_000, DAILY: DAY_MS, WEEKLY: 7 * DAY_MS,
  MONTHLY: 30 * DAY_MS, YEARLY: 365 * DAY_MS,
};

/**
 * Limits INTERVAL to a thousand years. A longer interval gives no other dates, but may exceed the
 * range of the library's calendar.
 */
function withBoundInterval(rule: string): string {
  const period = PERIODS_MS[/FREQ=(\w+)/.exec(rule)?.[1] ?? ''] ?? DAY_MS;
  const greatest = Math.floor(1000 * 365 * DAY_MS / period);
  return rule.replace(/INTERVAL=(\d+)/, (_, interval: string) =>
    `INTERVAL=${Math.min(Number(interval), greatest)}`);
}

const basic = (wall: Wall): string =>
  `${new Date(asIfUtc(wall)).toISOString().slice(0, 19).replace(/[-:]/g, '')}Z`;

function walked(rule: RRuleTemporal, from: Date, to: Date) {
  try {
    return rule.between(from, to, true);
  } catch (cause) {
    const isTooLong = cause instanceof Error && cause.message.startsWith('Maximum');
    throw isTooLong ? new Error('it repeats too often or too rarely') : cause;
  }
}

/**
 * The dates of the rule within the window, in order. The rule is applied to local time ("every
 * Monday at nine") as if it were UTC. Then `zone` turns each date into an instant, so nine o'clock
 * stays nine when the clocks change. Throws if the search takes too many steps.
 */
export function datesOfRule(
  { text, until }: Rule, first: Wall, zone: (wall: Wall) => number, { from, to }: Window,
): Wall[] {
  // A whole day has no hours, so rules about hours do not apply.
  const days = first.isDate ? text.replace(/;BY(?:HOUR|MINUTE|SECOND)=[^;]*/g, '') : text;
  const rule = new RRuleTemporal({
    rruleString: `DTSTART:${basic(first)}\nRRULE:${withBoundInterval(days)}`,
    maxIterations: STEPS_MAX,
    maxCandidateEvaluations: STEPS_MAX,
    cache: false,
  });
  // Search one day further on both sides: no zone differs from UTC by more than a day.
  const last = Math.min(to, until === undefined ? to : asIfUtc(until.wall) + DAY_MS) + DAY_MS;
  if (last < from) return [];
  return walked(rule, new Date(from - DAY_MS), new Date(last))
    .map(({ epochMilliseconds }) => ({ ...wallOfUtc(epochMilliseconds), isDate: first.isDate }))
    .filter((wall) => {
      const instant = zone(wall);
      return instant >= from && instant < to && isWithin(until, wall, zone);
    });
}
