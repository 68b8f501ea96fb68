/** Tells the user about changes that did not go as planned, in any workspace, open or not. */
import type { UnfinishedSpace } from '@oxbow/sdk';
import { useUnfinished } from '@oxbow/sdk/react';
import { workspaceSpace } from '@oxbow/sdk/workspaces';
import { Suspense } from 'react';
import type { Session } from '../account/session.ts';
import { teamSpace } from '../app/base.ts';
import { ClosedForms } from '../kit/ClosedForms.tsx';
import { countOf, Unfold } from '../kit/Notice.tsx';
import { errorInWords } from '../kit/reasons.ts';
import { Change, headline, Refusals, useRefusalsIn } from './Refusals.tsx';
import { useShownWorkspace } from './shown.ts';

export const isRecovering = ({ stalled }: UnfinishedSpace) => stalled?.code === 'recovery-waits';

export function UnfinishedWork({ session: { replica, home } }: { session: Session }) {
  const spaces = useUnfinished(replica);
  const lost = spaces.filter(({ lost }) => lost);
  const recovering = spaces.filter((space) => isRecovering(space) && !space.lost);
  const waiting = recovering.reduce((sum, { pending }) => sum + pending, 0);
  const { workspaces, shown } = useShownWorkspace(home);
  const listed = workspaces.flatMap(({ id }) => [workspaceSpace(id), teamSpace(id)]);
  // A change that the device refuses is no conflict yet, so also watch where the user is working.
  const watched = new Set([
    home.id,
    ...(shown ? [workspaceSpace(shown.id), teamSpace(shown.id)] : []),
    // An unsent change has to be put into words while the rows that it names are still here.
    ...spaces
      .filter(({ space, conflicts }) => conflicts > 0 || listed.includes(space))
      .map(({ space }) => space),
  ]);
  return (
    <div className="notices">
      <ClosedForms />
      {[...watched].map((name) => (
        <Suspense key={name}>
          <Refusals
            replica={replica}
            name={name}
            hasForms={listed.includes(name)}
            except={waiting > 0 ? ['unsendable', 'waiting'] : ['unsendable']}
          />
        </Suspense>
      ))}
      {waiting > 0 && <p role="alert">{headline('waiting', waiting)}</p>}
      {lost.map((work) => (
        <Suspense key={work.space}>
          <LostWork replica={replica} work={work} />
        </Suspense>
      ))}
      <div className="scroll-hint" aria-hidden />
    </div>
  );
}

/** These changes stay pending forever unless the user regains access. */
function LostWork({ replica, work }: { replica: Session['replica']; work: UnfinishedSpace }) {
  const { space, handling } = useRefusalsIn({ replica, name: work.space });
  const changes = handling.list.filter(({ kind }) => kind === 'unsendable');
  // A file can be left to upload after its change has been saved.
  const count = changes.length || work.pending + work.files;

  function discard() {
    if (!confirm(`Permanently discard ${countOf(count, 'change')}?`)) return;
    replica.discard(work.space).catch((error) => alert(errorInWords(error)));
  }

  return (
    <div role="alert" className="wrapping">
      <span>
        {headline('unsendable', count)}
        {isRecovering(work) &&
          ' The server is getting lost work back, so wait: your access may return.'}
      </span>
      <button onClick={discard}>Discard</button>
      <Unfold summary="Show each change">
        {changes.map((change) => (
          <Change key={change.key} space={space} change={change} />
        ))}
      </Unfold>
    </div>
  );
}
