/** Renaming, leaving and deleting a workspace. All three work offline. */
import { useHealth } from '@oxbow/sdk/react';
import { renameWorkspace, type WorkspaceRow } from '@oxbow/sdk/workspaces';
import { Form, NameField } from '../frame/Form.tsx';
import type { Session, Space } from '../session.ts';
import { useStanding } from './roles.tsx';

interface SettingsProps {
  session: Session;
  workspace: WorkspaceRow;
  people: Space;
  team: Space;
}

export function Settings({ session, workspace, people, team }: SettingsProps) {
  const { home, user } = session;
  const { isAdmin, isOnlyAdmin } = useStanding(people, user);
  const hasUnsent = useHealth(team, ({ pending }) => pending > 0);

  function rename(form: FormData) {
    renameWorkspace(people, String(form.get('name')));
  }

  function leave() {
    const warning = hasUnsent
      ? 'Your unsent changes may never arrive.'
      : 'You will need a new link to return.';
    if (confirm(`Leave “${workspace.name}”? ${warning}`)) {
      home.mutate.leaveWorkspace({ workspace: workspace.id });
    }
  }

  function deleteForAll() {
    if (confirm(`Delete “${workspace.name}” for all its members? This cannot be undone.`)) {
      home.mutate.deleteWorkspace({ workspace: workspace.id });
    }
  }

  return (
    <section>
      <h2>Settings</h2>
      {isAdmin && (
        <Form key={workspace.name} button="Rename" onSubmit={rename}>
          <NameField label="Name of the workspace" defaultValue={workspace.name} />
        </Form>
      )}
      <p className="row wrapping">
        <button onClick={leave} disabled={isOnlyAdmin}>
          Leave this workspace
        </button>
        {isAdmin && (
          <button className="danger" onClick={deleteForAll}>
            Delete this workspace
          </button>
        )}
      </p>
      {isOnlyAdmin && <p className="hint">To leave, first make another member an admin.</p>}
    </section>
  );
}
