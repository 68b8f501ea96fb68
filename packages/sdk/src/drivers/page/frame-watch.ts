/**
 * Warns during development if a mutation is called for every frame of a gesture. It counts frames
 * instead of calls, because a loop that writes many updates at once is no mistake. Backends have no
 * frames, and are never warned.
 */
import { OxbowError } from '../../protocol/index.js';
import type { Clock } from '../clock.js';

/** So many frames in a row, which usually take one second, cause the warning. */
const FRAMES_MAX = 60;
/** A longer pause ends the row. A slow page stays below it, and ten updates a second stay above. */
const PAUSE_MS = 70;

/** Returns a function to call with the name of each new update. It reports at most once. */
export function watchFrames(
  clock: Pick<Clock, 'now'>, report: (error: OxbowError) => void,
): (mutation: string) => void {
  const streaks = new Map<string, { readonly frames: number; readonly atMs: number }>();
  const inThisFrame = new Set<string>();
  let isDone = typeof requestAnimationFrame !== 'function';
  return (mutation) => {
    if (isDone || inThisFrame.has(mutation)) return;
    if (inThisFrame.size === 0) requestAnimationFrame(() => inThisFrame.clear());
    inThisFrame.add(mutation);
    const [last, atMs] = [streaks.get(mutation), clock.now()];
    const frames = last !== undefined && atMs - last.atMs < PAUSE_MS ? last.frames + 1 : 1;
    streaks.set(mutation, { frames, atMs });
    if (frames < FRAMES_MAX) return;
    isDone = true;
    report(new OxbowError(
      'mutation-every-frame',
      `Mutation '${mutation}' is called for every frame. Each call is saved, sent, and kept in memory ` +
        'while the device is offline, so merge the changes into fewer updates. See docs/features/fast-changes.md.',
    ));
  };
}
