/**
 * Keeps the keyboard focus on a booking. When a booking changes, its card is replaced by a new one,
 * and the focus is lost with the old card. Without this file, keyboard users would start again at
 * the top of the page after every step. If the booking itself is gone, the board gets the focus,
 * from where the arrow keys lead to other bookings.
 */

/** The id of the booking to whose card the element belongs. */
export const bookingOf = (element: Element | null): string | undefined =>
  element?.closest('.ec-event, .month-line')?.querySelector<HTMLElement>('[data-booking-id]')?.dataset[
    'bookingId'
  ];

export const cardOf = (id: string): HTMLElement | null =>
  document.querySelector<HTMLElement>(`:is(.board, .month) [data-booking-id="${CSS.escape(id)}"]`);

const board = (): HTMLElement | null => document.querySelector<HTMLElement>('.board');

const isLost = (): boolean => {
  const { activeElement, body } = document;
  return activeElement === null || activeElement === body || activeElement === board();
};

/**
 * Focuses the board. It can have the focus only until the focus moves on. Otherwise every click on
 * the board would focus it.
 */
export function focusBoard(): void {
  const target = board();
  if (target === null) return;
  target.tabIndex = -1;
  target.addEventListener('blur', () => target.removeAttribute('tabindex'), { once: true });
  target.focus({ preventScroll: true });
}

/** Focuses the card of the booking, unless something else has the focus. */
export function focusBooking(id: string): void {
  if (!isLost()) return;
  const card = cardOf(id);
  if (card === null) focusBoard();
  else card.focus({ preventScroll: true });
}

/**
 * Remembers the focused element. The returned function focuses it again if nothing else has the
 * focus by then.
 */
export function rememberFocus(): () => void {
  const before = document.activeElement;
  const booking = bookingOf(before);
  return () =>
    void requestAnimationFrame(() => {
      if (!isLost()) return;
      if (before instanceof HTMLElement && before.isConnected) before.focus();
      else if (booking !== undefined) requestAnimationFrame(() => focusBooking(booking));
    });
}

/** It may take some frames until a card is drawn. After this many we give up waiting for it. */
const FRAMES_MAX = 120;
/** A card is in sight if this much of its height is. */
const SHOWN_PX = 60;

/**
 * Scrolls to the card of the booking as soon as it is drawn, focuses it and highlights it for a
 * while.
 */
export function goToBooking(id: string, frame = 0): void {
  requestAnimationFrame(() => {
    const card = cardOf(id);
    // A dialog that is still open would take the focus back.
    const isReady = card !== null && document.querySelector('dialog[open]') === null;
    if (!isReady) {
      if (frame < FRAMES_MAX) goToBooking(id, frame + 1);
      return;
    }
    card.scrollIntoView({ block: 'nearest', inline: 'nearest' });
    card.focus({ preventScroll: true });
    card.classList.add('is-found');
  });
}

/**
 * Scrolls to the card of the booking as soon as it is drawn at this place. The focus stays where it
 * is, and the board does not move under a user who is dragging.
 */
export function scrollToBooking(
  id: string, place: { readonly room: string; readonly start: number }, frame = 0,
): void {
  requestAnimationFrame(() => {
    const card = cardOf(id);
    const isThere = card?.dataset['room'] === place.room && card.dataset['start'] === `${place.start}`;
    if (!isThere) {
      if (frame < FRAMES_MAX) scrollToBooking(id, place, frame + 1);
      return;
    }
    if (document.querySelector('.board:active') !== null) return;
    const main = card.closest('.ec-main');
    if (main === null) return;
    // `scrollIntoView` would also scroll the page around a frame, such as that of the demo.
    const [box, all] = [card.getBoundingClientRect(), main.getBoundingClientRect()];
    const top = main.querySelector('.ec-header')?.getBoundingClientRect().bottom ?? all.top;
    const left = main.querySelector('.ec-sidebar')?.getBoundingClientRect().right ?? all.left;
    const isHidden = box.top < top || box.top + Math.min(box.height, SHOWN_PX) > all.bottom;
    main.scrollBy(
      Math.min(box.left - left, Math.max(box.right - all.right, 0)),
      isHidden ? box.top - top - (all.bottom - top) / 4 : 0,
    );
    card.classList.add('is-found');
  });
}

/**
 * Scrolls to the column of a day, because a week may be wider than the window. `date` is
 * YYYY-MM-DD.
 */
export function showColumn(date: string): void {
  const show = (): void =>
    document.querySelector(`.board .ec-col-head:has([datetime="${date}"])`)
      ?.scrollIntoView({ block: 'nearest', inline: 'nearest' });
  // The board applies a change one frame later.
  requestAnimationFrame(() => requestAnimationFrame(show));
}
