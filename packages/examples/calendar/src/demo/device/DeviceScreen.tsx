/** The calendar of one device. It tells the demo around the frame what the replica has. */
import { useConflicts, useLive } from '@oxbow/sdk/react';
import { useEffect, useState } from 'react';
import { NO_UPDATE } from '../../installed/update.js';
import { newId } from '../../new-id.js';
import { PEOPLE, WEEK_PREFIX } from '../../sample/people.js';
import { mishapsOf } from '../../session/passages.js';
import { withPeople, type Team } from '../../session/reading.js';
import type { Session } from '../../session/session.js';
import { withAnyRoom } from '../../slots.js';
import type { ShownZone } from '../../stores/shown-zone.js';
import type { Clock } from '../../time/clock.js';
import { CalendarScreen } from '../../view/CalendarScreen.js';
import { useAgenda, useNearby, usePeople, useSync } from '../../view/status/hooks.js';
import { ClockContext } from '../../view/basics/useClock.js';
import type { Place } from '../../view/basics/usePlace.js';
import { useStore } from '../../view/basics/useStore.js';
import type { Cable } from './cable.js';
import {
  ACT_PREFIX, DEVICE_EVENT, userOf, type Booked, type Device, type Seen, type Wanted,
} from './device.js';

export interface DeviceScreenProps {
  readonly session: Session;
  readonly zone: ShownZone;
  readonly cable: Cable;
  readonly visit: string;
  /** The day on which the acts take place. */
  readonly day: number;
}

const NO_PEERS =
  'This browser connects devices only on pages served over HTTPS or from localhost.';
/** The working day begins at the top of the board. */
const TOP_HOUR = 8.5;
const TOP_TIME = '08:30';
/** A low frame has room only for the hours of the acts. device.css has the same height. */
const LOW = { query: '(max-height: 399px)', topHour: 9.4 };
const SETTLING_FRAMES = 20;

const isOfAct = ({ id }: { readonly id: string }): boolean => id.startsWith(ACT_PREFIX);
const isOfWeek = ({ id }: { readonly id: string }): boolean => id.startsWith(WEEK_PREFIX);

function book({ session, zone, visit }: DeviceScreenProps, wanted: Wanted): Booked {
  const { title, guest, ...slot } = wanted;
  const { me, team } = session;
  const id = `${ACT_PREFIX}${newId()}`;
  const bookings = session.bookingsBetween(slot.start, slot.end);
  const receipt = team.mutate.book({
    id, title, by: me, notes: '', zone: zone.get().zone, ...slot,
    orElse: withAnyRoom(slot, [], { rooms: session.rooms(), bookings }),
    ...(guest && { people: [me, userOf(visit, guest)] }),
  });
  return { id, title, outcome: receipt.until('decided') };
}

function tidy({ team, me }: Session): void {
  const own = team.query((tx) => tx.booking.index('byPerson').get(me).all());
  for (const { id } of own.filter(isOfAct)) team.mutate.cancel(withPeople(team, { id }));
}

type Read = Parameters<Parameters<Team['query']>[0]>[0];

const bookingsIn = (tx: Read) => tx.booking.all().filter(isOfAct)
  .map(({ id, room }) => ({ id, roomName: tx.room.get(room)?.name ?? '' }));
const meetingsIn = (tx: Read) => tx.engagement.all().filter(isOfAct)
  .map(({ id, place }) => ({ id, roomName: place }));

function useSeen(space: Team, read: typeof bookingsIn): readonly Seen[] {
  const committed = useLive(space, read, [], { view: 'committed' });
  return useLive(space, read, [])
    .map((row) => ({ ...row, isFinal: committed.some(({ id }) => id === row.id) }));
}

/** Scrolls the board to the morning, and in the week view to Monday. */
function showMorning({ view }: Place, clock: Clock): void {
  const board = document.querySelector('.board .ec-main');
  const [body, head] = ['.ec-body', '.ec-col-head'].map((part) => board?.querySelector(part));
  if (!board || !body || !head) return;
  const daysBeforeMonday = view === 'week' ? (8 - clock.firstWeekday) % 7 : 0;
  const hour = matchMedia(LOW.query).matches ? LOW.topHour : TOP_HOUR;
  board.scrollTo(daysBeforeMonday * head.clientWidth, body.clientHeight * hour / 24);
}

function Screen(props: DeviceScreenProps & { readonly clock: Clock }) {
  const { session, zone, cable, day, clock } = props;
  const [place, show] = useState<Place>({ view: 'week', date: day });
  const [agenda, setAgenda] = useState<{ readonly bookingId?: string | undefined }>({});
  const mishaps = mishapsOf(useConflicts(session.team));
  const { byChoice, link, upToDate, waiting } = useSync(session);
  const hasServer = link === 'online' && !byChoice;
  const isFilled = useLive(session.team, (tx) => tx.booking.all().some(isOfWeek), []);
  // Without this, a new visit would begin with "No rooms yet". If the server is down, the calendar
  // must appear and say so.
  const [isLoading, setLoading] = useState(true);
  const hasEverybody = usePeople(session).length >= Object.keys(PEOPLE).length;
  if (isLoading && (hasEverybody || link === 'offline')) setLoading(false);
  const device: Device = {
    isLoading,
    hasSample: hasEverybody,
    isOffline: byChoice,
    hasServer,
    isInSync: hasServer && upToDate && waiting.length === 0,
    hasPeer: useNearby(session).length > 0,
    bookings: useSeen(session.team, bookingsIn),
    meetings: useSeen(session.own, meetingsIn),
    agenda: {
      lines: useAgenda(session, agenda.bookingId).split('\n'),
      isTold: mishaps.some(({ kind, agendaId }) => kind === 'displaced' && agendaId === agenda.bookingId),
    },
    show,
    showAgenda: (bookingId) => setAgenda({ bookingId }),
    write: async (bookingId, act) => (await import('./typist.js')).typeIn(session, bookingId, act),
    setOffline: (isOffline) => (isOffline ? session.goOffline() : session.goOnline()),
    setServer: (isUp) => cable.setCut(!isUp),
    preparePeers: async () => (session.nearby ? session.nearby.turnOn() : NO_PEERS),
    book: (wanted) => book(props, wanted),
    tidy: () => {
      setAgenda({});
      tidy(session);
    },
    dismissNotices: session.dismissAll,
  };
  useEffect(() => {
    frameElement?.dispatchEvent(new CustomEvent(DEVICE_EVENT, { detail: device }));
  });
  useEffect(() => {
    // The board draws a view, and scrolls by itself, over several frames. So scroll in each.
    let left = SETTLING_FRAMES;
    let frame = requestAnimationFrame(function scroll() {
      showMorning(place, clock);
      left -= 1;
      if (left > 0) frame = requestAnimationFrame(scroll);
    });
    return () => cancelAnimationFrame(frame);
  }, [place, isFilled, isLoading]);
  if (isLoading) return null;
  const stay = (): void => undefined;
  return (
    <CalendarScreen
      {...{ session, zone, place, agenda }}
      heading="Rooms"
      topTime={TOP_TIME}
      update={NO_UPDATE}
      onLeave={stay}
      onRename={stay}
    />
  );
}

export function DeviceScreen(props: DeviceScreenProps) {
  const clock = useStore(props.zone);
  return <ClockContext value={clock}><Screen {...props} clock={clock} /></ClockContext>;
}
