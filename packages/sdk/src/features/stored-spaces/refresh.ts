/**
 * Brings the stored copies of closed spaces up to date, a few at a time. It runs in the leader tab.
 * A space is loaded, exchanged like any other, saved and dropped again. So the usual code applies
 * an erasure or a restore, and deletes the rows if the user's right has ended.
 *
 * No space is begun while one that the app has open is still loading, or while the disk is nearly
 * full (room.ts). Only a check runs on a full disk, because that is how erased data gets deleted.
 */
import type { Done } from '../../drivers/storage/storage.js';
import { failed, succeeded } from '../../drivers/storage/store-queue.js';
import { replicaClosed } from '../../host/closing.js';
import type { ReplicaHost } from '../../host/replica-host.js';
import type { AppDefinition } from '../../model/index.js';
import { isForeign, OxbowError, type SpaceId } from '../../protocol/index.js';
import * as limits from '../../protocol/data/limits.js';
import type { Extension } from '../../replica/extensions.js';
import type { ReplicaMachine } from '../../replica/machine.js';
import { lacksRight, type Stall } from '../../replica/primitives/stall.js';
import type { OpenSpace } from '../../replica/space/open-space.js';
import { Room } from './room.js';
import { hasRows, pinnedFilesOp, rowsAt, type Position } from './stored.js';

export interface Refresh {
  readonly space: SpaceId;
  /** A commit that is known to exist. */
  readonly head?: Position | undefined;
  /** `pin`: keep the files of the space that are here. `fetch`: also wait for the others. */
  readonly files?: 'pin' | 'fetch' | undefined;
  /** True if a space without stored rows is to be left alone. */
  readonly isOnlyCheck?: boolean | undefined;
  /** True if the right to the space may be so new that only a new token has it. */
  readonly isNew?: boolean | undefined;
}

/** What is on disk afterwards. */
export interface Refreshed {
  /** Undefined if the space is empty, or if its rows were deleted. */
  readonly rows: Position | undefined;
  /** True if the device has all files that these rows name and the server has. */
  readonly hasFiles: boolean;
  /** Set if the user may not read the space. */
  readonly refusal?: Stall | undefined;
}

interface Job {
  readonly task: Refresh;
  readonly done: Done<Refreshed>;
  /** Set when the space is in memory: when that was, or when a file has grown last. */
  movedMs?: number;
  /** The last commit that the space had when it was loaded. */
  storedCsn?: number;
  /** Set when only the disk is awaited. */
  result?: Refreshed;
}

/** How many spaces are in memory for this at a time. */
export const REFRESHES_MAX = 8;
const LOOK_MS = 250;
/** An open space that has received nothing for this long does not hold up the others. */
const YIELD_MS = 5_000;
const RENEW_MS = 30_000;
/** The first pages of a space wait this long in memory for the link to come back. */
const BEGUN_KEPT_MS = 600_000;
const NO_ROWS: Refreshed = { rows: undefined, hasFiles: false };

export class Refresher<A extends AppDefinition> implements Extension {
  readonly room: Room<A>;
  readonly #host: ReplicaHost<A>;
  /** Each caller has at most `REFRESHES_MAX` tasks under way, which bounds this queue. */
  readonly #queue: Job[] = [];
  readonly #running = new Set<Job>();
  #cancelLook: (() => void) | undefined;
  #cancelRenewal: (() => void) | undefined;
  /** The spaces whose downloads were interrupted. */
  readonly #begun = new Set<SpaceId>();
  #cancelKeeping: (() => void) | undefined;
  #fileBytes = 0;
  /** When a new token was asked for last, or will be. */
  #renewMs = -Infinity;

  constructor(host: ReplicaHost<A>) {
    this.#host = host;
    host.machine.extend('refresh', this);
    // It comes second in each turn, because it gives up only downloads whose jobs have ended.
    this.room = new Room(host);
  }

  /** Errors: `not-connected`, `no-progress`, passing refusals, and those of the store. */
  add(task: Refresh, done: Done<Refreshed>): void {
    this.#queue.push({ task, done });
    this.#host.machine.endTurnSoon();
  }

  isNeeded({ space }: OpenSpace): boolean {
    for (const { task } of this.#running) if (task.space === space) return true;
    return false;
  }

  endTurn(): void {
    if (this.#queue.length + this.#running.size === 0) return;
    const host = this.#host;
    if ([...this.#queue, ...this.#running].some(({ task }) => !task.isOnlyCheck)) this.room.check();
    for (const job of [...this.#running]) {
      const obstacle = this.#obstacleTo(job);
      if (obstacle === undefined) this.#advance(job);
      else this.#end(job, failed(obstacle));
    }
    for (const job of this.#queue.splice(0)) {
      const obstacle = this.#obstacleTo(job);
      if (obstacle === undefined) this.#queue.push(job);
      else job.done(failed(obstacle));
    }
    this.#beginMore();
    this.#cancelLook ??= host.config.clock.after(LOOK_MS, () => {
      this.#cancelLook = undefined;
      host.machine.endTurnSoon();
    });
  }

  stop(): void {
    this.#cancelLook?.();
    this.#cancelRenewal?.();
    this.#cancelKeeping?.();
  }

  #obstacleTo({ task, result }: Job): OxbowError | undefined {
    const { isLeaderTab, isClosed, machine } = this.#host;
    if (!isLeaderTab || isClosed) return replicaClosed();
    if (machine.syncLinks.size === 0) return notConnected();
    if (task.isOnlyCheck) return result && machine.saveError;
    return machine.saveError ?? this.room.obstacle;
  }

  #beginMore(): void {
    const host = this.#host;
    const room = Math.min(REFRESHES_MAX - this.#running.size, this.#queue.length);
    if (room === 0 || this.#isScreenLoading()) return;
    const ready = this.#queue.filter(({ task }) => task.isOnlyCheck || this.room.mayDownload);
    for (const job of ready.slice(0, room)) {
      this.#queue.splice(this.#queue.indexOf(job), 1);
      this.#running.add(job);
      const isLoaded = host.machine.spaces.has(job.task.space);
      host.want(job.task.space, (opened) => {
        if (!this.#running.has(job)) return;
        if (opened.ok) job.storedCsn = opened.value.csn;
        else this.#end(job, opened);
        const open = host.machine.spaces.get(job.task.space);
        if (open && !isLoaded && !job.task.isOnlyCheck) this.room.addDownload(open);
        if (job.task.isOnlyCheck) {
          // No progress shows the failure of a check.
          if (!opened.ok && !this.#obstacleTo(job)) host.config.onReport?.(opened.error);
          // The app may have forgotten the space, which must not be downloaded again.
          if (opened.ok && !hasRows(opened.value.head)) this.#end(job, succeeded(NO_ROWS));
        }
        job.movedMs = host.now;
        host.machine.endTurnSoon();
      });
    }
  }

  #isScreenLoading(): boolean {
    const host = this.#host;
    for (const open of host.machine.spaces.values()) {
      const isShown = host.isAsked(open.space) || host.isAskedElsewhere?.(open.space) === true;
      if (!isShown || host.now - open.movedMs > YIELD_MS) continue;
      if (!isUpToDate(host.machine, open) && this.#refusalOf(open) === undefined) return true;
    }
    return false;
  }

  #advance(job: Job): void {
    const host = this.#host;
    const { machine } = host;
    const { task: { space, head }, movedMs, result } = job;
    if (movedMs === undefined) return;
    const open = machine.spaces.get(space);
    // It has left the memory just before `want` answered.
    if (open === undefined) return this.#end(job, failed(noProgress(space)));
    if (result !== undefined) {
      if (machine.saving.isSaved(open)) this.#end(job, succeeded(result));
      return;
    }
    const { history, csn } = open.replica.head;
    const rows = rowsAt(open.replica.head);
    const refusal = this.#refusalOf(open);
    if (refusal) return this.#onRefused(job, open, { rows, hasFiles: false, refusal });

    const hasHead = history !== head?.history || csn >= head.csn;
    const servesPeers = !machine.extension('peers')?.members.isFetching(space);
    if (hasHead && servesPeers && isUpToDate(machine, open)) {
      const hasFiles = this.#pinFiles(job);
      if (hasFiles || job.task.files !== 'fetch') return this.#save(job, open, { rows, hasFiles });
    }
    const idleMs = host.now - Math.max(job.movedMs ?? 0, open.movedMs);
    // On a slow link, a space may wait for minutes behind the data of others.
    const isBusy = [...machine.syncLinks.values()].some(({ window }) => window.isBusy(host.now));
    const patienceMs = isBusy ? limits.busyPatience * limits.pingIntervalMs : limits.stallMs;
    if (idleMs > patienceMs) this.#end(job, failed(noProgress(space)));
  }

  /** Why no server sends the space. A server that only refuses our updates still sends it. */
  #refusalOf({ space }: OpenSpace<A>): Stall | undefined {
    for (const peer of this.#host.machine.syncLinks.values()) {
      const refusal = peer.freshRefusalOf(space);
      if (refusal !== undefined && peer.historyOf(space) === undefined) return refusal;
    }
    return undefined;
  }

  #onRefused(job: Job, open: OpenSpace<A>, result: Refreshed & { refusal: Stall }): void {
    const { code, message } = result.refusal;
    if (!lacksRight(result.refusal)) return this.#end(job, failed(new OxbowError(code, message)));
    if (code === 'access-ended') return this.#save(job, open, result);
    // Each forbidden space that stayed on the link would make it greet the server again.
    this.#end(job, succeeded(result));
    if (job.task.isNew) this.#renewToken();
  }

  #renewToken(): void {
    const host = this.#host;
    if (this.#renewMs > host.now) return;
    this.#renewMs = Math.max(host.now + limits.resumeMs, this.#renewMs + RENEW_MS);
    this.#cancelRenewal = host.config.clock.after(this.#renewMs - host.now, () => {
      if (host.isClosed || !host.isLeaderTab) return;
      host.machine.turn(host.now, () => {
        for (const { session } of [...host.machine.syncLinks.values()]) session.renew?.(host.now);
      });
    });
  }

  /** Returns true if the task asks for files, and all of them are here. */
  #pinFiles(job: Job): boolean {
    const { files, now, config: { app } } = this.#host;
    if (job.task.files === undefined) return false;
    if (files === undefined) return app.files === undefined;
    if (files.pin(job.task.space, job.task.files === 'fetch')) return true;
    // Files come one after the other, so it is progress if any of them grows.
    const bytes = (files.health()?.hereBytes ?? 0) + (files.partsMoved ?? 0);
    if (bytes !== this.#fileBytes) for (const one of this.#running) one.movedMs &&= now;
    this.#fileBytes = bytes;
    return false;
  }

  #save(job: Job, open: OpenSpace<A>, result: Refreshed): void {
    const host = this.#host;
    const { rows, hasFiles } = result;
    job.result = result;
    const ops = rows !== undefined && hasFiles ? [pinnedFilesOp(open.space, rows)] : [];
    open.save({ ops, saved: () => this.#end(job, succeeded(result)) });
    // The cache needs a few seconds to find the files that the server has deleted.
    const keepsFiles = (host.files?.health(open.space)?.hereBytes ?? 0) > 0;
    if (keepsFiles && open.replica.csn !== job.storedCsn) host.machine.linger(open.space, host.now);
    host.machine.endTurnSoon();
  }

  #end(job: Job, result: Parameters<Done<Refreshed>>[0]): void {
    if (!this.#running.delete(job)) return;
    if (!result.ok && ['not-connected', 'no-progress'].includes(result.error.code)) {
      this.#begun.add(job.task.space);
      this.#keepBegun();
    }
    job.done(result);
  }

  /** A space that left the memory would lose the pages that have arrived, and start over. */
  #keepBegun(): void {
    const { machine, now, isClosed, config: { clock } } = this.#host;
    for (const space of this.#begun) {
      const open = isClosed ? undefined : machine.spaces.get(space);
      if (open?.staging.chars && now < open.movedMs + BEGUN_KEPT_MS) machine.linger(space, now);
      else this.#begun.delete(space);
    }
    this.#cancelKeeping?.();
    if (this.#begun.size === 0) return;
    this.#cancelKeeping = clock.after(limits.lingerMs / 2, () => this.#keepBegun());
  }
}

/** True if a server has told what it has of the space, and all of that is here. */
function isUpToDate<A extends AppDefinition>(
  { syncLinks }: ReplicaMachine<A>, { space, replica: { head } }: OpenSpace<A>,
): boolean {
  return [...syncLinks.values()].some((peer) => {
    const theirs = peer.toldOf(space)?.theirs;
    return theirs && theirs.csn <= head.csn && !isForeign(theirs.history, head.history);
  });
}

const notConnected = (): OxbowError =>
  new OxbowError('not-connected', 'No server is connected. The download goes on when one is.');

const noProgress = (space: SpaceId): OxbowError =>
  new OxbowError('no-progress', `Rows or files of '${space}' do not arrive. They are asked for again.`);
