import { useLive } from '@oxbow/sdk/react';
import type { Space } from '../account/session.ts';
import { useHash } from '../kit/hash.ts';

/** Takes the place of an ID in the URL while the user creates a workspace. */
export const NEW = 'new';

/** Returns the user's workspaces, and the one that the URL selects or else the first. */
export function useShownWorkspace(home: Space) {
  const listed = useLive(home, (tx) => tx.workspace.all());
  const workspaces = listed.toSorted((a, b) => a.name.localeCompare(b.name));
  const wanted = useHash('workspace');
  const fallback = wanted === NEW ? undefined : workspaces[0];
  return { workspaces, shown: workspaces.find(({ id }) => id === wanted) ?? fallback };
}
