/** A space, as the app uses it. */
import type { Clock } from '../drivers/clock.js';
import type { AppDefinition, ArgsListOf, MutationName, ReadTx } from '../model/index.js';
import type {
  BundleHeader, OxbowError, SpaceId, Summary, UpdateId, Value,
} from '../protocol/index.js';
import type { ConflictRecord } from '../replica/outcomes/conflict.js';
import type { LiveQuery } from '../replica/space/live.js';
import type { SpaceRight } from '../replica/space/known-right.js';
import type { Receipt as HeldReceipt } from '../replica/log/receipt.js';
import type {
  PendingUpdate as HeldUpdate, QueryOptions, SpaceReplica, ViewOptions,
} from '../replica/space/space.js';
import type { Closing, ReadOptions } from '../host/closing.js';
import { mustBeFunction, mustBeOptions } from './arguments.js';
import { Conflict, type ConflictOf } from './conflict.js';
import type { Features } from './features.js';
import type { SpaceHealth } from './health.js';
import { presenceMissing, spaceClosed } from '../host/host-errors.js';
import type { Page } from '../host/page.js';
import { queryEmpty } from './empty-query.js';
import { INSIDES } from './insides.js';
import type { Presence } from './presence.js';
import { Receipt, type ReceiptParts } from './receipt.js';
import type { OnRefused } from './refusal-watch.js';
import { unread } from './unanswered.js';

/** One function for each mutation of the app. */
export type Mutate<A> = {
  readonly [N in MutationName<A>]: (...args: ArgsListOf<A, N>) => Receipt;
};

/** A tentative update in its present state. */
export interface PendingUpdate extends Omit<HeldUpdate, 'receipt'> {
  /** Only own updates have one. */
  readonly receipt: Receipt | undefined;
}

/** Is told of each new update of the app. `undoes`: set if `undo` has written it. */
export type WriteListener<A extends AppDefinition> =
  (space: Space<A>, receipt: Receipt, undoes: UpdateId | undefined) => void;

export interface SpaceParts<A extends AppDefinition> {
  readonly id: SpaceId;
  readonly app: A;
  /**
   * The data of the space. This is another object each time the page has returned from the
   * back/forward cache. Errors: `space-not-open`.
   */
  readonly replica: SpaceReplica<A>;
  readonly health: SpaceHealth;
  readonly features: Features;
  readonly closing: Closing;
  readonly clock: Clock;
  readonly report: (error: OxbowError) => void;
  /**
   * For a linearizable read (`Space.read`). Calls `ready` once, when the committed view contains
   * every commit that anybody knew of at the time of this call. The returned function stops the
   * wait.
   */
  readonly whenCurrent: (ready: () => void) => () => void;
  readonly onRefused: OnRefused;
  readonly page: Pick<Page<A>, 'present' | 'ask'>;
  /** All spaces of a replica share this set. */
  readonly writeListeners: Set<WriteListener<A>>;
  /** False after the last `close` of this object. */
  readonly isOpen: () => boolean;
  /** Undoes one `open`. Returns true if that was the last one. */
  readonly close: () => boolean;
}

export interface SpaceInsides<A extends AppDefinition> {
  readonly parts: SpaceParts<A>;
  /** Calls `end` when the space is closed, or when the returned function is called. */
  untilClosed(end: () => void): () => void;
}

/**
 * A list for the app (`list`), and the internal list that it was made from (`of`). It is made again
 * only if the internal list has changed.
 */
interface Wrapped<Held, Shown> {
  readonly of: readonly Held[];
  readonly list: readonly Shown[];
}

/**
 * One space of a replica. Reads and writes are synchronous and work offline. Changes of others
 * arrive by themselves.
 *
 * @example
 * const team = await replica.open('team-42');
 * const booking = { id: 'b1', room: 'blue', hour: 9, title: 'Planning', orElse: [] };
 * const receipt = team.mutate.book(booking);
 * const bookings = team.live((tx) => tx.booking.all());
 * bookings.subscribe(() => render(bookings.get()));
 * team.query((tx) => tx.booking.get('b1'), { view: 'committed' });
 */
export class Space<A extends AppDefinition> {
  readonly id: SpaceId;
  /**
   * `mutate.<name>(args)` runs a mutation. The result is visible at once, online or not, and is
   * sent as soon as it is saved. Errors: `args-invalid`, `bad-value`, `value-too-large`,
   * `args-too-large`, `too-many-pending`, `mutate-in-query`, `replica-closed`. If the app's own
   * rules reject the update, that is no error: see the outcome of the receipt.
   */
  readonly mutate: Mutate<A>;
  /** The state of the disk and the connections, and the progress of this space. */
  readonly health: SpaceHealth;
  readonly #parts: SpaceParts<A>;
  readonly #ofReceipts: ReceiptParts;
  /** Each function ends a subscription or a read when the space is closed. */
  readonly #ends = new Set<() => void>();
  #presence: Presence<A> | undefined;
  #pending: Wrapped<HeldUpdate, PendingUpdate> | undefined;
  #conflicts: Wrapped<ConflictRecord, ConflictOf<A>> | undefined;

  constructor(parts: SpaceParts<A>) {
    this.#parts = parts;
    this.id = parts.id;
    this.health = parts.health;
    this.#ofReceipts = {
      closing: parts.closing,
      undo: (id) => this.#write((now) => parts.replica.undo(id, now), id),
      health: parts.health,
      onRefused: parts.onRefused,
    };
    const calls = [...parts.app.definitions.keys()].map((name) => [
      name, (args: Value) => this.#write((now) => parts.replica.mutate(name, args, now)),
    ] as const);
    // reason: the names are those of the app; the types of their arguments are checked by each
    // mutation's schema.
    this.mutate = Object.freeze(Object.fromEntries(calls)) as Mutate<A>;
  }

  /** Only for other entries of this package. It may change at any time. @hidden */
  get [INSIDES](): SpaceInsides<A> {
    return { parts: this.#parts, untilClosed: (end) => this.#untilClosed(end) };
  }

  /**
   * Runs `fn` on the tables, which it can only read. With `view: 'tentative'` (default) it sees
   * everything that is known here. With `view: 'committed'` it sees only committed rows. Errors of
   * `fn` are thrown again. Errors: `query-in-query`.
   */
  query<R>(fn: (tx: ReadTx<A>) => R, options?: QueryOptions): R {
    mustBeFunction(fn, 'space.query((tx) => …)');
    return this.#parts.replica.query(fn, options);
  }

  /** Runs `fn` as if the space had no rows. For hooks, after the space was closed. @internal */
  queryEmpty<R>(fn: (tx: ReadTx<A>) => R): R {
    return queryEmpty(this.#parts.app, fn);
  }

  /**
   * A linearizable read. Runs `fn` on the committed view as soon as that contains every commit that
   * anybody, anywhere, had been told of when `read` was called. It needs a round trip to the
   * server, and does not see own updates that are still waiting. Offline it waits, for 5,000 ms
   * unless `timeoutMs` says otherwise. Then it rejects with `read-unavailable`, or with `forbidden`
   * if the user has no right to read the space. Other errors: `too-many-reads`, `space-not-open`,
   * `replica-closed`, the reason of the signal, and the errors of `fn`.
   *
   * @example
   * const isFree = await team.read((tx) => !tx.booking.has('b1'), { timeoutMs: 2_000 });
   */
  async read<R>(fn: (tx: ReadTx<A>) => R, options: ReadOptions = {}): Promise<R> {
    const usage = 'space.read((tx) => …, { timeoutMs })';
    mustBeFunction(fn, usage);
    mustBeOptions(options, usage);
    const { timeoutMs = 5_000 } = options;
    const { id: space, closing, clock, whenCurrent, health } = this.#parts;
    return closing.race<R>((resolve, reject) => {
      const stop = whenCurrent(() => {
        try {
          resolve(this.query(fn, { view: 'committed' }));
        } catch (error) {
          reject(error);
        }
      });
      const cancel = clock.after(timeoutMs, () =>
        reject(unread([{ space, stalled: health.stalled, links: health.links }], timeoutMs)));
      return this.#untilClosed(() => {
        stop();
        cancel();
        // This does nothing if the read has ended in another way.
        reject(spaceClosed(space));
      });
    }, options);
  }

  /**
   * A query whose result stays up to date. `get()` returns the present result, and the same object
   * as long as its contents are equal. `subscribe(fn)` calls back after each change. `close()` ends
   * the query.
   *
   * The query runs again only if rows that it read through `tx` have changed. All callers get the
   * same result object, so sort it with `toSorted`. Errors: `too-many-queries`.
   */
  live<R>(fn: (tx: ReadTx<A>) => R, options?: ViewOptions): LiveQuery<R> {
    mustBeFunction(fn, 'space.live((tx) => …)');
    return this.#parts.replica.live(fn, options);
  }

  /**
   * The user's right to this space, as the server has told it last, also offline. Undefined if the
   * user may not read the space, or no server has told a right yet. `health.subscribe` tells of
   * changes. Use it to hide buttons: the server checks each update itself.
   */
  get right(): SpaceRight | undefined {
    return this.health.right;
  }

  /**
   * The other tabs and programs that have this space open. This tab listens to them from the first
   * use on. Errors: `presence-missing` if the app declares no `presence`.
   */
  get presence(): Presence<A> {
    if (this.#presence !== undefined) return this.#presence;
    const { id, app, closing, report, isOpen, features: { newPresence } } = this.#parts;
    // In a closed space nobody is present, and `set` fails.
    const page = isOpen() ? this.#parts.page : { ask: () => () => undefined };
    if (newPresence === undefined) throw presenceMissing();
    const onClose = (end: () => void): void => void this.#untilClosed(end);
    return (this.#presence = newPresence({ id, app, page, closing, report, onClose }));
  }

  /**
   * A number that changes whenever committed or tentative rows change. As long as it is the same,
   * the result of an earlier query is still right. Use it if you read only now and then and do not
   * want a live query.
   */
  get revision(): number {
    return this.#parts.replica.revision;
  }

  /**
   * All updates that are not committed yet, own ones and those of others, in the order of their
   * Lamport timestamps. Returns the same array as long as nothing has changed.
   */
  pending(): readonly PendingUpdate[] {
    const of = this.#parts.replica.pending();
    if (this.#pending?.of !== of) {
      const list = of.map(({ receipt, ...update }) =>
        ({ ...update, receipt: receipt && this.#receiptOf(receipt) }));
      this.#pending = { of, list };
    }
    return this.#pending.list;
  }

  /**
   * Own updates whose result differs from what the user asked for, oldest first. They are stored,
   * and stay in the list until they are accepted, dismissed or retried. Returns the same array as
   * long as nothing has changed.
   */
  get conflicts(): readonly ConflictOf<A>[] {
    const of = this.#parts.replica.conflicts();
    if (this.#conflicts?.of !== of) {
      this.#conflicts = { of, list: of.map((record) => this.#conflictOf(record)) };
    }
    return this.#conflicts.list;
  }

  /**
   * The receipt of an own update, also after a restart. Undefined if the update was settled long
   * ago.
   */
  receipt(id: UpdateId): Receipt | undefined {
    const held = this.#parts.replica.receipt(id);
    return held === undefined ? undefined : this.#receiptOf(held);
  }

  /**
   * The uncommitted updates that a pending update is built on at present, earliest first: those
   * whose rows it read or overwrote.
   */
  builtOn(id: UpdateId): readonly UpdateId[] {
    return this.#parts.replica.builtOn(id);
  }

  /**
   * Calls `fn` after `pending()`, `conflicts` or the committed state has changed. The returned
   * function ends the subscription.
   */
  subscribe(fn: () => void): () => void {
    mustBeFunction(fn, 'space.subscribe(() => …)');
    return this.#untilClosed(this.#parts.replica.subscribe(fn));
  }

  /** What this replica has of the space, to compare it with another replica. */
  summary(): Summary {
    return this.#parts.replica.summary();
  }

  /**
   * Writes everything that this replica has of the space into a file (UTF-8 text), for a replica
   * without a network. `base` is the summary of the replica that will read the file. Without it,
   * every replica can read the file. Errors: `bundle-too-large`, `bundle-unavailable`,
   * `part-unavailable`, `replica-closed`.
   */
  async exportBundle(options: { readonly base?: Summary } = {}): Promise<Uint8Array<ArrayBuffer>> {
    const { exportBundle } = await this.#parts.features.bundles();
    return exportBundle(this.#parts, options.base);
  }

  /**
   * Imports everything from a bundle of this space that is missing here. Either the whole file is
   * imported or nothing, and importing it twice does no harm. Updates that their author has not
   * sent yet are shown, but only their author sends them. Errors: `bad-bundle`, `bundle-gap`,
   * `bundle-other-space`, `part-unavailable`, `replica-closed`.
   */
  async importBundle(bytes: Uint8Array): Promise<BundleHeader> {
    const { importBundle } = await this.#parts.features.bundles();
    this.#parts.closing.check();
    return importBundle(this.#parts, bytes);
  }

  /**
   * Undoes one `replica.open` of this space. After the last one, its live queries and subscriptions
   * end, and other calls fail with `space-not-open`. Nothing is lost: waiting updates are still
   * saved and sent, and their receipts go on. Then the space leaves the memory, and is no longer
   * kept up to date. Its data stays on the device.
   */
  close(): void {
    this.#parts.closing.writeDrafts();
    if (this.#parts.close()) for (const end of this.#ends) end();
  }

  #write(write: (now: number) => HeldReceipt, undoes?: UpdateId): Receipt {
    const { closing, clock, writeListeners } = this.#parts;
    closing.check();
    const receipt = this.#receiptOf(write(clock.now()));
    for (const listener of writeListeners) listener(this, receipt, undoes);
    return receipt;
  }

  /** Calls `end` when the space is closed, or when the returned function is called. */
  #untilClosed(end: () => void): () => void {
    const once = (): void => {
      if (this.#ends.delete(once)) end();
    };
    this.#ends.add(once);
    return once;
  }

  #receiptOf(held: HeldReceipt): Receipt {
    // reason: only this line sets `shown`. A WeakMap would make each write slower.
    return (held.shown ??= new Receipt(held, this.#ofReceipts)) as Receipt;
  }

  #conflictOf(record: ConflictRecord): ConflictOf<A> {
    const parts = this.#parts;
    const { replica, closing } = parts;
    const conflict = new Conflict({ ...record, args: replica.askedFor(record) }, {
      accept: (id) => {
        closing.check();
        parts.replica.accept(id);
      },
      retry: (id, args) => this.#write((now) => parts.replica.retry(id, args, now)),
    });
    // reason: the record is of a mutation of the app, whose name tells the type of its arguments.
    return conflict as ConflictOf<A>;
  }
}
