import type { SpaceHealth } from './health.js';

/**
 * Whether the first rows of a space may still arrive. Offline on a new device they cannot, and an
 * app that waited for them would not work.
 */
export function isLoading({ loaded, online, stalled, links }: SpaceHealth): boolean {
  if (loaded) return false;
  return online ? stalled === undefined : links.some(({ state }) => state === 'connecting');
}
