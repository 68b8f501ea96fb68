/**
 * Reads dates, times, lengths and offsets. RFC 5545 §3.3 allows one form of each. Home-made
 * programs write other forms of ISO 8601, and we accept those that have only one meaning. The
 * library is not used here, because it turns what it does not expect into a wrong number.
 */
import { asIfUtc, wallOfUtc, type Wall } from '../zone.js';

export const DAY_MS = 86_400_000;

export interface WrittenTime {
  readonly wall: Wall;
  /** The difference from UTC in ms, if the text ends with one or with "Z". */
  readonly offset: number | undefined;
}

/**
 * The length of an event is the sum of both. A day may have 23 or 25 hours, so days are not
 * converted to milliseconds.
 */
export interface Length {
  readonly days: number;
  readonly ms: number;
}

const quoted = (text: string): string => `"${text.trim().slice(0, 60)}"`;

/** Reads "+0530", "-05" or "5:30" as ms. Undefined if the text is no offset from UTC. */
export function offsetOf(text: string): number | undefined {
  const match = /^([+-]?)([01]?\d)(?::?([0-5]\d)(?::?([0-5]\d))?)?$/.exec(text.trim());
  if (match === null) return undefined;
  const [, sign, hours, minutes = 0, seconds = 0] = match;
  const ms = ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1000;
  return sign === '-' ? -ms : ms;
}

const TIME = /^(\d{4})-?(\d\d)-?(\d\d)(?:[T ](\d\d):?(\d\d)(?::?(\d\d)(?:\.\d+)?)?(Z|[+-].+)?)?$/i;

/** Undefined if the text does not look like a date or a time. The day need not exist. */
export function writtenTimeOf(text: string): WrittenTime | undefined {
  const match = TIME.exec(text.trim());
  if (match === null) return undefined;
  const [year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0] =
    match.slice(1, 7).map((part) => Number(part ?? 0));
  const wall = { year, month, day, hour, minute, second, isDate: match[4] === undefined };
  const [zone] = match.slice(7);
  if (zone === undefined) return { wall, offset: undefined };
  const offset = /^z$/i.test(zone) ? 0 : offsetOf(zone);
  return offset === undefined ? undefined : { wall, offset };
}

/** Throws if the text is not a valid date or time. */
export function timeOf(text: string): WrittenTime {
  const written = writtenTimeOf(text);
  if (written === undefined || !exists(written.wall)) throw new Error(`${quoted(text)} is not a date`);
  const { wall, offset } = written;
  // 24:00 is the next midnight, and second 60 is a leap second.
  if (wall.hour === 24) return { wall: wallOfUtc(asIfUtc(wall)), offset };
  return { wall: { ...wall, second: Math.min(wall.second, 59) }, offset };
}

function exists({ year, month, day, hour, minute, second }: Wall): boolean {
  const daysInMonth = new Date(Date.UTC(year, month, 0)).getUTCDate();
  const isTime = hour === 24 ? minute + second === 0 : hour < 24 && minute < 60 && second <= 60;
  return month >= 1 && month <= 12 && day >= 1 && day <= daysInMonth && isTime;
}

const part = (unit: string): string => `(?:(\\d+(?:[.,]\\d+)?)${unit})?`;
const LENGTH = new RegExp(
  `^([+-]?)P(?=.*\\d)(?:0+Y0+M)?T?${part('W')}${part('D')}T?${part('H')}${part('M')}${part('S')}$`);
/** Before the "T", the letter M means months. But some programs mean minutes. */
const MONTHS = /^[^TH]*[1-9]0*M/;

/** Reads a length such as "PT1H30M" or "PT1.5H". Throws if the text is none. */
export function lengthOf(text: string): Length {
  const written = text.trim().toUpperCase();
  const match = written.length > 60 || MONTHS.test(written) ? null : LENGTH.exec(written);
  if (match === null) throw new Error(`${quoted(text)} is not a length in weeks, days, hours or minutes`);
  const [weeks = 0, days = 0, hours = 0, minutes = 0, seconds = 0] =
    match.slice(2).map((number) => Number(number?.replace(',', '.') ?? 0));
  const sign = match[1] === '-' ? -1 : 1;
  const allDays = weeks * 7 + days;
  const rest = Math.round(((allDays % 1 * 24 + hours) * 60 + minutes) * 60 + seconds);
  return { days: sign * Math.floor(allDays), ms: sign * rest * 1000 };
}
