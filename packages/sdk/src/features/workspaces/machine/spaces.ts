/**
 * The names of the spaces, and the rights that a token needs for them.
 *
 * | space | rows | readers |
 * | --- | --- | --- |
 * | `home/<user>` | the list of the user's workspaces | that user |
 * | `{<id>}` | the workspace, its members and its invitations | its members |
 * | `{<id>}/<part>` | the rows of the app | its members |
 */
import { isSpaceId } from '../../../protocol/index.js';
import { sha256 } from '../../../protocol/data/sha256.js';

/**
 * Returns the name of the space that only this user can read. If the user's ID cannot be part of a
 * space name, because it is long or contains spaces or non-ASCII characters, the name contains its
 * hash instead.
 */
export function homeSpace(user: string): string {
  const plain = `home/${user}`;
  // The server refuses ids with a `*`, so nobody can choose the hash of another id as their own.
  return isSpaceId(plain) && !plain.includes('*') ? plain : `home/*${sha256(user)}`;
}

export const isHomeSpace = (space: unknown): boolean =>
  isSpaceId(space) && space.startsWith('home/');

/**
 * Returns the name of the space that holds a workspace's members or, if you pass `part`, of a space
 * for its content. The braces in these names keep them all in one partition, which is required for
 * rights that come from rows.
 */
export const workspaceSpace = (id: string, part?: string): string =>
  (part === undefined ? `{${id}}` : `{${id}}/${part}`);

/** Returns the id of the workspace if `space` has its members, and undefined for other spaces. */
export const workspaceOf = (space: string): string | undefined =>
  /^\{([\w-]{1,64})\}$/.exec(space)?.[1];

/** The space whose rows say who may use `space`: `{a}` for `{a}/main`. */
export const membersSpaceOf = (space: string): string => space.replace(/\/.*/, '');

/** The `spaces` of a user's token. They never change, because `ask` leaves the answer to rows. */
export const workspaceRights = (user: string): Record<string, 'rw' | 'w' | 'ask'> => ({
  [homeSpace(user)]: 'rw',
  // A manager who removes a member also writes the home of that member. The server lets this right
  // count only for the mutations of workspaces, and for those in `reachHomes`.
  'home/*': 'w',
  '{*': 'ask',
});

/**
 * Returns the id of the workspace that the mutation `foundWorkspace` creates when it is called with
 * this `nonce` in the space `home`. Because the id depends on the founder's home, no other user can
 * found a workspace with it, and inherit its content after an operator has deleted the members'
 * space.
 */
export const workspaceId = (home: string, nonce: string): string =>
  sha256(`${home} ${nonce}`).slice(0, 32);

export const isWorkspaceId = (id: unknown): boolean =>
  typeof id === 'string' && /^[0-9a-f]{32}$/.test(id);

/** An app with tables of its own may choose other ids, such as `site-7`. */
export const isJoinableId = (id: unknown): boolean =>
  typeof id === 'string' && /^[\w-]{1,64}$/.test(id);

/** All members read the invitations, so a row has only this hash of the secret. */
export const invitationId = (secret: string): string => sha256(secret);
