/**
 * The right with which a report or a query reads a space that its client has not opened. If the
 * app's `access` may give it, it is watched until the task ends (right-watches.ts).
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import type { Claims } from '../../clients/outputs.js';
import { asks, isMap, rightTo } from '../../clients/rights.js';
import { includesRead, type Right } from '../../space/running/right.js';
import type { GroupContext } from '../parts/config.js';
import { RightWatch, type RightWatches, type Watcher } from '../rights/right-watches.js';

export class TaskRight {
  readonly #given: Right;
  readonly #events: Omit<Watcher, 'user' | 'given'>;
  /** Undefined: the token alone decides. */
  readonly watch: RightWatch | undefined;

  constructor(
    { node, watches }: { readonly node: GroupContext; readonly watches: RightWatches | undefined },
    { space, claims }: { readonly space: SpaceId; readonly claims: Claims },
    events: Omit<Watcher, 'user' | 'given'>,
  ) {
    const { user } = claims;
    const isBarred = isMap(space, node.config);
    const given = this.#given = isBarred ? 'none' : rightTo(space, claims);
    this.#events = events;
    const mayAdd = !isBarred && !includesRead(given) && user !== null && asks(space, claims);
    this.watch = mayAdd && watches
      ? new RightWatch(watches, space, { user, given, ...events }) : undefined;
  }

  /** The right that is in effect. It is known from the first call of `rightChanged` on. */
  get value(): Right {
    return this.watch?.right ?? this.#given;
  }

  /** Calls `rightChanged`, now or later. */
  start(): void {
    if (this.watch === undefined) this.#events.rightChanged();
    else this.watch.start();
  }
}
