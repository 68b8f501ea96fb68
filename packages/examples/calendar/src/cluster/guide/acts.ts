/**
 * The story of the cluster's demo. Each act yields a scene, and continues when the visitor presses
 * its button. The names, numbers and outcomes in the text are what the cluster has just reported.
 */
import { PEOPLE } from '../../sample/people.js';
import { formatMs, ledBy, movedSince, storedOn } from '../snapshot.js';
import type { ActName, Reading, Scene, Transaction } from '../snapshot.js';
import { until } from './cluster.js';
import type { Invitation, Meetings } from './meetings.js';
import type { Stage } from './stage.js';

export type Play = AsyncGenerator<Scene, Scene, void>;

async function* failover(stage: Stage): Play {
  const { cluster } = stage;
  const bookings = await stage.startBookings();
  const findLeader = (except?: string) => until('a leader', async () => {
    const leader = (await cluster.look()).ring[bookings.partition]?.leader;
    return leader !== except && leader;
  });
  yield {
    text: `Ann keeps booking rooms in a calendar that node ${await findLeader()} leads. Each booking `
      + 'goes into the Paxos log, and is committed once two of its three copies are on disk.',
    next: 'Kill the leader',
  };

  const victim = await findLeader();
  bookings.mark(`${victim} killed`);
  await cluster.servers.kill(victim);
  await bookings.flowing();
  yield {
    text: `Node ${victim} was killed without warning, and the others elected node `
      + `${await findLeader(victim)}. Ann never stopped, and her slowest booking took `
      + `${formatMs(bookings.longestMs)} to commit.`,
    next: `Restart node ${victim}`,
  };

  bookings.mark(`${victim} restarted`);
  await cluster.settle();
  const { made, stored } = await bookings.finish();
  return {
    text: `Node ${victim} has fetched the entries that it missed, and leads again. Ann made ${made} `
      + `bookings, and a new client finds ${stored === made ? 'all ' : ''}${stored} in the cluster.`,
  };
}

async function* shards(stage: Stage): Play {
  const { cluster } = stage;
  const { spare } = cluster.servers;
  const bookings = await stage.startBookings();
  if ((await cluster.look()).members.includes(spare)) {
    yield {
      text: `Node ${spare} still has its share from the last time you added it. Drain it first, `
        + 'and watch its partitions return to the other nodes.',
      next: `Drain node ${spare}`,
    };
    bookings.mark(`${spare} drained`);
    await cluster.order('drain', spare);
  }
  const { ring: ringBefore } = await cluster.settle(({ ring }) => storedOn(ring, spare) === 0);
  yield {
    text: `Each calendar’s name hashes to one of ${ringBefore.length} partitions on this ring, and `
      + 'the nodes lead equal shares of it. Add a fourth node while Ann keeps booking.',
    next: `Add node ${spare}`,
    ringBefore,
  };

  bookings.mark(`${spare} started`);
  cluster.servers.start(spare);
  await cluster.order('add', spare);
  const { ring } = await cluster.settle(({ members }) => members.includes(spare));
  const { made, stored } = await bookings.finish();
  const stayed = movedSince(ringBefore, ring).filter((hasMoved) => !hasMoved).length;
  return {
    text: `Node ${spare} now leads ${ledBy(ring, spare)} partitions, while ${stayed} have kept their `
      + `leader. The cluster stored ${stored === made ? 'all' : `${stored} of the`} ${made} `
      + 'bookings that Ann made in the meantime.',
    ringBefore,
  };
}

const KICK_OFF: Invitation = { title: 'Kick-off', by: 'ann', hour: 9 };
const COFFEE: Invitation = { title: 'Coffee', by: 'cleo', hour: 9 };
const RIVALS: readonly Invitation[] = [
  { title: 'Planning', by: 'ann', hour: 11, otherHours: [12] },
  { title: 'Review', by: 'cleo', hour: 11, otherHours: [12] },
];
const RACES_MAX = 5;

/** Completes the words "the meeting is in". */
function whereIs({ title }: Invitation, { calendars }: Reading): string {
  const names = calendars
    .filter(({ meetings }) => meetings.some((meeting) => meeting.title === title))
    .map(({ who }) => `${PEOPLE[who].name}’s`);
  if (names.length === 0) return 'nobody’s calendar';
  return `${names.join(' and ')} ${names.length === 1 ? 'calendar' : 'calendars'}`;
}

interface Race {
  readonly rivals: readonly Transaction[];
  /** Counts from 1. */
  readonly number: number;
}

/** The race is real, so one transaction may end before the other begins. Then it is held again. */
async function collide(meetings: Meetings): Promise<Race> {
  for (let number = 1; ; number++) {
    const rivals = await meetings.invite(...RIVALS);
    const haveCollided = rivals.some(({ attempts }) => attempts > 1);
    if (haveCollided || number === RACES_MAX) return { rivals, number };
    for (const rival of RIVALS) await meetings.cancel(rival);
  }
}

function describeRace({ rivals: [winner, loser], number }: Race): string {
  if (winner?.outcome !== 'applied' || loser?.outcome !== 'alternative') {
    throw new Error('The two meetings did not end up at different times.');
  }
  const fate = loser.attempts > 1
    ? 'collided with it on Ben’s shard, so it ran again' : 'arrived too late to collide';
  return `In race ${number}, “${winner.title}” was validated first and got 11:00. `
    + `“${loser.title}” ${fate}, found Ben busy, and took ${PEOPLE[loser.by].name}’s second choice.`;
}

async function* twoShards(stage: Stage): Play {
  const meetings = await stage.startMeetings();
  yield {
    text: `Node ${meetings.person('ann').leader} leads Ann’s calendar, and node `
      + `${meetings.person('ben').leader} leads Ben’s. These shards have separate logs, so a `
      + 'meeting between the two needs a two-phase commit.',
    next: 'Let Ann invite Ben at 9:00',
    reading: await meetings.read('now'), transactions: [],
  };

  let transactions = await meetings.invite(KICK_OFF);
  let reading = await meetings.read('now');
  yield {
    text: `The meeting is in ${whereIs(KICK_OFF, reading)}, with one timestamp on both shards. `
      + 'Cleo is still free at 9:00, and doesn’t know that Ben no longer is.',
    next: 'Let Cleo invite Ben at 9:00',
    reading, transactions,
  };

  transactions = [...transactions, ...await meetings.invite(COFFEE)];
  reading = await meetings.read('now');
  yield {
    text: `Ben is busy, so Cleo’s meeting is in ${whereIs(COFFEE, reading)}: it is all or nothing. `
      + 'Now Ann and Cleo both want Ben at 11:00, or else at 12:00. '
      + `The demo runs this race up to ${RACES_MAX} times, until the two collide.`,
    next: 'Send both at the same moment',
    reading, transactions,
  };

  const race = await collide(meetings);
  transactions = [...transactions, ...race.rivals];
  stage.past = { meetings, transactions };
  return { text: describeRace(race), reading: await meetings.read('now'), transactions };
}

/** Books the meetings for a visitor who has skipped the third act. */
async function makePast(stage: Stage) {
  const meetings = await stage.startMeetings();
  const transactions = [...await meetings.invite(KICK_OFF), ...await meetings.invite(...RIVALS)];
  return { meetings, transactions };
}

async function* time(stage: Stage): Play {
  const { meetings, transactions } = stage.past ?? await makePast(stage);
  // A replay makes a new past, because the servers may have forgotten this one by then.
  stage.past = undefined;
  const [first] = transactions;
  if (first === undefined) throw new Error('No meeting has been booked.');
  yield {
    text: 'Every commit has a timestamp, and the nodes keep the old versions of rows. '
      + 'That lets you read all three shards as they were at any one moment.',
    next: `Read just before “${first.title}”`,
    reading: await meetings.read('now'), transactions,
  };

  let reading = await meetings.read(first.timestamp - 1);
  yield {
    text: `One millisecond before its timestamp, “${first.title}” is in `
      + `${whereIs(KICK_OFF, reading)}. Three different nodes have just answered this read.`,
    next: 'Read one millisecond later',
    reading, transactions,
  };

  reading = await meetings.read(first.timestamp);
  yield {
    text: `Now it is in ${whereIs(KICK_OFF, reading)}. Whichever moment you choose, you never see `
      + 'half of a meeting, even though no node knows the exact time.',
    next: 'How uncertain are the clocks?',
    reading, transactions,
  };

  return {
    text: 'As in Google’s TrueTime, each node knows the time only as an interval. It confirms a '
      + 'commit once its timestamp has certainly passed, so any later commit gets a later one.',
    reading: await meetings.read('now'), transactions, showsClocks: true,
  };
}

export const PLAYS: Record<ActName, (stage: Stage) => Play> = {
  Failover: failover, Shards: shards, Meetings: twoShards, Time: time,
};
