/** Changes that looked fine on this device, and that have turned out otherwise on the server. */
import type { Across, ConflictOf, Space } from '@oxbow/sdk';
import { useConflicts } from '@oxbow/sdk/react';
import { passagesOf } from '@oxbow/sdk/text';
import type { ReactNode } from 'react';
import type { Inspections } from '../../model/app.js';
import { reasonOf } from './wording.js';

type Conflict = ConflictOf<Inspections>;

const keyOf = (conflict: Conflict | undefined): string =>
  `${conflict?.id.replica}/${conflict?.id.seq}/${conflict?.askedAt}`;

const isUncertain = ({ outcome }: Conflict): boolean =>
  outcome.kind === 'unknown' || (outcome.kind === 'rejected' && outcome.code === 'maybe-applied');

export function Refusals({ of }: { of: Space<Inspections> | Across<Inspections> }) {
  const all = useConflicts(of);
  const lost = all.filter(({ outcome }) => outcome.kind === 'rolled-back');
  const uncertain = all.filter(isUncertain);
  const conflicts = all.filter((one) => one.outcome.kind !== 'rolled-back' && !isUncertain(one));
  return (
    <>
      {lost.length > 0 && (
        <p role="alert" className="notice">
          <span>
            The server was restored from a backup and has lost {lost.length} of your changes.
          </span>
          <button onClick={() => lost.forEach((one) => one.retry())}>Send again</button>
          <button onClick={() => lost.forEach((one) => one.dismiss())}>Discard</button>
        </p>
      )}
      {uncertain.length > 0 && (
        <Notice words={undefined} onDismiss={() => uncertain.forEach((one) => one.dismiss())}>
          The server cannot confirm {uncertain.length} of your changes. Please check your work.
        </Notice>
      )}
      {/* Each edit of a note is a conflict of its own. A passage has the words of many. */}
      {passagesOf(conflicts).map(({ kind, code = '', text, conflicts: [first], accept }) => (
        <Notice
          key={`${keyOf(first)} ${text}`} words={text} isLost={kind === 'refused'}
          onDismiss={accept}
        >
          {kind === 'refused' ? `Your change of a note was undone. ${reasonOf(code)}`
            : 'A colleague has deleted the part of a note in which you wrote. Your words are kept.'}
        </Notice>
      ))}
      {conflicts.map((conflict) => conflict.name !== 'writeNote' && (
        <Refusal key={keyOf(conflict)} conflict={conflict} />
      ))}
    </>
  );
}

function Refusal({ conflict }: { conflict: Conflict }) {
  const { name, outcome } = conflict;
  if (outcome.kind !== 'rejected' && outcome.kind !== 'merged') return null;
  // Only the answers of version 1 have a note.
  const words = conflict.name === 'answer' ? conflict.args.note : undefined;
  return (
    <Notice words={words} isLost onDismiss={() => conflict.dismiss()}>
      {outcome.kind === 'rejected' ? `Your change “${name}” was undone. ${reasonOf(outcome.code)}`
        : 'Your answer counts, but not your note: a colleague has written in it meanwhile.'}
    </Notice>
  );
}

function Notice({ words, isLost = false, onDismiss, children }: {
  words: string | undefined; isLost?: boolean; onDismiss: () => void; children: ReactNode;
}) {
  return (
    <p role="alert" className="notice">
      <span>{children}{words && <q className="note">{words}</q>}</span>
      <button onClick={onDismiss}>{isLost ? 'Discard' : 'Dismiss'}</button>
    </p>
  );
}
