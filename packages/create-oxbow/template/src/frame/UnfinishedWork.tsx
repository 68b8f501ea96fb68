/** Tells the user about changes that did not go as planned, in any workspace, open or not. */
import type { Conflict, FinalOutcome, UnfinishedSpace } from '@oxbow/sdk';
import { useConflicts, useSpace, useUnfinished } from '@oxbow/sdk/react';
import { Suspense } from 'react';
import type { Session } from '../session.ts';
import { countOf, Notice } from './Notice.tsx';
import { isRecovering, Recovering, retryAll, RolledBack, Uncertain } from './RestoredWork.tsx';

type Replica = Session['replica'];

/** Messages for the rejections that don't come with their own text from app.ts. */
const REASONS: Record<string, string> = {
  forbidden: 'You no longer have permission to do that.',
  'managers-only': 'Only an admin can do that.',
  'last-manager': 'The workspace needs another admin first.',
  'space-deleted': 'The workspace was deleted.',
  'too-late': 'Somebody has changed the same thing since.',
  'text-missing': 'The text that you edited is no longer there.',
  'mutation-failed': 'The app ran into an error. You can try again once that is fixed.',
  'row-not-migrated': 'This item could not be converted for the new version of the app yet.',
  'update-newer': 'It needs a feature that has been withdrawn.',
  'app-outdated': 'It was made on a page that was out of date.',
};

/**
 * A faulty release can reject a change with any code, so the user may try again after all but
 * these, for which that would be pointless or would overwrite good data.
 */
const FINAL = ['app-outdated', 'space-deleted', 'too-late'];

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
      <Recovering spaces={spaces.filter((space) => isRecovering(space) && !space.lost)} />
      {lost.length > 0 && <LostWork replica={replica} lost={lost} />}
    </>
  );
}

function Conflicts({ replica, name }: { replica: Replica; name: string }) {
  const conflicts = useConflicts(useSpace(replica, name));
  const rolledBack = conflicts.filter(({ outcome }) => outcome.kind === 'rolled-back');
  const uncertain = conflicts.filter(({ outcome }) => isUncertain(outcome));
  // Each keystroke is a change, so changes with the same explanation share a notice.
  const texts = new Set(conflicts.flatMap(({ outcome }) => explain(outcome) ?? []));

  return (
    <>
      <RolledBack changes={rolledBack} />
      <Uncertain changes={uncertain} />
      {[...texts].map((text) => (
        <ConflictNotice
          key={text}
          text={text}
          changes={conflicts.filter(({ outcome }) => explain(outcome) === text)}
        />
      ))}
    </>
  );
}

function ConflictNotice({ text, changes }: { text: string; changes: readonly Conflict[] }) {
  const canRetry = changes.every(
    ({ outcome }) => outcome.kind === 'rejected' && !FINAL.includes(outcome.code),
  );
  return (
    <p role="alert" className="wrapping">
      <span>{text}</span>
      {canRetry && <button onClick={() => retryAll(changes)}>Try again</button>}
      <button onClick={() => changes.forEach((change) => change.dismiss())}>OK</button>
    </p>
  );
}

const isUncertain = (outcome: FinalOutcome) =>
  outcome.kind === 'unknown' || (outcome.kind === 'rejected' && outcome.code === 'maybe-applied');

/** Returns undefined for the outcomes that RestoredWork.tsx explains. */
function explain(outcome: FinalOutcome): string | undefined {
  if (outcome.kind === 'merged') return 'Your change was merged with somebody else’s.';
  if (outcome.kind === 'alternative') return 'Your first choice was taken, so you got another.';
  if (outcome.kind !== 'rejected' || isUncertain(outcome)) return undefined;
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
      {lost.some(isRecovering) &&
        ' The server is getting lost work back, so wait: your access may return.'}
    </Notice>
  );
}
