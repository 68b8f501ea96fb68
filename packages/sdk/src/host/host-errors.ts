/** The errors that a host returns or reports. */
import { OxbowError } from '../protocol/index.js';
import { explain } from '../protocol/data/explain.js';
import * as limits from '../protocol/data/limits.js';

export const badSpace = (space: string): OxbowError =>
  new OxbowError('bad-space', explain(() => `'${space}' is not a valid space name: use 1 to 128 printable ASCII characters without blanks.`));

export const tooManySpaces = (): OxbowError =>
  new OxbowError('too-many-spaces', explain(() => `${limits.spacesOpenMax} spaces are open already. Call close() on those that are no longer used.`));

export const spaceClosed = (space: string): OxbowError =>
  new OxbowError('space-not-open', explain(() => `Space '${space}' was closed. Open it again.`));

/**
 * A store notes which spaces have unsynced updates. With this before its name, a space has unsynced
 * files. No space has a blank in its name.
 */
export const FILES_MARK = 'the files of ';

export function evicted(unsynced: readonly string[]): OxbowError {
  const loss = unsynced.length === 0
    ? 'No unsent update is lost, and the rest is loaded again.'
    : `Updates that were not committed may be gone, in: ${unsynced.join(', ')}.`;
  return new OxbowError('store-evicted', `The store of this replica was deleted. ${loss}`);
}

export const presenceMissing = (): OxbowError =>
  new OxbowError('presence-missing', explain('The app has no `presence`. Give defineApp a schema for it.'));
