/**
 * A store for tests that answers in a later turn of a manual clock. A test can make it fail, and
 * copy it.
 */
import type { Clock } from '../../drivers/clock.js';
import {
  COLLECTIONS, type Collection, type Storage, type Store, type StoreOp,
} from '../../drivers/storage/storage.js';
import { failed, succeeded } from '../../drivers/storage/store-queue.js';
import { OxbowError } from '../../protocol/index.js';

type Records = Map<Collection, Map<string, string>>;

export class ManualStorage implements Storage {
  readonly #clock: Pick<Clock, 'soon'>;
  #records: Records;
  /** If this is set, writes fail with this code. */
  failing: string | undefined;
  /** If this is set, `open` fails with this code. */
  unavailable: string | undefined;
  /** If this is true, writes get no answer until `release` is called. */
  isHeld = false;
  /** If this is true, reads and `close` never get an answer. */
  isSilent = false;
  writes = 0;
  /** Whether a lost store can be created again in the same place. */
  isRenewable = false;
  /** The value of `Store.vanished`. */
  vanished: readonly string[] | undefined;
  /** The spaces with unsettled updates, according to `noteUnsettled`. */
  readonly unsettledIn = new Set<string>();
  /** How many times `keep` was called. */
  asked = 0;
  #waiting: (() => void)[] = [];
  #store: Store | undefined;

  constructor(clock: Pick<Clock, 'soon'>, records?: Records) {
    this.#clock = clock;
    this.#records = records ?? new Map(COLLECTIONS.map((name) => [name, new Map<string, string>()]));
  }

  open: Storage['open'] = (done) => {
    this.#clock.soon(() => {
      const code = this.unavailable;
      if (code !== undefined) done(failed(new OxbowError(code, 'As told.')));
      else done(succeeded((this.#store = this.#opened())));
    });
  };

  /** Copies the contents to another storage. */
  copy(): ManualStorage {
    const records: Records = new Map([...this.#records].map(([name, of]) => [name, new Map(of)]));
    return new ManualStorage(this.#clock, records);
  }

  keys(collection: Collection): readonly string[] {
    return [...(this.#records.get(collection)?.keys() ?? [])];
  }

  /** Changes one record, or removes it if `how` returns undefined. */
  damage(
    collection: Collection, pick: (keys: string[]) => string | undefined,
    how: (text: string) => string | undefined = (text) => `${text}?`,
  ): void {
    const records = this.#records.get(collection);
    const key = pick([...(records?.keys() ?? [])].sort());
    const text = key === undefined ? undefined : records?.get(key);
    if (key === undefined || text === undefined) throw new Error('there is no such record');
    const changed = how(text);
    if (changed === undefined) records?.delete(key);
    else records?.set(key, changed);
  }

  release(): void {
    this.isHeld = false;
    this.finishHeld();
  }

  /** Completes the writes that wait now, but not those that follow them. */
  finishHeld(): void {
    for (const answer of this.#waiting.splice(0)) answer();
  }

  /** Deletes the store while it is open. */
  lose(): void {
    this.failing = 'store-lost';
    for (const records of this.#records.values()) records.clear();
    this.#store?.onLost?.(new OxbowError('store-lost', 'As told.'));
  }

  #opened(): Store {
    return {
      kind: 'manual',
      fresh: this.vanished !== undefined,
      vanished: this.vanished,
      asksToBeKept: true,
      keep: (done) => {
        this.asked++;
        this.#clock.soon(() => done(succeeded({ persisted: true })));
      },
      noteUnsettled: (space, isSo) => {
        if (isSo) this.unsettledIn.add(space);
        else this.unsettledIn.delete(space);
      },
      renew: (done) => this.#clock.soon(() => {
        if (!this.isRenewable) return done(failed(new OxbowError('store-unavailable', 'As told.')));
        this.failing = undefined;
        this.unsettledIn.clear();
        done(succeeded(undefined));
      }),
      read: (collection, { from, to }, done) => {
        const records = [...(this.#records.get(collection) ?? [])];
        const found = records.filter(([key]) => key >= from && key < to).sort(([a], [b]) => (a < b ? -1 : 1));
        if (this.isSilent) return;
        this.#clock.soon(() => done(this.failing === 'store-lost'
          ? failed(new OxbowError('store-lost', 'As told.'))
          : succeeded(found)));
      },
      write: (ops, done) => {
        this.writes++;
        const code = this.failing;
        if (code === undefined && !this.isHeld) this.#apply(ops);
        const answer = (): void => {
          if (code === undefined) this.#apply(ops);
          done(code === undefined ? succeeded(undefined) : failed(new OxbowError(code, 'As told.')));
        };
        if (this.isHeld) this.#waiting.push(answer);
        else this.#clock.soon(answer);
      },
      close: (done) => {
        if (!this.isSilent) this.#clock.soon(() => done(succeeded(undefined)));
      },
    };
  }

  #apply(ops: readonly StoreOp[]): void {
    for (const op of ops) {
      const records = this.#records.get(op.collection);
      if (op.kind === 'put') records?.set(op.key, op.value);
      else records?.delete(op.key);
    }
  }
}
