/** Shows one notice for each reason why changes were not saved, however many they are. */
import type { Conflict } from '@oxbow/sdk';
import { unsavedEdits } from '@oxbow/sdk/forms';
import { useHealth } from '@oxbow/sdk/react';
import type { ReactNode } from 'react';
import type { Session, Space } from '../session.ts';
import { isEdit, openForm } from './draft.ts';
import { Entered } from './Entered.tsx';
import { countOf } from './Notice.tsx';
import { reasonOf } from './reasons.ts';
import { codeOf, isConflict, useRefused, type Refused } from './refused.ts';
import { retryAll } from './RestoredWork.tsx';

/**
 * A faulty release can reject a change with any code, so the user may try again after all but
 * these, for which that would be pointless, overwrite good data, or revive a revoked link.
 */
const FINAL = ['app-outdated', 'link-ended', 'merged', 'space-deleted', 'too-late'];

interface RefusalsProps {
  replica: Session['replica'];
  space: Space;
  isLost: boolean;
}

export function Refusals({ replica, space, isLost }: RefusalsProps) {
  const { refused, discard } = useRefused(space, isLost);
  return [...new Set(refused.map(codeOf))].map((code) => {
    const changes = refused.filter((change) => codeOf(change) === code);
    return (
      <Refusal
        key={code}
        space={space}
        code={code}
        changes={changes}
        onRetry={(chosen) => retryAll(withEditsOfSameRows(chosen, refused))}
        onDiscard={discard}
      >
        <Entered replica={replica} space={space} changes={changes} />
      </Refusal>
    );
  });
}

/**
 * The edits of a row must stay in order, even if they were refused for different reasons. If an
 * older one were refused again on its own, its typing would replace the newer typing in the form.
 */
function withEditsOfSameRows(chosen: readonly Conflict[], refused: readonly Refused[]) {
  const all = refused.filter(isConflict).filter((one) => !FINAL.includes(codeOf(one)));
  const wanted = new Set(chosen);
  for (const { conflicts } of unsavedEdits(all.filter(isEdit))) {
    if (conflicts.some((one) => wanted.has(one))) conflicts.forEach((one) => wanted.add(one));
  }
  return all.filter((one) => wanted.has(one));
}

interface RefusalProps {
  space: Space;
  code: string;
  changes: readonly Refused[];
  onRetry: (changes: readonly Conflict[]) => void;
  onDiscard: (changes: readonly Refused[]) => void;
  children: ReactNode;
}

function Refusal({ space, code, changes, onRetry, onDiscard, children }: RefusalProps) {
  const isOnline = useHealth(space, (health) => health.online);
  const conflicts = changes.filter(isConflict);
  const isFinal = FINAL.includes(code);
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
      {retriable.length > 0 && <button onClick={() => onRetry(retriable)}>Try again</button>}
      <button onClick={discard}>{isOne ? 'Discard the change' : `Discard ${count}`}</button>
      {children}
    </div>
  );
}

function explain({ outcome }: Refused): string {
  if (outcome.kind === 'rejected') return reasonOf(outcome);
  return 'It was combined with somebody else’s, so a part of it may be missing.';
}
