/**
 * Decides which spaces of a list must be downloaded next, by comparing the stored copy of each with
 * its head on the server. It keeps a few numbers for each space, and no rows.
 *
 * | the head | the stored copy | what happens |
 * | --- | --- | --- |
 * | is a commit | ends with that commit | nothing |
 * | is a commit | is older, of another history, or missing | the space is fetched |
 * | is a commit | ends with a later or another one | the server is asked: it may have gone back |
 * | is absent | any | the server is asked: the space is empty, or may not be read |
 * | has not arrived | is missing | the space is fetched |
 *
 * The plan never deletes a copy because a head is absent. Only the server's answer about that very
 * space does. A space that has left the list stays watched, because an app takes a document off
 * its list before it erases the document.
 */
import { backoffMs } from '../../../protocol/data/backoff.js';
import type { SpaceId } from '../../../protocol/index.js';
import type { SpaceHead } from '../../../replica/disk/changes.js';
import type { Stall } from '../../../replica/primitives/stall.js';

/** A record that was stored before 0.6 has no `at`. */
type Position = Pick<SpaceHead, 'history' | 'csn'> & { readonly at?: number | undefined };

/** What the disk has of a space. */
export interface StoredCopy {
  readonly rows: Position | undefined;
  /** The last commit for which all files were on this device. */
  readonly files: Position | undefined;
}

/** `absent`: the space is empty, or may not be read. Undefined: the server has not said. */
export type Head = Position | 'absent' | undefined;

/** `check`: the space has left the list, and may since have been erased or lost. */
export type Need = 'rows' | 'files' | 'check';

export interface Step {
  readonly space: SpaceId;
  readonly need: Need;
  readonly head: Position | undefined;
  /** True if the server has never refused the space. */
  readonly isNew: boolean;
  /** The plan's era when the step began. */
  readonly era: number;
}

export interface StepResult {
  readonly rows: Position | undefined;
  readonly hasFiles: boolean;
  readonly refusal?: Stall | undefined;
}

/**
 * Whether a space is available offline.
 *
 * - `missing`: it would open without its data.
 * - `stored`: its data is here, but the server may have newer data.
 * - `current`: the device has every change that it has heard of.
 * - `refused`: the user may not read it.
 */
export type OfflineState = 'missing' | 'stored' | 'current' | 'refused';

export interface PlanConfig {
  readonly withFiles: boolean;
  readonly stepsMax: number;
  headOf(space: SpaceId): Head;
}

interface Entry {
  isListed: boolean;
  /** True if the server has answered about the space, and nothing has put that in doubt since. */
  isAsked: boolean;
  /** `Step.era` of the last step in which the server has accepted the copy. */
  confirmedIn?: number;
  refusal?: Stall | undefined;
  failure?: Stall | undefined;
  /** How many steps in a row have failed, were refused, or have checked in vain. */
  setbacks: number;
  notBeforeMs: number;
}

/** A space that changes all the time is not loaded again for each commit. */
const REST_MS = 1_000;
const HOUR_MS = 3_600_000;
const PAUSES = { baseMs: REST_MS, maxMs: 60_000 };
const LONG_PAUSES = { baseMs: REST_MS, maxMs: HOUR_MS };
const REFUSED_PAUSES = { baseMs: 10_000, maxMs: HOUR_MS, growth: 6 };
/** With more spaces that have left the list, the oldest are left to the daily check. */
const UNLISTED_MAX = 50_000;
/** These failures concern all spaces, so it is no use to try the next one at once. */
const OF_ALL_SPACES: ReadonlySet<string> =
  new Set(['not-connected', 'store-full', 'store-failed', 'leader-tab-silent', 'replica-closed']);

export const covers = (ours: Position | undefined, head: Position): boolean =>
  ours?.history === head.history && ours.csn >= head.csn;

const endsWith = (ours: Position | undefined, head: Position): boolean =>
  covers(ours, head) && ours?.csn === head.csn && (head.at ?? ours.at) === ours.at;

/** Leaving the list is no reason to ask about a space. Only a change of its head is. */
const newEntry = (isListed: boolean): Entry =>
  ({ isListed, isAsked: !isListed, setbacks: 0, notBeforeMs: 0 });

export class DownloadPlan {
  readonly #config: PlanConfig;
  readonly #entries = new Map<SpaceId, Entry>();
  /** Undefined while the store is read. */
  #copies: Map<SpaceId, StoredCopy> | undefined;
  /** Spaces whose copies were deleted while the store was read, or while their step ran. */
  readonly #dropped = new Set<SpaceId>();
  /** Spaces whose copies have changed without a step, because the app had them open. */
  readonly #moved = new Map<SpaceId, Position>();
  /** Rises whenever the server or the store may have become another one. */
  #era = 0;
  /** True from the start of a watch until the store has been read again. */
  #isComparing = false;
  readonly #due: Record<Need, Set<SpaceId>> =
    { rows: new Set(), files: new Set(), check: new Set() };
  /** Spaces that must be looked at again after their pause. */
  readonly #pausing = new Set<SpaceId>();
  readonly #running = new Map<SpaceId, Need>();
  #pausingUntilMs = Infinity;
  #restUntilMs = 0;

  constructor(config: PlanConfig) {
    this.#config = config;
  }

  get isRead(): boolean {
    return this.#copies !== undefined;
  }

  /** The spaces whose heads are needed. */
  get watched(): SpaceId[] {
    return [...this.#entries.keys()];
  }

  /** When to call `next` again at the latest. */
  deadlineMs(now: number): number {
    return this.#restUntilMs > now ? this.#restUntilMs : this.#pausingUntilMs;
  }

  // ---- what has happened

  setNames(names: ReadonlySet<SpaceId>): void {
    const unlisted = [...this.#entries].filter(([space]) => !names.has(space));
    for (const [at, [space, { isListed }]] of unlisted.entries()) {
      if (unlisted.length - at > UNLISTED_MAX) this.#entries.delete(space);
      else if (!isListed) continue;
      else this.#entries.set(space, newEntry(false));
      this.#review(space);
    }
    for (const space of names) {
      if (this.#entries.get(space)?.isListed === true) continue;
      this.#entries.set(space, newEntry(true));
      this.#review(space);
    }
  }

  /** The store is being read, at the start or because it may be another one now. */
  storeChanged(): void {
    this.#copies = undefined;
    this.#era += 1;
    this.#moved.clear();
    this.#dropped.clear();
  }

  storeRead(copies: Iterable<readonly [SpaceId, StoredCopy]>): void {
    this.#copies = new Map(copies);
    this.#isComparing = false;
    for (const space of this.#dropped) this.#copies.delete(space);
    this.#dropped.clear();
    for (const space of this.#running.keys()) this.#dropped.add(space);
    for (const [space, entry] of this.#entries) {
      if (entry.isListed && entry.refusal === undefined) entry.isAsked = false;
      this.#review(space);
    }
  }

  /** The app has forgotten the space, or the user's right to it has ended. */
  dropped(space: SpaceId): void {
    if (this.#copies === undefined || this.#running.has(space)) this.#dropped.add(space);
    this.#moved.delete(space);
    const entry = this.#entries.get(space);
    if (this.#copies?.delete(space) !== true || entry === undefined) return;
    entry.isAsked = false;
    if (!entry.isListed) this.#entries.delete(space);
    this.#review(space);
  }

  /**
   * The space has left the memory with these rows. If they are its first, the watch may never tell
   * of them, because the head stays absent when the right ends before the server's next answer.
   */
  closed(space: SpaceId, rows: Position): void {
    const entry = this.#entries.get(space);
    if (entry === undefined || this.#isStored(space)) return;
    this.#moved.set(space, rows);
    // The rows show that the refusal is out of date.
    if (entry.refusal !== undefined) entry.notBeforeMs = 0;
    this.#review(space);
  }

  headChanged(space: SpaceId): void {
    const entry = this.#entries.get(space);
    if (entry === undefined) return;
    const hasHead = typeof this.#config.headOf(space) === 'object';
    // A right may have begun or ended, because the server tells only what the user may read.
    if (hasHead === (entry.refusal !== undefined)) entry.notBeforeMs = 0;
    if (hasHead) entry.isAsked = false;
    this.#review(space);
  }

  /** The server may have other data now, so its earlier answers no longer count. */
  watchBegan(): void {
    this.#era += 1;
    this.#isComparing = true;
    for (const entry of this.#entries.values()) {
      if (entry.refusal === undefined) entry.notBeforeMs = 0;
    }
  }

  /** The store was read again after `watchBegan`. Steps and deletions may have overtaken that. */
  storeCompared(copies: Iterable<readonly [SpaceId, StoredCopy]>): void {
    this.#isComparing = false;
    for (const [space, { rows }] of copies) {
      if (rows && !endsWith(this.#copies?.get(space)?.rows, rows)) this.#moved.set(space, rows);
    }
    for (const space of this.#entries.keys()) this.#review(space);
  }

  finished(step: Step, { rows, hasFiles, refusal }: StepResult, now: number): void {
    const { space, head, need } = step;
    this.#running.delete(space);
    const copies = this.#copies;
    const entry = this.#entries.get(space);
    // The answer may be older than the deletion.
    if (copies === undefined || (this.#dropped.delete(space) && rows)) return this.#review(space);
    if (rows === undefined) copies.delete(space);
    else copies.set(space, { rows, files: hasFiles ? rows : copies.get(space)?.files });
    if (step.era === this.#era) this.#moved.delete(space);
    if (entry === undefined) return;
    if (need === 'check' && (rows === undefined || refusal !== undefined)) {
      if (!entry.isListed) this.#entries.delete(space);
      return this.#review(space);
    }
    entry.isAsked = true;
    entry.refusal = refusal;
    entry.failure = undefined;
    if (refusal === undefined) entry.confirmedIn = step.era;
    const contradictsHead = head === undefined
      ? rows !== undefined && this.#config.headOf(space) === 'absent' : !covers(rows, head);
    const isShort = refusal !== undefined || contradictsHead || need === 'check';
    entry.setbacks = isShort ? entry.setbacks + 1 : 0;
    entry.notBeforeMs = now + pauseMs(entry);
    // The server tells a head only to a reader, so the refusal may be older than the right.
    if (refusal !== undefined && typeof this.#config.headOf(space) === 'object') {
      entry.notBeforeMs = head ? now + backoffMs(LONG_PAUSES, entry.setbacks) : 0;
    }
    // The files of a space follow its rows without a pause.
    if (!isShort && this.#needOf(space) === 'files') entry.notBeforeMs = 0;
    this.#review(space);
  }

  failed({ space }: Step, failure: Stall, now: number): void {
    this.#running.delete(space);
    if (this.#copies !== undefined) this.#dropped.delete(space);
    const entry = this.#entries.get(space);
    if (entry === undefined) return;
    entry.failure = failure;
    if (OF_ALL_SPACES.has(failure.code)) this.#restUntilMs = now + REST_MS;
    else {
      entry.setbacks += 1;
      entry.notBeforeMs = now + pauseMs(entry);
    }
    this.#review(space);
  }

  // ---- what to do

  /** The steps to begin now. Each must be answered by `finished` or `failed`. */
  next(now: number): Step[] {
    if (this.#copies === undefined || now < this.#restUntilMs) return [];
    if (now >= this.#pausingUntilMs) {
      this.#pausingUntilMs = Infinity;
      for (const space of [...this.#pausing]) this.#review(space);
    }
    const steps: Step[] = [];
    for (const need of ['check', 'rows', 'files'] as const) {
      for (const space of this.#due[need]) {
        if (!this.#hasRoomFor(need)) break;
        this.#due[need].delete(space);
        const entry = this.#entries.get(space);
        if (entry === undefined) continue;
        if (now < entry.notBeforeMs) {
          this.#pausing.add(space);
          this.#pausingUntilMs = Math.min(this.#pausingUntilMs, entry.notBeforeMs);
          continue;
        }
        const head = this.#config.headOf(space);
        const isNew = entry.isListed && entry.refusal === undefined;
        this.#running.set(space, need);
        const era = this.#era;
        steps.push({ space, need, head: head === 'absent' ? undefined : head, isNew, era });
      }
    }
    return steps;
  }

  // ---- how far it is

  /** Undefined if the space is not in the list. */
  stateOf(space: SpaceId): OfflineState | undefined {
    const entry = this.#entries.get(space);
    if (entry?.isListed !== true) return undefined;
    if (entry.refusal !== undefined) return 'refused';
    const copy = this.#copies?.get(space);
    const head = this.#config.headOf(space);
    const isEmpty = entry.isAsked && typeof head !== 'object';
    const isHere = copy === undefined ? isEmpty : !this.#config.withFiles || copy.files;
    if (!isHere || !this.isRead) return 'missing';
    return head !== undefined && this.#needOf(space) === undefined ? 'current' : 'stored';
  }

  /** True if something is known to be missing in the space, which the user may read. */
  isWaiting(space: SpaceId): boolean {
    const isRefused = this.#entries.get(space)?.refusal && !this.#isListedByServer(space);
    return !isRefused && this.#needOf(space) !== undefined;
  }

  /** True if the copy has this commit, with its files if they are wanted. */
  has(space: SpaceId, head: Position): boolean {
    const copy = this.#copies?.get(space);
    return this.#hasRows(space, head) && (!this.#config.withFiles || covers(copy?.files, head));
  }

  setbackOf(space: SpaceId): Pick<Entry, 'refusal' | 'failure'> | undefined {
    return this.#entries.get(space);
  }

  /** True if the server lists a space that it has refused, and was not asked about it since. */
  #isListedByServer(space: SpaceId): boolean {
    return this.#entries.get(space)?.notBeforeMs === 0;
  }

  #needOf(space: SpaceId): Need | undefined {
    const entry = this.#entries.get(space);
    if (entry === undefined || this.#copies === undefined) return undefined;
    const { rows, files } = this.#copies.get(space) ?? {};
    const head = this.#config.headOf(space);
    const isBehind = this.#isBehind(space, entry, head);
    if (!entry.isListed) {
      const mayHaveRows = this.#isStored(space) || !entry.isAsked;
      // Another tab may still have the space on its list, and have fetched this commit.
      const mayBeFetched = typeof head === 'object'
        && (this.#isComparing || endsWith(this.#moved.get(space), head));
      return mayHaveRows && head !== undefined && isBehind && !mayBeFetched ? 'check' : undefined;
    }
    // Only an exchange takes a space that was ahead of the server off `replica.unfinished`.
    const wasAhead = entry.failure?.code === 'history-ahead';
    if (entry.refusal !== undefined || isBehind || wasAhead) return 'rows';
    return this.#config.withFiles && rows && !covers(files, rows) ? 'files' : undefined;
  }

  #isBehind(space: SpaceId, { isAsked }: Entry, head: Head): boolean {
    if (typeof head === 'object') return !this.#hasRows(space, head);
    const isStored = this.#isStored(space);
    return isStored ? head === 'absent' : !isAsked;
  }

  #isStored(space: SpaceId): boolean {
    return this.#copies?.has(space) === true || this.#moved.has(space);
  }

  /** A server that has gone back gives the numbers of lost commits to new ones. */
  #hasRows(space: SpaceId, head: Position): boolean {
    const rows = this.#copies?.get(space)?.rows;
    if (this.#entries.get(space)?.confirmedIn === this.#era) return covers(rows, head);
    return endsWith(rows, head) && endsWith(this.#moved.get(space) ?? rows, head);
  }

  /** Puts the space into the queue in which it belongs now. */
  #review(space: SpaceId): void {
    const entry = this.#entries.get(space);
    // An answer that the space is empty must not count again when its head is no longer known.
    if (entry?.isListed && typeof this.#config.headOf(space) === 'object') entry.isAsked = false;
    const need = this.#running.has(space) ? undefined : this.#needOf(space);
    this.#pausing.delete(space);
    for (const queue of Object.values(this.#due)) {
      if (need === undefined || queue !== this.#due[need]) queue.delete(space);
    }
    if (need !== undefined) this.#due[need].add(space);
  }

  /** Files can take minutes, so they get one place and leave the others to rows. */
  #hasRoomFor(need: Need): boolean {
    if (this.#running.size >= this.#config.stepsMax) return false;
    return need !== 'files' || ![...this.#running.values()].includes('files');
  }
}

/** A space that keeps changing after it has left the list is checked ever more rarely. */
function pauseMs({ isListed, refusal, setbacks }: Entry): number {
  return refusal === undefined
    ? backoffMs(isListed ? PAUSES : LONG_PAUSES, setbacks)
    : backoffMs(REFUSED_PAUSES, setbacks - 1);
}
