/**
 * Writes and reads times as people do: in the chosen time zone and in the reader's language. Stored
 * times are instants, in ms since 1970. We count in days of the time zone and not in steps of 24
 * hours: a day may have 23 or 25 hours, and now and then a zone skips a whole day.
 */
import { TIME_MAX, type Slot } from '../shapes.js';
import {
  asIfUtc, fillsDay, instantOf, instantsOf, offsetAt, wallAt, wallOfUtc, type Wall,
} from '../zone.js';

export const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

type Span = Pick<Slot, 'start' | 'end'>;

const two = (n: number): string => String(n).padStart(2, '0');

/** YYYY-MM-DD, the value of `<input type="date">`. */
export const dateTextOf = ({ year, month, day }: Wall): string =>
  `${String(year).padStart(4, '0')}-${two(month)}-${two(day)}`;

/** The local time for the values of a date and a time field. Undefined if one of them is empty. */
export function wallOfInputs(date: string, time: string): Wall | undefined {
  const ms = Date.parse(`${date}T${time}Z`);
  return Number.isNaN(ms) ? undefined : wallOfUtc(ms);
}

const DAY_STARTS = 8;
const DAY_ENDS = 19;

/**
 * Tells on which day the week begins. Older browsers have `weekInfo`, newer ones `getWeekInfo()`,
 * and some have neither.
 */
interface Weeks {
  getWeekInfo?(): { readonly firstDay: number };
  readonly weekInfo?: { readonly firstDay: number };
}

/**
 * The first day of the week where the reader lives; 0 is Sunday. Monday if the browser does not
 * know.
 */
function firstWeekdayOf(locale: string | undefined): number {
  const known = new Intl.DateTimeFormat(locale).resolvedOptions().locale;
  const weeks: Intl.Locale & Weeks = new Intl.Locale(known);
  return ((weeks.getWeekInfo?.() ?? weeks.weekInfo)?.firstDay ?? 1) % 7;
}

export class Clock {
  readonly zone: string;
  /** 0 is Sunday. */
  readonly firstWeekday: number;
  readonly #time: Intl.DateTimeFormat;
  readonly #day: Intl.DateTimeFormat;
  readonly #dayOfYear: Intl.DateTimeFormat;
  readonly #longDay: Intl.DateTimeFormat;
  readonly #weekday: Intl.DateTimeFormat;
  readonly #dayOfMonth: Intl.DateTimeFormat;
  readonly #zoneName: Intl.DateTimeFormat;

  /** `zone` must be an IANA name that the platform knows. `locale` defaults to the reader's own. */
  constructor(zone: string, locale?: string) {
    const format = (options: Intl.DateTimeFormatOptions): Intl.DateTimeFormat =>
      new Intl.DateTimeFormat(locale, { ...options, timeZone: zone });
    this.zone = zone;
    this.firstWeekday = firstWeekdayOf(locale);
    this.#time = format({ timeStyle: 'short' });
    this.#day = format({ weekday: 'short', day: 'numeric', month: 'short' });
    this.#dayOfYear = format({ weekday: 'short', day: 'numeric', month: 'short', year: 'numeric' });
    this.#longDay = format({ weekday: 'long', day: 'numeric', month: 'long', year: 'numeric' });
    this.#weekday = format({ weekday: 'short' });
    this.#dayOfMonth = format({ day: 'numeric', numberingSystem: 'latn' });
    this.#zoneName = format({ timeZoneName: 'short' });
  }

  /** The local time at an instant. Times after TIME_MAX are read as TIME_MAX. */
  wall(ms: number): Wall {
    return wallAt(Math.min(ms, TIME_MAX), this.zone);
  }

  /** If the clocks show this time twice on that day, the text also names the zone ("CET"). */
  timeText(ms: number): string {
    const text = this.#time.format(ms);
    return this.isTwice(ms) ? `${text} ${this.zoneText(ms)}` : text;
  }

  /** "Tue, 3 Mar". Adds the year if it differs from the year of `now`. */
  dayText(ms: number, now = ms): string {
    const isThisYear = this.wall(ms).year === this.wall(now).year;
    return (isThisYear ? this.#day : this.#dayOfYear).format(ms);
  }

  longDayText(ms: number): string {
    return this.#longDay.format(ms);
  }

  /** The name of the time zone at that instant: "CET", "GMT+5:30". */
  zoneText(ms: number): string {
    const parts = this.#zoneName.formatToParts(ms);
    return parts.find(({ type }) => type === 'timeZoneName')?.value ?? this.zone;
  }

  /** A range of days, both included: "16 – 22 November 2026". */
  daysText(from: number, to: number, options: Intl.DateTimeFormatOptions): string {
    return new Intl.DateTimeFormat(undefined, { ...options, timeZone: this.zone })
      .formatRange(from, to);
  }

  /** True if the clocks show this time twice on that day, because they go back. */
  isTwice(ms: number): boolean {
    if (ms > TIME_MAX) return false;
    if (offsetAt(ms - 3 * HOUR_MS, this.zone) === offsetAt(ms + 3 * HOUR_MS, this.zone))
      return false;
    return instantsOf(this.wall(ms), this.zone).length > 1;
  }

  /**
   * True if the time begins and ends on the same day. Midnight at the end still belongs to that
   * day.
   */
  isOnOneDay({ start, end }: Span): boolean {
    return this.dateInput(start) === this.dateInput(end - 1);
  }

  #isWholeDays({ start, end }: Span): boolean {
    return this.dayStart(start) === start && this.dayStart(end) === end;
  }

  /** "10:00 – 11:00", for places that already show the day. */
  rangeText(span: Span): string {
    const { start, end } = span;
    if (this.#isWholeDays(span)) return this.isOnOneDay(span) ? 'all day' : 'whole days';
    const isPlain = !this.isTwice(start) && !this.isTwice(end) && start < end;
    if (isPlain && this.dateInput(start) === this.dateInput(end))
      return this.#time.formatRange(start, end);
    const until = this.isOnOneDay(span)
      ? this.timeText(end)
      : `${this.dayText(end)}, ${this.timeText(end)}`;
    return `${this.timeText(start)} – ${until}`;
  }

  /** A shorter form for narrow places: "22:00 – Sun 02:00". */
  shortRangeText(span: Span): string {
    if (this.isOnOneDay(span) || this.#isWholeDays(span)) return this.rangeText(span);
    const { start, end } = span;
    return `${this.timeText(start)} – ${this.#weekday.format(end)} ${this.timeText(end)}`;
  }

  /** "Tue, 3 Mar, 10:00 – 11:00". Adds the year if it differs from the year of `now`. */
  slotText(slot: Span, now = slot.start): string {
    const first = this.dayText(slot.start, now);
    if (!this.#isWholeDays(slot) || this.isOnOneDay(slot))
      return `${first}, ${this.rangeText(slot)}`;
    return `${first} – ${this.dayText(slot.end - 1, now)}, ${this.rangeText(slot)}`;
  }

  /** The value for `<input type="date">`. */
  dateInput(ms: number): string {
    return dateTextOf(this.wall(ms));
  }

  /** The value for `<input type="time">`. */
  timeInput(ms: number): string {
    const { hour, minute } = this.wall(ms);
    return `${two(hour)}:${two(minute)}`;
  }

  /**
   * The instants that the values of a date and a time field can mean. There is one as a rule, none
   * if the clocks skip that time, and two if they show it twice. Undefined if a field is empty.
   */
  instantsOfInputs(date: string, time: string): readonly number[] | undefined {
    const wall = wallOfInputs(date, time);
    return wall === undefined ? undefined : instantsOf(wall, this.zone);
  }

  /**
   * An instant of the given day. If the time zone has skipped that day, an instant of the next one.
   */
  dayOfInput(date: string): number | undefined {
    const wall = wallOfInputs(date, '00:00');
    return wall === undefined ? undefined : instantOf(wall, this.zone);
  }

  /** The first instant of the day. */
  dayStart(ms: number): number {
    return instantOf({ ...this.wall(ms), hour: 0, minute: 0, second: 0 }, this.zone);
  }

  /** The instant at which the clocks show `hour` on that day. */
  atHour(ms: number, hour: number): number {
    return instantOf({ ...this.wall(ms), hour, minute: 0, second: 0 }, this.zone);
  }

  /**
   * Moves by days of the calendar and not by 24 hours, so that the clocks show the same time. If
   * the zone has skipped the target day, the result is on the next day in the same direction.
   */
  addDays(ms: number, days: number): number {
    const shown = asIfUtc(this.wall(ms));
    const target = instantOf(wallOfUtc(shown + days * DAY_MS), this.zone);
    const isStuck = days < 0 && target + DAY_MS / 2 > ms;
    return isStuck ? instantOf(wallOfUtc(shown + (days - 1) * DAY_MS), this.zone) : target;
  }

  /** The first instant of the week, which begins on the reader's first weekday. */
  weekStart(ms: number): number {
    const wall = this.wall(ms);
    const daysSince = (new Date(asIfUtc(wall)).getUTCDay() - this.firstWeekday + 7) % 7;
    const midnight = { ...wall, hour: 0, minute: 0, second: 0 };
    return instantOf(wallOfUtc(asIfUtc(midnight) - daysSince * DAY_MS), this.zone);
  }

  /**
   * The number of the day in its month, from 1. The reader may use another calendar than ours, such
   * as the Persian one, whose months begin on other days.
   */
  dayOfMonth(ms: number): number {
    return Number(this.#dayOfMonth.formatToParts(ms).find(({ type }) => type === 'day')?.value);
  }

  /** The first instant of the month. */
  monthStart(ms: number): number {
    return this.dayStart(this.addDays(ms, 1 - this.dayOfMonth(ms)));
  }

  /** The first instant of the next month. */
  monthEnd(ms: number): number {
    return this.monthStart(this.addDays(this.monthStart(ms), 32));
  }

  /** The same day of the next or the previous month. If that month is too short, its last day. */
  addMonth(ms: number, by: -1 | 1): number {
    const before = this.addDays(this.monthStart(ms), -1);
    const first = by === 1 ? this.monthEnd(ms) : this.monthStart(before);
    const last = this.addDays(this.monthEnd(first), -1);
    return Math.min(this.addDays(first, this.dayOfMonth(ms) - 1), last);
  }

  /**
   * True on weekdays between 8:00 and 19:00, and for whole weekdays. The calendar suggests only
   * such times.
   */
  isWorkingTime = ({ start, end }: Span): boolean => {
    const wall = this.wall(start);
    const weekday = new Date(asIfUtc(wall)).getUTCDay();
    const isWeekday = weekday !== 0 && weekday !== 6;
    if (!isWeekday || fillsDay({ start, end }, this.zone)) return isWeekday;
    return wall.hour >= DAY_STARTS && end <= this.atHour(start, DAY_ENDS);
  };

  /** The next full half hour, at which a new booking begins by default. */
  nextHalfHour(ms: number): number {
    const offset = offsetAt(ms, this.zone);
    return Math.ceil((ms + offset) / (HOUR_MS / 2)) * (HOUR_MS / 2) - offset;
  }
}

export const plural = (n: number, one: string, many = `${one}s`): string =>
  `${n.toLocaleString()} ${n === 1 ? one : many}`;
