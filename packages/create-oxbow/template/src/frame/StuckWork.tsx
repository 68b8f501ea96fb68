/** Explains why changes don't sync although the server can be reached. */
import type { UnfinishedSpace } from '@oxbow/sdk';
import { useHealth, useUnfinished } from '@oxbow/sdk/react';
import type { Session } from '../account/session.ts';
import { countOf, Notice } from '../kit/Notice.tsx';
import { isAheadOfServer } from './NewVersion.tsx';
import { isRecovering } from './UnfinishedWork.tsx';

/** Returns undefined if all is well, or if the device is simply offline. */
export function useStall({ replica, home }: Session) {
  const { online, stalled } = useHealth(home);
  const spaces = useUnfinished(replica) ?? [];
  const isAhead = useHealth(home, isAheadOfServer);
  if (isAhead) return { message: 'The server runs an earlier version of the app.' };
  if (!online) return undefined;
  return stalled ?? spaces.find((space) => space.stalled)?.stalled;
}

export function StuckWork({ session: { replica, home } }: { session: Session }) {
  const { online, stalled } = useHealth(home);
  // UnfinishedWork.tsx explains the work that has lost its workspace or waits for a recovery.
  const stuck = (useUnfinished(replica) ?? []).filter(
    (space) => space.stalled && !space.lost && !isRecovering(space),
  );
  const withdrawn = stuck.filter(needsNewerApp);
  const other = stuck.find((space) => !needsNewerApp(space))?.stalled;
  const cause = stalled?.code === 'app-older' ? stalled : other;
  const count = withdrawn.reduce((sum, { pending }) => sum + pending, 0);

  function skip() {
    const skipped = withdrawn.map(({ space }) => replica.discard(space));
    Promise.all(skipped).catch((error: Error) => alert(error.message));
  }

  if (!online) return null;
  return (
    <>
      {withdrawn.length > 0 && (
        <Notice button="Skip" onClick={skip}>
          {countOf(count, 'change')} cannot be sent, because {count > 1 ? 'at least one' : 'it'}{' '}
          needs a feature that has since been withdrawn. Wait for the feature to return, or skip
          what needs it and send the rest.
        </Notice>
      )}
      {cause && (
        <p role="alert" title={cause.message}>
          The server cannot take your changes right now ({cause.code}). This device keeps them and
          will try again.
        </p>
      )}
    </>
  );
}

const needsNewerApp = ({ stalled }: UnfinishedSpace) => stalled?.code === 'update-newer';
