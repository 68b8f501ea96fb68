/** The message about what the user has just done, with a button to undo it. */
import { useEffect } from 'react';
import type { Word } from './useWord.js';

export interface WordBarProps {
  readonly word: Word | undefined;
  /** Keeps the message visible while the user reads it. */
  hold(isHeld: boolean): void;
  undo(): void;
  redo(): void;
}

export function WordBar({ word, hold, undo, redo }: WordBarProps) {
  return (
    <div
      className="word"
      data-shown={word !== undefined}
      onMouseEnter={() => hold(true)}
      onMouseLeave={() => hold(false)}
      onFocus={() => hold(true)}
      onBlur={() => hold(false)}
    >
      <p role="status" data-testid="word">
        {word?.text}
      </p>
      {word?.turn !== undefined && (
        <TurnButton turn={word.turn} text={word.text} hold={hold} undo={undo} redo={redo} />
      )}
      {word?.back !== undefined && (
        <button type="button" onClick={word.back} data-testid="reopen">
          Reopen
        </button>
      )}
    </div>
  );
}

interface TurnButtonProps extends Omit<WordBarProps, 'word'> {
  readonly turn: 'undo' | 'redo';
  readonly text: string;
}

/** A single button that undoes a step or does it again. It keeps the focus after each press. */
function TurnButton({ turn, text, hold, undo, redo }: TurnButtonProps) {
  // The message stays while the button has the focus. If the button disappears then, the browser
  // fires no blur event.
  useEffect(() => () => hold(false), [hold]);
  const label = turn === 'undo' ? 'Undo' : 'Redo';
  return (
    <button
      type="button"
      onClick={turn === 'undo' ? undo : redo}
      aria-keyshortcuts={turn === 'undo' ? 'Control+Z' : 'Control+Y'}
      aria-label={`${label}: ${text}`}
      data-testid={turn}
    >
      {label}
    </button>
  );
}
