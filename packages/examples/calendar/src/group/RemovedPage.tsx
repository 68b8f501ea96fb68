/** What a member sees instead of the calendar after the primary has removed them. */
import type { Group } from '@oxbow/sdk/group';
import { useEffect, useState } from 'react';
import type { Session } from '../session/session.js';
import { plural } from '../time/clock.js';
import { useSync } from '../view/status/hooks.js';
import { JoinPage } from './JoinPage.js';
import { knownAt, remember } from './known.js';
import { ClearDialog } from './questions.js';
import { useGroup } from './useGroup.js';

/**
 * True from the refusal until the primary admits this device again. The SDK forgets the error at
 * a reload, so the calendar stores it.
 */
export function useRemoved(group: Group, space: string): boolean {
  const { error, isReached } = useGroup(group);
  const [wasRemoved, beRemoved] = useState(() => knownAt(space)?.isRemoved === true);
  const isRemoved = !isReached && (wasRemoved || error?.code === 'group-removed');
  if (isRemoved !== wasRemoved) beRemoved(isRemoved);
  useEffect(() => {
    const known = knownAt(space);
    if (known !== undefined) remember({ ...known, isRemoved });
  }, [space, isRemoved]);
  return isRemoved;
}

export interface RemovedPageProps {
  readonly title: string;
  readonly group: Group;
  readonly session: Session;
}

export function RemovedPage({ title, group, session }: RemovedPageProps) {
  const state = useGroup(group);
  const count = useSync(session).waiting.length;
  const [isClearing, beClearing] = useState(false);
  const onClose = (): void => beClearing(false);
  const removal = (
    <>
      <h1>You were removed from <em>{title}</em></h1>
      <p data-testid="group-removed">
        To see or make bookings again, ask {state.primary} for a new invitation.
        {count > 0 && ` This device keeps ${plural(count, 'change')} of yours until then.`}
      </p>
    </>
  );
  return (
    <JoinPage {...{ title, group, removal }} space={session.space}>
      <button type="button" className="wide" onClick={() => beClearing(true)} data-testid="group-clear">
        Delete from this device
      </button>
      {isClearing && <ClearDialog {...{ title, group, session, state, onClose }} open={onClose} />}
    </JoinPage>
  );
}
