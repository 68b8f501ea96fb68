/** Reads the value of `--at`. `Date.parse` would guess: it takes `12` for December of 2001. */
import { OxbowError } from '@oxbow/sdk/internal';

export const AT_FLAG = '--at <moment>';
export const AT_HELP =
  'as it was then (needs --history): "2026-03-01 14:30", 2026-03-01T13:30Z, "2h ago", or a timestamp';

const DAY = /(\d{4})-(\d\d)-(\d\d)/;
const TIME = /[T ](\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)?/;
const ZONE = /Z|UTC|[+-]\d\d(?::?[0-5]\d)?/;
const DATE = new RegExp(`^${DAY.source}(?:${TIME.source})? ?(${ZONE.source})?$`, 'i');
const AGO = /^(\d{1,6}) ?([smhd]|(?:sec|second|min|minute|hour|day)s?) ago$/i;
const UNIT_US: Readonly<Record<string, number>> = { s: 1e6, m: 60e6, h: 3_600e6, d: 86_400e6 };
/** `Receipt.timestamp` is in milliseconds, with a fraction. */
const TIMESTAMP = /^(\d{13})(?:\.(\d+))?$/;

/**
 * Returns microseconds since 1970. A date without a zone is local time. As in `replica.read`, a
 * whole millisecond stands for its end. Errors: `bad-moment`.
 */
export function readMoment(text: string, nowMs: number): number {
  const trimmed = text.trim();
  const us = timestampIn(trimmed) ?? agoIn(trimmed, nowMs) ?? dateIn(trimmed);
  if (us !== undefined && Number.isSafeInteger(us) && us >= 0) {
    return us % 1_000 === 0 ? us + 999 : us;
  }
  throw new OxbowError(
    'bad-moment',
    `Cannot use --at '${text}': give a date that exists, such as "2026-03-01 14:30" (local time) or ` +
      '2026-03-01T13:30:00Z, a time such as "2h ago", or a timestamp.',
  );
}

function timestampIn(text: string): number | undefined {
  if (/^\d{10}$/.test(text)) return Number(text) * 1e6;
  if (/^\d{16}$/.test(text)) return Number(text);
  const [, ms, fraction = '0'] = TIMESTAMP.exec(text) ?? [];
  if (ms === undefined) return undefined;
  return Number(ms) * 1_000 + Math.round(Number(`0.${fraction}`) * 1_000);
}

function agoIn(text: string, nowMs: number): number | undefined {
  const [, count, unit = ''] = AGO.exec(text) ?? [];
  const unitUs = UNIT_US[unit.charAt(0).toLowerCase()];
  return unitUs === undefined ? undefined : nowMs * 1_000 - Number(count) * unitUs;
}

function dateIn(text: string): number | undefined {
  const [, year, month, day, hour = '0', minute = '00', second = '00', fraction = '', zone] =
    DATE.exec(text) ?? [];
  if (year === undefined) return undefined;
  const plain = `${year}-${month}-${day}T${hour.padStart(2, '0')}:${minute}:${second}`;
  const ms = Date.parse(zone === undefined ? plain : `${plain}Z`);
  if (Number.isNaN(ms)) return undefined;
  // `Date` moves 30 February into March, and an hour that summer time skips into the next one.
  const shownMs = zone === undefined ? ms - new Date(ms).getTimezoneOffset() * 60_000 : ms;
  if (!new Date(shownMs).toISOString().startsWith(plain)) return undefined;
  return (ms - offsetMs(zone ?? 'Z')) * 1_000 + Number(fraction.padEnd(6, '0').slice(0, 6));
}

function offsetMs(zone: string): number {
  const [, sign, hours = '0', minutes = '0'] = /^([+-])(\d\d):?(\d\d)?$/.exec(zone) ?? [];
  return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000;
}
