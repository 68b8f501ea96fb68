/**
 * The date field in the title of the board, with which the user goes to a day. The browser reports
 * a new date after each typed digit, so on the way to 2027 it reports the years 2 and 20. A typed
 * date therefore counts only when the user presses Enter or leaves the field. A date that is picked
 * with the mouse counts at once.
 */
import { useRef, useState, type KeyboardEvent } from 'react';
import { focusBoard } from './basics/focus.js';
import { useClock } from './basics/useClock.js';
import { isTouched } from './basics/useModal.js';

export interface GoToDayProps {
  readonly date: number;
  onDate(ms: number): void;
}

/** Moves the focus to the board, where the arrow keys work. */
function leave(field: HTMLInputElement): void {
  field.blur();
  focusBoard();
}

export function GoToDay({ date, onDate }: GoToDayProps) {
  const clock = useClock();
  const [typed, setTyped] = useState<string>();
  /** True from the first typed digit until the calendar has gone to the typed date. */
  const isTyping = useRef(false);
  const go = ({ value, validity }: HTMLInputElement): void => {
    const ms = validity.valid ? clock.dayOfInput(value) : undefined;
    if (ms !== undefined) onDate(ms);
  };
  const onKeyDown = ({ key, currentTarget }: KeyboardEvent<HTMLInputElement>): void => {
    isTyping.current = key !== 'Escape';
    if (key === 'Enter' || key === 'Escape') leave(currentTarget);
  };
  return (
    <input
      type="date"
      id="go-to-day"
      aria-label="Go to date"
      min="1970-01-01"
      max="9999-12-31"
      value={typed ?? clock.dateInput(date)}
      data-testid="go-to-date"
      onPointerDown={() => (isTyping.current = false)}
      onKeyDown={onKeyDown}
      onChange={({ currentTarget }) => {
        setTyped(currentTarget.value);
        if (isTyping.current) return;
        go(currentTarget);
        // Keep the focus in the field on a phone. Its date picker reports a date at each turn of
        // its wheels, and closes when the field loses the focus.
        if (!isTouched()) leave(currentTarget);
      }}
      onBlur={({ currentTarget }) => {
        if (typed !== undefined && isTyping.current) go(currentTarget);
        isTyping.current = false;
        setTyped(undefined);
      }}
    />
  );
}
