/**
 * A home has a copy of the row of each workspace of its user. The members' space is the truth, and
 * these functions make the copies agree with it.
 */
import type { Tx } from '../../../model/index.js';
import type { WorkspaceRow, WorkspaceTables } from './tables.js';

type HomeTx = Pick<Tx<WorkspaceTables>, 'workspace' | 'formerWorkspace'>;

/** An update can name 32 other spaces, and one of them is the members' space. */
export const HOMES_PER_UPDATE_MAX = 31;

export function* homeBatches(homes: readonly string[]): Generator<string[]> {
  for (let at = 0; at < homes.length; at += HOMES_PER_UPDATE_MAX) {
    yield homes.slice(at, at + HOMES_PER_UPDATE_MAX);
  }
}

export function addToHome(home: HomeTx, workspace: WorkspaceRow): void {
  const { id, name } = workspace;
  if (home.workspace.get(id)?.name !== name) home.workspace.put(workspace);
  if (home.formerWorkspace.has(id)) home.formerWorkspace.delete(id);
}

/** Writes nothing if the home does not list the workspace, so an erased home stays empty. */
export function removeFromHome(home: HomeTx, id: string, reason: 'left' | 'removed' | 'deleted'): void {
  const listed = home.workspace.get(id);
  if (listed === undefined) return;
  home.workspace.delete(id);
  const former = reason === 'left' ? { id } : { id, notice: { reason, name: listed.name } };
  home.formerWorkspace.put(former, { overwrite: true });
}
