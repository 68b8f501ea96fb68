/** One workspace. It has two spaces: `people` for its members, and `team` for the app's rows. */
import { useHealth, useLive, useRight, useSpace } from '@oxbow/sdk/react';
import { workspaceSpace, type WorkspaceRow } from '@oxbow/sdk/workspaces';
import type { ComponentType } from 'react';
import type { Session, Space, User } from '../account/session.ts';
import { teamSpace } from '../app/base.ts';
import { Outdated } from '../frame/NewVersion.tsx';
import { Notice } from '../kit/Notice.tsx';
import { whyNotLoaded } from '../kit/reasons.ts';
import { Content } from './Content.tsx';
import { Members } from './Members.tsx';
import { Settings } from './Settings.tsx';

/** A section that Page.tsx adds to the settings. */
export type Sharing = ComponentType<{ people: Space; user: User }>;

interface WorkspaceProps {
  session: Session;
  workspace: WorkspaceRow;
  isInSettings: boolean;
  Sharing?: Sharing;
}

export function Workspace({ session, workspace, isInSettings, Sharing }: WorkspaceProps) {
  const { replica, home, user } = session;
  const people = useSpace(replica, workspaceSpace(workspace.id));
  const team = useSpace(replica, teamSpace(workspace.id));
  const members = useLive(people, (tx) => tx.member.all());
  const isReadOnly = useRight(team) === 'r';
  const health = useHealth(people);
  const isOutdated = useHealth(team, ({ reloadRequired }) => reloadRequired);

  if (isOutdated) return <Outdated session={session} />;
  // The user's list of workspaces can be out of date, for example while the backend is down.
  if (members.length === 0 && health.stalled?.code === 'access-ended') {
    return (
      <Notice
        button="Remove it"
        onClick={() => home.mutate.leaveWorkspace({ workspace: workspace.id })}
      >
        You no longer have access to this workspace.
      </Notice>
    );
  }
  // A workspace always has a member, so an empty list means that it has not loaded yet.
  if (members.length === 0) {
    return <p className="hint">{whyNotLoaded('This workspace', health)}</p>;
  }
  if (!isInSettings)
    return <Content people={people} team={team} user={user} isReadOnly={isReadOnly} />;
  return (
    <>
      <h1>Settings</h1>
      {user.isGuest ? (
        <p className="hint">Create an account to invite others, and to keep your work safe.</p>
      ) : (
        <Members people={people} user={user} />
      )}
      {Sharing && <Sharing people={people} user={user} />}
      <Settings session={session} workspace={workspace} people={people} />
    </>
  );
}
