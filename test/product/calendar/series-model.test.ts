/**
 * Two devices of Ann's move, cancel, extend, hand over and import a weekly series at random, both
 * online and offline. A model, which knows only weeks, says which dates must come out of it,
 * and how an export goes on. A second, smaller model does the same for a monthly series.
 *
 * Each step is planned on the model that its device sees. It returns a change, which runs on that
 * model at once, and on the server's model when the device has synced.
 */
import { expect, it } from 'vitest';
import type { Session } from '../../../packages/examples/calendar/src/session/session.js';
import { settle, useTeams } from '../../../packages/examples/calendar/src/testing/team.js';
import { runs, seeds } from '../../chance.js';
import { Random } from '../../shared/sim/world/random.js';
import {
  bookingsOf, bookMonthly, bookTuesdays, cancel, cancelLater, dateIn, extend, extendByRule, handOver, importFile, move, moveDate,
  startOf, startsElsewhere, textOf, TUESDAY, weeklyFile, type Place,
} from './series-steps.js';

interface WeeklyDate {
  readonly id: string;
  readonly week: number;
  place: Place;
  by: string;
  isCancelled?: boolean;
  /** Where the file had the date when the date last followed it. */
  inFile?: Place;
  /** Two devices that import the same file give a date the same id in the calendar. */
  readonly idInFile?: string;
}

interface Model {
  /** In the order of their weeks. */
  readonly dates: WeeklyDate[];
  /** The day of the week on which the series goes on. */
  day: number;
  /** The step that has last moved several dates together. */
  movedAt?: number;
}

type Change = (model: Model) => void;

interface Scene {
  readonly random: Random;
  readonly device: Session;
  /** A copy of the model as the device sees it. */
  readonly seen: Model;
  readonly ben: string;
  readonly hasGuests: boolean;
  /** Rises with each step. */
  readonly tick: number;
}

const FILE_WEEKS = 4;

const standing = ({ dates }: Model): WeeklyDate[] => dates.filter(({ isCancelled }) => !isCancelled);
const weeksOf = ({ dates }: Model): number => (dates.at(-1)?.week ?? -1) + 1;
const isSame = (a: Place, b: Place | undefined): boolean => a.day === b?.day && a.hour === b.hour;
const anyPlace = (random: Random): Place => ({ day: random.pick([1, 2, 3]), hour: random.pick([9, 11, 14]) });

/** The last date is the one that matters most to an extension. */
const anyDate = ({ random, seen }: Scene): WeeklyDate =>
  random.pick(standing(seen).slice(random.chance(0.4) ? -1 : 0));

const laterDates = ({ seen }: Scene, { week, by }: WeeklyDate): WeeklyDate[] =>
  standing(seen).filter((date) => date.week >= week && date.by === by);

/** A change is refused if its date isn't there, or if the people of its meeting have changed. */
function change(model: Model, { hasGuests }: Scene, seen: WeeklyDate, patch: Partial<WeeklyDate>): void {
  const date = standing(model).find(({ id }) => id === seen.id);
  if (date !== undefined && (!hasGuests || date.by === seen.by)) Object.assign(date, patch);
}

/** Does nothing if the moving dates are gone, or if `day` is set and the series has grown. */
function moveSeries(model: Model, { seen, tick }: Scene, moving: readonly WeeklyDate[], day: number | undefined): void {
  const isMoving = standing(model).some(({ id }) => moving.some((date) => date.id === id));
  if (!isMoving || (day !== undefined && model.dates.at(-1)?.id !== seen.dates.at(-1)?.id)) return;
  model.day = day ?? model.day;
  model.movedAt = tick;
}

/** A week gets its date only once. */
function add(model: Model, date: WeeklyDate): void {
  if (date.week < weeksOf(model)) return;
  model.dates.push({ ...date });
  model.day = date.place.day;
}

function moveOne(scene: Scene): Change | undefined {
  const date = anyDate(scene);
  const place = { ...anyPlace(scene.random), day: scene.random.pick([0, 1, 2, 3, 4]) };
  if (isSame(place, date.place)) return undefined;
  move(scene.device, date.week, place);
  return (model) => change(model, scene, date, { place });
}

function moveLater(scene: Scene): Change | undefined {
  const from = anyDate(scene);
  const to = anyPlace(scene.random);
  const days = to.day - from.place.day;
  const dates = laterDates(scene, from);
  const placeOf = ({ place }: WeeklyDate): Place =>
    ({ day: place.day + days, hour: to.hour === from.place.hour ? place.hour : to.hour });
  const newDays = [scene.seen.day + days, ...dates.map((date) => placeOf(date).day)];
  if (isSame(to, from.place) || newDays.some((day) => day < 0 || day > 6)) return undefined;
  move(scene.device, from.week, to, 'later');
  return (model) => {
    moveSeries(model, scene, dates, dates.at(-1) === standing(scene.seen).at(-1) ? scene.seen.day + days : undefined);
    for (const date of dates) change(model, scene, date, { place: placeOf(date) });
  };
}

function cancelOne(scene: Scene): Change {
  const date = anyDate(scene);
  cancel(scene.device, date.week);
  return (model) => change(model, scene, date, { isCancelled: true });
}

function cancelRest(scene: Scene): Change {
  const from = anyDate(scene);
  cancelLater(scene.device, dateIn(scene.device, from.week));
  const dates = laterDates(scene, from);
  return (model) => {
    // Dates without guests are one update, which is refused if one of them is gone.
    if (!scene.hasGuests && !dates.every(({ id }) => standing(model).some((date) => date.id === id))) return;
    for (const date of dates) change(model, scene, date, { isCancelled: true });
  };
}

function handOverLater(scene: Scene): Change {
  const from = anyDate(scene);
  const by = from.by === scene.ben ? scene.device.me : scene.ben;
  handOver(scene.device, from.week, by);
  return (model) => laterDates(scene, from).forEach((date) => change(model, scene, date, { by }));
}

function extendSeries(scene: Scene): Change | undefined {
  const { device, seen, random, hasGuests, tick } = scene;
  const { week, by, place: { hour } } = anyDate(scene);
  if (by !== device.me) return undefined;
  const count = random.pick([1, 2]);
  extend(device, dateIn(device, week), count);
  return (model) => {
    const idsOf = (each: Model): string[] => standing(each).map(({ id, idInFile = id }) => idInFile);
    if (model.movedAt !== seen.movedAt || !idsOf(model).includes(idsOf(seen).at(-1) ?? '')) return;
    // Dates without guests are one update, which is refused as a whole.
    if (!hasGuests && weeksOf(model) > weeksOf(seen)) return;
    for (let at = 0; at < count; at++)
      add(model, { id: `${tick} ${at}`, week: weeksOf(seen) + at, place: { day: seen.day, hour }, by });
  };
}

async function importSeries(scene: Scene): Promise<Change> {
  const { device, seen, random, tick } = scene;
  const inFile = anyPlace(random);
  await importFile(device, weeklyFile(FILE_WEEKS, inFile, tick));
  const moving = standing(seen).filter((date) =>
    date.inFile && date.by === device.me && !isSame(inFile, date.inFile) && !isSame(inFile, date.place));
  const last = seen.dates.at(-1);
  return (model) => {
    if (last?.inFile && (last.isCancelled || moving.includes(last))) moveSeries(model, scene, moving, inFile.day);
    else if (moving.length > 1) moveSeries(model, scene, moving, undefined);
    for (const date of moving) change(model, scene, date, { place: inFile, inFile });
    for (let week = weeksOf(seen); week < FILE_WEEKS; week++) {
      const idInFile = week === 0 ? 'first' : `${startOf(week, inFile)}`;
      add(model, { id: `${tick} ${week}`, idInFile, week, place: inFile, inFile, by: device.me });
    }
  };
}

const STEPS = [moveOne, moveLater, cancelOne, cancelRest, handOverLater, extendSeries, extendSeries, extendSeries];

const expectedOf = (model: Model): string[] =>
  standing(model).map(({ week, place, by }) => `${textOf({ start: startOf(week, place) })} ${by}`);

const shownBy = (device: Session): string[] => bookingsOf(device).map((date) => `${textOf(date)} ${date.by}`);

/** The export has the dates that stand, and goes on in the next week on the series' day. */
function expectExport(device: Session, model: Model, story: string): void {
  if (standing(model).length === 0) return;
  const texts = startsElsewhere(device, 1).map((start) => textOf({ start }));
  expect(texts.slice(0, -1), story).toEqual(bookingsOf(device).map(textOf));
  expect(texts.at(-1), story).toContain(textOf({ start: startOf(weeksOf(model), { day: model.day, hour: 0 }) }).slice(0, -1));
}

const newTeam = useTeams();

it.for(seeds(runs(30)))('a series has the dates that the model gives, with seed %i', async (seed) => {
  const random = new Random(seed);
  const { ann, ben, open } = await newTeam();
  const phone = await open('Ann');
  const cleo = await open('Cleo');
  const kind = random.pick(['imported', 'meeting', 'alone']);
  const hasGuests = kind === 'meeting';
  const onServer: Model = { dates: [], day: TUESDAY.day };
  if (kind !== 'imported') {
    bookTuesdays(ann, 3, hasGuests ? [cleo.me] : []);
    for (const week of [0, 1, 2]) add(onServer, { id: `${week}`, week, place: TUESDAY, by: ann.me });
  }
  await settle(ann, phone);
  const steps = kind === 'imported' ? [...STEPS, importSeries, importSeries] : STEPS;
  const story: string[] = [kind];

  async function work(device: Session): Promise<Change[]> {
    const onDevice = structuredClone(onServer);
    const changes: Change[] = [];
    for (let left = random.pick([1, 2, 3]); left > 0; left--) {
      if (standing(onDevice).length === 0 && kind !== 'imported') break;
      const step = standing(onDevice).length === 0 ? importSeries : random.pick(steps);
      const made = await step({ random, device, seen: structuredClone(onDevice), ben: ben.me, hasGuests, tick: story.length });
      if (made === undefined) continue;
      made(onDevice);
      changes.push(made);
      story.push(`${device === ann ? 'laptop' : 'phone'} ${step.name}: ${expectedOf(onDevice).join(', ')}`);
      expect(shownBy(device), story.join('\n')).toEqual(expectedOf(onDevice));
    }
    return changes;
  }

  for (let round = 0; round < 5; round++) {
    const devices = random.chance(0.5) ? [ann, phone] : [phone, ann];
    const isApart = random.chance(0.7);
    if (isApart) for (const { replica } of devices) replica.goOffline();
    const changes: Change[] = [];
    for (const device of isApart ? devices : devices.slice(0, 1)) changes.push(...await work(device));
    await settle(...devices);
    for (const made of changes) made(onServer);
    story.push('sync');
    for (const device of devices) expect(shownBy(device), story.join('\n')).toEqual(expectedOf(onServer));
    expectExport(ann, onServer, story.join('\n'));
  }
  const meetings = await cleo.own.read((tx) => tx.engagement.index('byStart').all());
  expect(meetings.map((meeting) => `${textOf(meeting)} ${meeting.by}`)).toEqual(hasGuests ? expectedOf(onServer) : []);
});

/** A day of each month: its number, or else its weekday and which one of those it is. */
interface MonthlyRule {
  readonly nth: number;
  readonly weekday?: number;
}

/** Month 0 is July 2031. */
function startIn(month: number, { nth, weekday }: MonthlyRule): number {
  const days = Array.from({ length: 28 }, (_, index) => Date.UTC(2031, 6 + month, index + 1, 9));
  return days.filter((day) => weekday === undefined || new Date(day).getUTCDay() === weekday)[nth - 1] ?? expect.unreachable();
}

it.for(seeds(runs(10)))('a monthly series follows the rule of its last move, with seed %i', async (seed) => {
  const random = new Random(seed);
  const { ann } = await newTeam();
  const every = random.pick(['month', 'nthWeekday'] as const);
  const anyRule = (): MonthlyRule =>
    (every === 'month' ? { nth: random.pick([1, 2, 15, 28]) } : { nth: random.pick([1, 2, 4]), weekday: random.pick([1, 2, 4, 5]) });
  let rule = anyRule();
  let months = 4;
  const starts = new Map([0, 1, 2, 3].map((month) => [month, startIn(month, rule)]));
  bookMonthly(ann, every, startIn(0, rule), months);

  for (let left = 10; left > 0 && starts.size > 0; left--) {
    const [month, start] = random.pick([...starts]);
    const date = bookingsOf(ann).find((each) => each.start === start) ?? expect.unreachable();
    const step = random.pick(['moveOne', 'moveLater', 'moveLater', 'cancel', 'extend']);
    const to = anyRule();
    if (step === 'cancel') {
      ann.cancel(date.id);
      starts.delete(month);
    } else if (step === 'extend') {
      extendByRule(ann, date, 1);
      starts.set(months, startIn(months++, rule));
    } else if (step === 'moveOne') {
      moveDate(ann, date, { start: startIn(month, to) }, 'one');
      starts.set(month, startIn(month, to));
    } else if (startIn(month, to) !== start) {
      moveDate(ann, date, { start: startIn(month, to) }, 'later');
      rule = to;
      for (const later of starts.keys()) if (later >= month) starts.set(later, startIn(later, rule));
    }
    expect(bookingsOf(ann).map((each) => each.start), step).toEqual([...starts.values()]);
    if (starts.size > 0) expect(startsElsewhere(ann, 1), step).toEqual([...starts.values(), startIn(months, rule)]);
  }
  await settle(ann);
  expect(bookingsOf(ann).map(({ start }) => start)).toEqual([...starts.values()]);
});
