/** Asks before cancelling a series or somebody else's booking. */
import type { Booking } from '../../shapes.js';
import { useClock } from '../basics/useClock.js';

export interface CancelQuestionProps {
  /** The name of the person who made the booking. Undefined if it is the user's own. */
  readonly owner: string | undefined;
  /** This booking and the later ones of its series. */
  readonly following: readonly Booking[];
  readonly now: number;
  onCancel(): void;
  onCancelFollowing(): void;
  onKeep(): void;
}

/**
 * The button that cancels nothing has the focus. So a double click or a key that is held down does
 * no harm.
 */
export function CancelQuestion(props: CancelQuestionProps) {
  const { owner, following, now, onCancel, onCancelFollowing, onKeep } = props;
  const clock = useClock();
  const [last, isSeries] = [following.at(-1), following.length > 1];
  const others = following.length - 1;
  const one = owner === undefined ? 'Cancel only this one' : `Cancel ${owner}’s booking`;
  return (
    <footer className="dialog-foot" role="group" aria-labelledby="cancel-question">
      <p id="cancel-question" className="problem">
        {isSeries && last !== undefined
          && `This booking repeats (${others} more until ${clock.dayText(last.start, now)}). `}
        {owner !== undefined
          && `${owner} made this booking and will see that you have cancelled it.`}
      </p>
      <span className="grow" />
      <button type="button" autoFocus onClick={onKeep}>
        Keep it
      </button>
      <button type="button" className="danger" onClick={onCancel} data-testid="confirm-cancel">
        {one}
      </button>
      {isSeries && (
        <button
          type="button"
          className="danger"
          onClick={onCancelFollowing}
          data-testid="cancel-following"
        >
          Cancel this and all later ones: {following.length}
        </button>
      )}
    </footer>
  );
}
