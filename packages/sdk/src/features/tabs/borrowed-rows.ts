/**
 * A tab that doesn't write to the disk can still read it. It *borrows* the committed rows of a
 * large space from there, because the leader tab would need seconds to encode and send them. Later
 * commits, pending updates and conflicts still come from the leader tab, which alone knows their
 * present state. It also vouches for the rows before the app sees them (`TabMachine.open`).
 *
 * Whatever fails here only costs time, since the leader tab then sends the rows after all.
 */
import type { Done, Storage, Store } from '../../drivers/storage/storage.js';
import { succeeded } from '../../drivers/storage/store-queue.js';
import type { ReplicaHost } from '../../host/replica-host.js';
import { caught } from '../../host/stored-profile.js';
import { readStoredSpace } from '../../host/stored-space.js';
import type { AppDefinition } from '../../model/index.js';
import type { ReplicaId, SpaceId } from '../../protocol/index.js';
import { LAYOUT_BOUNDS, type WrittenHead } from '../../replica/disk/layout.js';
import { readSpace, type SpaceReading } from '../../replica/disk/layout-reading.js';
import { headKey, keyRange, pagesKey, unsealed } from '../../replica/disk/store-keys.js';

/** The leader tab may replace pages while this tab reads them. */
const ATTEMPTS = 3;
/** A small space must not wait long for a disk that it doesn't need. */
const FIRST_ANSWER_MS = 1_000;

type Then<T> = (value?: T) => void;

export class BorrowedRows<A extends AppDefinition> {
  readonly #host: ReplicaHost<A>;
  readonly #storage: Required<Pick<Storage, 'share'>>;
  readonly #reading = new Set<SpaceId>();
  /** Spaces that are opened together share one connection. Set while it is being opened. */
  #waiting: ((store: Store | undefined, release: () => void) => void)[] | undefined;

  constructor(host: ReplicaHost<A>, storage: Required<Pick<Storage, 'share'>>) {
    this.#host = host;
    this.#storage = storage;
  }

  /** `done` gets nothing if the space is small or unreadable. Ignored while it is being read. */
  read(space: SpaceId, done: Then<SpaceReading>): void {
    if (this.#reading.has(space)) return;
    this.#reading.add(space);
    let isOver = false;
    const end: Done<SpaceReading | undefined> = this.#host.inTime((read) => {
      isOver = true;
      beMorePatient();
      this.#reading.delete(space);
      done(read.ok ? read.value : undefined);
    });
    const giveUp = (): void => end(succeeded(undefined));
    const beMorePatient = this.#host.config.clock.after(FIRST_ANSWER_MS, giveUp);

    this.#connect((store, release) => {
      if (store === undefined) return giveUp();
      const finish: Then<SpaceReading> = (reading) => {
        release();
        end(succeeded(reading));
      };
      const attempt = (left: number, before?: string): void => {
        if (before === undefined || left === 0 || isOver) return finish();
        beMorePatient();
        readStoredSpace(store, space, (read) => readStamp(store, space, (after) => {
          const { app, identity: { replica } } = this.#host.machine;
          const reading = read.ok && after === before
            ? caught(() => readSpace(space, read.value, { app, replica })) : undefined;
          const rows = reading?.ok ? committedPart(reading.value, replica) : undefined;
          if (rows === undefined) attempt(left - 1, after);
          else finish(rows);
        }));
      };
      readStamp(store, space, (stamp) => attempt(ATTEMPTS, stamp));
    });
  }

  #connect(use: (store: Store | undefined, release: () => void) => void): void {
    if (this.#waiting !== undefined) return void this.#waiting.push(use);
    const users = this.#waiting = [use];
    this.#storage.share((opened) => {
      this.#waiting = undefined;
      const store = opened.ok ? opened.value : undefined;
      let left = users.length;
      const release = (): void => {
        if (--left === 0) store?.close(() => undefined);
      };
      for (const user of users) user(store, release);
    });
  }
}

function committedPart(
  { stored, layout, damage }: SpaceReading, replica: ReplicaId,
): SpaceReading | undefined {
  if (stored === undefined || damage?.base === true) return undefined;
  const { tables, ledger, entries, folded } = stored;
  const { history, csn, at, lamport, unreturning, baseUs } = stored.head;
  const head = {
    history, csn, at, lamport, replica, ...(unreturning && { unreturning }),
    ...(baseUs && { baseUs }),
  };
  const rows = {
    head, tables, ledger, entries, folded, updates: [], conflicts: [], undos: [], issued: 0,
  };
  return { stored: rows, layout, damage: undefined };
}

/**
 * The records of a space are read in several transactions. They belong together if its history and
 * its list of pages are the same before and afterwards. A small space has no stamp.
 */
function readStamp(store: Store, space: SpaceId, done: Then<string>): void {
  const read = (key: string, then: Then<string>): void => store.read('meta', keyRange(key),
    (found) => then(found.ok ? unsealed(found.value[0]?.[1]) : undefined));
  read(pagesKey(space), (directory = '{}') => {
    // reason: the checksum shows that layout.ts has written this text.
    const { pages = [] } = JSON.parse(directory) as { pages?: readonly number[] };
    if (pages.length < LAYOUT_BOUNDS.largeTablePages) return done();
    read(headKey(space), (head) =>
      // reason: the checksum shows that layout.ts has written this text.
      done(head && (JSON.parse(head) as WrittenHead).head.history + directory));
  });
}
