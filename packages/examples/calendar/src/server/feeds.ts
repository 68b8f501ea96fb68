/**
 * Writes the feeds to which a phone's calendar subscribes. Such a calendar can't sign in, so the
 * address itself is the secret. Each request checks that the address and its owner are still valid.
 */
import type { ReadTx } from '@oxbow/sdk';
import type { calendar } from '../app.js';
import { calendarOf } from '../calendar-of.js';
import { writeCalendar } from '../ics/write.js';
import { lastChangeOf, type Exported } from '../ics/written-event.js';
import { namerOf } from '../namesakes.js';
import { sequenceOf } from '../revisions.js';
import { isMember, TEAM } from '../rights.js';
import { bookable, takesPart, type Feed } from '../shapes.js';
import type { Backend } from './members.js';
import { mayEnter, type Settings } from './settings.js';

type Rows = ReadTx<typeof calendar>;

const PAST_MS = 90 * 86_400_000;
const REFRESH_MINUTES = 15;
const REMINDER_MINUTES = 10;

/**
 * Each date of a series is an event of its own, whose UID is the id of its booking. As part of a
 * recurring event, a date would get another identity whenever the series changes its rule.
 */
function eventsOf(tx: Rows, owner: string, { room }: Feed, now: number): Exported[] {
  const nameOf = namerOf(tx);
  return tx.booking.index('byStart').from([now - PAST_MS]).all()
    .filter((booking) => (room === undefined ? takesPart(booking, owner) : booking.room === room))
    .map(({ seriesId: _, ...booking }) => ({
      ...booking,
      ...bookable(booking),
      location: tx.room.get(booking.room)?.name ?? '',
      by: nameOf(booking.by),
      sequence: sequenceOf(tx, booking),
      changedAt: Math.max(lastChangeOf(booking), tx.roomRevision.get(booking.room)?.changedAt ?? 0),
      ...(room === undefined && { reminderMinutes: REMINDER_MINUTES }),
    }));
}

/** Returns undefined if there is no such feed, or if it has ended. */
export async function feedText(
  backend: Backend, settings: Settings, owner: string, secret: string,
): Promise<string | undefined> {
  const team = await backend.open(TEAM);
  const isWelcome = await team.read((tx) => {
    const { email = '', organisation } = tx.member.get(owner) ?? {};
    return isMember(tx, owner) && mayEnter(settings, email, organisation);
  });
  if (!isWelcome) return undefined;
  const own = calendarOf(owner);
  const feed = await backend.read([own], (spaces) => spaces.in(own).feed.get(secret));
  if (feed === undefined) return undefined;

  const now = Date.now();
  const events = team.query((tx) => eventsOf(tx, owner, feed, now));
  const what = team.query((tx) =>
    (feed.room === undefined ? 'My meetings' : tx.room.get(feed.room)?.name ?? 'Removed room'));
  const name = `${what} (${settings.name})`;
  return writeCalendar({ name, writtenAt: now, refreshMinutes: REFRESH_MINUTES }, events);
}
