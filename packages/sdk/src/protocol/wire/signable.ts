/**
 * The part of signed.ts that presence needs. It is a file of its own, because esbuild would put
 * anything that index.ts exports into the first page.
 */
import type { SpaceId } from '../data/ids.js';

/**
 * The text to sign. It begins with its kind and with the place that it is for, so that a signature
 * is never valid for another kind or another place.
 */
export function signable(kind: string, about: readonly (string | null)[], content = ''): string {
  return JSON.stringify([kind, ...about]) + content;
}

export const signablePresence = (app: string, space: SpaceId, content: string): string =>
  signable('presence', [app, space], content);
