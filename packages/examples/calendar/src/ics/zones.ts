/**
 * Turns local times of a calendar file into instants. If the time zone is named after a place that
 * we know, we use the platform's own rules, as Google, Apple and Outlook do: the definition in the
 * file (VTIMEZONE) is often incomplete or out of date. For other names we use that definition. If
 * there is none and the platform does not know the name, we ask the user who imports the file.
 */
import { asIfUtc, instantBy, instantOf, isZone, offsetAt, type Wall } from '../zone.js';
import {
  nameOf, propertyOf, unescaped, valueOf, type Block, type Calendar, type ContentLine,
} from './lines.js';
import { datesOfRule, ruleOf } from './rrule.js';
import { offsetOf, timeOf, writtenTimeOf } from './times.js';
import { ianaOfWindows } from './windows-zones.js';

/** A time zone is a function that turns a local time into ms since 1970. */
export interface Zone {
  (wall: Wall): number;
  /** The IANA name of the zone, if the platform knows one. */
  readonly iana?: string;
}

export const utc: Zone = asIfUtc;

/** The zone that always differs from UTC by `offset` ms. */
export const fixed = (offset: number): Zone =>
  (offset === 0 ? utc : (wall) => asIfUtc(wall) - offset);

/** Returns the zone with this IANA name. Check the name with `isZone` first. */
export function iana(name: string): Zone {
  return Object.assign((wall: Wall) => instantOf(wall, name), { iana: name });
}

/**
 * Most names of three letters mean several zones, and browsers choose unexpected ones: in Chromium
 * BST is Bangladesh. The names in this list mean only one zone.
 */
const SHORT = new Set(['UTC', 'GMT', 'CET', 'EET', 'MET', 'WET']);

const isKnown = (name: string): boolean =>
  (name.length > 3 || SHORT.has(name.toUpperCase())) && !/^[+-]/.test(name) && isZone(name);

/**
 * The IANA name for a TZID. Many programs add a prefix:
 * "/freeassociation.sourceforge.net/Europe/Berlin", "tzone://Microsoft/Utc".
 */
export function ianaOf(tzid: string): string | undefined {
  if (isKnown(tzid)) return tzid;
  const parts = tzid.split('/');
  const ends = parts.map((_, index) => parts.slice(index).join('/')).slice(1);
  return ianaOfWindows(tzid)
    ?? ends.find((end) => (end.includes('/') || SHORT.has(end.toUpperCase())) && isKnown(end));
}

/**
 * A clock change: the difference from UTC is `before` until the instant `at`, and `after` from then
 * on. All values are in ms.
 */
interface Onset {
  readonly at: number;
  readonly before: number;
  readonly after: number;
}

/** A definition may contain rules without an end. We follow them until 2100. */
const DEFINED = { from: 0, to: Date.UTC(2100, 0) };

const valuesOf = (lines: readonly ContentLine[], name: string): readonly string[] =>
  lines.filter((line) => nameOf(line) === name).map(({ text }) => valueOf(text));

/**
 * Lists the clock changes of one STANDARD or DAYLIGHT part. Its DTSTART is the first of them, even
 * if the rule of this part gives another day (RFC 5545 §3.6.5).
 */
function onsetsOf(part: readonly ContentLine[]): Onset[] {
  const needed = (name: string): string => {
    const [value] = valuesOf(part, name);
    if (value === undefined) throw new Error(`it has no ${name}`);
    return value;
  };
  const offset = (name: string): number => {
    const ms = offsetOf(needed(name));
    if (ms === undefined) throw new Error(`its ${name} is not an offset such as +0100`);
    return ms;
  };
  const [before, after] = [offset('TZOFFSETFROM'), offset('TZOFFSETTO')];
  const start = { ...timeOf(needed('DTSTART')).wall, isDate: false };
  const toInstant = fixed(before);
  const further = valuesOf(part, 'RDATE').flatMap((dates) => dates.split(','))
    .filter((date) => date !== '').map((date) => timeOf(date.split('/')[0] ?? '').wall);
  const named = valuesOf(part, 'RRULE').flatMap((text) => ruleOf(text, 0) ?? [])
    .flatMap((rule) => datesOfRule(rule, start, toInstant, DEFINED));
  return [start, ...further, ...named].map((wall) => ({ at: toInstant(wall), before, after }));
}

/** The clock changes of a definition in the file. Throws if the definition cannot be read. */
function definedIn({ whole }: Block): readonly Onset[] {
  const parts: ContentLine[][] = [];
  for (const line of whole.slice(1)) {
    if (nameOf(line) === 'BEGIN') parts.push([]);
    else parts.at(-1)?.push(line);
  }
  if (parts.length === 0) throw new Error('it has no rules');
  return parts.flatMap(onsetsOf);
}

function zoneOf(changes: readonly Onset[]): Zone {
  const onsets = changes.toSorted((a, b) => a.at - b.at);
  const offsetThen = (instant: number): number =>
    onsets.findLast(({ at }) => at <= instant)?.after ?? onsets[0]?.before ?? 0;
  return (wall) => instantBy(wall, offsetThen);
}

/**
 * The zone of a file in vCalendar 1.0. TZ has its offset, and each DAYLIGHT line one summer:
 * "TRUE;-04;20270314T020000;20271107T020000;EST;EDT". Undefined if one of them cannot be read.
 */
function zoneOfOldFile(calendar: Calendar): Zone | undefined {
  const winter = offsetOf(propertyOf(calendar, 'TZ'));
  if (winter === undefined) return undefined;
  const onsets: Onset[] = [];
  for (const line of calendar.get('DAYLIGHT') ?? []) {
    const [isUsed = '', offset = '', ...times] = line.split(';');
    if (isUsed.toUpperCase() !== 'TRUE') continue;
    const summer = offsetOf(offset);
    const [from, to] = times.map(writtenTimeOf);
    if (summer === undefined || from === undefined || to === undefined) return undefined;
    onsets.push(
      { at: fixed(from.offset ?? winter)(from.wall), before: winter, after: summer },
      { at: fixed(to.offset ?? summer)(to.wall), before: summer, after: winter },
    );
  }
  return onsets.length === 0 ? fixed(winter) : zoneOf(onsets);
}

/** These names mean an offset and no place, so the platform knows no more than the file. */
const PLACELESS = /^(?:Etc\/.*|UTC|GMT.*|[CEMW]ET)$/i;

/** True if the platform's zone has just the offsets of these changes, in winter and in summer. */
function isAlike(name: string, onsets: readonly Onset[]): boolean {
  const known = new Set([0, 6].map((month) => offsetAt(Date.UTC(2024, month), name)));
  const given = new Set(onsets.map(({ after }) => after));
  return known.size === given.size && [...known].every((offset) => given.has(offset));
}

/** The time zones of one file. */
export class Zones {
  /** The reader's own time zone. */
  readonly local: Zone;
  readonly #answers = new Map<string, Zone>();
  /** Two calendars of one file may define the same name differently. */
  readonly #defined = new Map<string, Map<Calendar, Zone>>();
  readonly #known = new Map<string, Zone | undefined>();
  readonly #ofOldFiles = new Map<Calendar, Zone | undefined>();

  /** `answers` has the IANA names that the user has chosen for unknown names. */
  constructor(localZoneName: string, answers: ReadonlyMap<string, string>) {
    this.local = iana(localZoneName);
    for (const [tzid, name] of answers) if (isZone(name)) this.#answers.set(tzid, iana(name));
  }

  /**
   * Adds the time zone that the file defines here. Throws if the definition is needed but cannot be
   * read.
   */
  define(block: Block): void {
    const tzid = unescaped(valuesOf(block.lines, 'TZID')[0] ?? '').replace(/^"(.*)"$/, '$1');
    if (tzid === '') throw new Error('it has no TZID');
    const byCalendar = this.#defined.get(tzid) ?? new Map<Calendar, Zone>();
    const known = ianaOf(tzid);
    if (this.#answers.has(tzid) || byCalendar.has(block.calendar)) return;
    if (known !== undefined && !PLACELESS.test(known)) return;
    // Some programs, such as Evolution, write the IANA name in this line.
    const place = ianaOf(valuesOf(block.lines, 'X-LIC-LOCATION')[0] ?? '');
    if (place !== undefined && !PLACELESS.test(place)) byCalendar.set(block.calendar, iana(place));
    else {
      const onsets = definedIn(block);
      const name = known ?? place;
      byCalendar.set(block.calendar, name && isAlike(name, onsets) ? iana(name) : zoneOf(onsets));
    }
    this.#defined.set(tzid, byCalendar);
  }

  /** The time zone with this name. Undefined if we have to ask the user which one it is. */
  find(tzid: string, calendar: Calendar): Zone | undefined {
    if (!this.#known.has(tzid)) {
      const name = ianaOf(tzid);
      this.#known.set(tzid, name === undefined ? undefined : iana(name));
    }
    const defined = this.#defined.get(tzid);
    return this.#answers.get(tzid) ?? defined?.get(calendar) ?? this.#known.get(tzid)
      ?? defined?.values().next().value;
  }

  /** The zone of times that name none, and its name. The zone is undefined if we have to ask. */
  usualIn(calendar: Calendar): { readonly name: string; readonly zone: Zone | undefined } {
    const named = unescaped(propertyOf(calendar, 'X-WR-TIMEZONE'));
    if (named !== '') return { name: named, zone: this.find(named, calendar) };
    const name = propertyOf(calendar, 'TZ');
    if (name === '') return { name, zone: this.local };
    if (!this.#ofOldFiles.has(calendar)) this.#ofOldFiles.set(calendar, zoneOfOldFile(calendar));
    return { name, zone: this.#ofOldFiles.get(calendar) ?? this.find(name, calendar) };
  }
}
