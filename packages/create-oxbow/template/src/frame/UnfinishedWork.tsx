/** Tells the user about changes that did not go as planned, in any workspace, open or not. */
import type { FinalOutcome, UnfinishedSpace } from '@oxbow/sdk';
import { useConflicts, useSpace, useUnfinished } from '@oxbow/sdk/react';
import { Suspense } from 'react';
import type { Session } from '../session.ts';
import { countOf, Notice } from './Notice.tsx';

type Replica = Session['replica'];

/** Messages for the rejections that don't come with their own text from app.ts. */
const REASONS: Record<string, string> = {
  forbidden: 'You no longer have permission to do that.',
  'managers-only': 'Only an admin can do that.',
  'last-manager': 'The workspace needs another admin first.',
  'space-deleted': 'The workspace was deleted.',
};

export function UnfinishedWork({ replica }: { replica: Replica }) {
  const spaces = useUnfinished(replica) ?? [];
  const withConflicts = spaces.filter(({ conflicts }) => conflicts > 0);
  const lost = spaces.filter(({ lost }) => lost);
  return (
    <>
      {withConflicts.map(({ space }) => (
        <Suspense key={space}>
          <Conflicts replica={replica} name={space} />
        </Suspense>
      ))}
      {lost.length > 0 && <LostWork replica={replica} lost={lost} />}
    </>
  );
}

function Conflicts({ replica, name }: { replica: Replica; name: string }) {
  const conflicts = useConflicts(useSpace(replica, name));
  return conflicts.map((conflict) => (
    <Notice key={`${conflict.id.replica}/${conflict.id.seq}`} onClick={() => conflict.dismiss()}>
      {explain(conflict.outcome)}
    </Notice>
  ));
}

function explain(outcome: FinalOutcome): string {
  if (outcome.kind === 'unknown') return 'The result of one of your changes is unknown.';
  if (outcome.kind !== 'rejected') return 'Your change was merged with somebody else’s.';
  const { code, detail } = outcome;
  const reason = typeof detail === 'string' ? detail : REASONS[code];
  return `Your change was undone. ${reason ?? `Reason: ${code}.`}`;
}

/** These changes stay pending forever unless the user regains access. */
function LostWork({ replica, lost }: { replica: Replica; lost: UnfinishedSpace[] }) {
  const count = lost.reduce((sum, { pending, files }) => sum + pending + files, 0);
  const changes = countOf(count, 'change');

  function discard() {
    if (!confirm(`Permanently discard ${changes}?`)) return;
    const discarded = lost.map(({ space }) => replica.discard(space));
    Promise.all(discarded).catch((error: Error) => alert(error.message));
  }

  return (
    <Notice button="Discard" onClick={discard}>
      {changes} cannot be sent to a workspace that you can no longer edit.
    </Notice>
  );
}
