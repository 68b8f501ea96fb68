/** The parts that a host needs: the app, the platform, and the options of `openReplica`. */
import type { Clock, Entropy } from '../drivers/clock.js';
import type { Done, Storage, Store } from '../drivers/storage/storage.js';
import type { Transport } from '../drivers/transport/transport.js';
import type { AppDefinition } from '../model/index.js';
import type { OxbowError, SpaceId } from '../protocol/index.js';
import type { JoinSpaces, MachineConfig, ReplicaMachine } from '../replica/machine.js';
import type { Chores } from './chores.js';

/** What an extension of the replica's machine needs of its host. */
export interface ExtendedHost {
  readonly machine: ReplicaMachine;
  /** Returns the milliseconds since the replica started. */
  readonly now: () => number;
  /** The host itself. See `ReplicaHost`. */
  readonly owner: {
    readonly storage: { readonly kind: string };
    readonly isLeaderTab: boolean;
    readonly isClosed: boolean;
    readonly unshared: ReplicaMachine['unshared'];
    spacesWithUpdates(done: (spaces: readonly SpaceId[]) => void): void;
    want(space: SpaceId, done: Done<unknown>): void;
    isAsked(space: SpaceId): boolean;
    isAskedElsewhere?(space: SpaceId): boolean;
    beside(use: (store: Store | undefined, end: () => void) => void): void;
  };
}

export interface HostConfig<A extends AppDefinition = AppDefinition> {
  readonly app: A;
  readonly storage: Storage;
  readonly transports: readonly Transport[];
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly dev: boolean;
  /** Needed if a mutation of the app writes to several spaces. */
  readonly joinSpaces?: JoinSpaces | undefined;
  /** The user's name according to the app. It is used until a server has verified a name. */
  readonly user?: string | null | undefined;
  /**
   * Continue in memory if the store cannot be opened (`store-unavailable`) or is lost. Default:
   * true, except when a storage that `isRequired` is opened.
   */
  readonly fallbackToMemory?: boolean | undefined;
  /** Ends the wait for a store that another process has open. */
  readonly signal?: AbortSignal | undefined;
  /** Start without connecting. Default: false. */
  readonly offline?: boolean | undefined;
  /** Adds to the machine before it opens spaces and connects. */
  readonly extend?: ((host: ExtendedHost) => void) | undefined;
  readonly onReport?: ((error: OxbowError) => void) | undefined;
  /** Without it, no work waits for the first space. */
  readonly chores?: Chores | undefined;
  /** Called with each space that leaves the memory. */
  readonly onDropped?: MachineConfig<A>['onDropped'];
  /** Called when the store was deleted on purpose, which closes the replica. */
  readonly onEnd?: (() => void) | undefined;
  /** Continue in memory if the store cannot be opened for any reason. Default: false. */
  readonly startsAnyway?: boolean | undefined;
}
