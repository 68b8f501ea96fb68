/**
 * Decides what a replica writes to disk, and when. A replica is the copy of the app's data in one
 * browser or program.
 *
 * Changes that follow each other closely are written together, in one atomic write. Only one write
 * is under way at a time, and changes made meanwhile share the next one. A failed write is repeated
 * unchanged before anything later is written, so nothing earlier is ever missing on disk.
 *
 * Committed rows are stored in pages of many rows. New commits are first stored beside the pages.
 * The pages are rewritten in quiet times. That only speeds up the next start, so such a write
 * steps aside if the disk is full. So does a download (`giveUp`).
 */
import { Backoff } from '../protocol/data/backoff.js';
import { explain } from '../protocol/data/explain.js';
import { invariant, type OxbowError } from '../protocol/index.js';
import * as limits from '../protocol/data/limits.js';
import { spaceOfKey } from './disk/store-keys.js';
import type { Identity } from './identity/identity.js';
import { flatMapped } from './primitives/flat-mapped.js';
import type {
  Change, PersistOp, ReplicaOutputs, Token, WriteAhead,
} from './primitives/outputs.js';
import type { OpenSpace } from './space/open-space.js';

/** The pauses before a read or write of the disk is tried again. */
export const DISK_PAUSES = { baseMs: limits.persistRetryMsMin, maxMs: limits.persistRetryMsMax };

type Space = Pick<OpenSpace,
  | 'hasChanges' | 'hasOwnChanges' | 'hasWork' | 'needsCheckpoint' | 'isDetached'
  | 'takeChanges' | 'checkpoint' | 'releaseUnsaved'>;

export interface SavingConfig {
  readonly out: Pick<ReplicaOutputs, 'persist' | 'report'>;
  readonly random: () => number;
  readonly nextNumber: () => number;
  readonly identity: Identity;
  readonly spaces: () => Iterable<Space>;
}

/** An update waits for all writes before it, so this many of those that go ahead become one. */
const JOINED_FOR_UPDATE = 8;

export class Saving {
  readonly #config: SavingConfig;
  /**
   * The changes in the write that is under way, or that failed and will be repeated. Empty if there
   * is no such write.
   */
  #batch: readonly Change[] = [];
  /** The writes that must still come before the batch, beginning with the one under way. */
  #ahead: WriteAhead[] = [];
  /** True if the store is about to close, which leaves no time for many small writes. */
  #isEnding = false;
  /** The spaces whose changes are in the latest write. */
  readonly #written = new Set<Space>();
  /** The number of the write under way. Undefined while no answer of the disk is expected. */
  #token: Token | undefined;
  readonly #backoff: Backoff;
  #retryAtMs = Infinity;
  #error: OxbowError | undefined;
  /** Since when writes fail. Undefined while they succeed. */
  #failingSinceMs: number | undefined;
  #nowMs = 0;
  #savedMs: number | undefined;
  /**
   * When changes were last written (`#changedMs`), and when pages were last rewritten
   * (`#checkpointMs`).
   */
  #changedMs = 0;
  #checkpointMs = 0;
  /** No pages are rewritten before this time, because the disk had no room for them. */
  #postponedUntilMs = 0;
  /** When data that was received from others must be written at the latest. */
  #receivedDueMs = Infinity;
  /**
   * How many chars of received data still wait for a write, and how many are in the present write.
   */
  #unsaved = { waiting: 0, inFlight: 0 };

  constructor(config: SavingConfig) {
    this.#config = config;
    this.#backoff = new Backoff(DISK_PAUSES, config.random);
  }

  /** True if every change is on disk. */
  get isDone(): boolean {
    return this.#isIdle && !this.#hasChanges;
  }

  /** True if every change of that space is on disk. */
  isSaved(space: Space): boolean {
    return !space.hasChanges && (this.#isIdle || !this.#written.has(space));
  }

  /** False for a while after the disk had no room for rewritten pages. */
  get mayCheckpoint(): boolean {
    return this.#nowMs >= this.#postponedUntilMs;
  }

  /** When the last write was completed. */
  get savedMs(): number | undefined {
    return this.#savedMs;
  }

  /** Why writes fail at present. Undefined while they succeed. */
  get error(): OxbowError | undefined {
    return this.#error;
  }

  /** True while a write that has found no room waits to be repeated. */
  get lacksRoom(): boolean {
    return this.#token === undefined && this.#error?.code === 'store-full';
  }

  /** Repeats the write that lacks room at once, because there may be room now. */
  retry(): void {
    if (this.lacksRoom) this.#write();
  }

  /** Takes a space out of the write that lacks room. The space must then leave the memory. */
  giveUp(space: string): void {
    invariant(this.#token === undefined, explain('no write is under way'));
    const isOther = ({ key }: PersistOp): boolean => spaceOfKey(key) !== space;
    this.#batch = this.#batch.filter(({ ops }) => ops.every(isOther));
    this.#ahead = this.#ahead.map((ops) => () => ops().filter(isOther));
    if (this.#isIdle) this.#forgetWrite();
  }

  /** True if a write was started, and the disk is expected to answer. */
  get isWriting(): boolean {
    return this.#token !== undefined && this.#error === undefined;
  }

  get deadlineMs(): number {
    const checkpointMs = this.#isIdle && this.#needsCheckpoint
      ? Math.max(this.#changedMs + limits.checkpointIdleMs, this.#postponedUntilMs)
      : Infinity;
    return Math.min(this.#retryAtMs, checkpointMs, this.#receivedDueMs);
  }

  /**
   * Must be called for each received message that has to be saved, with its length. Returns false
   * if too much data already waits for the disk. The caller then stops receiving for a while.
   */
  mayTake(chars: number): boolean {
    this.#unsaved.waiting += chars;
    return this.#unsaved.waiting + this.#unsaved.inFlight <= limits.unsavedCharsMax;
  }

  /**
   * Updates that were made here are written at once, because the user waits for that. Data from
   * others could be fetched again, so it is written a little later: the page shows it first, and
   * data that arrives soon after it joins the same write. `isLast`: write everything now.
   */
  endTurn(now: number, isLast = false): void {
    this.#nowMs = now;
    this.#isEnding = isLast || (this.#isEnding && !this.#isIdle);
    if (!isLast && now < this.#receivedDueMs && this.#hasReceivedOnly) {
      this.#changedMs = now;
      this.#receivedDueMs = Math.min(this.#receivedDueMs, now + limits.receivedSaveMs);
    } else {
      this.#receivedDueMs = Infinity;
      this.#writeNext(isLast);
    }
    this.#maybeReleaseUnsaved();
  }

  tick(now: number): void {
    if (now < this.deadlineMs) return;
    if (now >= this.#retryAtMs) this.#write();
    this.endTurn(now);
  }

  /**
   * Called before the store closes. Rewrites some pages at once if many commits are missing in
   * them. A program that runs for a second has no quiet time. Without this, more and more commits
   * would be stored beside the pages, and every start would take longer. This is one write of
   * limited size. The next close continues with other pages.
   */
  checkpointNow(now: number): void {
    if (!this.isDone || !this.#needsCheckpoint) return;
    this.#nowMs = now;
    this.#changedMs = now - limits.checkpointIdleMs;
    this.#writeNext();
  }

  persisted(token: Token, now: number): void {
    if (token !== this.#token) return;
    this.#nowMs = now;
    if (this.#ahead.shift()) {
      this.#forgetFailure();
      const count = this.#hasOwnChanges ? JOINED_FOR_UPDATE : 1;
      const next = this.#ahead.splice(0, this.#isEnding ? Infinity : count);
      if (next.length > 0) this.#ahead.unshift(() => next.flatMap((ops) => ops()));
      return this.#write();
    }
    this.#savedMs = now;
    const saved = this.#batch;
    this.#forgetWrite();
    for (const change of saved) change.saved?.();
    this.#writeNext();
  }

  /**
   * `isLate`: the disk has not answered for a long time, but still may. Then the write is not
   * repeated, because it might be done twice. But updates that are not on disk may now be sent to
   * others.
   */
  persistFailed(token: Token, error: OxbowError, now: number, isLate = false): void {
    if (token !== this.#token) return;
    this.#nowMs = now;
    if (error.code === 'store-full' && this.#batch.some(({ postpone }) => postpone)) {
      return this.#writeWithoutCheckpoint();
    }
    // Report it once: a disk that stays full must not fill the console, too.
    if (this.#error?.code !== error.code) this.#config.out.report(error);
    this.#error = error;
    if (!isLate) {
      this.#token = undefined;
      this.#retryAtMs = now + this.#backoff.nextMs();
    }
    this.#failingSinceMs ??= isLate ? -Infinity : now;
    this.#maybeReleaseUnsaved();
  }

  /**
   * The store was replaced by an empty one. Forgets the write that is under way. The spaces report
   * all their changes again, and those are written to the new store.
   */
  startOver(): void {
    this.#unsaved = { waiting: 0, inFlight: 0 };
    this.#forgetWrite();
  }

  #writeWithoutCheckpoint(): void {
    this.#postponedUntilMs = this.#nowMs + limits.checkpointRetryMs;
    this.#batch = this.#batch.flatMap((change) => {
      if (change.postpone === undefined) return change;
      const ops = change.postpone();
      return ops.length > 0 ? { ops, saved: undefined } : [];
    });
    if (this.#isIdle) this.#forgetWrite();
    else this.#write();
  }

  #forgetWrite(): void {
    this.#batch = [];
    this.#ahead = [];
    this.#token = undefined;
    this.#retryAtMs = Infinity;
    this.#forgetFailure();
  }

  #forgetFailure(): void {
    this.#error = undefined;
    this.#failingSinceMs = undefined;
    this.#backoff.succeeded();
  }

  /** True if no write is under way, and none must be repeated. */
  get #isIdle(): boolean {
    return this.#batch.length === 0;
  }

  #writeNext(isLast = false): void {
    if (!this.#isIdle) return;
    this.#batch = this.#gather(isLast);
    // Moved out of the batch, so that each write is freed when it is on disk.
    this.#ahead = flatMapped(this.#batch, ({ ahead }) => ahead?.splice(0) ?? []);
    if (!this.#isIdle) this.#write();
  }

  #write(): void {
    this.#retryAtMs = Infinity;
    this.#token = this.#config.nextNumber();
    if (this.#ahead[0]) return this.#config.out.persist(this.#ahead[0](), this.#token);
    this.#config.out.persist(flatMapped(this.#batch, (change) => change.ops), this.#token);
  }

  /**
   * If the disk has failed for long, sends updates that are not on disk: they are safer with others
   * than only in the memory of this program.
   */
  #maybeReleaseUnsaved(): void {
    if (this.#failingSinceMs === undefined) return;
    if (this.#nowMs - this.#failingSinceMs < limits.unsavedLeaveMs) return;
    for (const space of this.#config.spaces()) space.releaseUnsaved();
  }

  get #hasChanges(): boolean {
    if (this.#config.identity.hasChanges) return true;
    for (const space of this.#config.spaces()) if (space.hasChanges) return true;
    return false;
  }

  get #hasReceivedOnly(): boolean {
    return this.#hasChanges && !this.#config.identity.hasChanges && !this.#hasOwnChanges;
  }

  get #hasOwnChanges(): boolean {
    for (const space of this.#config.spaces()) if (space.hasOwnChanges) return true;
    return false;
  }

  get #needsCheckpoint(): boolean {
    for (const space of this.#config.spaces()) if (space.needsCheckpoint) return true;
    return false;
  }

  /**
   * Everything that changed since the last write, up to a reasonable size. The record with the
   * identity of this replica (the profile) comes first. So no space is ever on disk under a replica
   * id that this record does not have. A space with waiting updates is never left for the next
   * write, because a crash in between could keep the updates that follow these in other spaces.
   */
  #gather(isLast: boolean): Change[] {
    const { identity, spaces } = this.#config;
    const maySlice = !isLast && !identity.hasChanges;
    const changes: Change[] = identity.hasChanges ? [identity.takeChange()] : [];
    let ops = 0;
    this.#written.clear();
    for (const space of spaces()) {
      if (!space.hasChanges || (ops >= limits.persistOpsTarget && !space.hasWork)) continue;
      this.#written.add(space);
      const change = space.takeChanges(maySlice);
      ops += change.ops.length;
      changes.push(change);
    }
    this.#unsaved = { waiting: 0, inFlight: this.#unsaved.waiting };
    if (changes.length > 0) this.#changedMs = this.#nowMs;
    return [...changes, ...this.#checkpoint(this.#isCheckpointDue)];
  }

  /**
   * True if pages may be rewritten now: nothing has changed for a while, or no page was rewritten
   * for too long.
   */
  get #isCheckpointDue(): boolean {
    return this.#nowMs - this.#changedMs >= limits.checkpointIdleMs
      || this.#nowMs - this.#checkpointMs >= limits.checkpointLatestMs;
  }

  /**
   * Rewrites some pages of one space. If it stays quiet, others follow after this write. A space
   * that is being closed does not wait for a quiet time.
   */
  #checkpoint(isDue: boolean): Change[] {
    if (!this.mayCheckpoint) return [];
    for (const space of this.#config.spaces()) {
      if (!(isDue || space.isDetached) || !space.needsCheckpoint) continue;
      const change = space.checkpoint();
      if (change.ops.length === 0) continue;
      this.#checkpointMs = this.#nowMs;
      this.#written.add(space);
      return [change];
    }
    if (isDue) this.#changedMs = this.#nowMs;
    return [];
  }
}
