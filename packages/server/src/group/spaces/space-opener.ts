/**
 * Opens spaces that another group needs for an update. The space stays in memory for a while
 * afterwards, like any space that a client has left.
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import type { SpaceActor } from '../../space/actor.js';
import type { Guest, SpaceDirectory } from './space-directory.js';

/** More tasks than this are dropped. The other groups send their messages again. */
const TASKS_MAX = 1_000;

export class SpaceOpener implements Guest {
  readonly user = null;
  readonly #spaces: SpaceDirectory;
  /** What to do when a space is open. */
  readonly #tasks = new Map<SpaceId, (() => void)[]>();
  #count = 0;

  constructor(spaces: SpaceDirectory) {
    this.#spaces = spaces;
  }

  /** Runs the task when the space is open. If it cannot be opened now, the task is dropped. */
  open(space: SpaceId, task?: () => void): void {
    const known = this.#tasks.get(space);
    const tasks = known ?? [];
    this.#tasks.set(space, tasks);
    if (task !== undefined && this.#count < TASKS_MAX) {
      this.#count += 1;
      tasks.push(task);
    }
    if (known === undefined) this.#spaces.want(space, this);
  }

  forget(): void {
    for (const space of this.#tasks.keys()) this.#spaces.leave(space, this);
    this.#tasks.clear();
    this.#count = 0;
  }

  spaceReady({ space }: SpaceActor): void {
    for (const task of this.#take(space)) task();
    this.#spaces.leave(space, this);
  }

  spaceRefused(space: SpaceId): void {
    this.#take(space);
  }

  #take(space: SpaceId): readonly (() => void)[] {
    const tasks = this.#tasks.get(space) ?? [];
    this.#tasks.delete(space);
    this.#count -= tasks.length;
    return tasks;
  }
}
