/** The settings for renaming, leaving and deleting a workspace. */
import { renameWorkspace, type WorkspaceRow } from '@oxbow/sdk/workspaces';
import type { Session, Space } from '../account/session.ts';
import { Form, NameField } from '../kit/Form.tsx';
import { useStanding } from './roles.tsx';

interface SettingsProps {
  session: Session;
  workspace: WorkspaceRow;
  people: Space;
}

export function Settings({ session, workspace, people }: SettingsProps) {
  const { home, user } = session;
  const { isAdmin, isOnlyAdmin } = useStanding(people, user);

  function rename(form: FormData) {
    renameWorkspace(people, String(form.get('name')));
  }

  function leave() {
    if (confirm(`Leave “${workspace.name}”? You will need a new link to return.`)) {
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
      <h2>This workspace</h2>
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
      {isOnlyAdmin && !user.isGuest && (
        <p className="hint">To leave, first make another member an admin.</p>
      )}
    </section>
  );
}
