/**
 * Waits until the work that is pending now has reached the server, for `replica.sync`, for closing
 * a replica in memory, and for logging out. The replica sends its work in any case, so this file
 * only finds that work, also in closed spaces and other tabs, and decides when to give up.
 *
 * Waiting for `health.unsynced` to reach zero would not do. It ignores updates that the server has
 * received but not decided, and it never ends in a program that keeps writing.
 */
import type {
  CallParts, RejectedUpdate, Synced, SyncGoal, SyncOptions,
} from '../../api/features.js';
import type { ReplicaHost } from '../../host/replica-host.js';
import type { AppDefinition } from '../../model/index.js';
import { sharedCopy } from '../../model/values/working-copy.js';
import { OxbowError, type SpaceId } from '../../protocol/index.js';
import * as limits from '../../protocol/data/limits.js';
import type { Receipt } from '../../replica/log/receipt.js';
import type { Stall } from '../../replica/primitives/stall.js';
import type { PendingUpdate } from '../../replica/space/space.js';
import { whenCurrent } from '../../replica/links/reads.js';
import { Obstacles } from './sync-obstacles.js';

/** Not every kind of progress changes the replica's health, so we also look this often. */
const LOOK_MS = 250;

/** When to give up. A wait that has these limits also ends when a connection fails. */
interface IdleLimits {
  /** How long the work may stand still. */
  readonly idleMs: number;
  /** The same if the server refuses all spaces in which work is left. */
  readonly refusedMs: number;
}

/** A replica that lacks a right gets a new token after `resumeMs`, which may have that right. */
const OF_SYNC: IdleLimits = { idleMs: limits.stallMs, refusedMs: 2 * limits.resumeMs };
/** These are short, because tests close replicas whose servers hang or refuse them. */
const OF_CLOSE: IdleLimits = { idleMs: 5_000, refusedMs: 2 * LOOK_MS };

interface Patience extends SyncOptions {
  readonly idle?: IdleLimits | undefined;
}

/** What has not reached the server when we give up, and why. */
interface Unfinished {
  readonly updates: number;
  readonly files: number;
  readonly reason: Stall;
}

/** See `Replica.sync`. */
export async function syncNow<A extends AppDefinition>(
  parts: CallParts<A>, goal: SyncGoal, { signal, timeoutMs }: SyncOptions,
): Promise<Synced> {
  if (timeoutMs !== undefined && !(typeof timeoutMs === 'number' && timeoutMs >= 0)) {
    throw new OxbowError('bad-argument', 'timeoutMs must be a number from 0 on. Write: replica.sync({ timeoutMs: 5000 }).');
  }
  const wait = new SyncWait(parts, goal);
  const idle = timeoutMs === undefined ? OF_SYNC : undefined;
  const left = await wait.run({ signal, timeoutMs, idle });
  if (left === undefined) return { rejected: wait.rejected() };
  const what = left.updates + left.files > 0
    ? `The server has not confirmed ${countsOf(left)}.`
    : 'The replica is not in sync.';
  throw new OxbowError('sync-incomplete', `${what} ${left.reason.message}`, { cause: causeOf(left) });
}

/** Delivers the work of a replica whose store ends with it, and reports what is left. */
export async function deliverBeforeClose<A extends AppDefinition>(
  parts: CallParts<A>,
): Promise<void> {
  const left = await deliver(parts);
  if (left === undefined) return;
  parts.report(new OxbowError(
    'close-unsaved',
    `This replica was in memory, and has closed before the server confirmed ${countsOf(left)}. `
      + `${left.reason.message.replace(/\.?$/, '.')} Await replica.sync() before you close, or store the replica on disk.`,
    { cause: causeOf(left) },
  ));
}

/** Sends the pending work, without waiting for the commits of others. Returns what is left. */
export function deliver<A extends AppDefinition>(
  parts: CallParts<A>, timeoutMs?: number,
): Promise<Unfinished | undefined> {
  return new SyncWait(parts, { pending: [], open: [] }).run({ timeoutMs, idle: OF_CLOSE });
}

class SyncWait<A extends AppDefinition> {
  readonly #parts: CallParts<A>;
  /** The receipts that we wait for in each space. Committed ones are removed from the front. */
  readonly #waiting = new Map<SpaceId, Set<Receipt>>();
  readonly #refused = new Map<Receipt, RejectedUpdate>();
  /** The open spaces that have not caught up yet. */
  readonly #behind: Set<SpaceId>;
  readonly #obstacles: Obstacles<A>;
  /** How long the work has stood still, counted in timers, which rest while a page is frozen. */
  #idleMs = 0;
  /** False until the spaces with stored updates are in memory. */
  #isListed = false;
  #storeError: OxbowError | undefined;

  constructor(parts: CallParts<A>, { pending, open }: SyncGoal) {
    this.#parts = parts;
    this.#behind = new Set(open);
    this.#obstacles = new Obstacles(() => parts.page.present);
    for (const [space, updates] of pending) this.#add(space, updates);
  }

  rejected(): RejectedUpdate[] {
    return [...this.#refused.values()];
  }

  /** Resolves to undefined if everything is done. Errors: `replica-closed`, the signal's reason. */
  run({ signal, timeoutMs = Infinity, idle }: Patience): Promise<Unfinished | undefined> {
    const { page, clock, closing } = this.#parts;
    return closing.race<Unfinished | undefined>((resolve) => {
      const look = (isLate = false): void => {
        if (page.present.isClosed) return;
        const spaces = this.#unfinishedSpaces();
        const isEmpty = spaces.length + this.#files() === 0;
        if (isEmpty && this.#isCounted && !this.#storeError) return resolve(undefined);
        const reason = this.#reasonToStop(spaces, idle, isLate);
        if (reason) resolve({ updates: this.#updates(), files: this.#files(), reason });
      };
      const tick = (): void => {
        stopTicks = clock.after(LOOK_MS, tick);
        this.#idleMs += LOOK_MS;
        look();
      };
      let stopTicks = clock.after(LOOK_MS, tick);
      const stopTimer = timeoutMs === Infinity ? undefined
        : clock.after(timeoutMs, () => look(true));
      const stopWatching = page.ask((host) => this.#watch(host, () => look()));
      return () => {
        stopTicks();
        stopTimer?.();
        stopWatching();
      };
    }, { signal });
  }

  #reasonToStop(
    spaces: readonly SpaceId[], idle: IdleLimits | undefined, isLate: boolean,
  ): Stall | undefined {
    const obstacles = this.#obstacles;
    const updating = [...this.#waiting.keys(), ...this.#behind];
    if (obstacles.hasProgress(updating)) this.#idleMs = 0;
    if (obstacles.takeReconnect()) this.#parts.page.present.goOnline();
    const failedConnection = obstacles.failedConnection();
    if (isLate || this.#idleMs >= (idle?.idleMs ?? Infinity)) return obstacles.likeliest(spaces);
    if (!this.#isCounted) return undefined;
    const hopeless = this.#storeError ?? obstacles.switchedOff();
    if (hopeless !== undefined || idle === undefined) return hopeless;
    if (failedConnection !== undefined || this.#idleMs < idle.refusedMs) return failedConnection;
    return obstacles.refusalOfAll(spaces, updating);
  }

  /** False while the store may have work that we don't know of. */
  get #isCounted(): boolean {
    const { app, page } = this.#parts;
    return this.#isListed && (!app.files || page.present.files?.health() !== undefined);
  }

  /** Called again with each host that replaces this one. The returned function ends it. */
  #watch(host: ReplicaHost<A>, look: () => void): () => void {
    const { machine } = host;
    let isWatching = true;
    const lookIfWatching = (): void => {
      if (isWatching) look();
    };
    const stops = [machine.onHealthChange(look)];
    for (const space of this.#behind) {
      if (!machine.spaces.has(space)) continue;
      stops.push(whenCurrent(machine, space, () => {
        this.#behind.delete(space);
        lookIfWatching();
      }));
    }
    // The next attempt to connect may be half a minute away. Unlike `hurry`, this call also reaches
    // the leader tab.
    if (machine.isOnline && !host.isClosed) host.goOnline();
    this.#list(host, lookIfWatching);
    return () => {
      isWatching = false;
      for (const stop of stops) stop();
    };
  }

  /** A space with pending updates stays in memory by itself, so it needs no `open`. */
  #list(host: ReplicaHost<A>, done: () => void): void {
    this.#isListed = false;
    host.spacesWithUpdates((spaces, error) => {
      this.#storeError ??= error;
      let unanswered = spaces.length + 1;
      const answered = (): void => {
        if (--unanswered > 0) return;
        this.#isListed = true;
        done();
      };
      for (const space of host.isClosed ? [] : spaces) {
        host.want(space, (opened) => {
          if (opened.ok) this.#add(space, opened.value.pending());
          else this.#storeError ??= opened.error;
          answered();
        });
      }
      answered();
    });
  }

  #add(space: SpaceId, updates: readonly PendingUpdate[]): void {
    const receipts = this.#waiting.get(space) ?? new Set();
    for (const { receipt } of updates) if (receipt !== undefined) receipts.add(receipt);
    this.#waiting.set(space, receipts);
  }

  #unfinishedSpaces(): SpaceId[] {
    const host = this.#parts.page.present;
    for (const [space, receipts] of this.#waiting) {
      for (const receipt of receipts) {
        if (receipt.stage !== 'committed') break;
        receipts.delete(receipt);
        this.#noteOutcome(space, receipt);
      }
      if (receipts.size + this.#imported(space) === 0) this.#waiting.delete(space);
    }
    for (const space of this.#behind) if (!host.isAsked(space)) this.#behind.delete(space);
    const withFiles = this.#files() === 0 ? []
      : host.machine.spaceIds.filter((space) => this.#files(space) > 0);
    return [...new Set([...this.#waiting.keys(), ...this.#behind, ...withFiles])];
  }

  #noteOutcome(space: SpaceId, receipt: Receipt): void {
    const { id, name, args, outcome } = receipt;
    if (outcome.kind !== 'rejected') return;
    this.#refused.set(receipt, { space, id, name, args: sharedCopy(args), outcome });
  }

  #updates(): number {
    let count = 0;
    for (const [space, receipts] of this.#waiting) {
      count += this.#imported(space);
      for (const { stage } of receipts) if (stage !== 'committed') count += 1;
    }
    return count;
  }

  /** How many updates from `importUnsynced` wait in the space. They have no receipt in the log. */
  #imported(space: SpaceId): number {
    const replica = this.#parts.page.present.machine.space(space);
    return replica === undefined ? 0 : replica.awaitedCount - replica.unsettledCount;
  }

  #files(space?: SpaceId): number {
    return this.#parts.page.present.files?.health(space)?.unsynced ?? 0;
  }
}

const causeOf = ({ reason }: Unfinished): OxbowError =>
  (reason instanceof OxbowError ? reason : new OxbowError(reason.code, reason.message));

function countsOf({ updates, files }: Unfinished): string {
  const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;
  if (files === 0) return counted(updates, 'update');
  if (updates === 0) return counted(files, 'file');
  return `${counted(updates, 'update')} and ${counted(files, 'file')}`;
}
