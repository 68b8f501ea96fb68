/** A space, as the app uses it. */
import type { Clock } from '../drivers/clock.js';
import type { AppDefinition, ArgsListOf, MutationName, ReadTx } from '../model/index.js';
import { sharedCopy } from '../model/values/working-copy.js';
import { OxbowError } from '../protocol/index.js';
import type { BundleHeader, SpaceId, Summary, UpdateId, Value } from '../protocol/index.js';
import { explain } from '../protocol/data/explain.js';
import { withCure } from '../protocol/data/with-cure.js';
import { mustKnowOptions } from '../protocol/data/known-options.js';
import type { ConflictRecord } from '../replica/outcomes/conflict.js';
import type { LiveQuery } from '../replica/space/live.js';
import type { SpaceRight } from '../replica/space/known-right.js';
import type { Receipt as HeldReceipt } from '../replica/log/receipt.js';
import type {
  PendingItem, PendingUpdate as HeldUpdate, QueryOptions, SpaceReplica, ViewOptions,
} from '../replica/space/space.js';
import type { Closing, ReadOptions } from '../host/closing.js';
import { mustBeFunction, mustBeOptions } from './arguments.js';
import { Conflict, type ConflictOf } from './conflict.js';
import type { Features } from './features.js';
import type { SpaceHealth } from './health.js';
import { presenceMissing, spaceClosed } from '../host/host-errors.js';
import { whenLoaded } from '../host/on-demand.js';
import type { Page } from '../host/page.js';
import type { Withdrawal } from '../host/withdrawal.js';
import { queryEmpty } from './empty-query.js';
import { INSIDES } from './insides.js';
import { loadGuard } from './load-guard.js';
import type { Presence } from './presence.js';
import { Receipt, type ReceiptParts } from './receipt.js';
import type { SpaceRead } from './space-read.js';
import type { OnRefused } from './refusal-watch.js';
import type { UnreadRejections } from './rejections.js';

/** The type of `space.mutate`, which has one function for each of the app's mutations. */
export type Mutate<A> = {
  readonly [N in MutationName<A>]: (...args: ArgsListOf<A, N>) => Receipt;
};

/** An update that the server has not committed yet, as `space.pending()` lists it. */
export interface PendingUpdate extends Omit<HeldUpdate, 'receipt'> {
  /** The update's receipt, if it was made on this replica. */
  readonly receipt: Receipt | undefined;
}

/**
 * A function that is called for each new update that the app makes. If `undo` made the update,
 * `undoes` is the ID of the update that it undoes.
 * @hidden
 */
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
  readonly onRefused: OnRefused;
  readonly unread: UnreadRejections;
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
 * A set of rows that is synced as a whole, such as the data of one team or one document. You get a
 * space from `replica.open`. Reads and writes are synchronous and work offline, and other people's
 * changes arrive automatically. See docs/build/spaces.md.
 *
 * @example
 * ```ts
 * const team = await replica.open('team-42');
 *
 * const bookings = team.live((tx) => tx.booking.all());
 * bookings.subscribe(() => render(bookings.get()));
 *
 * team.mutate.book({ id: 'b1', room: 'blue', hour: 9, title: 'Planning' });
 * ```
 */
export class Space<A extends AppDefinition> {
  /** The name of the space. */
  readonly id: SpaceId;
  /**
   * Call `mutate.<name>(args)` to run a mutation. It is an optimistic update: the result is visible
   * immediately, online or not, and is sent to the server as soon as it has been saved. If your
   * app's rules reject the update, nothing is thrown, and the outcome of the {@link Receipt} tells
   * you instead.
   *
   * Errors: `args-invalid`, `bad-value`, `value-too-large`, `args-too-large`, `too-many-pending`,
   * `mutate-in-query`, `replica-closed`.
   */
  readonly mutate: Mutate<A>;
  /** The state of storage and connections, and how far this space has synced. */
  readonly health: SpaceHealth;
  readonly #parts: SpaceParts<A>;
  readonly #ofReceipts: ReceiptParts;
  /** Each function ends a subscription or a read when the space is closed. */
  readonly #ends = new Set<() => void>();
  #presence: Presence<A> | undefined;
  #pending: Wrapped<HeldUpdate, PendingUpdate> | undefined;
  #conflicts: Wrapped<ConflictRecord, ConflictOf<A>> | undefined;
  /** Saves copying all conflicts again whenever one of them comes or goes. */
  readonly #shownConflicts = new WeakMap<ConflictRecord, ConflictOf<A>>();

  constructor(parts: SpaceParts<A>) {
    this.#parts = parts;
    this.id = parts.id;
    this.health = parts.health;
    this.#ofReceipts = {
      closing: parts.closing,
      undo: (id) => this.#write((now) => parts.replica.undo(id, now), id),
      health: parts.health,
      onRefused: parts.onRefused,
      onGiven: (id) => parts.unread.give(parts.id, id),
    };
    const calls = [...parts.app.definitions].map(([name, definition]) => [name, (args: Value) => {
      if (definition.endsAccessTo) parts.closing.writeDrafts();
      return this.#write((now) => parts.replica.mutate(name, args, now));
    }] as const);
    // reason: the names are those of the app; the types of their arguments are checked by each
    // mutation's schema.
    this.mutate = Object.freeze(Object.fromEntries(calls)) as Mutate<A>;
  }

  /** Only for other entries of this package. It may change at any time. @hidden */
  get [INSIDES](): SpaceInsides<A> {
    return { parts: this.#parts, untilClosed: (end) => this.#untilClosed(end) };
  }

  /**
   * Runs `fn` once with read-only access to the tables, and returns its result. By default (`view:
   * 'tentative'`), it sees the changes of pending updates too. Pass `view: 'committed'` to see only
   * what the server has committed.
   *
   * Errors: `query-in-query`, and whatever `fn` throws.
   */
  query<R>(fn: (tx: ReadTx<A>) => R, options?: QueryOptions): R {
    mustBeFunction(fn, explain('space.query((tx) => …)'));
    mustKnowOptions('space.query', options, { view: true, isShared: 'internal' });
    return this.#readable().query(fn, options);
  }

  /** Tells hooks when to stop showing the rows. @internal */
  get withdrawal(): Withdrawal {
    return this.#parts.closing.withdrawal;
  }

  /** Runs `fn` as if the space had no rows. For hooks, after the space was closed. @internal */
  queryEmpty<R>(fn: (tx: ReadTx<A>) => R): R {
    return queryEmpty(this.#parts.app, fn);
  }

  /**
   * Reads rows that are guaranteed to be up to date (a linearizable read). `fn` runs on the
   * committed rows as soon as they include every commit that anyone, anywhere, had been told about
   * when you called `read`. This takes a round trip to the server, and doesn't include your own
   * pending updates.
   *
   * If there is no answer within `timeoutMs` (default 5,000), the call rejects with
   * `read-unavailable`, or with `forbidden` if the user may not read the space. Other errors:
   * `too-many-reads`, `space-not-open`, `replica-closed`, the signal's reason, and whatever `fn`
   * throws.
   *
   * @example
   * ```ts
   * const isFree = await team.read((tx) => !tx.booking.has('b1'), {
   *   timeoutMs: 2_000,
   * });
   * ```
   */
  async read<R>(fn: (tx: ReadTx<A>) => R, options: ReadOptions = {}): Promise<R> {
    const usage = explain('space.read((tx) => …, { timeoutMs })');
    mustBeFunction(fn, usage);
    mustBeOptions(options, usage);
    mustKnowOptions('space.read', options, { timeoutMs: true, signal: true });
    const { timeoutMs = 5_000 } = options;
    const { id: space, closing, clock, features } = this.#parts;
    return closing.race<R>((resolve, reject) => {
      // This throws if the space is closed.
      void this.#parts.replica;
      let read: SpaceRead | undefined;
      // Without a network, a read waits for its code as it would wait for the server.
      const stop = whenLoaded(features.reads, clock, ({ readWhenCurrent }) => {
        const query = (): void => resolve(this.#parts.replica.query(fn, { view: 'committed' }));
        read = readWhenCurrent(this.#parts, query, reject);
        return read.stop;
      });
      const cancel = clock.after(timeoutMs, () => reject(read?.timedOut(timeoutMs)
        ?? codeIsLate(this.health, timeoutMs)));
      return this.#untilClosed(() => {
        stop();
        cancel();
        // This does nothing if the read has ended in another way.
        reject(spaceClosed(space));
      });
    }, options);
  }

  /**
   * Creates a query whose result stays up to date. Call `get()` for the current result,
   * `subscribe(fn)` to hear about changes, and `close()` when you are done. See
   * docs/build/live-queries.md.
   *
   * The query runs again only when rows that it read through `tx` change, and `get()` keeps
   * returning the same object while the contents are equal. Because all callers share that object,
   * sort it with `toSorted` rather than in place.
   *
   * Errors: `too-many-queries`.
   */
  live<R>(fn: (tx: ReadTx<A>) => R, options?: ViewOptions): LiveQuery<R> {
    mustBeFunction(fn, explain('space.live((tx) => …)'));
    mustKnowOptions('space.live', options, { view: true });
    return this.#readable().live(fn, options);
  }

  /**
   * The user's right to this space as the server last reported it, which is also available offline.
   * It is undefined if the user may not read the space or no server has reported a right yet.
   * `health.subscribe` tells you when it changes. Use it to hide buttons; the server still checks
   * every update.
   */
  get right(): SpaceRight | undefined {
    return this.health.right;
  }

  /**
   * The other tabs and programs that have this space open. This tab starts listening for them when
   * you first use the property.
   *
   * Errors: `presence-missing` if the app doesn't declare `presence`.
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
   * A number that changes whenever the rows change, whether by a commit or a pending update. While
   * it stays the same, the result of an earlier query is still correct. This is useful if you read
   * only occasionally and don't want a live query.
   */
  get revision(): number {
    return this.#parts.replica.revision;
  }

  /**
   * Returns all updates that are not committed yet, in the order in which they apply. Unlike
   * `health.pending`, this includes other people's updates that came from peers, so check `own` to
   * find the user's. You get the same array until something changes.
   */
  pending(): readonly PendingUpdate[] {
    const of = this.#parts.replica.pending();
    if (this.#pending?.of !== of) {
      // reason: only this line sets `shown`.
      const list = of.map((item) => (item.shown ??= this.#pendingOf(item)) as PendingUpdate);
      this.#pending = { of, list };
    }
    return this.#pending.list;
  }

  /**
   * This replica's updates that didn't turn out as the user asked, oldest first. Conflicts are
   * stored, and stay in the list until you dismiss or retry them. You get the same array until
   * something changes.
   */
  get conflicts(): readonly ConflictOf<A>[] {
    const of = this.#parts.replica.conflicts();
    if (this.#conflicts?.of !== of) {
      const list = of.map((record) => this.#shownConflicts.get(record) ?? this.#conflictOf(record));
      this.#conflicts = { of, list };
      this.#parts.unread.giveAll(this.id, of);
    }
    return this.#conflicts.list;
  }

  /**
   * Returns the receipt of one of this replica's updates, even after a restart. Returns undefined
   * if the update became final long ago.
   */
  receipt(id: UpdateId): Receipt | undefined {
    const held = this.#parts.replica.receipt(id);
    return held === undefined ? undefined : this.#receiptOf(held);
  }

  /**
   * Returns the pending updates that this update currently builds on, earliest first. These are the
   * updates whose rows it read or overwrote.
   */
  builtOn(id: UpdateId): readonly UpdateId[] {
    return this.#parts.replica.builtOn(id);
  }

  /**
   * Calls `fn` whenever `pending()`, `conflicts` or the committed rows change. Returns a function
   * that unsubscribes.
   */
  subscribe(fn: () => void): () => void {
    mustBeFunction(fn, explain('space.subscribe(() => …)'));
    return this.#untilClosed(this.#parts.replica.subscribe(fn));
  }

  /** Describes how much of the space this replica has, for comparison with another replica. */
  summary(): Summary {
    return this.#parts.replica.summary();
  }

  /**
   * Exports everything that this replica has of the space as a file of UTF-8 text, which you can
   * carry to a replica that has no network. If you know the receiving replica's summary, pass it as
   * `base`. Without `base`, any replica can import the file.
   *
   * Errors: `bundle-too-large`, `bundle-unavailable`, `part-unavailable`, `replica-closed`.
   */
  async exportBundle(options: { readonly base?: Summary } = {}): Promise<Uint8Array<ArrayBuffer>> {
    mustKnowOptions('space.exportBundle', options, { base: true });
    const { exportBundle } = await this.#parts.features.bundles();
    return exportBundle(this.#parts, options.base);
  }

  /**
   * Imports whatever this replica is missing from a bundle of this space. The import is all or
   * nothing, and repeating it does no harm. If the bundle has updates that their author hasn't sent
   * yet, they are shown here, but only their author sends them to the server.
   *
   * Errors: `bad-bundle`, `bundle-gap`, `bundle-other-space`, `part-unavailable`, `replica-closed`.
   */
  async importBundle(bytes: Uint8Array): Promise<BundleHeader> {
    const { importBundle } = await this.#parts.features.bundles();
    this.#parts.closing.check();
    return importBundle(this.#parts, bytes);
  }

  /**
   * Releases the space. Call this once for each `replica.open`. After the last call, the space's
   * live queries and subscriptions end, and other calls fail with `space-not-open`.
   *
   * Nothing is lost: pending updates are still saved and sent, and their receipts keep working. The
   * space is then removed from memory and no longer kept up to date, but its data stays on the
   * device.
   */
  close(): void {
    this.#parts.closing.writeDrafts();
    if (this.#parts.close()) for (const end of this.#ends) end();
  }

  /** Calls `close` at the end of a block that has declared this with `using`. */
  [Symbol.dispose](): void {
    this.close();
  }

  #readable(): SpaceReplica<A> {
    const { replica } = this.#parts;
    loadGuard.check?.(() => (this.health.loaded ? undefined : this.id));
    return replica;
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

  #pendingOf(item: PendingItem): PendingUpdate {
    const { id, own, name, args, at, opaque, outcome, effects, receipt } = item;
    return {
      id, own, name, args: sharedCopy(args), at, opaque, outcome, effects: sharedCopy(effects),
      receipt: receipt && this.#receiptOf(receipt),
    };
  }

  #conflictOf(record: ConflictRecord): ConflictOf<A> {
    const parts = this.#parts;
    const { replica, closing } = parts;
    const copy = sharedCopy(record);
    const conflict = new Conflict({ ...copy, args: replica.askedFor(copy) }, {
      accept: (id) => {
        closing.check();
        parts.replica.accept(id);
      },
      retry: (id, args) => {
        // An earlier retry may have replaced the update that this one undoes.
        const { undoes } = parts.replica.insides.state.conflicts.get(id) ?? {};
        return this.#write((now) => parts.replica.retry(id, args, now), undoes);
      },
    });
    // reason: the record is of a mutation of the app, whose name tells the type of its arguments.
    const shown = conflict as ConflictOf<A>;
    this.#shownConflicts.set(record, shown);
    return shown;
  }
}

/** A live connection shows that the device is online, so the file is slow or gone. */
function codeIsLate({ links }: SpaceHealth, timeoutMs: number): OxbowError {
  const cure = links.some(({ state }) => state === 'live')
    ? explain('Wait longer, and check that all files of the app are served.')
    : 'Go online, or wait longer.';
  const cause = `The code for reads did not load within ${timeoutMs} ms.`;
  return new OxbowError('read-unavailable', withCure(cause, cure));
}
