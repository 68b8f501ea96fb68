/**
 * Connects the plan of the downloads (machine/download-plan.ts) with one host: it reads the store,
 * watches the heads on the server, and has the leader tab carry out each step. It works the same in
 * every tab, and uses no globals, so the simulation runs this very file.
 */
import type { Done } from '../../drivers/storage/storage.js';
import { failed, succeeded } from '../../drivers/storage/store-queue.js';
import type { ReplicaHost } from '../../host/replica-host.js';
import type { AppDefinition } from '../../model/index.js';
import { OxbowError, type SpaceId } from '../../protocol/index.js';
import { stallOf } from '../../replica/health.js';
import type { Stall } from '../../replica/primitives/stall.js';
import type { HeadWatch } from '../heads/head-watch.js';
import { REFRESHES_MAX, type Refresh } from '../stored-spaces/refresh.js';
import { StoredSpaces, type StoreNews } from '../stored-spaces/stored-spaces.js';
import { readSummaries } from '../stored-spaces/stored.js';
import { DownloadPlan, type Head, type OfflineState, type Step } from './machine/download-plan.js';
import { WatchedSpaces, type HeadsListener } from './watched-spaces.js';

/** How far the spaces of a list are available offline. */
export interface OfflineProgress {
  /** How many different names the list has. */
  readonly total: number;
  /** How many of the spaces are on this device, with their files if you asked for those. */
  readonly available: number;
  /** How many spaces are known to be missing or out of date. */
  readonly waiting: number;
  /** The spaces that the user may not read, with the server's reason. */
  readonly refused: readonly (Stall & { readonly space: string })[];
  /** True while the device is connected and has every change that it has heard of. */
  readonly current: boolean;
  /** Why the download cannot go on, or why changes are not heard of. */
  readonly stalled: Stall | undefined;
}

export interface DownloaderConfig {
  readonly withFiles: boolean;
  /** Called at most every 100 ms, when `progress` may have changed. */
  readonly changed: () => void;
}

/** A call of `whenCurrent`. */
interface Waiter {
  readonly done: Done<void>;
  /** The watch that was asked for all heads up to the present, and whether it has answered. */
  mark?: { readonly watch: HeadWatch; isReached: boolean; cancel?: () => void };
  /** The head of each space when the call first knew it. Later commits need not be awaited. */
  readonly heads: Map<SpaceId, Head>;
}

const TELL_MS = 100;
const READ_AGAIN_MS = 5_000;
/** Half of the time for which the leader tab trusts that a space is watched. */
const VOUCH_MS = 1_800_000;

export class Downloader<A extends AppDefinition> {
  readonly #host: ReplicaHost<A>;
  readonly #config: DownloaderConfig;
  readonly #stored: StoredSpaces<A>;
  readonly #plan: DownloadPlan;
  readonly #watched: WatchedSpaces;
  readonly #listener: HeadsListener = {
    began: () => {
      this.#plan.watchBegan();
      this.#readStore(this.#plan.isRead);
    },
    changed: (spaces) => {
      for (const space of spaces) this.#plan.headChanged(space);
      this.#stepSoon();
    },
  };
  readonly #waiters = new Set<Waiter>();
  readonly #stops: (() => void)[];
  #names: ReadonlySet<SpaceId> = new Set();
  #reading = 0;
  #isReading = false;
  /** The spaces of which the leader tab has lately been told that they are watched. */
  readonly #vouched = new Set<SpaceId>();
  #cancelVouch: (() => void) | undefined;
  #readFailure: Stall | undefined;
  /** Why nothing can be downloaded at all. */
  #obstacle: Stall | undefined;
  #timer: { readonly atMs: number; readonly cancel: () => void } | undefined;
  #cancelTell: (() => void) | undefined;
  #isStepDue = false;
  #isStopped = false;

  constructor(host: ReplicaHost<A>, config: DownloaderConfig) {
    this.#host = host;
    this.#config = config;
    this.#stored = StoredSpaces.of(host);
    this.#watched = WatchedSpaces.of(host, host.config.clock);
    this.#plan = new DownloadPlan({
      withFiles: config.withFiles, stepsMax: REFRESHES_MAX,
      headOf: (space) => this.#watched.headOf(space),
    });
    this.#obstacle = this.#findObstacle();
    this.#stops = [
      host.machine.onHealthChange(() => this.#onHealth()),
      this.#stored.onNews((news) => this.#onNews(news)),
    ];
    this.#readStore();
  }

  setNames(names: ReadonlySet<SpaceId>): void {
    this.#names = names;
    this.#plan.setNames(names);
    this.#watch();
    this.#stepSoon();
  }

  get progress(): OfflineProgress {
    const plan = this.#plan;
    const refused: OfflineProgress['refused'][number][] = [];
    let [available, waiting] = [0, 0];
    let failure: Stall | undefined;
    for (const space of this.#names) {
      const state = plan.stateOf(space);
      const setback = plan.setbackOf(space);
      if (state === 'stored' || state === 'current') available += 1;
      if (setback?.refusal !== undefined) refused.push({ space, ...setback.refusal });
      if (!plan.isWaiting(space)) continue;
      waiting += 1;
      failure ??= setback?.failure;
    }
    const stalled = this.#obstacle ?? this.#readFailure ?? failure ?? this.#watchStall();
    const current = waiting === 0 && stalled === undefined && this.#knowsAll;
    return { total: this.#names.size, available, waiting, refused, current, stalled };
  }

  stateOf(space: SpaceId): OfflineState | undefined {
    const state = this.#plan.stateOf(space);
    return state === 'current' && this.#isReading ? 'stored' : state;
  }

  /** See `OfflineSpaces.whenCurrent`. The returned function ends the wait. */
  whenCurrent(done: Done<void>): () => void {
    const waiter: Waiter = { done, heads: new Map() };
    this.#waiters.add(waiter);
    this.#stepSoon();
    return () => this.#forget(waiter);
  }

  stop(): void {
    this.#isStopped = true;
    for (const stop of this.#stops) stop();
    this.#timer?.cancel();
    this.#cancelTell?.();
    this.#cancelVouch?.();
    for (const waiter of this.#waiters) this.#forget(waiter);
    this.#watch();
  }

  // ---- the store

  /** `isSame`: it is still the same store, so what the plan knows of it counts meanwhile. */
  #readStore(isSame = false): void {
    const { clock } = this.#host.config;
    const reading = ++this.#reading;
    const isWanted = (): boolean => reading === this.#reading && this.#isActive;
    this.#isReading = true;
    this.#vouched.clear();
    if (!isSame) this.#plan.storeChanged();
    readSummaries(this.#host, (read) => {
      if (!isWanted()) return;
      this.#readFailure = read.ok ? undefined : stallFrom(read.error);
      this.#isReading = !read.ok;
      if (!read.ok) clock.after(READ_AGAIN_MS, () => { if (isWanted()) this.#readStore(isSame); });
      else if (isSame) this.#plan.storeCompared(read.value);
      else this.#plan.storeRead([...read.value].filter(([, { rows }]) => rows));
      this.#stepSoon();
    });
  }

  #onNews(news: StoreNews): void {
    if (news.kind === 'replaced') this.#readStore();
    else if (news.kind === 'dropped') this.#plan.dropped(news.space);
    else if (news.kind === 'closed') this.#plan.closed(news.space, news.rows);
    else return;
    this.#stepSoon();
  }

  /** The leader tab need not load these spaces to find out whether they were erased or lost. */
  #vouch(): void {
    const spaces = [...this.#names].filter((space) => !this.#vouched.has(space)
      && typeof this.#watched.headOf(space) === 'object' && this.stateOf(space) === 'current');
    if (spaces.length === 0) return;
    for (const space of spaces) this.#vouched.add(space);
    this.#stored.tell({ kind: 'watched', spaces });
    this.#cancelVouch ??= this.#host.config.clock.after(VOUCH_MS, () => {
      this.#cancelVouch = undefined;
      this.#vouched.clear();
      this.#stepSoon();
    });
  }

  // ---- the server

  #onHealth(): void {
    const obstacle = this.#findObstacle();
    if (obstacle?.code === this.#obstacle?.code && this.#isActive) return;
    this.#obstacle = obstacle;
    this.#watch();
    this.#stepSoon();
  }

  #findObstacle(): Stall | undefined {
    const { machine: { links, isOnline }, storage: { loss } } = this.#host;
    if (loss !== undefined) {
      return { code: loss.code, message: 'The store cannot be used, so a download would not last.' };
    }
    return stallOf({
      links, isOnline, isWaiting: true, idleMs: 0,
      saveStall: undefined, lost: undefined, refusal: undefined, forbidden: undefined,
    });
  }

  #watch(): void {
    const isOnline = this.#isActive && this.#obstacle === undefined;
    this.#watched.set(this.#listener, isOnline ? this.#plan.watched : []);
  }

  get #headWatch(): HeadWatch | undefined {
    return this.#names.size === 0 ? undefined : this.#watched.watch;
  }

  /** True if both the copy and the head of each space are known. */
  get #knowsAll(): boolean {
    return !this.#isReading && this.#headWatch?.obstacle === undefined
      && [...this.#names].every((space) => this.#watched.headOf(space) !== undefined);
  }

  #watchStall(): Stall | undefined {
    const code = this.#headWatch?.obstacle;
    if (code === 'server-outdated') {
      return { code, message: 'The server is too old to watch a list of spaces. Update it.' };
    }
    if (code === 'not-leader') {
      const message = 'Changes of some spaces are not heard of, because their server is unreachable. It is asked again.';
      return { code: 'no-progress', message };
    }
    if (code === 'server-busy' || code === 'no-answer') {
      const message = 'The server does not tell at present which spaces have changed. It is asked again.';
      return { code: code === 'no-answer' ? 'no-progress' : code, message };
    }
    return undefined;
  }

  // ---- the steps

  get #isActive(): boolean {
    return !this.#isStopped && !this.#host.isClosed;
  }

  #stepSoon(): void {
    if (this.#isStepDue || !this.#isActive) return;
    this.#isStepDue = true;
    this.#host.config.clock.soon(() => {
      this.#isStepDue = false;
      if (this.#isActive) this.#step();
    });
  }

  #step(): void {
    const { now, config: { clock } } = this.#host;
    this.#cancelTell ??= clock.after(TELL_MS, () => {
      this.#cancelTell = undefined;
      if (this.#isActive) this.#vouch();
      this.#config.changed();
      for (const waiter of this.#waiters) if (this.#isSatisfied(waiter)) this.#answer(waiter);
    });
    if (this.#obstacle !== undefined) return;
    for (const waiter of this.#waiters) this.#askForMark(waiter);
    for (const step of this.#plan.next(now)) this.#run(step);
    const atMs = this.#plan.deadlineMs(now);
    if (!this.#plan.isRead || atMs >= (this.#timer?.atMs ?? Infinity)) return;
    this.#timer?.cancel();
    const cancel = clock.after(atMs - now, () => {
      this.#timer = undefined;
      this.#stepSoon();
    });
    this.#timer = { atMs, cancel };
  }

  #run(step: Step): void {
    const { space, need, head, isNew } = step;
    const files = need === 'files' ? 'fetch' : 'pin';
    const task: Refresh = need === 'check'
      ? { space, head, isOnlyCheck: true }
      : { space, head, isNew, files: this.#config.withFiles ? files : undefined };
    this.#stored.refreshes.ask(task, (result) => {
      if (result.ok) this.#plan.finished(step, result.value, this.#host.now);
      else this.#plan.failed(step, stallFrom(result.error), this.#host.now);
      this.#stepSoon();
    });
  }

  // ---- `whenCurrent`

  #askForMark(waiter: Waiter): void {
    const watch = this.#headWatch;
    if (watch === undefined || waiter.mark?.watch === watch) return;
    const mark: Waiter['mark'] = { watch, isReached: false };
    waiter.mark = mark;
    mark.cancel = watch.mark(undefined, (reached) => {
      if (reached instanceof OxbowError) return this.#answer(waiter, reached);
      mark.isReached = true;
      this.#stepSoon();
    });
  }

  #isSatisfied({ mark, heads }: Waiter): boolean {
    const plan = this.#plan;
    if (this.#obstacle !== undefined || !this.#knowsAll) return false;
    const watch = this.#headWatch;
    if (watch !== undefined && (mark?.watch !== watch || !mark.isReached)) return false;
    let isWaiting = false;
    for (const space of this.#names) {
      if (!plan.isWaiting(space)) continue;
      const head = heads.get(space) ?? this.#watched.headOf(space);
      heads.set(space, head);
      const isKnownLost = this.#watched.headOf(space) === 'absent';
      isWaiting ||= typeof head !== 'object' || isKnownLost || !plan.has(space, head);
    }
    return !isWaiting;
  }

  #answer(waiter: Waiter, error?: OxbowError): void {
    this.#forget(waiter);
    waiter.done(error === undefined ? succeeded(undefined) : failed(error));
  }

  #forget(waiter: Waiter): void {
    this.#waiters.delete(waiter);
    waiter.mark?.cancel?.();
  }
}

const stallFrom = ({ code, message }: OxbowError): Stall => ({ code, message });
