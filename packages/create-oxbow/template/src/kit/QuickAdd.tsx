/** A form of one line. It keeps its text while the user visits other screens of the app. */
import { useState } from 'react';
import { keep, useKeptIfClosed } from './ClosedForms.tsx';
import { Form } from './Form.tsx';
import { useLeaveWarning } from './hash.ts';

interface QuickAddProps {
  team: { id: string };
  label: string;
  placeholder?: string;
  isReadOnly: boolean;
  /** If it throws, the form shows the message and keeps the text. */
  onAdd: (text: string) => void;
}

/** Moves the texts into notices, for a space whose screen the user can no longer open. */
export function closeQuickAdds(space: string): void {
  for (const [key, text] of Object.entries<string>(sessionStorage)) {
    if (!key.startsWith(`${space} `)) continue;
    if (text.trim() !== '') keep(key, `${key.slice(space.length + 1)}: ${text}`);
    sessionStorage.removeItem(key);
  }
}

export function QuickAdd({ team, label, placeholder, isReadOnly, onAdd }: QuickAddProps) {
  const key = `${team.id} ${label}`;
  const [text, setText] = useState(() => sessionStorage.getItem(key) ?? '');
  const hasText = text.trim() !== '';
  useLeaveWarning(hasText, 'page');
  useKeptIfClosed(key, hasText ? `${label}: ${text}` : undefined);

  function change(next: string) {
    setText(next);
    sessionStorage.setItem(key, next);
  }

  function add() {
    onAdd(text);
    change('');
  }

  if (isReadOnly && !hasText) return null;
  return (
    <Form button="Add" onSubmit={add} isInline isDisabled={isReadOnly}>
      <input
        aria-label={label}
        placeholder={placeholder}
        autoComplete="off"
        required
        pattern=".*\S.*"
        maxLength={100}
        value={text}
        onChange={({ target }) => change(target.value)}
      />
    </Form>
  );
}
