/** Asks before cancelling a series or somebody else's booking. */
import { useClock } from '../basics/useClock.js';
import type { Cancelling } from './cancelling.js';

export interface CancelQuestionProps {
  readonly cancelling: Cancelling;
  readonly now: number;
  onKeep(): void;
}

/**
 * The button that cancels nothing has the focus. So a double click or a key that is held down does
 * no harm.
 */
export function CancelQuestion({ cancelling, now, onKeep }: CancelQuestionProps) {
  const { owner, following, remaining, cancel, cancelFollowing } = cancelling;
  const clock = useClock();
  const last = remaining.at(-1);
  const isSeries = following.length > 1;
  const others = remaining.length - 1;
  const one = owner === undefined ? 'Cancel only this one' : `Cancel ${owner}’s booking`;
  return (
    <footer className="dialog-foot" role="group" aria-labelledby="cancel-question">
      <p id="cancel-question" className="problem">
        {isSeries && last !== undefined
          && `This booking repeats (${others} more until ${clock.dayText(last.start, now)}). `}
        {isSeries && remaining.length > following.length
          && 'The dates that have another organiser will stay. '}
        {owner !== undefined
          && `${owner} made this booking and will be notified if you cancel it.`}
      </p>
      <span className="grow" />
      <button type="button" autoFocus data-first onClick={onKeep}>
        Keep it
      </button>
      <button type="button" className="danger" onClick={cancel} data-testid="confirm-cancel">
        {one}
      </button>
      {isSeries && (
        <button
          type="button"
          className="danger"
          onClick={cancelFollowing}
          data-testid="cancel-following"
        >
          Cancel this and later dates ({following.length})
        </button>
      )}
    </footer>
  );
}
