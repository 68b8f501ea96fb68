/**
 * One device's watch of a list of names, on the node to which the device is connected. It gives
 * each name to the leader of its group (group/heads/listed-heads.ts), and polls only those groups.
 *
 * Whatever goes wrong with a leader, its names are given out again. The device does not notice,
 * because it is sent only the heads that differ from those that it has.
 */
import {
  backoffMs, HEADS_PER_ANSWER_MAX, HEADS_SILENT_MS, LIST_BEAT_MS, type HeadsQuestion,
  type SpaceAndCsn, type SpaceId,
} from '@oxbow/sdk/internal';
import { mayGiveRead, rightTo } from '../../clients/rights.js';
import { takeFrom, type ListAsk, type ListFound } from '../../group/heads/listed-heads.js';
import { includesRead } from '../../space/running/right.js';
import type { HeadWatchParts, WatchRequest } from './head-watch.js';

export interface ListRequest extends Pick<WatchRequest, 'name' | 'claims' | 'send' | 'ended'> {
  /** Called when the number of names has changed. It may end the watch. */
  readonly resized: (by: number) => void;
}

/** The names that one leader watches. */
interface Part {
  readonly id: string;
  readonly group: number;
  readonly leader: string;
  readonly names: Set<SpaceId>;
  /** The names that have come or gone since the leader was last told. */
  readonly edited: Set<SpaceId>;
  asked: number;
  answered: number;
  /** True if the last question only waits for news, so that another may overtake it. */
  isIdle: boolean;
  /** The mark that the leader has yet to reach. */
  mark: number | undefined;
}

interface Watched {
  part: Part | undefined;
  /** What the device has been told. */
  head: SpaceAndCsn | undefined;
}

const PAUSES = { baseMs: 100, maxMs: 2_000 };
/** Flow control does not count the answers, so they are small enough for a slow link. */
const HEADS_TOLD_MAX = 256;

export class ListWatch {
  readonly #parts: HeadWatchParts;
  readonly #request: ListRequest;
  readonly #names = new Map<SpaceId, Watched>();
  /** The names that no leader watches now. */
  readonly #unplaced = new Set<SpaceId>();
  readonly #groups = new Map<number, Part>();
  readonly #untold = new Map<SpaceId, SpaceAndCsn>();
  #history = '';
  #edits = 0;
  #toldEdits = -1;
  #wasStuck = false;
  /** The serial of the client's mark, until it is reached. */
  #mark: number | undefined;
  #lastSerial = 0;
  #turn = 0;
  #isAsked = false;
  #isOver = false;
  #retries = 0;
  #cancelRetry: (() => void) | undefined;
  #cancelTimer = (): void => undefined;

  constructor(parts: HeadWatchParts, request: ListRequest) {
    this.#parts = parts;
    this.#request = request;
  }

  get size(): number {
    return this.#names.size;
  }

  // The client.

  /** A question of an earlier turn has crossed an answer. The client asks again. */
  ask({ turn, mark, list }: HeadsQuestion): void {
    if (turn !== this.#turn) return;
    if (!this.#isAsked) this.#after(LIST_BEAT_MS, () => this.#tell());
    this.#isAsked = true;
    if (mark?.serial !== this.#mark) {
      this.#mark = mark?.serial;
      for (const part of this.#groups.values()) this.#renewMark(part);
    }
    if (list?.edit === this.#edits + 1) this.#edit(list.add ?? [], list.drop ?? []);
    this.follow();
  }

  /** `code`: the client is told. */
  end(code?: string): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#cancelTimer();
    this.#cancelRetry?.();
    for (const part of this.#groups.values()) this.#leave(part);
    this.#request.ended();
    this.#request.resized(-this.size);
    if (code !== undefined) this.#request.send({ code });
  }

  #edit(add: readonly SpaceId[], drop: readonly SpaceId[]): void {
    const before = this.size;
    this.#edits += 1;
    for (const space of drop) {
      const { part } = this.#names.get(space) ?? {};
      for (const all of [this.#names, this.#unplaced, this.#untold]) all.delete(space);
      part?.names.delete(space);
      part?.edited.add(space);
      // Beginning again is cheaper then, and it bounds what waits for a slow leader.
      if (part && part.edited.size > 2 * part.names.size) this.#leave(part);
    }
    for (const space of add) {
      if (this.#names.has(space)) continue;
      this.#names.set(space, { part: undefined, head: undefined });
      if (mayGiveRead(space, this.#request.claims)) this.#unplaced.add(space);
      else this.#untold.set(space, [space, 0]);
    }
    this.#request.resized(this.size - before);
  }

  get #isMarkReached(): boolean {
    return this.#mark !== undefined && this.#unplaced.size + this.#untold.size === 0 &&
      [...this.#groups.values()].every(({ mark }) => mark === undefined);
  }

  get #isPlaced(): boolean {
    return this.#unplaced.size === 0 && [...this.#groups.values()].every((one) => one.answered > 0);
  }

  /** True if a group has had no leader for some seconds. */
  get #isStuck(): boolean {
    return backoffMs(PAUSES, this.#retries) === PAUSES.maxMs && !this.#isPlaced;
  }

  #maybeTell(): void {
    const isNews = this.#untold.size > 0 || this.#edits > this.#toldEdits || this.#isMarkReached;
    if (this.#isAsked && (isNews || this.#isStuck !== this.#wasStuck)) this.#tell();
  }

  #tell(): void {
    const heads = takeFrom(this.#untold, HEADS_TOLD_MAX);
    for (const head of heads) {
      const watched = this.#names.get(head[0]);
      if (watched !== undefined) watched.head = head;
    }
    const serial = this.#isMarkReached ? this.#mark : undefined;
    if (serial !== undefined) this.#mark = undefined;
    this.#toldEdits = this.#edits;
    this.#wasStuck = this.#isStuck;
    this.#isAsked = false;
    this.#after(LIST_BEAT_MS + HEADS_SILENT_MS, () => this.end('link-stalled'));
    this.#request.send({
      turn: this.#turn++, history: this.#history, heads, isListed: !this.#wasStuck, asks: false,
      edits: this.#edits, mark: serial === undefined ? undefined : { serial, at: 0, held: [] },
    });
  }

  #after(delayMs: number, task: () => void): void {
    this.#cancelTimer();
    this.#cancelTimer = this.#parts.clock.after(delayMs, task);
  }

  // The leaders.

  /** Gives each name to its leader. Call this when leaders change. */
  follow(): void {
    if (this.#isOver) return;
    for (const part of this.#groups.values()) {
      if (this.#parts.engine.leaderOf(part.group) !== part.leader) this.#leave(part);
    }
    if (this.#cancelRetry === undefined) for (const space of this.#unplaced) this.#place(space);
    if (this.#unplaced.size > 0) this.#followLater();
    for (const part of this.#groups.values()) this.#poll(part);
    this.#maybeTell();
  }

  #followLater(): void {
    this.#cancelRetry ??= this.#parts.clock.after(backoffMs(PAUSES, this.#retries), () => {
      this.#cancelRetry = undefined;
      this.#retries += 1;
      this.follow();
    });
  }

  #place(space: SpaceId): void {
    const { engine } = this.#parts;
    const group = engine.groupOf(space);
    const [leader, watched] = [engine.leaderOf(group), this.#names.get(space)];
    if (leader === undefined || watched === undefined) return;
    const part = watched.part = this.#groups.get(group) ?? {
      id: `${this.#request.name} ${++this.#lastSerial}`, group, leader, names: new Set(),
      edited: new Set(), asked: 0, answered: 0, isIdle: false, mark: undefined,
    };
    this.#groups.set(group, part);
    this.#unplaced.delete(space);
    part.names.add(space);
    part.edited.add(space);
    this.#renewMark(part);
  }

  #renewMark(part: Part): void {
    part.mark = this.#mark === undefined ? undefined : ++this.#lastSerial;
  }

  #poll(part: Part): void {
    const { names, edited, mark } = part;
    const isIdle = edited.size === 0 && mark === undefined;
    if (part.asked > part.answered && (isIdle || !part.isIdle)) return;
    part.isIdle = isIdle;
    if (edited.size === 0) return this.#askLeader(part, mark === undefined ? {} : { mark });
    const spaces = takeFrom(edited, HEADS_PER_ANSWER_MAX);
    this.#askLeader(part, {
      add: spaces.filter((space) => names.has(space))
        .map((space) => [space, !includesRead(rightTo(space, this.#request.claims))]),
      drop: spaces.filter((space) => !names.has(space)),
    });
  }

  #askLeader(part: Part, fields: Partial<ListAsk>): void {
    const { id, group, leader } = part;
    const turn = part.asked++;
    const ask = { ...fields, list: id, user: this.#request.claims.user, turn };
    this.#parts.questions.ask(leader, { what: 'listed-heads', group, ask }, (found) => {
      if (this.#groups.get(group) !== part) return;
      if (found !== undefined && turn === part.answered++) return this.#take(part, found);
      this.#leave(part);
      this.#followLater();
    });
  }

  #take(part: Part, { history, heads, mark }: ListFound): void {
    if (this.#history !== '' && history !== this.#history) return this.end('history-changed');
    this.#history = history;
    if (this.#retries > 0 && this.#isPlaced) this.#retries = 0;
    for (const head of heads) {
      const [space, csn, at] = head;
      const watched = this.#names.get(space);
      if (watched?.part !== part) continue;
      if (watched.head?.[1] === csn && watched.head[2] === at) this.#untold.delete(space);
      else this.#untold.set(space, head);
    }
    if (mark === part.mark) part.mark = undefined;
    this.#poll(part);
    this.#maybeTell();
  }

  #leave(part: Part): void {
    this.#groups.delete(part.group);
    for (const space of part.names) {
      this.#names.set(space, { part: undefined, head: this.#names.get(space)?.head });
      this.#unplaced.add(space);
    }
    this.#askLeader(part, { ends: true });
  }
}
