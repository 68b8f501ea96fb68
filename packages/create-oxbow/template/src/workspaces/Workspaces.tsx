/** Lets the user select or create a workspace. Their workspaces are listed in their home space. */
import { useHealth, useLive } from '@oxbow/sdk/react';
import { foundWorkspace } from '@oxbow/sdk/workspaces';
import { Suspense, useState } from 'react';
import { Card, Form, NameField } from '../frame/Form.tsx';
import { navigate } from '../frame/hash.ts';
import { Notice } from '../frame/Notice.tsx';
import type { Session, Space } from '../session.ts';
import { NEW, useShownWorkspace } from './shown.ts';
import { Workspace } from './Workspace.tsx';

export function Workspaces({ session }: { session: Session }) {
  const { workspaces, shown } = useShownWorkspace(session.home);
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
      )}
      {shown === undefined ? (
        <NewWorkspace session={session} />
      ) : (
        <Suspense key={shown.id}>
          <Workspace session={session} workspace={shown} />
        </Suspense>
      )}
    </>
  );
}

function NewWorkspace({ session: { home, user } }: { session: Session }) {
  const isListed = useHealth(home, (health) => health.loaded) || user.isGuest;

  function create(form: FormData) {
    const { id } = foundWorkspace(home, { name: String(form.get('name')), memberName: user.name });
    navigate({ workspace: id });
  }

  return (
    <Card
      title="A new workspace"
      hint="Only people you invite can see it. To join an existing one, open its invitation link."
    >
      {!isListed && <p className="hint">Your other workspaces will appear when you are online.</p>}
      <Form button="Create" onSubmit={create}>
        <NameField label="Workspace name" />
      </Form>
    </Card>
  );
}

/** Tells the user why a workspace has disappeared from their list. */
function FormerWorkspaces({ home }: { home: Space }) {
  const former = useLive(home, (tx) => tx.formerWorkspace.all());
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
