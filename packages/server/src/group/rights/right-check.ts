/**
 * Asks the app's `access` which of some spaces a user may read, for a list of spaces. It uses the
 * watches that open spaces use, and ends them after their first answers. So a list shows exactly
 * the spaces that could be opened.
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import { ACCESS_FAILED } from '../../space/running/access-rule.js';
import { includesRead } from '../../space/running/right.js';
import { RightWatch, type RightWatches } from './right-watches.js';

/** Undefined: the group cannot tell now. */
export type Readable = (spaces: readonly SpaceId[] | undefined) => void;

/**
 * `names` is not empty, and may name a space several times. Returns a function that gives up,
 * unless `done` was called already.
 */
export function checkRights(
  watches: RightWatches, user: string, names: readonly SpaceId[], done: Readable,
): () => void {
  const spaces = [...new Set(names)];
  const started: RightWatch[] = [];
  const answers = new Map<SpaceId, boolean>();
  let isOver = false;
  const end: Readable = (readable) => {
    if (isOver) return;
    isOver = true;
    for (const watch of started) watch.end();
    done(readable);
  };
  const answer = (space: SpaceId, mayRead: boolean): void => {
    answers.set(space, mayRead);
    if (answers.size === spaces.length) end(spaces.filter((one) => answers.get(one)));
  };
  for (const space of spaces) {
    if (isOver) break;
    const watch: RightWatch = new RightWatch(watches, space, {
      user, given: 'none',
      rightChanged: () => answer(space, includesRead(watch.right)),
      doubtEnded: () => undefined,
      // One broken space must not hide all others.
      failed: (code, _message, isPassing) =>
        (isPassing && code !== ACCESS_FAILED ? end(undefined) : answer(space, false)),
    });
    started.push(watch);
    watch.start();
  }
  return () => end(undefined);
}
