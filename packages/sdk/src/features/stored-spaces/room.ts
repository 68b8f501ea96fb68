/**
 * Keeps downloads from using the room that the user's own work needs. It runs in the leader tab.
 * Downloads stop when the browser says that little room is left. Chrome never says so, and the
 * quota can also shrink, so a write that fails for lack of room is answered in three steps:
 *
 * 1. Downloads under way are given up, because later writes would wait behind theirs, and pause.
 * 2. The reserve (reserve.ts) is deleted. No download begins until it has been written again.
 * 3. If the user's work still doesn't fit, downloaded spaces are deleted (eviction.ts).
 */
import type { Done, Store } from '../../drivers/storage/storage.js';
import { succeeded } from '../../drivers/storage/store-queue.js';
import type { ReplicaHost } from '../../host/replica-host.js';
import type { AppDefinition } from '../../model/index.js';
import { backoffMs } from '../../protocol/data/backoff.js';
import { OxbowError, type SpaceId } from '../../protocol/index.js';
import type { StoredRecords } from '../../replica/disk/store-keys.js';
import type { Extension } from '../../replica/extensions.js';
import type { OpenSpace } from '../../replica/space/open-space.js';
import { Eviction, isUsed } from './eviction.js';
import { addPiece, countPieces, PIECE_BYTES, RESERVE } from './reserve.js';
import { hasRows } from './stored.js';

const CHECK_MS = 1_000;
/** This much stays free, or a tenth if that is less. */
const RESERVE_BYTES = 50e6;
/** Each attempt may download some spaces in vain. */
const PAUSES = { baseMs: 30_000, maxMs: 3_600_000 };

export class Room<A extends AppDefinition> implements Extension {
  readonly #host: ReplicaHost<A>;
  /** The spaces that are in memory only because they are downloaded. */
  readonly #downloads = new Set<OpenSpace<A>>();
  #checkedMs = -Infinity;
  #failure: OxbowError | undefined;
  /** The store in which the reserve was last found complete. */
  #reservedIn: Store | undefined;
  /** Identifies the check that is under way. */
  #check: object | undefined;
  #pauses = 0;
  #pausedUntilMs = 0;
  /** The callers of `make` that wait for the attempt under way. */
  readonly #waiting: Done<boolean>[] = [];
  #eviction: Eviction<A> | undefined;
  /** The last step that has made no room for the write that fails. */
  #triedInVain: 'reserve' | 'eviction' | undefined;

  constructor(host: ReplicaHost<A>) {
    this.#host = host;
    host.machine.extend('refresh', this);
  }

  /** Why downloads must end. */
  get obstacle(): OxbowError | undefined {
    return this.#host.now < this.#pausedUntilMs ? nearlyFull() : this.#failure;
  }

  /** False until `check` has found the reserve complete. */
  get mayDownload(): boolean {
    const { store } = this.#host;
    return store?.free === undefined || this.#reservedIn === store;
  }

  /** Must be called in each turn in which downloads run or wait. */
  check(): void {
    const { store, now, isClosed } = this.#host;
    const isDue = now >= Math.max(this.#checkedMs + CHECK_MS, this.#pausedUntilMs);
    if (!isDue || store === undefined || isClosed || this.#check !== undefined) return;
    this.#checkedMs = now;
    // A browser that does not tell its quota gives no reason to stop.
    if (store.condition === undefined) return this.#fillReserve(store, 0);
    store.condition((condition) => {
      const { usageBytes = 0, quotaBytes = Infinity } = condition.ok ? condition.value : {};
      if (quotaBytes - usageBytes >= Math.min(RESERVE_BYTES, quotaBytes / 10)) {
        this.#fillReserve(store, usageBytes);
      } else this.#failure = nearlyFull();
    });
  }

  /** Call this for a space that was loaded to be downloaded. */
  addDownload(open: OpenSpace<A>): void {
    if (!isUsed(this.#host, open)) this.#downloads.add(open);
  }

  /** Makes some room for the user's work. The answer is false if nothing more can be deleted. */
  make(done: Done<boolean>, mayEvict = true): void {
    const { store } = this.#host;
    if (store?.free === undefined) return done(succeeded(false));
    if (this.#waiting.push(done) > 1) return;
    const answer: Done<boolean> = (result) => {
      this.#eviction = undefined;
      for (const waiting of this.#waiting.splice(0)) waiting(result);
    };
    this.#pause();
    countPieces(store, (pieces) => {
      if (!pieces.ok) return answer(pieces);
      if (pieces.value > 0) {
        return store.free?.(RESERVE, (freed) => answer(freed.ok ? succeeded(true) : freed));
      }
      if (!mayEvict) return answer(succeeded(false));
      this.#host.files?.shrinkCache();
      this.#eviction = new Eviction(this.#host, store);
      this.#eviction.run(answer);
    });
  }

  endTurn(): void {
    const host = this.#host;
    const { machine, machine: { saving } } = host;
    for (const open of this.#downloads) if (isUsed(host, open)) this.#downloads.delete(open);
    if (saving.error === undefined) this.#triedInVain = undefined;
    if (!saving.lacksRoom || host.store?.free === undefined || this.#waiting.length > 0) return;
    const hasGivenUp = this.#giveUpDownloads();
    const hasOwnWork = machine.unshared.unsaved > 0
      || [...machine.spaces.values()].some((open) => open.hasUnsavedOutcomes);
    const step = !hasGivenUp && hasOwnWork ? 'eviction' : 'reserve';
    if (!hasGivenUp && [step, 'eviction'].includes(this.#triedInVain ?? '')) return;
    this.make((made) => {
      if (host.isClosed) return;
      if (!made.ok) host.config.onReport?.(made.error);
      const hasRoom = hasGivenUp || (made.ok && made.value);
      if (!hasRoom) this.#triedInVain = step;
      machine.turn(host.now, () => { if (hasRoom) saving.retry(); });
    }, step === 'eviction');
  }

  isNeeded({ space }: OpenSpace): boolean {
    return this.#eviction?.isLoading(space) === true;
  }

  onOpened(space: SpaceId, stored: StoredRecords): void {
    this.#eviction?.onOpened(space, stored);
  }

  onClosed(space: SpaceId): void {
    for (const open of this.#downloads) if (open.space === space) this.#downloads.delete(open);
  }

  /** The app has made room itself, so downloads may try again. */
  onRowsDropped(_open: OpenSpace, isForgotten: boolean): void {
    if (isForgotten && this.#eviction === undefined) this.#pauses = this.#pausedUntilMs = 0;
  }

  /** The disk keeps what it had of these spaces, as after a crash. Deletions are not given up. */
  #giveUpDownloads(): boolean {
    const { machine } = this.#host;
    const unsaved = [...this.#downloads].filter((open) =>
      !machine.saving.isSaved(open) && hasRows(open.replica.head) && !machine.isNeeded(open));
    for (const open of unsaved) {
      machine.saving.giveUp(open.space);
      machine.dropSpace(open);
    }
    return unsaved.length > 0;
  }

  #pause(): void {
    const { now } = this.#host;
    this.#reservedIn = this.#check = undefined;
    if (now >= this.#pausedUntilMs) this.#pausedUntilMs = now + backoffMs(PAUSES, this.#pauses++);
  }

  /** The real quota is not known, so the reserve grows with what is stored. */
  #fillReserve(store: Store, usageBytes: number): void {
    this.#failure = undefined;
    if (store.free === undefined || this.#host.now < this.#pausedUntilMs) return;
    const wanted = Math.max(1, Math.floor(Math.min(RESERVE_BYTES, usageBytes / 10) / PIECE_BYTES));
    const check = this.#check = {};
    const goOn: Done<number> = (pieces) => {
      if (this.#check !== check) return;
      if (pieces.ok && pieces.value < wanted) {
        const number = pieces.value + 1;
        return addPiece(store, number, (added) => goOn(added.ok ? succeeded(number) : added));
      }
      this.#check = undefined;
      if (pieces.ok) this.#reservedIn = store;
      // A tab that became the leader tab with a full disk must take the store over once more.
      else if (!this.#host.isStillOurs(store, pieces)) return;
      else if (pieces.error.code !== 'store-full') this.#failure = pieces.error;
      else this.make((made) => { if (!made.ok) this.#failure = made.error; }, false);
      if (!this.#host.isClosed) this.#host.machine.endTurnSoon();
    };
    countPieces(store, goOn);
  }
}

const nearlyFull = (): OxbowError => new OxbowError(
  'store-full',
  'The storage of this site is nearly full, so no more spaces are downloaded. Forget some, or free disk space.',
);
