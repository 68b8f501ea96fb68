/** The app's own screens in a workspace, for its members and for the visitors of a link. */
import { useHealth, useLive } from '@oxbow/sdk/react';
import { useState } from 'react';
import type { Space, User } from '../account/session.ts';
import { List } from '../app/List.tsx';
import type { ScreenProps } from '../app/screen.ts';
import { useStanding } from './roles.tsx';

interface ContentProps {
  people: Space;
  team: Space;
  user: User;
  isReadOnly: boolean;
}

export function Content({ people, team, user, isReadOnly }: ContentProps) {
  const members = useLive(people, (tx) => tx.member.all());
  const { isAdmin } = useStanding(people, user);
  const { loaded, loading } = useHealth(team);
  // A workspace that was created here and has not synced yet has no rows to wait for.
  const [isNew] = useState(!people.health.loaded);
  // Reconnecting must not take away a form that the user is filling in.
  const [hasWaited, setWaited] = useState(isNew || team.health.pending > 0);
  if (!loading && !hasWaited) setWaited(true);

  function nameOf(id: string): string {
    return members.find((member) => member.user === id)?.name ?? 'A former member';
  }

  if (!hasWaited) return <p className="hint">Loading…</p>;
  const screen: ScreenProps = { team, user, members, nameOf, isAdmin, isReadOnly };
  return (
    <>
      {!loaded && !isNew && (
        <p className="hint">
          This workspace has not finished loading, so something may be missing.
        </p>
      )}
      <List {...screen} />
    </>
  );
}
