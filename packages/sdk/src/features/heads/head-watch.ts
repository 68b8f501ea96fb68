/**
 * Knows the head of every space of a pattern that the user may read (protocol/wire/heads.ts). The
 * server keeps nothing for a client that has left. So after each break this class begins a new
 * watch, which lists all heads again, and its users see only what has changed.
 */
import type { Clock } from '../../drivers/clock.js';
import { OxbowError, type SpaceId } from '../../protocol/index.js';
import {
  HEADS_SILENT_MS, LIST_BEAT_MS, type HeadsAnswer, type HeadsNews, type ListEdit,
} from '../../protocol/wire/heads.js';
import type { Machine } from '../../replica/open-questions.js';
import { openWatch, type WatchLine } from '../../replica/watch-lines.js';

export interface WatchHost {
  readonly machine: Machine;
  readonly isClosed: boolean;
}

export interface HeadWatchParts {
  /** Returns the present host of the replica. */
  readonly host: () => WatchHost;
  readonly clock: Pick<Clock, 'after'>;
  /** See `HeadsQuestion.yields`. */
  readonly yields?: boolean;
  /** Names to watch instead of the pattern. The list then keeps the heads (see `NameList`). */
  readonly list?: {
    readonly isSent: boolean;
    nextEdit(): ListEdit | undefined;
    take(news: HeadsNews): void;
    reset(): void;
  };
}

export interface HeadEvents {
  /** The space has a higher head, or its first one. */
  changed?(space: SpaceId): void;
  /** All heads are known: for the first time, or again after a break. */
  listed?(): void;
  /**
   * A new list has a lower head than the last one, so the server may have lost commits. Without
   * this function, heads never fall within a history.
   */
  wentBack?(): void;
  /** The watch has broken off, and `obstacle` has another reason than before. */
  interrupted?(): void;
  /** `HeadWatchParts.list` has taken this answer. */
  answered?(news: HeadsNews): void;
}

export interface Mark {
  /** In microseconds since 1970. */
  readonly atUs: number;
  /** These spaces may have commits up to `atUs` that their heads lack. Some may have no head. */
  readonly held: readonly SpaceId[];
}

interface WantedMark {
  readonly serial: number;
  readonly atUs: number | undefined;
  readonly done: (mark: Mark | OxbowError) => void;
}

const RETRY_MS = 200;
/** A watch that yields waits this long if the server has no room for it, or cannot serve it. */
const YIELDED_MS = 15_000;
/** A row can give a right to a space that has no new commit. Only a new list shows that. */
const RIGHTS_MS = 60_000;

export class HeadWatch {
  /** The history in which all heads count. Empty until the server has answered. */
  history = '';
  /** True once `heads` has all spaces of `history`. */
  isListed = false;
  /** True if the server has said that the pattern may have spaces which the user cannot read. */
  isPartial = false;
  /** True if the server has said that it keeps no past for reports. */
  lacksPast = false;
  /** Why no heads arrive now, as a code. */
  obstacle: string | undefined;
  readonly #parts: HeadWatchParts;
  readonly #pattern: string;
  readonly #events: HeadEvents;
  readonly #heads = new Map<SpaceId, number>();
  /** While a list arrives: the known spaces that it has not named yet. */
  #unnamed: Set<SpaceId> | undefined;
  #line: WatchLine | undefined;
  #turn = 0;
  #asks = false;
  readonly #marks: WantedMark[] = [];
  #lastSerial = 0;
  #cancelTimer = (): void => undefined;
  #cancelRights = (): void => undefined;

  /** Events come in later turns. Call `stop` in the end. */
  constructor(parts: HeadWatchParts, pattern: string, events: HeadEvents = {}) {
    this.#parts = parts;
    this.#pattern = pattern;
    this.#events = events;
    this.#begin();
  }

  /** The csn of each space's last commit. Deleting a space raises it, too. */
  get heads(): ReadonlyMap<SpaceId, number> {
    return this.#heads;
  }

  /**
   * Calls `done` when `heads` has every commit up to this timestamp. Without `atUs`, the server
   * chooses its present. It waits for links and leaders until the returned function is called.
   * Errors: `date-wrong`.
   */
  mark(atUs: number | undefined, done: WantedMark['done']): () => void {
    const wanted = { serial: ++this.#lastSerial, atUs, done };
    this.#marks.push(wanted);
    if (this.#marks.length === 1) this.#askForMark();
    return () => {
      const at = this.#marks.indexOf(wanted);
      if (at >= 0) this.#marks.splice(at, 1);
      if (at === 0) this.ask();
    };
  }

  /** Replaces the open question. Call this when the list has a new edit. */
  ask(): void {
    const { yields, list } = this.#parts;
    const wanted = list?.isSent === false ? undefined : this.#marks[0];
    const mark = wanted && { serial: wanted.serial, at: wanted.atUs };
    this.#line?.ask(
      { turn: this.#turn, pattern: this.#pattern, list: list?.nextEdit(), mark, yields });
  }

  stop(): void {
    this.#marks.length = 0;
    this.#end();
  }

  #askForMark(): void {
    if (this.#asks && this.#line !== undefined) this.#begin();
    else this.ask();
  }

  #begin(): void {
    this.#end();
    const host = this.#parts.host();
    if (host.isClosed) return;
    const line = openWatch(host.machine, (answer) => this.#onAnswer(answer));
    if ('code' in line) return this.#beginLater(line.code);
    this.#line = line;
    this.#turn = 0;
    this.#unnamed = new Set(this.#heads.keys());
    this.ask();
    this.#awaitAnswer();
  }

  #end(): void {
    this.#cancelTimer();
    this.#cancelRights();
    this.#line?.end({ turn: this.#turn, pattern: this.#pattern });
    this.#line = undefined;
    this.#parts.list?.reset();
  }

  #beginLater(code: string): void {
    this.#end();
    if (code !== this.obstacle) this.#events.interrupted?.();
    this.obstacle = code;
    const isLong = this.#parts.yields && (code === 'server-busy' || code === 'server-outdated');
    const pauseMs = isLong ? YIELDED_MS : RETRY_MS;
    this.#cancelTimer = this.#parts.clock.after(pauseMs, () => this.#begin());
  }

  #awaitAnswer(): void {
    const { clock, list } = this.#parts;
    const silentMs = HEADS_SILENT_MS + (list === undefined || this.#turn === 0 ? 0 : LIST_BEAT_MS);
    this.#cancelTimer();
    this.#cancelTimer = clock.after(silentMs, () => this.#beginLater('no-answer'));
  }

  #onAnswer(answer: HeadsAnswer): void {
    if ('code' in answer) return this.#beginLater(answer.code);
    // Up to 0.5 a server ignores the list, which its welcome doesn't reveal.
    if (this.#parts.list && answer.edits === undefined) return this.#beginLater('server-outdated');
    // Networks may repeat frames.
    if (answer.turn !== this.#turn) return;
    const { mark } = answer;
    const reached = mark?.serial === this.#marks[0]?.serial ? this.#marks.shift() : undefined;
    this.#turn += 1;
    this.#asks = answer.asks;
    this.isPartial = answer.isPartial === true;
    this.lacksPast = answer.lacksPast === true;
    const unlisted = answer.edits === undefined ? 'not-listed' : 'not-leader';
    this.obstacle = answer.isListed ? undefined : unlisted;
    this.#parts.list?.take(answer);
    this.ask();
    this.#awaitAnswer();
    if (this.#parts.list === undefined) this.#take(answer);
    else this.#events.answered?.(answer);
    if (mark === undefined || reached === undefined) return;
    reached.done('code' in mark ? dateWrong() : { atUs: mark.at, held: mark.held });
  }

  #take({ history, heads, isListed }: HeadsNews): void {
    if (history !== this.history && history !== '') {
      this.history = history;
      this.isListed = false;
      this.#heads.clear();
    }
    for (const [space, csn] of heads) {
      const isFirstWord = this.#unnamed?.delete(space) === true;
      if (isFirstWord && this.#events.wentBack && csn < (this.#heads.get(space) ?? 0)) {
        this.#heads.set(space, csn);
        this.#events.wentBack();
      }
      // A list is read from the disk, so it may be older than a change that has come before.
      if (csn <= (this.#heads.get(space) ?? 0)) continue;
      this.#heads.set(space, csn);
      this.#events.changed?.(space);
    }
    if (!isListed || this.#unnamed === undefined) return;
    // The user may no longer read these spaces.
    for (const space of this.#unnamed) this.#heads.delete(space);
    this.#unnamed = undefined;
    this.isListed = true;
    if (this.#asks && this.#line !== undefined) {
      this.#cancelRights = this.#parts.clock.after(RIGHTS_MS, () => this.#begin());
    }
    this.#events.listed?.();
  }
}

const dateWrong = (): OxbowError => new OxbowError(
  'date-wrong',
  "The server's time is ahead of the date, so a date names the wrong commits. Use a timestamp or the present. `oxbow cluster doctor` tells the cure.",
);
