/**
 * Translates between the rule of a series and the recurrence rule of a calendar file. A series from
 * a file can have a rule that isn't one of ours, and so isn't stored. For its export, we choose the
 * rule that needs the fewest exceptions.
 *
 * Days are given as midnight in UTC, in ms.
 */
import { daysOf as daysOfSeries, isDayOf, weekOfMonth } from '../repeat.js';
import { Every, SERIES_MAX, type Series } from '../shapes.js';

const DAY_MS = 86_400_000;
/**
 * We compare rules by the exceptions that they need. A date on another day than the rule says
 * counts as much as this many days of the rule without a date.
 */
const MOVED_COST = 3;
const WEEKDAYS = ['SU', 'MO', 'TU', 'WE', 'TH', 'FR', 'SA'] as const;

interface Rule {
  readonly text: string;
  readonly start: number;
  names(day: number): boolean;
}

const weekdayOf = (day: number): string => WEEKDAYS[new Date(day).getUTCDay()] ?? '';
const dateOf = (day: number): number => new Date(day).getUTCDate();
/** Which weekday of the month this is, such as "2TU" for the second Tuesday. */
const nthOf = (day: number): string => `${weekOfMonth(dateOf(day))}${weekdayOf(day)}`;

/** The ways to write each of our rules for a series that begins on `day`. Exports use the first. */
const spellingsOn = (day: number): Readonly<Record<Every, readonly [string, ...string[]]>> => ({
  day: ['FREQ=DAILY'],
  weekday: ['FREQ=WEEKLY;BYDAY=MO,TU,WE,TH,FR', 'FREQ=DAILY;BYDAY=MO,TU,WE,TH,FR'],
  week: ['FREQ=WEEKLY', `FREQ=WEEKLY;BYDAY=${weekdayOf(day)}`],
  fortnight: ['FREQ=WEEKLY;INTERVAL=2', `FREQ=WEEKLY;INTERVAL=2;BYDAY=${weekdayOf(day)}`],
  month: ['FREQ=MONTHLY', `FREQ=MONTHLY;BYMONTHDAY=${dateOf(day)}`],
  nthWeekday: [
    `FREQ=MONTHLY;BYDAY=${nthOf(day)}`,
    `FREQ=MONTHLY;BYDAY=${weekdayOf(day)};BYSETPOS=${weekOfMonth(dateOf(day))}`,
  ],
  lastWeekday: [
    `FREQ=MONTHLY;BYDAY=-1${weekdayOf(day)}`,
    `FREQ=MONTHLY;BYDAY=${weekdayOf(day)};BYSETPOS=-1`,
  ],
});

/** The parts of a rule that decide on which days it repeats, in a form that can be compared. */
const essenceOf = (text: string): string =>
  text.split(';').filter((part) => !/^(?:COUNT=|WKST=|INTERVAL=1$)/.test(part)).sort().join(';');

/** Which of our rules this one is, for a series that begins on the day `first`. */
export function everyIn(text: string, first: number): Every | undefined {
  const spellings = spellingsOn(first);
  return Every.options.find((every) =>
    isDayOf(every, first, first) && spellings[every].map(essenceOf).includes(essenceOf(text)));
}

function rulesFrom(start: number, days: readonly number[]): readonly Rule[] {
  const ours = (every: Every): Rule =>
    ({ text: spellingsOn(start)[every][0], start, names: (day) => isDayOf(every, start, day) });
  const weekdays = [...new Set(days.map(weekdayOf))];
  const names = (day: number): boolean => weekdays.includes(weekdayOf(day));
  return [...Every.options.map(ours), { text: `FREQ=WEEKLY;BYDAY=${weekdays.join()}`, start, names }];
}

function* daysOf({ start, names }: Rule): Generator<number> {
  for (let day = start; ; day += DAY_MS) if (names(day)) yield day;
}

/**
 * Finds how many dates the rule should have, so that its exceptions cost least. A date of the
 * series that comes after the last date of the rule costs as much as one on a wrong day.
 */
function fitOf(rule: Rule, taken: ReadonlySet<number>) {
  let best = { rule, count: 0, cost: MOVED_COST * taken.size };
  let [count, met] = [0, 0];
  for (const day of daysOf(rule)) {
    count += 1;
    if (taken.has(day)) met += 1;
    const cost = count - met + MOVED_COST * (taken.size - met);
    if (cost < best.cost) best = { rule, count, cost };
    if (met === taken.size || count - met >= best.cost) return best;
  }
  return best;
}

export interface Ruled<D> {
  readonly rule: string;
  /**
   * All days of the rule in order, each with its date. Undefined if the series has no date for that
   * day.
   */
  readonly places: readonly (readonly [day: number, date: D | undefined])[];
}

/** The rule and the number of dates of a series, with the day on which it ends. */
type KnownRule = Required<Pick<Series, 'every' | 'count'>> & { readonly lastDay: number };

/** Counts back from the end, so that another calendar goes on from the same day as this one. */
function ownRule({ every, count, lastDay }: KnownRule, days: readonly number[]) {
  const first = Math.min(...days);
  const least = Math.max(days.length, Math.min(count, SERIES_MAX));
  const named: number[] = [];
  for (const day of daysOfSeries(every, lastDay, -1)) {
    if (named.length >= least && (day < first || named.length > SERIES_MAX)) break;
    named.unshift(day);
  }
  return { text: spellingsOn(lastDay)[every][0], named };
}

function likeliestRule(days: readonly number[]) {
  const taken = new Set(days.toSorted((a, b) => a - b));
  // Try the second date as a start as well, because the first one may have been moved.
  const { rule, count } = [...taken].slice(0, 2)
    .flatMap((start) => rulesFrom(start, [...taken]))
    .map((each) => fitOf(each, taken))
    .reduce((best, each) => (each.cost < best.cost ? each : best));
  const named: number[] = [];
  for (const day of daysOf(rule)) if (named.push(day) >= Math.max(count, days.length)) break;
  return { text: rule.text, named };
}

/**
 * Gives the rule for `dates`. `dayOf` is the day on which a date is due. If the rule doesn't have
 * that day, as after a move of only the later dates, the date takes the nearest day that is free.
 */
export function ruled<D>(
  dates: readonly D[], dayOf: (date: D) => number, known: KnownRule | undefined,
): Ruled<D> {
  const days = dates.map(dayOf);
  const { text, named } = known === undefined ? likeliestRule(days) : ownRule(known, days);
  const placed = placedOn(named, dates, dayOf);
  return {
    rule: `${text};COUNT=${named.length}`,
    places: named.map((day) => [day, placed.get(day)]),
  };
}

/** Gives each date its day of the rule. `days` must have at least as many entries as `dates`. */
function placedOn<D>(
  days: readonly number[], dates: readonly D[], dayOf: (date: D) => number,
): ReadonlyMap<number, D> {
  const free = new Set(days);
  const placed = new Map<number, D>();
  const place = (date: D, day: number): boolean => {
    const isFree = free.delete(day);
    if (isFree) placed.set(day, date);
    return isFree;
  };
  for (const date of dates.filter((each) => !place(each, dayOf(each)))) {
    const distance = (day: number): number => Math.abs(day - dayOf(date));
    place(date, [...free].reduce((a, b) => (distance(b) < distance(a) ? b : a)));
  }
  return placed;
}
