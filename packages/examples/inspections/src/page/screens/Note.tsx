/** The note on a fault. Colleagues can write in it together until the inspection is approved. */
import type { Space } from '@oxbow/sdk';
import { useLive } from '@oxbow/sdk/react';
import { bindTextarea, openText } from '@oxbow/sdk/text';
import { useCallback } from 'react';
import type { Inspections } from '../../model/app.js';
import { NOTE_CHARS_MAX, noteOf, textIdOf } from '../../model/notes.js';
import type { Answer } from '../../model/tables.js';

interface Props {
  readonly space: Space<Inspections>;
  readonly answer: Answer;
}

export function NoteField({ space, answer }: Props) {
  const [id, { inspection }] = [textIdOf(answer), answer];
  const bind = useCallback((element: HTMLTextAreaElement) => {
    const onRest = (): void => void space.mutate.indexNotes({ inspection });
    const text = openText(space, 'writeNote', id, { onRest });
    const unbind = bindTextarea(text, element);
    return () => {
      unbind();
      text.close();
    };
  }, [space, id, inspection]);
  return (
    <textarea
      key={id} ref={bind} aria-label="Note" placeholder="What is wrong?" maxLength={NOTE_CHARS_MAX}
    />
  );
}

export function Note({ space, answer }: Props) {
  const note = useLive(space, (tx) => noteOf(tx, answer), [answer]);
  return note !== '' && <p className="note">{note}</p>;
}
