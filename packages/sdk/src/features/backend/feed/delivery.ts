/**
 * Runs a feed while this process holds its lock.
 *
 * 1. A space is *due* if its head is above its cursor.
 * 2. The feed reads the space from the cursor on, and calls the handler. A space has one call at a
 *    time, and only `atOnce` spaces are in memory.
 * 3. The cursor moves when the handler has returned, and is saved within a second. After a crash
 *    the handler gets these changes again.
 * 4. Before a new round (rows/cursors.ts) all calls end. The round is saved, and `onRestore` runs.
 */
import { backoffMs } from '../../../protocol/data/backoff.js';
import { OxbowError, type CommitEntry, type SpaceId } from '../../../protocol/index.js';
import { HeadWatch, type WatchHost } from '../../heads/head-watch.js';
import type { BackendSpace } from '../backend-space.js';
import type { Lease } from '../locks/candidate.js';
import { Timers } from '../timers.js';
import { commitsOf, fedTables, hasRewind, rowsOf, wasImported, type AnyChange } from './change.js';
import { Cursors } from './cursors.js';
import { lastOf, SpaceReader, type Place, type Read, type ReaderHost } from './space-reader.js';

/** The spaces of feeds. A feed that followed them would follow its own cursors for ever. */
export const FEEDS = 'feeds/';
const SAVE_MS = 1_000;
const PAUSES = { baseMs: 100, maxMs: 30_000 };
/** A refusal that passes by itself is reported from this attempt on, after about six seconds. */
const PASSING_ATTEMPTS = 7;
/** A feed that has had no list of heads for this many beats says so. */
const UNLISTED_BEATS = 10;

export type Abort = (reason: unknown) => void;
/** Starts a function of the app, and calls `done` in a later turn. Returns how to abort it. */
type Call<T> = (given: T, lease: Lease, done: (error?: OxbowError) => void) => Abort;

export interface FeedHandlers {
  readonly change: Call<AnyChange>;
  readonly restore: Call<readonly string[]>;
}

/** What waits for the handler. */
export interface Backlog {
  /** How long the oldest change has waited: 0 if none does, and undefined if that is not known. */
  readonly ageMs: number | undefined;
  /** The last error of each space that fails. That of `onRestore` is under the empty name. */
  readonly errors: ReadonlyMap<string, OxbowError>;
  /** The spaces that the feed has followed in this round, and that the server no longer lists. */
  readonly unlisted: readonly string[];
}

export interface NewRound {
  readonly history: string;
  /** True: the feed has followed the same history before this process got the lock. */
  readonly isFamiliar: boolean;
}

/** A handler throws this to be called again after the usual pause, without a report. */
export class PutOff extends Error {}

/** What the mirror can ask of its feed, for as long as this lease lasts. */
export interface FeedControl {
  readonly lease: Lease;
  /** Lets the feed begin, as soon as the server has shown that it has this commit. */
  beginAfter(place: Place | undefined): void;
  /** Whether the round has begun, and new commits arrive. */
  isFollowing(): boolean;
  /**
   * Calls `done` with the heads of the spaces that have commits up to now which the handler has not
   * finished, or with undefined if the feed cannot tell at present.
   */
  askDue(done: (heads: ReadonlyMap<string, number> | undefined) => void): void;
  /** Whether the handler has nothing more to get of the space, up to this commit. */
  isPast(space: string, csn: number): boolean;
  isListed(space: string): boolean;
  /** Whether the token lacks the right to a part of the pattern. */
  isPartial(): boolean;
  /** The same as in `Backlog`. */
  unlisted(): readonly string[];
  /** Asks for a change of this kind, even if the space has no new commit. */
  deliver(space: string, kind: AnyChange['kind']): void;
}

/** What the mirror needs to know about its feed, beyond the changes. */
export interface FeedObserver {
  /** This process has got the lock. Nothing is delivered before the call of `beginAfter`. */
  leads(control: FeedControl): void;
  /** `onRestore` is called next. */
  beginsRound(round: NewRound): void;
  /** The next change of this space may come from a rewind, an import or a deletion. */
  replaced(space: string): void;
  /** The next change of this space comes from these entries, or has all rows if there are none. */
  delivers(space: string, entries: readonly CommitEntry[]): void;
  /** The feed has read a space up to this commit. */
  reached(place: Place): void;
  /** Called once a second. */
  waits(backlog: Backlog): void;
}

export interface DeliveryParts {
  readonly space: BackendSpace;
  readonly host: () => ReaderHost & WatchHost;
  readonly handlers: FeedHandlers;
  readonly observer?: FeedObserver | undefined;
  readonly pattern: string;
  /** Narrows `pattern`. Default: all spaces that fit it. */
  readonly only?: ((space: SpaceId) => boolean) | undefined;
  readonly revision?: string | undefined;
  readonly atOnce: number;
  readonly timeoutMs: number;
}

export class Delivery {
  readonly #parts: DeliveryParts;
  readonly #lease: Lease;
  readonly #timers: Timers;
  readonly #tables: string;
  readonly #cursors: Cursors;
  readonly #formerHistory: string | undefined;
  readonly #watch: HeadWatch;
  readonly #reader: SpaceReader;
  /** Spaces that may be due, the longest waiting first. */
  readonly #queue = new Set<SpaceId>();
  /** A new iterator would have to skip all entries that were deleted. */
  readonly #next = this.#queue.values();
  /** The spaces that take one of the `atOnce` places. */
  readonly #busy = new Set<SpaceId>();
  readonly #paused = new Set<SpaceId>();
  /** Spaces whose copies may be wrong although their cursors are not. */
  readonly #spoiled = new Set<SpaceId>();
  /** The changes that the observer has asked for. */
  readonly #wanted = new Map<SpaceId, AnyChange['kind']>();
  /** Failed attempts in a row, by space. Those of `onRestore` are under the empty name. */
  readonly #failures = new Map<string, number>();
  readonly #errors = new Map<string, OxbowError>();
  /** Since when each space is due. Undefined: it was due before this process has watched it. */
  readonly #dueSince = new Map<SpaceId, number | undefined>();
  readonly #calls = new Set<Abort>();
  /** Where the last read of each space has ended. */
  readonly #places = new Map<SpaceId, Place>();
  #mayBegin: boolean;
  #unlisted: readonly string[] = [];
  /** The list of heads may come from a newer token than the one that the reader has shown. */
  #mayReaderLag = false;
  #isRoundSpoiled = false;
  #isBeginning = false;
  #isTurnAsked = false;
  #unlistedBeats = 0;
  #onDrained: (() => void) | undefined;
  #isEnded = false;

  constructor(parts: DeliveryParts, lease: Lease) {
    const { space, host, pattern } = parts;
    this.#parts = parts;
    this.#lease = lease;
    this.#timers = new Timers(space.clock);
    this.#tables = fedTables(host().config.app);
    this.#cursors = new Cursors(space, lease, this.#tables);
    const { round } = this.#cursors;
    this.#formerHistory = round?.isBegun === true ? round.history : undefined;
    this.#reader = new SpaceReader(host());
    this.#watch = new HeadWatch({ host, clock: space.clock }, pattern, {
      changed: (changed) => this.#look(changed),
      listed: () => {
        this.#mayReaderLag = true;
        this.#unlisted = this.#cursors.spaces().filter((space) => !this.#isListed(space));
        this.#lookAtAll();
      },
    });
    this.#mayBegin = parts.observer === undefined;
    parts.observer?.leads(this.#control());
    this.#beat();
  }

  /** Begins no further call, waits for those that run, and saves the cursors. */
  drain(done: () => void): void {
    this.#onDrained = done;
    this.#turnSoon();
  }

  /** Ends at once, and aborts the calls that run. */
  end(reason: unknown): void {
    this.#isEnded = true;
    this.#timers.cancelAll();
    this.#watch.stop();
    this.#reader.stop();
    for (const abort of this.#calls) abort(reason);
  }

  #beat(): void {
    this.#timers.after(SAVE_MS, () => this.#beat());
    if (!this.#cursors.isSaving) this.#cursors.save(() => this.#turnSoon());
    const { obstacle } = this.#watch;
    this.#unlistedBeats = obstacle === undefined ? 0 : this.#unlistedBeats + 1;
    if (obstacle !== undefined && this.#unlistedBeats === UNLISTED_BEATS) {
      this.#parts.space.report(notListed(obstacle));
    }
    for (const space of this.#dueSince.keys()) {
      if (this.#isDue(space)) continue;
      this.#dueSince.delete(space);
      this.#errors.delete(space);
    }
    if (!this.#lease.isHeld) return;
    const unlisted = this.#stillUnlisted();
    this.#parts.observer?.waits({ ageMs: this.#ageMs(), errors: this.#errors, unlisted });
  }

  #stillUnlisted(): string[] {
    return !this.#isRoundPresent ? [] : this.#unlisted
      .filter((space) => this.#cursors.of(space) > 0 && !this.#isListed(space));
  }

  #isListed(space: string): boolean {
    const heads: ReadonlyMap<string, number> = this.#watch.heads;
    return heads.has(space);
  }

  #ageMs(): number | undefined {
    if (!this.#isFollowing) return undefined;
    const now = this.#parts.space.clock.now();
    let ageMs = 0;
    for (const since of this.#dueSince.values()) {
      if (since === undefined) return undefined;
      ageMs = Math.max(ageMs, now - since);
    }
    return ageMs;
  }

  /** True while a new commit makes its space due at once. */
  get #isFollowing(): boolean {
    const { isListed, obstacle } = this.#watch;
    return isListed && obstacle === undefined && this.#isRoundPresent
      && this.#cursors.round?.isBegun === true && this.#mayBegin;
  }

  // What is due.

  #isFollowed(space: SpaceId): boolean {
    return !space.startsWith(FEEDS) && this.#parts.only?.(space) !== false;
  }

  #isDue(space: SpaceId): boolean {
    const head = this.#watch.heads.get(space);
    if (head === undefined || !this.#isFollowed(space)) return false;
    return head > this.#cursors.of(space) || this.#spoiled.has(space) || this.#wanted.has(space);
  }

  #control(): FeedControl {
    // reason: a name that is not that of a listed space is never due.
    const idOf = (space: string) => space as SpaceId;
    return {
      lease: this.#lease,
      beginAfter: (place) => this.#beginAfter(place),
      isFollowing: () => !this.#isEnded && this.#isFollowing,
      askDue: (done) => this.#askDue(done),
      isPast: (space, csn) =>
        this.#isFollowing && (this.#cursors.of(space) >= csn || !this.#isDue(idOf(space))),
      isListed: (space) => this.#isListed(space),
      isPartial: () => this.#watch.isPartial,
      unlisted: () => this.#stillUnlisted(),
      deliver: (space, kind) => {
        if (this.#busy.has(idOf(space))) return;
        if (this.#wanted.get(idOf(space)) !== 'rows') this.#wanted.set(idOf(space), kind);
        this.#look(idOf(space));
      },
    };
  }

  /**
   * The head of a space that a transaction holds may lack its commit, so this waits until each such
   * space has been free once. A server that cannot set a mark leaves the heads as they are known.
   */
  #askDue(done: Parameters<FeedControl['askDue']>[0], awaited?: readonly SpaceId[]): void {
    if (this.#isEnded || !this.#isFollowing) return done(undefined);
    this.#watch.mark(undefined, (mark) => {
      if (!this.#isFollowing) return done(undefined);
      const held = (mark instanceof OxbowError ? [] : mark.held)
        .filter((space) => this.#isFollowed(space) && awaited?.includes(space) !== false);
      const askAgain = (): void => this.#askDue(done, held);
      if (held.length > 0) return void this.#timers.after(PAUSES.baseMs, askAgain);
      const due = [...this.#dueSince.keys()].filter((space) => this.#isDue(space));
      done(new Map(due.map((space) => [space, this.#watch.heads.get(space) ?? 0])));
    });
  }

  #look(space: SpaceId): void {
    if (this.#isDue(space)) {
      this.#queue.add(space);
      const since = this.#isFollowing ? this.#parts.space.clock.now() : undefined;
      if (!this.#dueSince.has(space)) this.#dueSince.set(space, since);
    }
    this.#turnSoon();
  }

  #lookAtAll(): void {
    for (const space of this.#watch.heads.keys()) this.#look(space);
    this.#turnSoon();
  }

  #turnSoon(): void {
    if (this.#isTurnAsked) return;
    this.#isTurnAsked = true;
    this.#parts.space.clock.soon(() => {
      this.#isTurnAsked = false;
      if (!this.#isEnded) this.#turn();
    });
  }

  #turn(): void {
    const drained = this.#onDrained;
    if (drained !== undefined) {
      if (this.#calls.size === 0) this.#finish(drained);
    } else if (!this.#mayBegin) {
      return;
    } else if (this.#isRoundPresent && this.#cursors.round?.isBegun === true) {
      while (this.#busy.size < this.#parts.atOnce && this.#queue.size > 0) {
        const { value: space } = this.#next.next();
        if (space === undefined) return;
        this.#queue.delete(space);
        const isFree = !this.#busy.has(space) && !this.#paused.has(space);
        if (isFree && this.#isDue(space)) this.#read(space);
      }
    } else if (this.#watch.isListed && this.#busy.size === 0 && !this.#isBeginning) {
      this.#beginRound();
    }
  }

  /** An update that is under way may lack the last cursors, so there are two. */
  #finish(drained: () => void): void {
    this.end(undefined);
    this.#cursors.save(() => this.#cursors.save(drained));
  }

  /** Another history needs no check, because it begins a new round. */
  #beginAfter(place: Place | undefined): void {
    if (this.#isEnded) return;
    const again = (): void => this.#beginAfter(place);
    const begin = (): void => {
      this.#failures.delete('');
      this.#errors.delete('');
      this.#mayBegin = true;
      this.#lookAtAll();
    };
    if (place?.history !== this.#parts.space.history) return begin();
    this.#reader.read(place.space, place, (read) => {
      if (read.kind !== 'refused') return begin();
      if (read.code === AHEAD) return this.#retry('', ahead(place.space), again);
      // One space that cannot be read must not stop all others.
      const isEarly = (this.#failures.get('') ?? 0) < PASSING_ATTEMPTS;
      if (this.#errors.has('') || (read.isPassing && isEarly)) this.#retry('', undefined, again);
      else begin();
    });
  }

  // Rounds.

  get #presentRound(): Parameters<Cursors['nextRound']>[0] {
    const { pattern, host, revision = '' } = this.#parts;
    const appVersion = host().config.app.version;
    return { pattern, appVersion, revision, history: this.#watch.history, tables: this.#tables };
  }

  get #isRoundPresent(): boolean {
    const { round } = this.#cursors;
    const { history, appVersion, pattern, tables, revision } = this.#presentRound;
    return round?.history === history && round.appVersion === appVersion &&
      round.pattern === pattern && round.tables === tables &&
      (round.revision ?? '') === revision && !this.#isRoundSpoiled;
  }

  #beginRound(): void {
    const cursors = this.#cursors;
    if (!this.#isRoundPresent) {
      this.#isRoundSpoiled = false;
      cursors.nextRound(this.#presentRound);
      return cursors.save(() => this.#turnSoon());
    }
    // Otherwise the next holder could trust cursors of spaces that `onRestore` has removed.
    if (!cursors.isRoundSaved) return;
    const names = [...this.#watch.heads.keys()].filter((space) => this.#isFollowed(space));
    const goOn = (): void => {
      this.#isBeginning = false;
      this.#lookAtAll();
    };
    this.#isBeginning = true;
    const { history } = this.#watch;
    this.#parts.observer?.beginsRound({ history, isFamiliar: history === this.#formerHistory });
    this.#call('`onRestore`', (done) => this.#parts.handlers.restore(names, this.#lease, done), {
      late: () => void (this.#isRoundSpoiled = true),
      ended: (error) => {
        if (error !== undefined) return this.#retry('', error, goOn);
        this.#failures.delete('');
        this.#errors.delete('');
        cursors.roundBegun();
        goOn();
      },
    });
  }

  // One space.

  #read(space: SpaceId): void {
    if (this.#spoiled.delete(space)) this.#cursors.set(space, 0);
    const [{ history }, csn] = [this.#watch, this.#cursors.of(space)];
    this.#busy.add(space);
    // New commits come first, unless the handler fails with them.
    const wantsRows = this.#wanted.get(space) === 'rows'
      && (this.#errors.has(space) || csn >= (this.#watch.heads.get(space) ?? 0));
    const known = this.#places.get(space);
    const place = known?.csn === csn && known.history === history ? known : { space, history, csn };
    const after = csn > 0 && !wantsRows ? place : undefined;
    this.#reader.read(space, after, (read) => this.#onRead(space, history, read));
  }

  #onRead(space: SpaceId, history: string, read: Read): void {
    const [{ app }, { observer }] = [this.#parts.host().config, this.#parts];
    if (read.kind === 'refused') return this.#onRefused(space, read.code, read.isPassing);
    this.#notePlace(space, history, read);
    if (read.kind === 'commits') {
      const [commits, last] = [commitsOf(app, read.entries), read.entries.at(-1)];
      if (commits?.length === 0 && this.#wanted.has(space)) {
        const csn = last?.csn ?? this.#cursors.of(space);
        return this.#deliver(space, { kind: 'commits', space, history, csn, commits });
      }
      // A list can name a commit before the leader sends it.
      if (last === undefined) return this.#pause(space, undefined);
      if (commits === undefined) return this.#done(space, 0);
      if (commits.length === 0) return this.#done(space, last.csn);
      if (hasRewind(read.entries)) observer?.replaced(space);
      return this.#deliver(
        space, { kind: 'commits', space, history, csn: last.csn, commits }, read.entries);
    }
    const [rows, { csn }] = [rowsOf(app, read.base), read.base];
    if (rows === 'newer') return this.#pause(space, outdated(space));
    // In another history, the watch soon begins a new round.
    const isOther = read.base.history !== history || csn === 0;
    if (rows === 'older' || isOther) return this.#pause(space, undefined);
    const isFirstSight = this.#cursors.of(space) === 0;
    const isEmpty = read.base.pages.length === 0;
    const isNews = csn !== this.#cursors.of(space);
    if (isNews && (!isFirstSight || isEmpty || wasImported(read.base))) observer?.replaced(space);
    this.#deliver(space, { kind: 'rows', space, history, csn, rows });
  }

  #notePlace(space: SpaceId, asked: string, read: Parameters<typeof lastOf>[0]): void {
    const { history, csn } = read.kind === 'rows'
      ? read.base : { history: asked, csn: read.entries.at(-1)?.csn ?? 0 };
    if (csn === 0) return;
    const place = { space, history, csn, last: lastOf(read) };
    this.#places.set(space, place);
    this.#parts.observer?.reached(place);
  }

  #onRefused(space: SpaceId, code: string, isPassing: boolean): void {
    if (code === AHEAD) return this.#pause(space, ahead(space));
    // Heads and rows come over two links, which get a new token at different times. So the space
    // stays due. If the right has ended, the next list drops the head, and that ends the attempts.
    const lacksRight = code === 'forbidden' || code === 'access-ended';
    if (lacksRight && this.#mayReaderLag) {
      this.#mayReaderLag = false;
      this.#reader.renew();
    }
    const isEarly = (this.#failures.get(space) ?? 0) + 1 < PASSING_ATTEMPTS;
    // After a row has ended the right, the next list may take a minute.
    const isQuiet = code === 'access-ended' || (isEarly && (isPassing || lacksRight));
    this.#pause(space, isQuiet ? undefined : new OxbowError(
      'feed-unreadable', `The feed cannot read '${space}' (${code}), and tries again. Look up that code.`,
    ));
  }

  #deliver(space: SpaceId, change: AnyChange, entries: readonly CommitEntry[] = []): void {
    if (this.#onDrained !== undefined || !this.#lease.isHeld) return this.#pause(space, undefined);
    this.#parts.observer?.delivers(space, entries);
    const { handlers } = this.#parts;
    this.#call(`The handler for '${space}'`, (done) => handlers.change(change, this.#lease, done), {
      late: () => {
        this.#spoiled.add(space);
        this.#look(space);
      },
      ended: (error) => {
        if (error === undefined) this.#done(space, change.csn);
        else this.#pause(space, error.cause instanceof PutOff ? undefined : error);
      },
    });
  }

  #done(space: SpaceId, csn: number): void {
    this.#cursors.set(space, csn);
    this.#failures.delete(space);
    this.#errors.delete(space);
    this.#dueSince.delete(space);
    this.#wanted.delete(space);
    this.#free(space);
    this.#look(space);
  }

  #free(space: SpaceId): void {
    this.#busy.delete(space);
    this.#turnSoon();
  }

  /** The place stays taken for a moment, or a broken handler would race through all spaces. */
  #pause(space: SpaceId, error: OxbowError | undefined): void {
    this.#paused.add(space);
    this.#timers.after(PAUSES.baseMs, () => this.#free(space));
    this.#retry(space, error, () => {
      this.#paused.delete(space);
      this.#look(space);
    });
  }

  #retry(name: string, error: OxbowError | undefined, again: () => void): void {
    const failures = this.#failures.get(name) ?? 0;
    this.#failures.set(name, failures + 1);
    // Even the first retry comes after `#pause` has freed the place.
    this.#timers.after(backoffMs(PAUSES, failures) + 1, again);
    if (error === undefined) return;
    this.#errors.set(name, error);
    this.#parts.space.report(error);
  }

  /**
   * `ended` is called once. `late` follows if the call has timed out and then ends after all,
   * because it may have overwritten what later calls wrote.
   */
  #call(
    who: string, start: (done: (error?: OxbowError) => void) => Abort,
    { ended, late }: { ended(error: OxbowError | undefined): void; late(): void },
  ): void {
    const { timeoutMs } = this.#parts;
    const end = (error: OxbowError | undefined): void => {
      if (this.#isEnded) return;
      cancel();
      if (this.#calls.delete(abort)) ended(error);
      else late();
      this.#turnSoon();
    };
    const abort = start(end);
    const cancel = this.#timers.after(timeoutMs, () => {
      const error = new OxbowError(
        'feed-timeout', `${who} has not returned within ${timeoutMs} ms, and is called again. Mend it, or raise \`timeoutMs\`.`,
      );
      end(error);
      abort(error);
    });
    this.#calls.add(abort);
  }
}

const AHEAD = 'history-ahead';

const ahead = (space: string): OxbowError => new OxbowError(
  AHEAD, `The feed has delivered commits of '${space}' that the server lacks, and waits. Bring back the server's right data, or run \`oxbow accept\`.`,
);

const notListed = (obstacle: string): OxbowError => new OxbowError(
  'no-progress', `The server has not listed the feed's spaces for ten seconds (${obstacle}), so the feed may be behind. It keeps asking. Check the server's log.`,
);

const outdated = (space: string): OxbowError => new OxbowError(
  'app-outdated', `The rows of '${space}' are of a newer version of the app. Update this backend: its feed goes on then.`,
);
