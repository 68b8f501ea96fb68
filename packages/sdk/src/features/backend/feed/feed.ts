/** The public function of the feed. It connects the app's asynchronous code to a `Feeder`. */
import { mustBeFunction, mustBeOptions } from '../../../api/arguments.js';
import { INSIDES } from '../../../api/insides.js';
import type { Replica } from '../../../api/replica.js';
import type { AppDefinition } from '../../../model/index.js';
import { errorMessage, isSpaceId, OxbowError } from '../../../protocol/index.js';
import { mustKnowOptions } from '../../../protocol/data/known-options.js';
import { untilClosed } from '../backend-space.js';
import { withLoadedSpaces } from '../loaded-spaces.js';
import { LEASE_MS, type Lease } from '../locks/candidate.js';
import { lockOf, type Lock } from '../locks/lead.js';
import type { FeedChange, FeedRow, FeedWrite } from './change.js';
import {
  FEEDS, type Abort, type DeliveryParts, type FeedHandlers, type FeedObserver,
} from './delivery.js';
import { Feeder } from './feeder.js';

/** What the handler of a feed gets for the app `A`. */
export type Change<A> = FeedChange<FeedRow<A>, FeedWrite<A>>;

/** What the handler and `onRestore` get besides their data. */
export interface FeedCall {
  /** Aborts with `feed-timeout`, with `lock-lost`, and when the replica is closed. */
  readonly signal: AbortSignal;
  /** The feed's lock. Its `token` lets the copy refuse a late write of an earlier holder. */
  readonly lock: Lock;
}

/** Options of `feed`. */
export interface FeedOptions {
  /**
   * The feed's name. Its cursors and lock are kept in the space `feeds/NAME`, to which the token
   * needs the right `all`.
   */
  readonly name: string;
  /** The spaces to follow. As in a token, this is a name or a prefix followed by `*`. */
  readonly spaces: string;
  /**
   * Called with the names of all spaces before the feed delivers all rows again. That happens on
   * its first start, after a restore, and when `spaces`, the app's version or its set of tables
   * changes. Remove any other spaces from your copy.
   */
  readonly onRestore?: (spaces: readonly string[], call: FeedCall) => unknown;
  /**
   * Change this string to make the feed deliver everything again, so that you can rebuild your
   * copy.
   */
  readonly revision?: string;
  /** How many spaces the handler runs for at the same time, up to 256. Default: 8. */
  readonly atOnce?: number;
  /** A call that takes longer is aborted and repeated. Default: 60,000. */
  readonly timeoutMs?: number;
  /** As for `lead`. Default: 10,000. */
  readonly leaseMs?: number;
  /** As for `lead`. */
  readonly label?: string;
  /**
   * Stops the feed. Running handlers may finish, and then another backend takes over immediately.
   */
  readonly signal?: AbortSignal | undefined;
}

const USAGE = "feed(replica, { name: 'search', spaces: 'team/*' }, async (change) => …)";

/**
 * Calls `handler` with every change to the spaces that the token may read, until `signal` is
 * aborted. You can call it in any number of processes: one does the work while the others stand by.
 * Each space's changes are delivered in order, at least once.
 *
 * A failed call is retried without holding up other spaces, and goes to `onReport` as `feed-failed`
 * or `feed-timeout`.
 *
 * Errors: `backends-only`, `coordination-missing`, `bad-argument`, `replica-closed`.
 *
 * @example
 * ```ts
 * await feed(replica, { name: 'search', spaces: 'team/*' }, async (change) => {
 *   if (change.kind === 'rows') {
 *     await index.replace(change.space, change.rows);
 *   } else {
 *     await index.apply(change.space, change.commits);
 *   }
 * });
 * ```
 */
export async function feed<A extends AppDefinition>(
  replica: Replica<A>, options: FeedOptions,
  handler: (change: Change<A>, call: FeedCall) => unknown,
): Promise<void> {
  mustKnowOptions('feed', options, {
    name: true, spaces: true, onRestore: true, revision: true, atOnce: true, timeoutMs: true,
    leaseMs: true, label: true, signal: true,
  });
  return observedFeed(replica, options, handler, undefined);
}

/** `feed` with an observer and a filter for spaces, which are not public. */
export async function observedFeed<A extends AppDefinition>(
  replica: Replica<A>, options: FeedOptions & Pick<DeliveryParts, 'only'>,
  handler: (change: Change<A>, call: FeedCall) => unknown, observer: FeedObserver | undefined,
): Promise<void> {
  mustBeOptions(options, USAGE);
  mustBeFunction(handler, USAGE);
  const { name, spaces: pattern, onRestore = () => undefined, label, signal } = options;
  const { atOnce = 8, timeoutMs = 60_000, leaseMs = LEASE_MS, revision = '' } = options;
  mustBeFunction(onRestore, 'onRestore: async (spaces) => …');
  const page = replica?.[INSIDES]?.page;
  if (page === undefined || !isSpaceId(name) || !isSpaceId(FEEDS + name) || !isSpaceId(pattern)) {
    throw new OxbowError('bad-argument', `Expected a replica, a name and a pattern. Write: ${USAGE}.`);
  }
  const handlers: FeedHandlers = {
    change: (change, lease, done) => run(
      `The handler for '${change.space}'`,
      // reason: the rows are those of the app's tables.
      (call) => handler(change as Change<A>, call), lease, done),
    restore: (names, lease, done) =>
      run('`onRestore`', (call) => onRestore(names, call), lease, done),
  };
  const own = await replica.open(FEEDS + name, { wait: false });
  let stop = (): void => undefined;
  try {
    if (signal?.aborted === true) return;
    await untilClosed<A, void>(own, (space, resolve, failed) => {
      const feeder = new Feeder({
        space, handlers, observer, pattern, atOnce, timeoutMs, leaseMs, label, failed,
        revision: String(revision), only: options.only,
        host: () => page.present,
      });
      stop = () => feeder.stop(resolve);
      signal?.addEventListener('abort', stop);
      return (error) => feeder.abandon(error);
    });
  } finally {
    signal?.removeEventListener('abort', stop);
    own.close();
  }
}

function run(
  who: string, fn: (call: FeedCall) => unknown, lease: Lease, done: (error?: OxbowError) => void,
): Abort {
  const end = new AbortController();
  const { signal } = end;
  const handle = (): unknown => fn({ signal, lock: lockOf(lease, signal) });
  void Promise.resolve().then(() => withLoadedSpaces(handle)).then(
    () => done(),
    (cause: unknown) => done(new OxbowError(
      'feed-failed', `${who} threw, and is called again: ${errorMessage(cause)}`, { cause })));
  return (reason) => end.abort(reason);
}
