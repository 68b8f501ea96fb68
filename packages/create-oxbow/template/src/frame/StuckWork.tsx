/** Explains why changes don't sync although the server can be reached. */
import type { UnfinishedSpace } from '@oxbow/sdk';
import { useHealth, useUnfinished } from '@oxbow/sdk/react';
import type { Session } from '../account/session.ts';
import { countOf, Notice } from '../kit/Notice.tsx';
import { errorInWords } from '../kit/reasons.ts';
import { isAheadOfServer } from './NewVersion.tsx';
import { isRecovering } from './UnfinishedWork.tsx';

/** False if all is well, or if the device is simply offline. */
export function useIsStalled({ replica, home }: Session): boolean {
  const { online, stalled } = useHealth(home);
  const spaces = useUnfinished(replica) ?? [];
  const isAhead = useHealth(home, isAheadOfServer);
  if (isAhead) return true;
  if (!online) return false;
  // The work for a lost workspace has a notice of its own, and keeps no other from syncing.
  return stalled !== undefined || spaces.some((space) => space.stalled && !space.lost);
}

export function StuckWork({ session: { replica, home } }: { session: Session }) {
  const { online, stalled } = useHealth(home);
  // UnfinishedWork.tsx explains the work that has lost its workspace or waits for a recovery.
  const stuck = (useUnfinished(replica) ?? []).filter(
    (space) => space.stalled && !space.lost && !isRecovering(space),
  );
  const withdrawn = stuck.filter(needsNewerApp);
  const isRefused = stalled?.code === 'app-older' || stuck.length > withdrawn.length;
  const count = withdrawn.reduce((sum, { pending }) => sum + pending, 0);

  function skip() {
    const skipped = withdrawn.map(({ space }) => replica.discard(space));
    Promise.all(skipped).catch((error) => alert(errorInWords(error)));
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
      {isRefused && (
        <p role="alert">
          The server cannot take your changes right now. This device keeps them and will try again.
        </p>
      )}
    </>
  );
}

const needsNewerApp = ({ stalled }: UnfinishedSpace) => stalled?.code === 'update-newer';
