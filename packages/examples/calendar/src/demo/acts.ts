/**
 * The acts of the demo. Each is a generator: it does a step on the real devices, yields what the
 * visitor reads, and goes on when the visitor presses the button. The visitor may change the
 * calendars between two steps, so every text about a result is made from the real outcome.
 */
import type { FinalOutcome } from '@oxbow/sdk';
import { quoted } from '../quote.js';
import { PEOPLE } from '../sample/people.js';
import { slotOn } from '../sample/week.js';
import type { Busy } from '../shapes.js';
import { partThatDecided, type Part } from './book-source.js';
import type { Booked, Device } from './device/device.js';
import { SHOWN, type Shown, type Stage } from './stage.js';

export interface Decision {
  readonly who: Shown;
  readonly part: Part;
}

export interface Scene {
  readonly text: string;
  /** The label of the button that leads on. The last scene of an act has none. */
  readonly next?: string;
  /** True if the visitor has done by hand what the button does. The act then goes on by itself. */
  readonly isDone?: () => boolean;
  /** The parts of `book` that have decided. The one that settled the clash is the last. */
  readonly decisions?: readonly Decision[];
  /** The bookings for which the page shows what each device has. */
  readonly followed?: readonly Booked[];
}

export interface Act {
  /** A word or two for the list of acts. */
  readonly name: string;
  readonly title: string;
  /** One sentence for the list of acts on the opening page. */
  readonly summary: string;
  /** What stands below the text: a rule of the app, or a table of what the devices have. */
  readonly exhibit: 'book' | 'agenda' | 'meetings' | 'bookings';
  play(stage: Stage): AsyncGenerator<Scene, Scene>;
}

const has = ({ bookings }: Device, { id }: Booked): boolean => bookings.some((b) => b.id === id);

/** Waits until the server has decided, and both devices show the result. */
async function decided(stage: Stage, booked: Booked): Promise<FinalOutcome> {
  const outcome = await stage.inTime(booked.outcome);
  await stage.until(() => stage.areBoth(({ isInSync }) => isInSync) && isAgreed(stage, booked));
  return outcome;
}

function isAgreed(stage: Stage, { id }: Booked): boolean {
  const [ann, ben] = SHOWN.map((who) => stage.device(who).bookings.find((b) => b.id === id));
  return ann?.roomName === ben?.roomName && ann?.isFinal !== false && ben?.isFinal !== false;
}

function fateOf(stage: Stage, who: Shown, booked: Booked, { kind }: FinalOutcome): string {
  const name = PEOPLE[who].name;
  const room = stage.device(who).bookings.find(({ id }) => id === booked.id)?.roomName;
  if (kind === 'rejected') return `No room was free, so ${name}’s booking was refused.`;
  if (room === undefined) return `${name}’s booking has since been cancelled.`;
  return kind === 'applied'
    ? `${name} keeps ${room}.`
    : `${name}’s booking has moved to ${room}, which was free, and ${name} has been notified.`;
}

async function* clash(stage: Stage): AsyncGenerator<Scene, Scene> {
  yield {
    text: 'Each device has its own copy of the calendar, so it works without a connection. '
      + 'Ann and Ben are about to lose theirs.',
    next: 'Take both offline',
    isDone: () => stage.areBoth(({ isOffline }) => isOffline),
  };
  await stage.goOffline(...SHOWN);
  yield {
    text: 'Both are offline. Both need a room at ten, and neither can see what the other does.',
    next: 'Both book Harbour at ten',
  };
  await stage.goOffline(...SHOWN);
  stage.showDay();
  const slot = slotOn(stage.on, 'harbour', 10);
  const booked = {
    ann: stage.device('ann').book({ title: 'Planning', ...slot }),
    ben: stage.device('ben').book({ title: 'Interview', ...slot }),
  };
  yield {
    text: 'They each see their own booking right away. It is striped because it is tentative: '
      + 'saved on the device, and waiting for the server. Only one of them can have the room.',
    next: 'Bring both online',
    isDone: () => stage.areBoth(({ hasServer }) => hasServer),
  };
  // One after the other, so that the story is the same each time.
  for (const who of SHOWN) await stage.goOnline(who);
  const fates = await Promise.all(SHOWN.map(async (who) => {
    const outcome = await decided(stage, booked[who]);
    return { who, part: partThatDecided(outcome), text: fateOf(stage, who, booked[who], outcome) };
  }));
  fates.sort((a, b) => Number(b.part === 'check') - Number(a.part === 'check'));
  return {
    text: `The server ran the app’s rule for both. ${fates.map(({ text }) => text).join(' ')}`,
    decisions: fates,
  };
}

function busyIn(detail: unknown): string {
  // reason: `book` gives this detail with the code `people-busy`.
  const { people = [] } = (detail ?? {}) as Partial<Busy>;
  const busy = SHOWN.filter((who) => people.some((user) => user.startsWith(who)));
  const [first, second] = busy;
  if (first === undefined) return 'One of them was busy';
  return second === undefined ? `${PEOPLE[first].name} was busy` : 'Both were busy';
}

function meetingText({ title }: Booked, outcome: FinalOutcome): string {
  if (outcome.kind !== 'rejected')
    return `${quoted(title)} was added to both calendars in a single transaction.`;
  const why = outcome.code === 'people-busy' ? busyIn(outcome.detail) : 'No room was free';
  return `${why}, so ${quoted(title)} is in neither calendar, and Ann is told why.`;
}

async function* invitation(stage: Stage): AsyncGenerator<Scene, Scene> {
  yield {
    text: 'Ann and Ben each have a personal calendar, which is a space of its own. '
      + 'A meeting has to appear in both or in neither.',
    next: 'Ann invites Ben',
  };
  await stage.goOnline(...SHOWN);
  stage.showDay();
  const review = stage.device('ann')
    .book({ title: 'Review', guest: 'ben', ...slotOn(stage.on, 'orchard', 10) });
  yield {
    text: `${meetingText(review, await decided(stage, review))} `
      + 'But what if Ben is busy and Ann has no way of knowing?',
    next: 'Ann invites him again, offline',
    followed: [review],
  };
  await stage.goOnline('ben');
  await stage.goOffline('ann');
  stage.showDay();
  const budget = stage.device('ann')
    .book({ title: 'Budget', guest: 'ben', ...slotOn(stage.on, 'harbour', 11.5) });
  const coaching = stage.device('ben')
    .book({ title: 'Coaching', guest: 'cleo', ...slotOn(stage.on, 'kiln', 11.5) });
  await stage.inTime(coaching.outcome);
  const followed = [review, budget];
  yield {
    text: 'Ann’s invitation to “Budget” is waiting on her device. '
      + 'Meanwhile, Ben has booked “Coaching” with Cleo for the same time.',
    next: 'Bring Ann online',
    isDone: () => stage.device('ann').hasServer,
    followed,
  };
  await stage.goOnline(...SHOWN);
  const text = meetingText(budget, await decided(stage, budget));
  return { text: `${text} A meeting is never left half booked.`, followed };
}

const AGENDA = ['Launch: we aim for March.', 'Testing: Ben has the plan.', 'Budget: on track.'];
const ADDED = { ann: ' Nothing to decide.', ben: ' We need two more testers.' };

function agendaText(stage: Stage): string {
  const { lines, isTold } = stage.device('ben').agenda;
  if (!lines.join().includes(ADDED.ben.trim())) return 'Both have the same agenda again.';
  return isTold
    ? 'Both have the same agenda again. The paragraph is gone, but Ben’s new words are not. '
      + 'He is told that Ann deleted the passage around them, so nothing is silently lost.'
    : 'Both have the same agenda again. Ben’s words arrived first, and Ann deleted only what '
      + 'she had seen, so his words stay.';
}

async function* agenda(stage: Stage): AsyncGenerator<Scene, Scene> {
  const isAgreedOn = (): boolean => stage.areBoth(({ isInSync, agenda: { lines } }) =>
    isInSync && lines.join() === stage.device('ann').agenda.lines.join());
  const meeting = stage.device('ann')
    .book({ title: 'Launch', guest: 'ben', ...slotOn(stage.on, 'orchard', 10) });
  const outcome = await decided(stage, meeting);
  if (outcome.kind === 'rejected')
    return { text: `${meetingText(meeting, outcome)} Clear the hour from ten to eleven, then replay this act.` };
  const { id } = meeting;
  await stage.until(() => stage.device('ben').meetings.some((meeting) => meeting.id === id));
  stage.device('ben').dismissNotices();
  for (const who of SHOWN) stage.device(who).showAgenda(id);
  await stage.device('ann').write(id, (typist) => typist.begin(AGENDA));
  await stage.until(() => isAgreedOn() && stage.device('ben').agenda.lines.length > 1);
  yield {
    text: 'Every meeting has an agenda that its attendees write together. '
      + 'Type on one side, and the other side shows the words and the cursor.',
    next: 'Both type, offline',
  };
  await stage.goOffline(...SHOWN);
  for (const who of SHOWN) stage.device(who).showAgenda(id);
  await Promise.all([
    stage.device('ann').write(id, (typist) => typist.append('Budget', ADDED.ann)),
    stage.device('ben').write(id, (typist) => typist.append('Testing', ADDED.ben)),
  ]);
  yield {
    text: 'Both are offline, and each has added a sentence. '
      + 'Ann cannot see that Ben is writing about the tests.',
    next: 'Ann deletes Ben’s paragraph',
  };
  await stage.device('ann').write(id, (typist) => typist.deleteLine('Testing'));
  yield {
    text: 'On Ann’s device, the paragraph about the tests is gone. '
      + 'What will happen to the sentence that Ben added to it?',
    next: 'Bring both online',
    isDone: () => stage.areBoth(({ hasServer }) => hasServer),
  };
  for (const who of SHOWN) await stage.goOnline(who);
  await stage.until(isAgreedOn);
  return { text: agendaText(stage) };
}

/** Resolves with the reason if the two devices cannot be connected directly. */
async function connectPeers(stage: Stage): Promise<string | undefined> {
  const reasons = await Promise.all(SHOWN.map((who) => stage.device(who).preparePeers()));
  const reason = reasons.find((each) => each !== undefined);
  if (reason !== undefined) return reason;
  if (await stage.becomes(() => stage.areBoth(({ hasPeer }) => hasPeer))) return undefined;
  return 'The devices did not reach each other. A firewall or a setting may block WebRTC.';
}

async function* outage(stage: Stage): AsyncGenerator<Scene, Scene> {
  const problem = await connectPeers(stage);
  yield {
    text: problem === undefined
      ? 'The two devices also have a direct connection, over WebRTC. '
        + 'They keep it ready in case the server goes down.'
      : `There is no direct connection here. ${problem} Each can still work alone.`,
    next: 'Switch the server off',
    isDone: () => !stage.get().isServerUp,
  };
  const cutOff = (): Promise<void> => {
    stage.setServer(false);
    return stage.until(() => stage.areBoth(({ hasServer }) => !hasServer));
  };
  await cutOff();
  yield {
    text: 'The server is switched off, so neither device can reach it.',
    next: 'Both book a room',
  };
  await cutOff();
  stage.showDay();
  const followed = [
    stage.device('ann').book({ title: 'Incident', ...slotOn(stage.on, 'harbour', 10) }),
    stage.device('ben').book({ title: 'Rollback', ...slotOn(stage.on, 'assembly', 10) }),
  ];
  const isShared = stage.areBoth(({ hasPeer }) => hasPeer) && await stage.becomes(() =>
    stage.areBoth((device) => followed.every((booked) => has(device, booked))));
  yield {
    text: isShared
      ? 'They see each other’s bookings, which went straight from device to device. '
        + 'Both are tentative, because only the server makes a booking final.'
      : 'The bookings did not pass from device to device, so each sees only their own. '
        + 'Both are saved and waiting for the server.',
    next: 'Switch the server on',
    isDone: () => stage.get().isServerUp,
    followed,
  };
  await stage.goOnline(...SHOWN);
  const outcomes = await Promise.all(followed.map((booked) => decided(stage, booked)));
  const result = outcomes.some(({ kind }) => kind === 'rejected')
    ? 'has processed both bookings' : 'has made both bookings final';
  return { text: `The server is back and ${result}.`, followed };
}

export const ACTS: readonly Act[] = [
  {
    name: 'Offline', title: 'Both book the same room', exhibit: 'book', play: clash,
    summary: 'They are offline, so the app’s rule settles it later.',
  },
  {
    name: 'Invitation', title: 'One invites the other', exhibit: 'meetings', play: invitation,
    summary: 'The meeting ends up in both calendars or in neither.',
  },
  {
    name: 'Agenda', title: 'Both edit the same text', exhibit: 'agenda', play: agenda,
    summary: 'One deletes the paragraph that the other is typing in.',
  },
  {
    name: 'No server', title: 'The server is down', exhibit: 'bookings', play: outage,
    summary: 'They still see each other’s bookings.',
  },
];
