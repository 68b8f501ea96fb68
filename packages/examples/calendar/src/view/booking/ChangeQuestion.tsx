/** When the user changes one date of a series, asks which other dates to change in the same way. */
import type { Booking } from '../../shapes.js';

export interface ChangeQuestionProps {
  /** This booking and the later ones of its series. */
  readonly following: readonly Booking[];
  /**
   * All future dates of the series, including those before this booking. Past dates are never
   * changed.
   */
  readonly coming: readonly Booking[];
  /** Passes the dates that change together. Empty if only this one changes. */
  onChoose(together: readonly Booking[]): void;
  onBack(): void;
}

/** The button that changes nothing has the focus, as in CancelQuestion. */
export function ChangeQuestion({ following, coming, onChoose, onBack }: ChangeQuestionProps) {
  return (
    <footer className="dialog-foot" role="group" aria-labelledby="change-question">
      <p id="change-question">This booking repeats. Which dates do you want to change?</p>
      <button type="button" autoFocus onClick={onBack}>
        Back
      </button>
      <button type="button" onClick={() => onChoose([])} data-testid="change-one">
        This date only
      </button>
      {following.length > 1 && (
        <button type="button" onClick={() => onChoose(following)} data-testid="change-following">
          This and later dates ({following.length})
        </button>
      )}
      {coming.length > following.length && (
        <button type="button" onClick={() => onChoose(coming)} data-testid="change-coming">
          All future dates ({coming.length})
        </button>
      )}
    </footer>
  );
}
