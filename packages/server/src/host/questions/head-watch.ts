/**
 * One client's watch of heads, on the node to which the client is connected. It polls the leader of
 * every group (group/heads/head-changes.ts), keeps the heads that the user may read, and answers
 * the client's own polls with them.
 *
 * This node's list of groups may be out of date while partitions move. So each leader says which
 * partitions it serves, and the list or a mark is complete when they cover the whole ring.
 */
import {
  HEADS_BEAT_MS, HEADS_PER_ANSWER_MAX, HEADS_SILENT_MS, type HeadsAnswer, type HeadsQuestion,
  type MarkAnswer, type SpaceId,
} from '@oxbow/sdk/internal';
import type { Search } from '../../clients/outputs.js';
import type { Share } from '../../cluster/placement/space-hash.js';
import type { HostClock } from '../../drivers/process/host-clock.js';
import type { ServingEngine } from '../../engine/engine.js';
import type { HeadsCursor, HeadsFound } from '../../group/heads/head-changes.js';
import type { NodeQuestions } from './node-questions.js';
import type { SpaceSearch } from './space-search.js';

export interface HeadWatchParts {
  readonly engine: Pick<ServingEngine, 'servingGroups' | 'groupOf' | 'leaderOf'>;
  readonly questions: Pick<NodeQuestions, 'ask'>;
  readonly spaces: Pick<SpaceSearch, 'keepReadable'>;
  readonly clock: Pick<HostClock, 'after'>;
}

export interface WatchRequest extends Search {
  /** No other watch in the cluster has this name. */
  readonly name: string;
  /** See `HeadsNews.asks`. */
  readonly asks: boolean;
  readonly send: (answer: HeadsAnswer) => void;
  readonly ended: () => void;
}

interface Polled {
  cursor: HeadsCursor | undefined;
  /** The question that is under way. Answers to others are ignored. */
  poll: { readonly leader: string; isAnswered: boolean } | undefined;
  /** Set while the group pauses. */
  cancelPause: (() => void) | undefined;
  /** The journal with which the group has reached the present mark. */
  markedIn: string | undefined;
}

interface Mark {
  readonly serial: number;
  atUs: number | undefined;
  readonly ring: Ring;
  readonly held: Set<SpaceId>;
  /** How long to pause if the moment has not passed. It grows. */
  pauseMs: number;
  code?: string;
  isTold: boolean;
}

const RETRY_MS = 100;
const PAGE_MIN = 256;

export class HeadWatch {
  readonly #parts: HeadWatchParts;
  readonly #request: WatchRequest;
  readonly #groups = new Map<number, Polled>();
  /** The heads that the client has not got yet. */
  #untold = new Map<SpaceId, number>();
  #history = '';
  readonly #listed = new Ring();
  #isListTold = false;
  #mark: Mark | undefined;
  #turn = 0;
  #isAsked = false;
  #isOver = false;
  #cancelTimer = (): void => undefined;

  constructor(parts: HeadWatchParts, request: WatchRequest) {
    this.#parts = parts;
    this.#request = request;
  }

  // The client.

  /** A question of an earlier turn has crossed an answer. The client asks again. */
  ask({ turn, mark }: HeadsQuestion): void {
    if (turn !== this.#turn) return;
    if (mark?.serial !== this.#mark?.serial) {
      this.#mark = mark && {
        serial: mark.serial, atUs: mark.at, ring: new Ring(), held: new Set(), pauseMs: 1,
        isTold: false,
      };
      if (mark !== undefined) this.#interrupt();
    }
    if (!this.#isAsked) this.#after(HEADS_BEAT_MS, () => this.#tell());
    this.#isAsked = true;
    this.#step();
  }

  /** `code`: the client is told. */
  end(code?: string): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#cancelTimer();
    for (const { cancelPause } of this.#groups.values()) cancelPause?.();
    this.#request.ended();
    if (code !== undefined) this.#request.send({ code });
  }

  #after(delayMs: number, task: () => void): void {
    this.#cancelTimer();
    this.#cancelTimer = this.#parts.clock.after(delayMs, task);
  }

  #step(): void {
    if (this.#isOver) return;
    const isNews = this.#untold.size > 0 || this.#markToTell !== undefined ||
      this.#listed.isCovered !== this.#isListTold;
    if (this.#isAsked && isNews) this.#tell();
    this.follow();
  }

  get #markToTell(): MarkAnswer | undefined {
    if (this.#mark === undefined || this.#mark.isTold) return undefined;
    const { serial, atUs, ring, held, code } = this.#mark;
    if (code !== undefined) return { serial, code };
    return ring.isCovered && atUs !== undefined ? { serial, at: atUs, held: [...held] } : undefined;
  }

  #tell(): void {
    const all = [...this.#untold];
    this.#untold = new Map(all.splice(HEADS_PER_ANSWER_MAX));
    const isAll = this.#untold.size === 0;
    const mark = isAll ? this.#markToTell : undefined;
    if (mark !== undefined && this.#mark !== undefined) this.#mark.isTold = true;
    this.#isListTold ||= isAll && this.#listed.isCovered;
    this.#isAsked = false;
    this.#after(HEADS_SILENT_MS, () => this.end('link-stalled'));
    this.#request.send({
      turn: this.#turn++, history: this.#history, heads: all, isListed: this.#isListTold,
      asks: this.#request.asks, mark,
    });
  }

  // The leaders.

  /** Polls each group that is not being polled at its leader. Call this when leaders change. */
  follow(): void {
    const { engine } = this.#parts;
    if (this.#isOver || this.#untold.size >= HEADS_PER_ANSWER_MAX) return;
    const groups = new Set(engine.servingGroups);
    for (const [group, { cancelPause }] of this.#groups) {
      if (groups.has(group)) continue;
      cancelPause?.();
      this.#groups.delete(group);
    }
    for (const group of groups) {
      const polled = this.#groups.get(group) ??
        { cursor: undefined, poll: undefined, cancelPause: undefined, markedIn: undefined };
      this.#groups.set(group, polled);
      const { poll, cancelPause } = polled;
      if (cancelPause !== undefined || poll?.isAnswered === true) continue;
      const leader = engine.leaderOf(group);
      if (leader === undefined) this.#pause(polled, RETRY_MS);
      else if (leader !== poll?.leader) this.#poll(group, polled, leader);
    }
  }

  /** The waiting polls do not know of the new mark. */
  #interrupt(): void {
    for (const polled of this.#groups.values()) {
      polled.markedIn = undefined;
      const isListing = polled.cursor === undefined || polled.cursor.listFrom !== undefined;
      if (polled.poll?.isAnswered === false && !isListing) polled.poll = undefined;
    }
  }

  #poll(group: number, polled: Polled, leader: string): void {
    const { name: watch, ranges } = this.#request;
    const { cursor, markedIn } = polled;
    const isOpen = this.#mark?.ring.isCovered === false && this.#mark.code === undefined;
    const mark = isOpen && (markedIn === undefined || markedIn !== cursor?.journal)
      ? this.#mark : undefined;
    const max = Math.max(PAGE_MIN, Math.ceil(HEADS_PER_ANSWER_MAX / this.#groups.size));
    const ask = { watch, ranges, max, cursor, mark: mark && (mark.atUs ?? 'now' as const) };
    const poll = { leader, isAnswered: false };
    polled.poll = poll;
    this.#parts.questions.ask(leader, { what: 'heads', group, ask }, (found) => {
      if (polled.poll !== poll || this.#isOver) return;
      if (found === undefined) return this.#pause(polled, RETRY_MS);
      poll.isAnswered = true;
      const names = [...found.heads.map(([space]) => space), ...found.held ?? []];
      this.#parts.spaces.keepReadable(this.#request.claims, names, (readable) => {
        if (this.#isOver) return;
        if (readable === undefined) return this.#pause(polled, RETRY_MS);
        polled.poll = undefined;
        this.#take(found, readable, polled, mark);
      });
    });
  }

  #take(
    found: HeadsFound, readable: ReadonlySet<SpaceId>, polled: Polled, mark: Mark | undefined,
  ): void {
    const { history, heads, cursor, share, held, presentUs, obstacle } = found;
    if (this.#history !== '' && history !== this.#history) return this.end('history-changed');
    this.#history = history;
    polled.cursor = cursor;
    for (const [space, csn] of heads) {
      if (readable.has(space)) this.#untold.set(space, Math.max(csn, this.#untold.get(space) ?? 0));
    }
    if (share !== undefined) this.#listed.add(share);
    if (mark !== undefined && mark === this.#mark) {
      if (held !== undefined && share !== undefined) {
        polled.markedIn = cursor.journal;
        mark.ring.add(share);
        for (const space of held) if (readable.has(space)) mark.held.add(space);
      }
      mark.atUs ??= presentUs;
      if (obstacle === 'date-wrong') mark.code = obstacle;
      if (obstacle === 'moment-ahead') {
        this.#pause(polled, mark.pauseMs);
        mark.pauseMs = Math.min(RETRY_MS, mark.pauseMs + 1);
      }
    }
    this.#step();
  }

  #pause(polled: Polled, delayMs: number): void {
    polled.poll = undefined;
    polled.cancelPause = this.#parts.clock.after(delayMs, () => {
      polled.cancelPause = undefined;
      this.follow();
    });
  }
}

/** Collects shares until they cover all partitions. */
class Ring {
  isCovered = false;
  /** By the number of partitions, which changes when a cluster gets its map. */
  readonly #served = new Map<number, Set<number>>();

  add({ partitions, served }: Share): void {
    if (this.isCovered) return;
    const all = this.#served.get(partitions) ?? new Set();
    for (const partition of served) all.add(partition);
    this.#served.set(partitions, all);
    this.isCovered = partitions > 0 && all.size === partitions;
  }
}
