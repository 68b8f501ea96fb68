/**
 * Lets the user drag a booking to another day of the month view. A mouse starts dragging at once, a
 * finger after resting for a moment, as in the day and week view. The drag ends without a change if
 * the user presses Escape, or if the browser takes the movement for a gesture of its own, such as
 * scrolling.
 */
import { useState, type PointerEvent as Pressed } from 'react';
import { bookingOf } from '../basics/focus.js';
import { ignoreClick } from './useInterruption.js';

/** A drag that has begun. Days are written as YYYY-MM-DD. */
export interface Dragged {
  readonly id: string;
  /**
   * The day on which the user has taken hold of the booking. A booking that goes past midnight is
   * on two days.
   */
  readonly from: string;
  readonly to: string;
}

const DISTANCE_PX = 5;
const REST_MS = 350;

const dayOf = (element: Element | null): string | undefined =>
  element?.closest('.month-day')?.querySelector<HTMLElement>('[data-date]')?.dataset['date'];

interface Ends {
  onMove(to: string | undefined): void;
  /** `isDropped` is false if the drag was cancelled. */
  onEnd(isDropped: boolean): void;
}

/**
 * Follows the pointer from the moment when it is pressed, and reports the day under it once the
 * drag has begun.
 */
function follow({ nativeEvent: down }: Pressed, { onMove, onEnd }: Ends): void {
  const isMouse = down.pointerType === 'mouse';
  const listening = new AbortController();
  let isDragging = false;
  const drag = ({ clientX, clientY }: PointerEvent): void => {
    isDragging = true;
    onMove(dayOf(document.elementFromPoint(clientX, clientY)));
  };
  const resting = isMouse ? undefined : setTimeout(() => drag(down), REST_MS);
  const end = (isDropped: boolean): void => {
    clearTimeout(resting);
    listening.abort();
    if (!isDragging) return;
    ignoreClick();
    onEnd(isDropped);
  };
  const options = { signal: listening.signal, capture: true, passive: false };
  const isOurs = ({ pointerId }: PointerEvent): boolean => pointerId === down.pointerId;
  addEventListener('pointermove', (event) => {
    if (!isOurs(event)) return;
    const distance = Math.hypot(event.clientX - down.clientX, event.clientY - down.clientY);
    if (isDragging || (isMouse && distance >= DISTANCE_PX)) drag(event);
  }, options);
  addEventListener('pointerup', (event) => isOurs(event) && end(true), options);
  addEventListener('pointercancel', (event) => isOurs(event) && end(false), options);
  addEventListener('keydown', ({ key }) => key === 'Escape' && end(false), options);
  // During a drag, the page must not scroll under the finger or open a menu.
  for (const gesture of ['touchmove', 'contextmenu'])
    addEventListener(gesture, (event) => isDragging && event.preventDefault(), options);
}

/** `day` is the chosen day, whose bookings are listed below the month in a narrow window. */
export function useDayDrag(day: string, onDrop: (dragged: Dragged) => void) {
  const [dragged, setDragged] = useState<Dragged>();
  const onPointerDown = (event: Pressed): void => {
    const target = event.target instanceof Element ? event.target : null;
    const id = bookingOf(target);
    if (id === undefined || !event.isPrimary || event.button !== 0) return;
    const from = dayOf(target) ?? day;
    let latest = { id, from, to: from };
    follow(event, {
      onMove: (to = latest.to) => setDragged((latest = { id, from, to })),
      onEnd: (isDropped) => {
        setDragged(undefined);
        if (isDropped && latest.to !== from) onDrop(latest);
      },
    });
  };
  return { dragged, onPointerDown };
}
