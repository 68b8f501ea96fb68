/**
 * What the next update of a connection waits for. Each connection has one such object, because its
 * updates wait in their order.
 *
 * Usually these are other spaces to which the update writes. They are opened, and stay open until
 * it is executed. Or it waits for other groups.
 */
import type { Reception, SpaceId } from '@oxbow/sdk/internal';
import type { SpaceActor } from '../space/actor.js';
import type { Wait } from './group-transactions.js';
import type { Guest, SpaceDirectory } from './spaces/space-directory.js';

export class AwaitedSpaces implements Guest {
  readonly #spaces: SpaceDirectory;
  readonly #userOf: () => Guest['user'];
  readonly #retryMs: number;
  readonly #loading = new Set<SpaceId>();
  readonly #open = new Set<SpaceId>();
  /** Why one of the spaces cannot be opened now. */
  #refusal: Reception | undefined;
  /** Set if an update in `space` waits for other groups. */
  #waiting: { readonly space: SpaceId; readonly wait: Wait } | undefined;

  /**
   * `retryMs` says how long a client should wait before it tries again, if the server has no memory
   * for a space.
   */
  constructor(spaces: SpaceDirectory, userOf: () => Guest['user'], retryMs: number) {
    this.#spaces = spaces;
    this.#userOf = userOf;
    this.#retryMs = retryMs;
  }

  get user(): Guest['user'] {
    return this.#userOf();
  }

  /** True while the update must wait. */
  get isWaiting(): boolean {
    return this.#loading.size > 0 || this.#waiting?.wait.isOver === false;
  }

  /** An update in `space` waits for other groups. Returns a refusal if it need not wait. */
  wait(space: SpaceId, wait: Wait): Reception | undefined {
    this.#waiting = { space, wait };
    return wait.isOver ? this.takeRefusal(space) : undefined;
  }

  /** Call this before an update in `space` is executed. Returns why it cannot be executed. */
  takeRefusal(space: SpaceId): Reception | undefined {
    if (this.#waiting === undefined) return undefined;
    const { space: home, wait } = this.#waiting;
    this.#waiting = undefined;
    return home === space ? wait.refusal : undefined;
  }

  /** Opens the spaces. Returns a refusal if one of them cannot be opened now. */
  open(spaces: readonly SpaceId[]): Reception | undefined {
    for (const space of spaces) {
      if (this.#refusal !== undefined) break;
      // The space was open, but its data is being deleted, or it was removed from memory. Ask for
      // it again.
      if (this.#open.delete(space)) this.#spaces.leave(space, this);
      this.#loading.add(space);
      this.#spaces.want(space, this);
    }
    const refusal = this.#refusal;
    if (refusal !== undefined) this.letGo();
    return refusal;
  }

  /** Call this when the update was executed or dropped. The spaces may then be closed. */
  letGo(): void {
    this.#refusal = undefined;
    this.#waiting = undefined;
    // `clear` allocates a new table even for an empty set, and this runs for each update.
    if (this.#loading.size + this.#open.size === 0) return;
    for (const space of this.#loading) this.#spaces.leave(space, this);
    for (const space of this.#open) this.#spaces.leave(space, this);
    this.#loading.clear();
    this.#open.clear();
  }

  spaceReady({ space }: SpaceActor): void {
    this.#loading.delete(space);
    this.#open.add(space);
  }

  spaceRefused(space: SpaceId, code: string, message: string, isPassing: boolean): void {
    const wasLoading = this.#loading.delete(space);
    this.#open.delete(space);
    if (!wasLoading) return;
    this.#refusal = {
      kind: 'refused', code, message: `This also writes to '${space}'. ${message}`,
      retryMs: isPassing ? this.#retryMs : undefined,
    };
  }

  /** A client is told of changes only in spaces that it has opened itself. */}
