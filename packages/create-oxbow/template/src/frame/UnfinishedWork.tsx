/** Tells the user about changes that did not go as planned, in any workspace, open or not. */
import type { UnfinishedSpace } from '@oxbow/sdk';
import { useConflicts, useSpace, useUnfinished } from '@oxbow/sdk/react';
import { workspaceSpace } from '@oxbow/sdk/workspaces';
import { Suspense } from 'react';
import { teamSpace } from '../base.ts';
import type { Session } from '../session.ts';
import { useShownWorkspace } from '../workspaces/shown.ts';
import { ClosedForms } from './ClosedForms.tsx';
import { Entered } from './Entered.tsx';
import { countOf, Notice } from './Notice.tsx';
import { Refusals } from './Refusals.tsx';
import { cameBackChanged, isRecovering, isUncertain } from './RestoredWork.tsx';
import { CameBack, Recovering, RolledBack, Uncertain } from './RestoredWork.tsx';

type Replica = Session['replica'];

export function UnfinishedWork({ session: { replica, home } }: { session: Session }) {
  const spaces = useUnfinished(replica) ?? [];
  const lost = spaces.filter(({ lost }) => lost);
  const { shown } = useShownWorkspace(home);
  // A change that the device refuses is no conflict yet, so also watch where the user is working.
  const watched = new Set([
    home.id,
    ...(shown ? [workspaceSpace(shown.id), teamSpace(shown.id)] : []),
    ...spaces.filter(({ conflicts }) => conflicts > 0).map(({ space }) => space),
  ]);
  return (
    <div className="notices">
      <ClosedForms />
      {[...watched].map((name) => (
        <Suspense key={name}>
          <Conflicts
            replica={replica}
            name={name}
            isLost={lost.some(({ space }) => space === name)}
          />
        </Suspense>
      ))}
      <Recovering spaces={spaces.filter((space) => isRecovering(space) && !space.lost)} />
      {lost.length > 0 && <LostWork replica={replica} lost={lost} />}
    </div>
  );
}

function Conflicts({ replica, name, isLost }: { replica: Replica; name: string; isLost: boolean }) {
  const space = useSpace(replica, name);
  const conflicts = useConflicts(space);
  const gotAnother = conflicts.filter(({ outcome }) => outcome.kind === 'alternative');
  const cameBack = conflicts.filter(cameBackChanged);
  const uncertain = conflicts.filter((one) => isUncertain(one.outcome) && !cameBackChanged(one));
  return (
    <>
      <RolledBack changes={conflicts.filter(({ outcome }) => outcome.kind === 'rolled-back')} />
      <CameBack changes={cameBack}>
        <Entered replica={replica} space={space} changes={cameBack} />
      </CameBack>
      <Uncertain changes={uncertain} />
      {gotAnother.length > 0 && (
        <Notice onClick={() => gotAnother.forEach((change) => change.dismiss())}>
          Your first choice was taken, so you got another.
        </Notice>
      )}
      <Refusals replica={replica} space={space} isLost={isLost} />
    </>
  );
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
