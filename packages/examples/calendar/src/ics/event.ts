/**
 * Reads one event (VEVENT) of a calendar file, line by line, and reports each line that cannot be
 * read. If that line says when the event takes place, the event is left out: a booking at the wrong
 * hour is worse than none.
 */
import ICAL from 'ical.js';
import { isZone, type Wall } from '../zone.js';
import { unquoted } from './encoding.js';
import {
  headOf, nameOf, NAMELESS, propertyOf, unescaped, valueOf,
  type Block, type ContentLine, type Problem,
} from './lines.js';
import { plainText } from './plain-text.js';
import { ruleOf, type Rule } from './rrule.js';
import {
  DAY_MS, lengthOf, timeOf, writtenTimeOf, type Length, type WrittenTime,
} from './times.js';
import { IDS, idsIn, seriesOfUid } from './uid.js';
import { dayNear, fillsDays, isMidnight, WHOLE_DAY_MARKS } from './whole-days.js';
import { clean } from './written-event.js';
import { fixed, iana, utc, type Zone, type Zones } from './zones.js';

/** A local time and its time zone. */
export interface Moment {
  readonly wall: Wall;
  readonly zone: Zone;
}

export const instantOf = (moment: Moment): number => moment.zone(moment.wall);

/** A date that RDATE adds to a series. If it is a period, it has its own length. */
export interface ExtraDate extends Moment {
  readonly length?: Length | undefined;
}

/**
 * Tells which of several versions of an event is the newest: the one with the highest first part.
 * If these are equal, the second part decides, and then the third.
 */
export type Version = readonly [sequence: number, writtenAt: number, changedAt: number];

export interface ParsedEvent {
  readonly line: number;
  readonly uid: string;
  readonly version: Version;
  /** Only in files that this calendar has exported: the ids of the event's bookings, in order. */
  readonly ids: readonly string[];
  readonly title: string;
  readonly notes: string;
  readonly location: string;
  readonly cancelled: boolean;
  /** True if the file marks the event as private. private.ts drops its words. */
  readonly isPrivate: boolean;
  /**
   * True if the event is marked as free, or is a whole day from another calendar, such as a
   * holiday. It gets a room only if it names one.
   */
  readonly isNote: boolean;
  /** When the event was last changed, if the file says so. */
  readonly changedAt: number | undefined;
  /** When the file was written. Only in files that this calendar has exported. */
  readonly writtenAt: number | undefined;
  readonly start: Moment;
  readonly length: Length;
  readonly rules: readonly Rule[];
  /** EXRULE of RFC 2445: the dates of these rules do not take place. */
  readonly exceptRules: readonly Rule[];
  readonly extra: readonly ExtraDate[];
  readonly except: readonly Moment[];
  /**
   * Set if this event replaces one occurrence of a series: the original time of that occurrence.
   */
  readonly replaces: Moment | undefined;
  /** True if this event replaces all later occurrences, too. */
  readonly isForLater: boolean;
  /** If this event replaces an occurrence: the fields for which it has no line. */
  readonly unsaid: readonly Inherited[];
}

/**
 * Outlook writes only what a changed date has different from its series. These fields come from the
 * series if their lines are missing. An empty line counts as given.
 */
const INHERITED = [
  ['title', 'SUMMARY'], ['notes', 'DESCRIPTION'], ['location', 'LOCATION'], ['cancelled', 'STATUS'],
  ['isNote', 'TRANSP'], ['start', 'DTSTART'], ['length', 'DTEND', 'DURATION'],
] as const;

export type Inherited = typeof INHERITED[number][0];

export const noEnd = (line: number): Problem =>
  ({ line, reason: 'This event has no end in the file, so it is booked for one hour', isChoice: true });

/** An event in a time zone that we cannot identify. We ask the user who imports the file. */
export interface UnknownZone {
  readonly name: string;
  readonly line: number;
  readonly title: string;
  /** The start as written in the file. Undefined if DTSTART cannot be read either. */
  readonly wall: Wall | undefined;
}

export interface EventRead {
  readonly event: ParsedEvent | undefined;
  readonly problems: readonly Problem[];
  readonly unknownZone: UnknownZone | undefined;
  /**
   * Set if the event was left out, but was meant to replace one date of a series. That date must
   * not be booked at its old time.
   */
  readonly leftOut: { readonly uid: string; readonly replaces: Moment } | undefined;
}

class UnknownZoneError extends Error {
  constructor(readonly tzid: string) {
    super(`the file does not say which time zone "${tzid}" is`);
  }
}

function mustBeKnown(tzid: string, zone: Zone | undefined): Zone {
  if (zone === undefined) throw new UnknownZoneError(tzid);
  return zone;
}

interface Parameters {
  readonly [name: string]: string | readonly string[] | undefined;
}

interface Property {
  readonly content: ContentLine;
  readonly parameters: Parameters;
  /** True if the line says `VALUE=DATE`, whatever its value is. */
  readonly isCalledDate: boolean;
}

/**
 * The lines that say when the event takes place. If one of them cannot be read, the event is left
 * out. The values are the names of these lines in the reports for the user.
 */
const TIMES: ReadonlyMap<string, string> = new Map([
  ['DTSTART', 'its start'],
  ['DTEND', 'its end'],
  ['DURATION', 'its length'],
  ['RRULE', 'the rule by which it repeats'],
  ['EXRULE', 'the rule for its exceptions'],
  ['EXDATE', 'one of its exceptions'],
  ['RECURRENCE-ID', 'the date that it changes'],
]);
const DATES = new Set(['DTSTART', 'DTEND', 'RECURRENCE-ID', 'RDATE', 'EXDATE']);
const STAMPS = new Set(['DTSTAMP', 'LAST-MODIFIED']);
/** Files with these methods neither make nor move an event (RFC 5546 §3.2). */
const NO_EVENTS: ReadonlyMap<string, string> = new Map([
  ['REPLY', 'it is an answer to an invitation, and books or moves nothing'],
  ['COUNTER', 'it is an answer to an invitation, and only proposes a change'],
  ['DECLINECOUNTER', 'it is an answer to a proposal, and books or moves nothing'],
  ['REFRESH', 'it is an answer to an invitation, and only asks for the newest version'],
]);
const HOUR_MS = 3_600_000;

/**
 * Every class but PUBLIC counts as private, also an unknown or unreadable one (RFC 5545 §3.8.1.3).
 * Apple's calendar server has a property of its own for this.
 */
const marksAsPrivate = (content: ContentLine): boolean =>
  ['CLASS', 'X-CALENDARSERVER-ACCESS'].includes(nameOf(content) ?? '')
  && !/^[^:]*:\s*(PUBLIC)?\s*$/i.test(content.text);

class EventReader {
  readonly #block: Block;
  readonly #zones: Zones;
  readonly #problems: Problem[] = [];
  readonly #texts = new Map<string, string>();
  readonly #dates = new Map<string, Property[]>();
  readonly #rules = new Map<string, Rule[]>();
  #duration: Length | undefined;
  /** The reason why the event is left out. */
  #obstacle: Problem | undefined;
  #unknownZone: string | undefined;
  #start: Moment | undefined;
  #isWholeDays = false;

  constructor(block: Block, zones: Zones) {
    this.#block = block;
    this.#zones = zones;
  }

  read(): EventRead {
    const method = propertyOf(this.#block.calendar, 'METHOD').toUpperCase();
    const why = NO_EVENTS.get(method);
    if (why !== undefined) {
      const problems = [{ line: this.#block.line, reason: `This event is left out: ${why}` }];
      return { event: undefined, problems, unknownZone: undefined, leftOut: undefined };
    }
    for (const content of this.#block.lines) this.#line(content);
    this.#isWholeDays = this.#isMarkedAsWholeDays();
    // Read the start first: other times of the event may have no zone, and are then in the zone of
    // the start.
    this.#start = this.#datesOf('DTSTART')[0];
    // METHOD:ADD adds a date to a series, so the event must not be taken for the series itself.
    const [replaces = method === 'ADD' ? this.#start : undefined] = this.#datesOf('RECURRENCE-ID');
    const event = this.#event(replaces, method);
    if (this.#obstacle !== undefined) {
      const { line, reason } = this.#obstacle;
      this.#problems.push({ line, reason: `This event is left out: ${reason}` });
    }
    const uid = this.#text('uid');
    const title = this.#text('summary');
    return {
      event: this.#obstacle === undefined ? event : undefined,
      problems: this.#problems,
      unknownZone: this.#unknownZone === undefined ? undefined : {
        name: this.#unknownZone, line: this.#block.line, title, wall: this.#written('DTSTART')?.wall,
      },
      leftOut: this.#obstacle && replaces && { uid, replaces },
    };
  }

  #line(content: ContentLine): void {
    const name = nameOf(content);
    if (name === undefined) {
      this.#problems.push({ line: content.line, reason: NAMELESS });
      return;
    }
    this.#attempt(name, content.line, () => {
      const text = unquoted(content.text);
      if (DATES.has(name)) {
        const isCalledDate = /;VALUE="?DATE"?[;:]/i.test(headOf(text));
        const property = { content, parameters: parametersOf(text), isCalledDate };
        this.#dates.set(name, [...(this.#dates.get(name) ?? []), property]);
      } else if (name === 'RRULE' || name === 'EXRULE') {
        const rule = ruleOf(valueOf(text), content.line);
        if (rule !== undefined) this.#rules.set(name, [...(this.#rules.get(name) ?? []), rule]);
      } else if (name === 'DURATION') {
        if (valueOf(text) !== '') this.#duration = lengthOf(valueOf(text));
      } else if (STAMPS.has(name)) this.#texts.set(name.toLowerCase(), valueOf(text));
      else {
        const [, , , value] = jcalOf(withoutValueType(text));
        // The library returns SEQUENCE as a number.
        if (typeof value === 'string' || typeof value === 'number')
          this.#texts.set(name.toLowerCase(), clean(String(value)).trim());
      }
    });
  }

  /** Calls `read`. If it throws, reports the error for this line. */
  #attempt<T>(name: string, line: number, read: () => T): T | undefined {
    try {
      return read();
    } catch (cause) {
      const said = cause instanceof Error ? cause.message : String(cause);
      // The library's message quotes the whole line, which may be long and private. Cut it off.
      const why = said.length > 120 ? said.replace(/ ".*$/s, '').slice(0, 120) : said;
      const isUnknownZone = cause instanceof UnknownZoneError;
      if (isUnknownZone) this.#unknownZone ??= cause.tzid;
      const part = TIMES.get(name) ?? name;
      const problem = { line, reason: isUnknownZone ? why : `${part} cannot be read: ${why}` };
      if (isUnknownZone || TIMES.has(name)) this.#obstacle ??= problem;
      else this.#problems.push(problem);
      return undefined;
    }
  }

  #event(replaces: Moment | undefined, method: string): ParsedEvent | undefined {
    const start = this.#start ?? replaces;
    if (start === undefined) {
      this.#obstacle ??= { line: this.#block.line, reason: 'it has no start' };
      return undefined;
    }
    const uid = this.#text('uid');
    const isOwn = seriesOfUid(uid) !== undefined;
    const { line, lines } = this.#block;
    const said = new Set(lines.map(nameOf));
    // This calendar's own exports may have no line for empty notes.
    if (isOwn) said.add('DESCRIPTION');
    const unsaid = replaces === undefined ? [] : INHERITED
      .filter(([, ...names]) => !names.some((name) => said.has(name))).map(([field]) => field);
    const length = this.#length(start, unsaid.includes('length'));
    if (length === undefined) return undefined;
    const changedAt = this.#instant('last-modified');
    const writtenAt = this.#instant('dtstamp');
    const notes = this.#text('description');
    return {
      line,
      uid,
      version: [Number(this.#text('sequence')) || 0, writtenAt ?? 0, changedAt ?? 0],
      ids: idsIn(this.#text(IDS)),
      title: this.#text('summary'),
      notes: isOwn ? notes : plainText(notes),
      location: this.#text('location'),
      // RFC 5546 §3.2.5: METHOD:CANCEL cancels every event of the file.
      cancelled: this.#text('status').toUpperCase() === 'CANCELLED' || method === 'CANCEL',
      isPrivate: lines.some(marksAsPrivate),
      isNote: (start.wall.isDate && !isOwn) || this.#text('transp').toUpperCase() === 'TRANSPARENT',
      changedAt,
      writtenAt: isOwn ? writtenAt : undefined,
      start,
      length,
      rules: this.#rules.get('RRULE') ?? [],
      exceptRules: this.#rules.get('EXRULE') ?? [],
      extra: this.#datesOf('RDATE'),
      except: this.#datesOf('EXDATE'),
      replaces,
      isForLater: this.#isForLater(),
      unsaid,
    };
  }

  #isForLater(): boolean {
    const range = this.#dates.get('RECURRENCE-ID')?.[0]?.parameters['range'];
    const isForLater = range === 'THISANDFUTURE';
    // RFC 2445 also had THISANDPRIOR. Hardly any program has ever written it, so we only report it.
    if (range !== undefined && !isForLater) {
      const reason = 'This event also changes earlier dates of its series. Those dates stay as they are';
      this.#problems.push({ line: this.#block.line, reason });
    }
    return isForLater;
  }

  #datesOf(name: string): ExtraDate[] {
    return (this.#dates.get(name) ?? []).flatMap((property) =>
      this.#attempt(name, property.content.line, () =>
        valueOf(property.content.text).split(',').filter((text) => text.trim() !== '')
          .map((text) => this.#dateOf(name, text, property))) ?? []);
  }

  #dateOf(name: string, text: string, { parameters, isCalledDate }: Property): ExtraDate {
    const [from = '', to] = text.split('/');
    const written = timeOf(from);
    const isWholeDay = name === 'EXDATE' || name === 'RECURRENCE-ID'
      ? (isCalledDate || this.#isWholeDays) && isMidnight(written)
      : this.#isWholeDays && to === undefined;
    const wall = isWholeDay ? dayNear(written) : written.wall;
    const zone = this.#zoneOf({ ...written, wall }, parameters);
    if (to === undefined) return { wall, zone };
    if (/^[+-]?P/i.test(to.trim())) return { wall, zone, length: lengthOf(to) };
    const end = timeOf(to);
    const endsAt = (end.offset === undefined ? zone : fixed(end.offset))(end.wall);
    return { wall, zone, length: { days: 0, ms: endsAt - zone(wall) } };
  }

  #zoneOf({ wall, offset }: WrittenTime, { tzid, 'x-tzid': place }: Parameters): Zone {
    if (wall.isDate) {
      // This calendar's own exports name the zone of a whole day. In other files a whole day means
      // the reader's own day.
      return typeof place === 'string' && isZone(place) ? iana(place) : this.#zones.local;
    }
    const { calendar } = this.#block;
    const name = typeof tzid === 'string' ? unescaped(tzid).trim() : '';
    const named = name === '' ? undefined : this.#zones.find(name, calendar);
    if (offset === 0) return utc;
    // If the zone agrees with the offset, a series follows the clock changes of that zone.
    if (offset !== undefined) return named?.(wall) === fixed(offset)(wall) ? named : fixed(offset);
    if (name !== '') return mustBeKnown(name, named);
    // An exception or an end without a zone is in the zone of the start.
    if (this.#start !== undefined && !this.#start.wall.isDate) return this.#start.zone;
    const usual = this.#zones.usualIn(calendar);
    return mustBeKnown(usual.name, usual.zone);
  }

  /** `mayInherit`: the event changes a date of a series, whose length may count instead. */
  #length(start: Moment, mayInherit: boolean): Length | undefined {
    const { line } = this.#block;
    const [end] = this.#datesOf('DTEND');
    const length = end === undefined ? this.#duration : lengthTo(end, start);
    if (length !== undefined && length.days + length.ms < 0) {
      this.#obstacle ??= { line, reason: 'it ends before it starts' };
      return undefined;
    }
    if (length !== undefined && length.days + length.ms > 0) return length;
    if (start.wall.isDate) return { days: 1, ms: 0 };
    // RFC 5545 §3.6.1: without an end, the event ends when it starts. A booking needs a length.
    if (this.#obstacle === undefined && !mayInherit) this.#problems.push(noEnd(line));
    return { days: 0, ms: HOUR_MS };
  }

  /** True if the event is marked as whole days, and its start and end are written as times. */
  #isMarkedAsWholeDays(): boolean {
    const start = this.#written('DTSTART');
    if (start === undefined || start.wall.isDate) return false;
    const isByLine = WHOLE_DAY_MARKS.some((name) => /^(?:TRUE|1)$/i.test(this.#text(name)));
    const isMarked = isByLine || this.#dates.get('DTSTART')?.[0]?.isCalledDate === true;
    return isMarked
      && fillsDays({ start, end: this.#written('DTEND'), length: this.#duration, isByLine });
  }

  /** Undefined if the line is missing or cannot be read. `#datesOf` reports that. */
  #written(name: string): WrittenTime | undefined {
    return writtenTimeOf(valueOf(this.#dates.get(name)?.[0]?.content.text ?? ''));
  }

  #instant(name: string): number | undefined {
    const { wall, offset } = writtenTimeOf(this.#text(name)) ?? {};
    if (wall === undefined) return undefined;
    const zone = offset === undefined && !wall.isDate ? this.#zones.local : fixed(offset ?? 0);
    const instant = zone(wall);
    // Some programs write zeros for a time that they do not know.
    return wall.year >= 1970 && instant > 0 ? instant : undefined;
  }

  #text(name: string): string {
    return this.#texts.get(name) ?? '';
  }
}

/** A line as RFC 7265 writes it in JSON: [name, parameters, type, ...values]. */
type JCal = readonly [string, Parameters, string, ...unknown[]];

// reason: the library types what it parses as any; JCal is the shape that RFC 7265 gives it.
const jcalOf = (line: string): JCal => ICAL.parse.property(line) as JCal;

/**
 * Removes the parameter VALUE, unless it is TEXT. The library would keep the escapes of a value
 * whose type it does not know, and would drop a title that is labelled as a date or a boolean.
 */
function withoutValueType(line: string): string {
  const head = headOf(line);
  const rest = head.replace(/;VALUE=(?!"?TEXT"?[;:])(?:"[^"]*"|[^";:])*|("[^"]*")/gi, '$1');
  return rest + line.slice(head.length);
}

/**
 * Reads only the parameters of a date line. We parse the date itself, because programs label dates
 * as times and times as dates.
 */
function parametersOf(line: string): Parameters {
  const head = headOf(withoutValueType(line));
  const [, parameters] = jcalOf(head.replace(/^[^:;]+/, 'X-DATE'));
  return parameters;
}

function lengthTo({ wall, zone }: Moment, start: Moment): Length {
  if (!start.wall.isDate) return { days: 0, ms: zone(wall) - instantOf(start) };
  const dayOf = (w: Wall): number => Math.floor(Date.UTC(w.year, w.month - 1, w.day) / DAY_MS);
  return { days: dayOf(wall) - dayOf(start.wall), ms: 0 };
}

export const parseEvent = (block: Block, zones: Zones): EventRead =>
  new EventReader(block, zones).read();
