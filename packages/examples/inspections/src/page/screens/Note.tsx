/**
 * The note on a fault. It becomes an update when the user pauses or leaves the field, so that not
 * each letter is one. Until that update is saved, the text is also in `sessionStorage`, where it
 * survives a reload.
 */
import type { Receipt } from '@oxbow/sdk';
import { useEffect, useRef, useState } from 'react';

const PAUSE_MS = 1_000;

interface Props {
  /** Names the answer among all answers. */
  readonly id: string;
  readonly note: string;
  readonly onSave: (note: string) => Receipt;
}

export function Note({ id, note, onSave }: Props) {
  const key = `note/${id}`;
  const [draft, setDraft] = useState(() => sessionStorage.getItem(key));
  const timer = useRef<ReturnType<typeof setTimeout>>(undefined);

  async function save(text: string): Promise<void> {
    clearTimeout(timer.current);
    setDraft(null);
    await onSave(text).until('saved');
    if (sessionStorage.getItem(key) === text) sessionStorage.removeItem(key);
  }

  // The timer is not cleared on unmount, so leaving the screen still saves the note.
  function type(text: string): void {
    sessionStorage.setItem(key, text);
    setDraft(text);
    clearTimeout(timer.current);
    timer.current = setTimeout(() => void save(text), PAUSE_MS);
  }

  useEffect(() => {
    if (draft !== null) void save(draft);
  }, []);

  return (
    <input
      aria-label="Note" placeholder="What is wrong?" maxLength={500} value={draft ?? note}
      onChange={({ target }) => type(target.value)}
      onBlur={() => draft !== null && void save(draft)}
      onKeyDown={({ key: pressed, currentTarget }) => pressed === 'Enter' && currentTarget.blur()}
    />
  );
}
