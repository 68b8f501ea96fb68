/**
 * Shows the pointers of other people on the day and week view, and the bookings that they drag.
 * Windows and views differ, so a pointer travels as a time and a room, and not in pixels.
 */
import { usePresence } from '@oxbow/sdk/react';
import { memo, useEffect, useMemo, useState, type RefObject } from 'react';
import { createPortal } from 'react-dom';
import type { Session } from '../../session/session.js';
import { TIME_MAX, type Booking, type Person, type Pointing, type Room } from '../../shapes.js';
import type { BoardTime } from '../../time/board-time.js';
import { HOUR_MS } from '../../time/clock.js';
import { roomColour } from '../basics/colour.js';
import { bookingOf } from '../basics/focus.js';
import { useBooking, usePeople } from '../status/hooks.js';

export interface PointersProps {
  readonly session: Session;
  readonly host: RefObject<HTMLElement | null>;
  readonly view: 'day' | 'week';
  readonly time: BoardTime;
  /** The visible rooms, in order. */
  readonly rooms: readonly Room[];
}

interface Column {
  readonly element: Element;
  /** YYYY-MM-DD. */
  readonly day: string;
  readonly room: string | undefined;
}

const MINUTE_MS = 60_000;
/** The board moves a booking in such steps. */
const STEP_MS = 15 * MINUTE_MS;

function columnsIn({ host, view, time, rooms }: PointersProps): readonly Column[] {
  const heads = host.current?.querySelectorAll('.ec-col-head [datetime]');
  return [...host.current?.querySelectorAll('.ec-body .ec-day') ?? []].map((element, index) =>
    (view === 'day'
      ? { element, day: time.date, room: rooms[index]?.id }
      : { element, day: heads?.[index]?.getAttribute('datetime') ?? time.date, room: undefined }));
}

const fieldsOf = (day: string): number => Date.parse(`${day}T00:00Z`);

function pointerOf(props: PointersProps, { clientX, clientY }: PointerEvent): Pointing['pointer'] {
  for (const { element, day, room } of columnsIn(props)) {
    const { left, top, width, height } = element.getBoundingClientRect();
    const [across, down] = [(clientX - left) / width, (clientY - top) / height];
    if (!(across >= 0 && across < 1 && down >= 0 && down < 1)) continue;
    const fields = fieldsOf(day) + Math.floor(down * props.time.hours * 60) * MINUTE_MS;
    const at = props.time.fromBoard(new Date(fields).toISOString());
    return isTime(at) ? { at, across: Math.round(across * 100) / 100, room } : undefined;
  }
  return undefined;
}

const isTime = (ms: number): boolean => ms >= 0 && ms <= TIME_MAX;

function useOwnPointer(props: PointersProps): void {
  const { session, host, view, time, rooms } = props;
  useEffect(() => {
    let held: { readonly booking: Booking; readonly at: number } | undefined;
    const onPointer = (event: PointerEvent): void => {
      const { target, type } = event;
      const isOnBoard = target instanceof Element && host.current?.contains(target) === true;
      const isLifted = type === 'pointerup' && event.pointerType === 'touch';
      const pointer = isOnBoard && !isLifted ? pointerOf(props, event) : undefined;
      if (type !== 'pointermove') held = undefined;
      if (type === 'pointerdown' && isOnBoard && target.closest('.ec-resizer') === null) {
        const { booking } = session.booking(bookingOf(target) ?? '') ?? {};
        held = booking && pointer && { booking, at: pointer.at };
      }
      // The board shows a preview only while it takes the movement for a drag.
      const isDragging = host.current?.querySelector('.ec-preview') instanceof Element;
      const dragged = pointer && held && isDragging ? {
        id: held.booking.id,
        start: held.booking.start + Math.round((pointer.at - held.at) / STEP_MS) * STEP_MS,
      } : undefined;
      const shown = dragged && isTime(dragged.start) ? { dragged } : {};
      session.pointing.set({ pointer: pointer && { ...pointer, ...shown } });
    };
    const hide = (): void => session.pointing.set({ pointer: undefined });
    const listening = new AbortController();
    const { signal } = listening;
    for (const type of ['pointerdown', 'pointermove', 'pointerup'] as const)
      addEventListener(type, onPointer, { signal, capture: true });
    addEventListener('pointercancel', hide, { signal });
    document.documentElement.addEventListener('pointerleave', hide, { signal });
    return () => {
      listening.abort();
      hide();
    };
  }, [session, view, time, rooms]);
}

interface PointerProps extends Pick<PointersProps, 'session' | 'time' | 'rooms'> {
  readonly person: Person;
  readonly pointer: NonNullable<Pointing['pointer']>;
  readonly columns: readonly Column[];
}

/** Many pointers may rest on the board, and only the one that moves should be drawn again. */
const Pointer = memo(function Pointer(props: PointerProps) {
  const { session, time, rooms, person, pointer, columns } = props;
  const { at, across, dragged } = pointer;
  const booking = useBooking(session, dragged?.id);
  const percent = (ms: number): string => `${100 * ms / (time.hours * HOUR_MS)}%`;
  const onBoard = (ms: number): string => time.toBoard({ start: ms, end: ms + MINUTE_MS })[0];
  // A pointer in a week has no room. A day view shows it across all rooms.
  const room = pointer.room ?? booking?.room ?? rooms[Math.floor(across * rooms.length)]?.id;
  const down = (day: string, ms: number): number => Date.parse(`${onBoard(ms)}Z`) - fieldsOf(day);
  const column = columns.find((one) => (one.room ?? room) === room
    && down(one.day, at) >= 0 && down(one.day, at) < time.hours * HOUR_MS);
  if (column === undefined) return null;
  const topOf = (ms: number): string => percent(Math.max(down(column.day, ms), 0));
  return createPortal(
    <div style={roomColour(person.colour)} aria-hidden="true">
      {dragged && booking && (
        <div
          className="pointer is-dragged"
          style={{ top: topOf(dragged.start), height: percent(booking.end - booking.start) }}
          data-testid="dragged"
          data-start={dragged.start}
        >
          {booking.title}
        </div>
      )}
      <div
        className={across > 0.5 ? 'pointer is-right' : 'pointer'}
        style={{ top: topOf(at), left: `${across * 100}%` }}
        data-testid="pointer"
      >
        <svg viewBox="0 0 14 16"><path d="M1 1l12 8-5.500 1.200L4.500 15z" /></svg>
        <span>{person.name}</span>
      </div>
    </div>,
    column.element,
  );
});

const areSame = (a: readonly Column[], b: readonly Column[]): boolean =>
  a.length === b.length && a.every(({ element, day, room }, index) =>
    element === b[index]?.element && day === b[index].day && room === b[index].room);

export function Pointers(props: PointersProps) {
  const { session, view, time, rooms } = props;
  useOwnPointer(props);
  const people = usePeople(session);
  const persons = useMemo(() => new Map(people.map((person) => [person.id, person])), [people]);
  const { others } = usePresence(session.team);
  const [columns, setColumns] = useState<readonly Column[]>([]);
  useEffect(() => {
    // The board draws its columns one frame later.
    const frame = requestAnimationFrame(() => {
      const drawn = columnsIn(props);
      if (!areSame(columns, drawn)) setColumns(drawn);
    });
    return () => cancelAnimationFrame(frame);
  }, [view, time, rooms, others, columns]);
  return others.map(({ id, user, value: { pointer } }) => {
    const person = user === null || user === session.me ? undefined : persons.get(user);
    if (pointer === undefined || person === undefined) return null;
    return <Pointer key={id} {...{ session, time, rooms, person, pointer, columns }} />;
  });
}
