/** The tick that makes a booking private, with a hint that says who will see its words. */
import { useId } from 'react';
import { PRIVATE_TITLE } from '../../shapes.js';

export interface PrivateFieldProps {
  readonly isPrivate: boolean;
  /** False for a colleague's booking, whose words the tick would take away from its organiser. */
  readonly isOwn: boolean;
  /** False if the calendar has no place where only the user could read the words. */
  readonly keepsWords: boolean;
  /** True if the booking exists, and the team has its words. */
  readonly isPublished: boolean;
  onChange(isPrivate: boolean): void;
}

function hintOf({ isOwn, keepsWords, isPublished }: PrivateFieldProps): string {
  if (!isOwn) return 'Only the organiser can see and change the title and the notes.';
  const words = keepsWords
    ? 'Only you see the title and the notes.'
    : 'A calendar without a server can’t keep a secret, so the title and the notes aren’t saved.';
  const past = isPublished ? ' What you saved earlier may remain on their devices.' : '';
  const seen = `“${PRIVATE_TITLE}” with the room, the time and the people`;
  return `${words} Colleagues and guests see ${seen}.${past}`;
}

export function PrivateField(props: PrivateFieldProps) {
  const { isPrivate, isOwn, onChange } = props;
  const hintId = useId();
  if (!isOwn && !isPrivate) return null;
  return (
    <div>
      <label className="tick">
        <input
          type="checkbox"
          checked={isPrivate}
          disabled={!isOwn}
          aria-describedby={hintId}
          data-testid="field-private"
          onChange={(e) => onChange(e.target.checked)}
        />
        Private
      </label>
      <p id={hintId} className="hint" data-testid="private-hint">{isPrivate && hintOf(props)}</p>
    </div>
  );
}
