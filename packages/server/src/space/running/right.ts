/** Rights to spaces, whether a token gives them or the app's `access`. */
import type { SpaceId } from '@oxbow/sdk/internal';

/**
 * The rights to a space. With `w`, a user reads nothing there. They can only write through
 * mutations that they call in another space.
 */
export type Right = 'none' | 'r' | 'w' | 'rw';

export const includesRead = (right: Right): boolean => right === 'r' || right === 'rw';
export const includesWrite = (right: Right): boolean => right === 'w' || right === 'rw';

/** What at least one of the two rights allows. */
export function either(a: Right, b: Right): Right {
  if (a === b || b === 'none') return a;
  return a === 'none' ? b : 'rw';
}

/** Returns the answer of the app's `access` for a user and a space. */
export type Ask = (user: string, space: SpaceId) => Right;
