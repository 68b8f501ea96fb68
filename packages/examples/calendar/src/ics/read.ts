/**
 * Reads an .ics file: first its time zones, then its events, then the dates of each series within a
 * limited time. A part that cannot be read is reported with its line number. Everything else is
 * imported.
 */
import { TIME_MAX, type Every } from '../shapes.js';
import { asIfUtc, wallOfUtc, type Wall } from '../zone.js';
import { decodeFile } from './encoding.js';
import {
  instantOf, noEnd, parseEvent, type Inherited, type Moment, type ParsedEvent, type UnknownZone,
} from './event.js';
import { describe, readBlocks, type Block, type Problem } from './lines.js';
import { nameOfEvent, withoutPrivateWords } from './private.js';
import {
  endOf, isSeries, occurrences, originalStart, type Occurrence, type Span, type Window,
} from './recurrence.js';
import { dayOfWall } from './rrule.js';
import { everyIn } from './rule.js';
import { Zones, type Zone } from './zones.js';

export interface CalendarEvent extends Span {
  /** The line of the file where the event begins. */
  readonly line: number;
  readonly uid: string;
  /**
   * The id of its booking. Only in files that this calendar has exported, and only if the uid does
   * not contain it.
   */
  readonly id?: string | undefined;
  readonly title: string;
  readonly notes: string;
  readonly location: string;
  /** Set if the file marks the event as private. It then has neither its title nor its notes. */
  readonly isPrivate?: true;
  /**
   * True for events of other calendars that take a whole day or are marked as free, such as
   * holidays and birthdays.
   */
  readonly isNote: boolean;
  /** All occurrences of a series have the same value. Undefined for a single event. */
  readonly series: string | undefined;
  /**
   * The time at which the series has this date, even if the date was moved since. Together with the
   * uid it identifies the date. Undefined for the first date.
   */
  readonly original: number | undefined;
  /** On the last date that takes place, if the file cancels later ones: when the series ends. */
  readonly seriesEnd?: number;
  /** Set if the series repeats by one of the rules that this calendar has. */
  readonly every?: Every;
  /**
   * True if the event changes one date of a series that is not in this file. Invitations by mail
   * are often like that.
   */
  readonly isWithoutSeries?: boolean;
  /** What the file does not say of such a date. The booking keeps what it has. */
  readonly unsaid?: readonly Inherited[];
  /** When the event was last changed, if the file says so. */
  readonly changedAt: number | undefined;
  /** When the file was written. Only in files that this calendar has exported. */
  readonly writtenAt: number | undefined;
  /** The IANA name of the event's time zone. Undefined if the zone has no such name. */
  readonly zone: string | undefined;
}

export interface ReadOptions {
  /**
   * Only the dates of a series that are within this time are read. Single events are always read,
   * and so are all dates of a series that this calendar has exported.
   */
  readonly window: Window;
  /** IANA name of the reader's time zone, used for times without a zone. */
  readonly localZone: string;
  /**
   * What the user has answered about unknown time zones: an IANA name for each name in the file.
   */
  readonly zones?: ReadonlyMap<string, string>;
}

export interface ReadResult {
  readonly events: readonly CalendarEvent[];
  /** Events that the file marks as cancelled. An earlier import may have booked them. */
  readonly calledOff: readonly CalendarEvent[];
  /** Events that are left out until the user says which time zone they are in. */
  readonly unknownZones: readonly UnknownZone[];
  /** Sorted by line. */
  readonly problems: readonly Problem[];
}

/** In characters. The calendar of ten years is several times smaller. */
export const TEXT_MAX = 16 * 1024 * 1024;
export const EVENTS_MAX = 5_000;

function readZones(blocks: readonly Block[], options: ReadOptions, problems: Problem[]): Zones {
  const zones = new Zones(options.localZone, options.zones ?? new Map());
  for (const block of blocks) {
    if (block.name !== 'VTIMEZONE') continue;
    try {
      zones.define(block);
    } catch (cause) {
      const why = cause instanceof Error ? cause.message : String(cause);
      problems.push({ line: block.line, reason: `This time zone cannot be read: ${why}` });
    }
  }
  return zones;
}

interface EventsRead {
  readonly events: readonly ParsedEvent[];
  readonly unknownZones: readonly UnknownZone[];
  /**
   * For each uid: the dates of the series for which the file has a change that could not be read.
   */
  readonly lost: ReadonlyMap<string, readonly Moment[]>;
}

function readEvents(blocks: readonly Block[], zones: Zones, problems: Problem[]): EventsRead {
  const events: ParsedEvent[] = [];
  const unknownZones: UnknownZone[] = [];
  const lost = new Map<string, Moment[]>();
  for (const block of blocks) {
    if (block.name === 'VEVENT') {
      const read = parseEvent(block, zones);
      problems.push(...read.problems);
      if (read.event !== undefined) events.push(read.event);
      if (read.unknownZone !== undefined) unknownZones.push(read.unknownZone);
      const { uid = '', replaces } = read.leftOut ?? {};
      if (uid !== '' && replaces !== undefined)
        lost.set(uid, [...(lost.get(uid) ?? []), replaces]);
    } else if (block.name !== 'VTIMEZONE') {
      problems.push({
        line: block.line,
        reason: `${describe(block.name)} is left out: only events can be imported`,
      });
    }
  }
  return { events, unknownZones, lost };
}

/**
 * Puts events with the same uid together: the versions of an event, and the changes to single dates
 * of a series. An event without a uid is alone.
 */
function byUid(events: readonly ParsedEvent[]): (readonly ParsedEvent[])[] {
  const found = new Map<string | ParsedEvent, ParsedEvent[]>();
  for (const event of events) {
    const key = event.uid || event;
    const same = found.get(key);
    if (same === undefined) found.set(key, [event]);
    else same.push(event);
  }
  return [...found.values()];
}

/**
 * Some programs give a series a RECURRENCE-ID that names its own start. If no event is without one,
 * and only the versions of one event repeat, then that event is the series.
 */
function withSeriesOf(same: readonly ParsedEvent[]): readonly ParsedEvent[] {
  if (same.some(({ replaces }) => replaces === undefined)) return same;
  const repeating = same.filter(isSeries);
  const times = repeating
    .flatMap(({ start, replaces = start }) => [start, replaces].map(instantOf));
  if (new Set(times).size !== 1) return same;
  return same.map((event) =>
    (isSeries(event) ? { ...event, replaces: undefined, isForLater: false, unsaid: [] } : event));
}

const refused = (reason: string): ReadResult =>
  ({ events: [], calledOff: [], unknownZones: [], problems: [{ line: 1, reason }] });

/** `file` is either the bytes of the file or its decoded text. */
export function readCalendar(file: string | Uint8Array, options: ReadOptions): ReadResult {
  const { text, guessedLine } =
    typeof file === 'string' ? { text: file, guessedLine: undefined } : decodeFile(file);
  // Google Calendar exports a ZIP file with one calendar file for each calendar.
  if (text.startsWith('PK\u0003\u0004'))
    return refused('This is a ZIP file. Unpack it and choose a calendar in it.');
  if (text.length > TEXT_MAX) return refused('This file is too large to import');
  const { blocks, problems } = readBlocks(text);
  if (blocks.length === 0 && problems.length === 0)
    return refused('This is not a calendar file, or it contains no events');
  if (guessedLine !== undefined)
    problems.push({ line: guessedLine, reason: GUESSED, isChoice: true });
  const zones = readZones(blocks, options, problems);
  const { events: parsed, unknownZones, lost } = readEvents(blocks, zones, problems);
  const found = byUid(parsed)
    .map(withSeriesOf)
    .map(withoutPrivateWords)
    .flatMap((same) => eventsOf(same, lost.get(same[0]?.uid ?? '') ?? [], options, problems))
    .sort((a, b) => a.event.line - b.event.line);
  const eventsWhere = (isOff: boolean): CalendarEvent[] =>
    found.filter(({ cancelled }) => cancelled === isOff).map(({ event }) => event);
  return {
    events: latest(eventsWhere(false), problems),
    calledOff: eventsWhere(true).slice(0, EVENTS_MAX),
    unknownZones,
    problems: problems.sort((a, b) => a.line - b.line),
  };
}

const GUESSED = 'Some letters may look wrong, because the file does not say how they are encoded. '
  + 'If so, save the file as UTF-8 and import it again';

/**
 * The window for series that this calendar has exported. They always have an end, so all their
 * dates can be read.
 */
const ALWAYS: Window = { from: 0, to: TIME_MAX };

interface Found {
  readonly event: CalendarEvent;
  readonly cancelled: boolean;
  /** The start that the rule gives to this date. */
  readonly original: number;
}

const isNewer = (a: ParsedEvent, b: ParsedEvent): boolean => {
  const at = a.version.findIndex((part, index) => part !== b.version[index]);
  return at < 0 ? a.line > b.line : (a.version[at] ?? 0) > (b.version[at] ?? 0);
};

/**
 * True if these are probably two events, and not two versions of one. DTSTAMP alone proves little,
 * because some programs write the present time into each event.
 */
function isOther(a: ParsedEvent, b: ParsedEvent): boolean {
  const differences = [a.title !== b.title, instantOf(a.start) !== instantOf(b.start)];
  if (a.version.join() === b.version.join()) return differences.includes(true);
  return a.version[0] === b.version[0] && a.replaces === undefined && !differences.includes(false);
}

/**
 * The newest version of an event replaces all others (RFC 5546 §2.1.5). Those that may be different
 * events with the same uid are reported.
 */
function newestOf(versions: readonly ParsedEvent[], problems: Problem[]): ParsedEvent | undefined {
  const newest = versions.reduce<ParsedEvent | undefined>(
    (best, event) => (best === undefined || isNewer(event, best) ? event : best), undefined);
  for (const event of versions) {
    if (newest === undefined || !isOther(event, newest)) continue;
    const name = event.title === '' ? 'This event' : `"${event.title.replace(/(?<=^.{60}).+/su, '…')}"`;
    const reason = `${name} is left out: the event in line ${newest.line} has the same UID`;
    problems.push({ line: event.line, reason });
  }
  return newest;
}

/** Completes a changed date with what only its series says. Undefined if it then has no start. */
function completed(
  { event, original }: Change, series: ParsedEvent | undefined, problems: Problem[],
): ParsedEvent | undefined {
  const { unsaid, cancelled, isNote, line } = event;
  let { start } = event;
  if (unsaid.includes('start') && series !== undefined) {
    const { zone, wall: { isDate } } = series.start;
    start = { zone, wall: { ...wallBy(zone, original), isDate } };
  } else if (unsaid.includes('start') && !cancelled) {
    problems.push({ line, reason: 'This event is left out: it has no start' });
    return undefined;
  }
  const isAlike = series?.start.wall.isDate === start.wall.isDate;
  if (unsaid.includes('length') && !isAlike && !start.wall.isDate && !cancelled)
    problems.push(noEnd(line));
  if (series === undefined) return event;
  const source = (field: Inherited): ParsedEvent => (unsaid.includes(field) ? series : event);
  return {
    ...event,
    start,
    title: source('title').title,
    notes: source('notes').notes,
    location: source('location').location,
    cancelled: cancelled || source('cancelled').cancelled,
    isNote: isAlike ? source('isNote').isNote : isNote,
    length: isAlike ? source('length').length : event.length,
    unsaid: [],
  };
}

/**
 * The dates of all events that share a uid: a single event or a series, and the changes to its
 * dates. `lost` lists the dates whose change could not be read.
 */
function eventsOf(
  same: readonly ParsedEvent[], lost: readonly Moment[], options: ReadOptions, problems: Problem[],
): Found[] {
  const first = newestOf(same.filter(({ replaces }) => replaces === undefined), problems);
  const versions = new Map<number, ParsedEvent[]>();
  for (const event of same) {
    if (event.replaces === undefined) continue;
    const original = originalStart(event.replaces, first?.start);
    versions.set(original, [...(versions.get(original) ?? []), event]);
  }
  const changes = [...versions].flatMap(([original, events]): Change[] => {
    const newest = newestOf(events, problems);
    if (newest && isSeries(newest) && repetitionOf(newest) !== (first && repetitionOf(first)))
      problems.push({ line: newest.line, reason: RULE_IGNORED });
    const event = newest && completed({ original, event: newest }, first, problems);
    return event === undefined ? [] : [{ original, event }];
  });
  const isOfSeries = same.some(isSeries);
  const every = first && everyOf(first);
  const foundOf = (event: ParsedEvent, span: Span, original: number, id?: string): Found => {
    const { line, uid, title, notes, location, isNote, changedAt, writtenAt, start } = event;
    const isFirst = uid !== '' && first !== undefined && original === instantOf(first.start);
    return {
      cancelled: event.cancelled,
      original,
      event: {
        ...span, line, uid, title, notes, location, isNote, changedAt, writtenAt,
        ...(event.isPrivate && { isPrivate: true }),
        ...(every && { every }),
        zone: start.zone.iana,
        id,
        original: isFirst ? undefined : original,
        isWithoutSeries: first === undefined,
        ...(event.unsaid.length > 0 && { unsaid: event.unsaid }),
        series: isOfSeries ? nameOfEvent(event) : undefined,
      },
    };
  };
  const gone = new Set(lost.map((moment) => originalStart(moment, first?.start)));
  const later = changes.filter(({ event }) => event.isForLater && first !== undefined)
    .sort((a, b) => a.original - b.original);
  const single = changes.filter((change) => !later.includes(change));
  for (const { original } of single) gone.add(original);
  const found = single.flatMap(({ original, event }) =>
    isTooOld(event, problems) ? [] : [foundOf(event, spanOf(event), original, event.ids[0])]);
  if (first === undefined) {
    for (const { event: { isForLater, line } } of single)
      if (isForLater) problems.push({ line, reason: LATER_UNKNOWN });
    return found;
  }
  const ofRule = datesOf(first, options.window, problems);
  const dates = ofRule.filter(({ start, isExcepted }) => !isExcepted && !gone.has(start));
  // Another calendar may have changed the series but kept our list of ids. If the list no longer
  // has one id for each date, it cannot be used.
  const ids = first.ids.length === dates.length ? first.ids : [];
  const all = found.concat(dates.map((date, index) => {
    const { start, wall, zone, length } = date;
    const change = later.findLast(({ original }) => original <= start);
    return change === undefined
      ? foundOf(first, { start, end: endOf(wall, zone, length) }, start, ids[index])
      : foundOf(change.event, movedWith(change, date, first), start, ids[index]);
  }));
  return withSeriesEnd(all, ofRule.at(-1)?.start);
}

function everyOf({ rules, exceptRules, extra, start }: ParsedEvent): Every | undefined {
  const [rule, other] = rules;
  const isPlain = other === undefined && exceptRules.length + extra.length === 0;
  return rule && isPlain ? everyIn(rule.text, dayOfWall(start.wall)) : undefined;
}

/** Without this, an extension would book the last dates of the rule, which the file cancels. */
function withSeriesEnd(found: Found[], seriesEnd: number | undefined): Found[] {
  const last = found.filter(({ cancelled }) => !cancelled)
    .toSorted((a, b) => a.original - b.original).at(-1);
  if (last === undefined || seriesEnd === undefined || seriesEnd <= last.original) return found;
  return found.with(found.indexOf(last), { ...last, event: { ...last.event, seriesEnd } });
}

/** Some programs copy the series' rule into each changed date, and then nothing is left out. */
const repetitionOf = ({ rules, extra }: ParsedEvent): string =>
  JSON.stringify([rules.map(({ text, until }) => [text, until]), extra.map(instantOf)]);

const RULE_IGNORED = 'This event changes a date of a series, but also has a repetition of its own, '
  + 'which is left out';
const LATER_UNKNOWN = 'This event also changes all later dates of a series. They are left out, '
  + 'because the series is not in the file';

interface Change {
  /** The original start of the occurrence that the event replaces. */
  readonly original: number;
  readonly event: ParsedEvent;
}

/**
 * A change may apply to one date of a series and to all later ones (RANGE=THISANDFUTURE). Moves one
 * of these later dates by the same distance.
 */
function movedWith({ original, event }: Change, date: Occurrence, first: ParsedEvent): Span {
  const { wall, zone } = event.start;
  const moved = asIfUtc(wall) - asIfUtc(wallBy(first.start.zone, original));
  const to = { ...wallOfUtc(asIfUtc(date.wall) + moved), isDate: wall.isDate };
  return { start: zone(to), end: endOf(to, zone, event.length) };
}

/** The local time in a zone at an instant. */
function wallBy(zone: Zone, instant: number): Wall {
  let shown = instant;
  // The first step finds the offset of the zone. The second one corrects it if the clocks change
  // nearby.
  for (let step = 0; step < 2; step++) shown += instant - zone(wallOfUtc(shown));
  return wallOfUtc(shown);
}

const spanOf = ({ start: { wall, zone }, length }: ParsedEvent): Span =>
  ({ start: zone(wall), end: endOf(wall, zone, length) });

function isTooOld(event: ParsedEvent, problems: Problem[]): boolean {
  const isOld = instantOf(event.start) < 0;
  if (isOld)
    problems.push({ line: event.line, reason: 'This event is left out: it is from before 1970' });
  return isOld;
}

function datesOf(event: ParsedEvent, window: Window, problems: Problem[]): readonly Occurrence[] {
  const { start, length, ids, rules, line } = event;
  if (!isSeries(event))
    return isTooOld(event, problems) ? [] : [{ ...start, start: instantOf(start), length }];
  const isOwn = ids.length > 0 && rules.every(({ hasEnd }) => hasEnd);
  try {
    return occurrences(event, isOwn ? ALWAYS : window);
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    problems.push({ line: rules[0]?.line ?? line, reason: `This series is left out: ${why}` });
    return [];
  }
}

/** Keeps the latest events if there are too many: future events matter more than old ones. */
function latest(events: readonly CalendarEvent[], problems: Problem[]): readonly CalendarEvent[] {
  if (events.length <= EVENTS_MAX) return events;
  const kept = new Set(events.toSorted((a, b) => b.start - a.start).slice(0, EVENTS_MAX));
  problems.push({
    line: events.find((event) => !kept.has(event))?.line ?? 1,
    reason: `The file has more than ${EVENTS_MAX} events, so the oldest are left out`,
  });
  return events.filter((event) => kept.has(event));
}
