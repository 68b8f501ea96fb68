/** Lets the user select or create a workspace. Their workspaces are listed in their home space. */
import { useHealth, useLive } from '@oxbow/sdk/react';
import { foundWorkspace } from '@oxbow/sdk/workspaces';
import { Suspense, useEffect, useState } from 'react';
import type { Session, Space } from '../account/session.ts';
import { teamSpace } from '../app/base.ts';
import { NEW, useShownWorkspace } from '../frame/shown.ts';
import { Card, Form, NameField } from '../kit/Form.tsx';
import { navigate, useHash } from '../kit/hash.ts';
import { Notice } from '../kit/Notice.tsx';
import { closeQuickAdds } from '../kit/QuickAdd.tsx';
import { whyNotLoaded } from '../kit/reasons.ts';
import { Workspace, type Sharing } from './Workspace.tsx';

export function Workspaces({ session, Sharing }: { session: Session; Sharing?: Sharing }) {
  const { workspaces, shown } = useShownWorkspace(session.home);
  // Once a workspace is gone, the settings of another must not take the place of its own.
  const isWanted = useHash('workspace') === shown?.id;
  const isInSettings = useHash('screen') === 'settings' && isWanted;
  const isLoading = useHealth(session.home, (health) => health.loading);
  // Reconnecting must not take away a form that the user is filling in.
  const [hasWaited, setWaited] = useState(false);
  if (!isLoading && !hasWaited) setWaited(true);

  // On a new device, an empty list doesn't mean that the user has no workspace.
  if (workspaces.length === 0 && !hasWaited) return <p className="hint">Loading…</p>;
  return (
    <>
      <FormerWorkspaces home={session.home} />
      {workspaces.length > 0 && (
        <nav className="row">
          <select
            aria-label="Workspace"
            value={shown?.id ?? NEW}
            onChange={({ target }) => navigate({ workspace: target.value })}
          >
            {workspaces.map(({ id, name }) => (
              <option key={id} value={id}>
                {name}
              </option>
            ))}
            <option value={NEW}>New workspace…</option>
          </select>
          {shown && !isInSettings && (
            <a href={`#workspace=${shown.id}&screen=settings`}>Settings</a>
          )}
          {shown && isInSettings && <a href={`#workspace=${shown.id}`}>Close the settings</a>}
        </nav>
      )}
      {shown === undefined ? (
        <NewWorkspace session={session} />
      ) : (
        <Suspense key={shown.id}>
          <Workspace
            session={session}
            workspace={shown}
            isInSettings={isInSettings}
            Sharing={Sharing}
          />
        </Suspense>
      )}
    </>
  );
}

function NewWorkspace({ session: { home, user } }: { session: Session }) {
  const health = useHealth(home);
  const isListed = health.loaded || user.isGuest;

  function create(form: FormData) {
    const { id } = foundWorkspace(home, { name: String(form.get('name')), memberName: user.name });
    navigate({ workspace: id });
  }

  return (
    <Card
      title="A new workspace"
      hint="Only people you invite can see it. To join an existing one, open its invitation link."
    >
      {!isListed && <p className="hint">{whyNotLoaded('Your other workspaces', health)}</p>}
      <Form button="Create" onSubmit={create}>
        <NameField label="Workspace name" />
      </Form>
    </Card>
  );
}

/** Tells the user why a workspace has disappeared from their list. */
function FormerWorkspaces({ home }: { home: Space }) {
  const former = useLive(home, (tx) => tx.formerWorkspace.all());
  useEffect(() => {
    for (const { id, notice } of former) if (notice) closeQuickAdds(teamSpace(id));
  }, [former]);
  return former.map(({ id, notice }) => {
    if (notice === undefined) return null;
    return (
      <Notice key={id} onClick={() => home.mutate.dismissNotice({ workspace: id })}>
        {notice.reason === 'removed'
          ? `You were removed from “${notice.name}”.`
          : `“${notice.name}” was deleted.`}
      </Notice>
    );
  });
}
