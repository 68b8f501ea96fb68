/** A refused change may hold the only copy of what the user wrote, so they can copy it here. */
import { unsavedEdits } from '@oxbow/sdk/forms';
import { useLive, useSpace } from '@oxbow/sdk/react';
import { membersSpaceOf } from '@oxbow/sdk/workspaces';
import { Suspense, useState } from 'react';
import type { Session, Space } from '../session.ts';
import { isEdit } from './draft.ts';
import { fieldsInWords, type Names } from './reasons.ts';
import type { Refused } from './refused.ts';

interface EnteredProps {
  replica: Session['replica'];
  space: Space;
  changes: readonly Refused[];
}

export function Entered(props: EnteredProps) {
  const [isOpen, setOpen] = useState(false);
  if (props.changes.every((change) => enteredIn(change).length === 0)) return null;
  return (
    <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>What you entered</summary>
      <Suspense>{isOpen && <Entries {...props} />}</Suspense>
    </details>
  );
}

function Entries({ replica, space, changes }: EnteredProps) {
  // The user's home belongs to no workspace, and has no members.
  const people = useSpace(replica, space.id.startsWith('{') ? membersSpaceOf(space.id) : space.id);
  const members = useLive(people, (tx) => tx.member.all());
  const names = new Map(members.map(({ user, name }) => [user, name]));
  return changes.map((change, index) => <p key={index}>{enteredIn(change, names).join(', ')}</p>);
}

function enteredIn(change: Refused, names?: Names): string[] {
  const [edit] = isEdit(change) ? unsavedEdits([change]) : [];
  const entered = edit?.to ?? change.args;
  if (entered === undefined || entered === null) return [];
  if (typeof entered !== 'object') return [String(entered)];
  return fieldsInWords(entered, names);
}
