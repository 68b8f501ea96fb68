/** Shows one notice for each reason why changes were not saved, however many they are. */
import { unsavedEdits } from '@oxbow/sdk/forms';
import { useHealth } from '@oxbow/sdk/react';
import { useState } from 'react';
import type { Space } from '../session.ts';
import { isEdit, openForm } from './draft.ts';
import { countOf } from './Notice.tsx';
import { fieldsInWords, reasonOf } from './reasons.ts';
import { codeOf, isConflict, useRefused, type Refused } from './refused.ts';
import { retryAll } from './RestoredWork.tsx';

/**
 * A faulty release can reject a change with any code, so the user may try again after all but
 * these, for which that would be pointless or would overwrite good data.
 */
const FINAL = ['app-outdated', 'space-deleted', 'too-late'];

export function Refusals({ space, isLost }: { space: Space; isLost: boolean }) {
  const { refused, discard } = useRefused(space, isLost);
  return [...new Set(refused.map(codeOf))].map((code) => {
    const changes = refused.filter((change) => codeOf(change) === code);
    return <Refusal key={code} space={space} code={code} changes={changes} onDiscard={discard} />;
  });
}

interface RefusalProps {
  space: Space;
  code: string;
  changes: readonly Refused[];
  onDiscard: (changes: readonly Refused[]) => void;
}

function Refusal({ space, code, changes, onDiscard }: RefusalProps) {
  const isOnline = useHealth(space, (health) => health.online);
  const conflicts = changes.filter(isConflict);
  const isFinal = code === 'merged' || FINAL.includes(code);
  const [edit] = isFinal ? [] : unsavedEdits(conflicts.filter(isEdit));
  // Sent again, an edit of a field that has changed would only be refused again.
  const retriable = isFinal ? [] : conflicts.filter((one) => !isEdit(one) || code !== 'changed');
  const isOne = changes.length === 1;
  const count = countOf(changes.length, 'change');
  const reasons = [...new Set(changes.map(explain))];

  function discard() {
    if (isOne || confirm(`Permanently discard ${count}?`)) onDiscard(changes);
  }

  return (
    <div role="alert" className="wrapping">
      <span>
        {isOne ? 'Your change was not saved.' : `${count} were not saved.`} {reasons[0]}
        {reasons.length > 1 && ' The others failed for the same reason.'}
        {!isOnline && conflicts.length === 0 && ' The server has the last word once you sync.'}
      </span>
      {edit && <button onClick={() => openForm(space, edit.id)}>Edit again</button>}
      {retriable.length > 0 && <button onClick={() => retryAll(retriable)}>Try again</button>}
      <button onClick={discard}>{isOne ? 'Discard the change' : `Discard ${count}`}</button>
      <Entered changes={changes} />
    </div>
  );
}

function explain({ outcome }: Refused): string {
  if (outcome.kind === 'rejected') return reasonOf(outcome);
  return 'It was combined with somebody else’s, so a part of it may be missing.';
}

/** A refused change may hold the only copy of what the user wrote, so they can copy it here. */
function Entered({ changes }: { changes: readonly Refused[] }) {
  const [isOpen, setOpen] = useState(false);
  if (changes.every((change) => enteredIn(change).length === 0)) return null;
  return (
    <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>What you entered</summary>
      {isOpen && changes.map((change, index) => <p key={index}>{enteredIn(change).join(', ')}</p>)}
    </details>
  );
}

function enteredIn(change: Refused): string[] {
  const [edit] = isEdit(change) ? unsavedEdits([change]) : [];
  const entered = edit?.to ?? change.args;
  if (entered === undefined || entered === null) return [];
  if (typeof entered !== 'object') return [String(entered)];
  return fieldsInWords(entered);
}
