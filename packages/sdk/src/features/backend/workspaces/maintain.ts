/**
 * The work for workspaces that no mutation can do, because it has no bound: erasing all spaces of a
 * deleted workspace, and updating all homes. It follows a feed rather than jobs, since a rewind, a
 * restore or an import changes rows without running a mutation that could add a job.
 */
import type { Replica } from '../../../api/replica.js';
import type { AppDefinition } from '../../../model/index.js';
import {
  homeSpace, isHomeSpace, isJoinableId, workspaceOf,
} from '../../workspaces/machine/spaces.js';
import { ACCESS_OPTIONS, type ServerAccess } from '../erasing/erase.js';
import { observedFeed, type Change } from '../feed/feed.js';
import { WorkspaceBackend, type WorkspacesApp } from './workspace-backend.js';
import { mustKnowOptions } from '../../../protocol/data/known-options.js';

/** The options of {@link maintainWorkspaces}. You can pass a `BackendContext`. */
export type MaintainOptions = ServerAccess;

/** Erasing a workspace with many spaces takes long. After this time it begins again. */
const TIMEOUT_MS = 3_600_000;

/**
 * Erases the spaces and files of deleted workspaces, and keeps each user's home space in line with
 * the member lists, until `signal` is aborted. The replica needs the right `all` to every space,
 * and the app needs `coordination`.
 *
 * You can call it in any number of processes: one does the work while the others stand by. A failed
 * step is retried, and goes to `onReport` as `feed-failed`.
 *
 * Errors: the same as for `feed`.
 *
 * @example
 * ```ts
 * await maintainWorkspaces(replica, { url, token, signal });
 * ```
 */
export async function maintainWorkspaces<A extends AppDefinition>(
  replica: Replica<A>, options: MaintainOptions,
): Promise<void> {
  mustKnowOptions('maintainWorkspaces', options, ACCESS_OPTIONS);
  const { signal } = options ?? {};
  const { replica: ofWorkspaces } = WorkspaceBackend.of(replica, options);
  await observedFeed(ofWorkspaces, {
    name: 'workspaces', spaces: '*', timeoutMs: TIMEOUT_MS, signal,
    only: (space) => isHomeSpace(space) || workspaceOf(space) !== undefined,
  }, (change, call) => {
    const either = signal === undefined ? call.signal : AbortSignal.any([signal, call.signal]);
    return follow(WorkspaceBackend.of(replica, { ...options, signal: either }), change);
  }, undefined);
}

async function follow(backend: WorkspaceBackend, change: Change<WorkspacesApp>): Promise<void> {
  const writes = change.kind === 'rows' ? change.rows : change.commits.flatMap((commit) => commit.writes);
  const keysIn = (name: 'workspace' | 'member'): string[] =>
    [...new Set(writes.filter(({ table }) => table === name).map(({ key }) => key))];

  const id = workspaceOf(change.space);
  if (id === undefined) {
    const listed = keysIn('workspace').filter(isJoinableId);
    for (const workspace of listed) await backend.refreshHomes(workspace, [change.space]);
    return;
  }
  const users = keysIn('member');
  if (keysIn('workspace').length > 0) {
    // The change may be old, and a rewind may have taken a deletion back since.
    const { workspace, members } = await backend.read(id);
    if (workspace?.isDeleted) return backend.eraseWorkspace(id, members);
    users.push(...members.map(({ user }) => user));
  }
  return backend.refreshHomes(id, users.map(homeSpace));
}
