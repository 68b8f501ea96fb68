/**
 * Replaces the log and the states of a data directory with the state that `oxbow accept` has made
 * from them. That takes several steps. So the new state waits in a folder of its own until the last
 * one, and no server starts while that folder exists.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { removePath, renameOver, syncFolder } from '@oxbow/sdk/internal/disk';
import { OxbowError } from '@oxbow/sdk/internal';
import { belongToNoCluster } from './member-note.js';

/** The folder exists only when the state in it is complete. */
export const acceptedIn = (data: string): string => join(data, 'accepted');

/** After a crash, call it again. */
export function switchToAccepted(data: string): void {
  for (const part of ['state', 'log', 'partitions', 'processes']) {
    removePath(join(data, part));
  }
  belongToNoCluster(data);
  syncFolder(data);
  renameOver(acceptedIn(data), join(data, 'state'));
  syncFolder(data);
}

/** Errors: `data-unavailable`. */
export function mustNotBeHalfAccepted(data: string): void {
  if (!existsSync(acceptedIn(data))) return;
  throw new OxbowError('data-unavailable', `Cannot serve '${data}', because \`oxbow accept\` was interrupted there. Nothing is lost. Run it again.`);
}
