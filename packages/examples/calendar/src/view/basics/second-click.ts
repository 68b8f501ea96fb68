/**
 * Ignores the second click of a double click if the first one has opened or closed a dialog. A user
 * who double-clicks "Book" wants to book once. The second click would hit what was behind the
 * dialog: the board, which would open an empty form, or another button. In the same way, a double
 * click on a booking must not press a button in the form that has just opened. On a phone, even a
 * single tap can do that, because its click comes after the form has opened.
 */

/**
 * The longest time from the first press of a double click to its last event. Most people need half
 * of it.
 */
const TWICE_MS = 700;
const NEAR_PX = 16;

type Press = Pick<MouseEvent, 'timeStamp' | 'clientX' | 'clientY'>;

/** True if this press is the second one of a double click or double tap that began with `first`. */
export const isSecond = (first: Press, { timeStamp, clientX, clientY }: Press): boolean =>
  timeStamp - first.timeStamp < TWICE_MS &&
  Math.hypot(clientX - first.clientX, clientY - first.clientY) < NEAR_PX;

const PARTS = ['pointerdown', 'mousedown', 'click'] as const;

let latest: Press | undefined;

/** Remembers the last press for `ignoreSecond`. The page calls this once at the start. */
export function watchPresses(): void {
  addEventListener('pointerdown', (event) => (latest = event), { capture: true });
  // A click after a key press never belongs to a double click.
  addEventListener('keydown', () => (latest = undefined), { capture: true });
}

/**
 * Call this when a dialog has opened or closed. If a press has caused that, ignores the second one
 * of a double click. Stops when the user does anything else.
 */
export function ignoreSecond(): void {
  const first = latest;
  if (first === undefined) return;
  const ignore = (event: MouseEvent): void => {
    if (!isSecond(first, event)) return stop();
    event.stopPropagation();
    // Keep the focus where it is, by preventing `mousedown`. Let `pointerdown` pass: if it is
    // prevented, the browser sends no `mousedown`.
    if (event.type !== 'pointerdown') event.preventDefault();
  };
  const stop = (): void => {
    PARTS.forEach((part) => removeEventListener(part, ignore, { capture: true }));
    removeEventListener('keydown', stop, { capture: true });
  };
  PARTS.forEach((part) => addEventListener(part, ignore, { capture: true }));
  addEventListener('keydown', stop, { capture: true });
  setTimeout(stop, TWICE_MS);
}

/** For a button whose action changes, so that a double click doesn't take two steps of a demo. */
export const onSingleClick = (go: () => void) => (event: Pick<MouseEvent, 'detail'>): void => {
  if (event.detail <= 1) go();
};
