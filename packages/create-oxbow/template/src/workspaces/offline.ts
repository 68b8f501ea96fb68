import { keepOffline } from '@oxbow/sdk/offline';
import { workspaceSpace } from '@oxbow/sdk/workspaces';
import type { Session } from '../account/session.ts';
import { teamSpace } from '../app/base.ts';

/** Downloads all of the user's workspaces in the background, so that each one opens offline. */
export function keepWorkspacesOffline({ replica, home }: Session): void {
  const spaces = home.live((tx) =>
    tx.workspace.all().flatMap(({ id }) => [workspaceSpace(id), teamSpace(id)]),
  );
  keepOffline(replica, spaces);
}
