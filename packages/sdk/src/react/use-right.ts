/** `useRight`. */
import type { Space } from '../api/space.js';
import type { AppDefinition } from '../model/index.js';
import type { SpaceRight } from '../replica/space/known-right.js';
import type { Opening } from './opened.js';
import { useHealth } from './use-health.js';

const rightOf = ({ right }: { readonly right: SpaceRight | undefined }): typeof right => right;

/**
 * Returns `space.right`: what the user may currently do in a space.
 *
 * @example
 * ```tsx
 * const mayEdit = useRight(site) === 'rw';
 * ```
 */
export function useRight<A extends AppDefinition>(
  space: Opening<Space<A>>,
): SpaceRight | undefined {
  return useHealth(space, rightOf);
}
