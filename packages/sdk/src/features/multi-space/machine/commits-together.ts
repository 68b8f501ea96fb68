/**
 * An update that writes to several spaces comes as one commit for each of them, in separate
 * messages. The app must not see one of these commits without the others. So such messages wait
 * here until the commits for all open spaces have arrived, and are then handled in one turn. They
 * wait two seconds at most, because a space may be slow, or its server may have other news first.
 * `csn` is the number of a commit in its space.
 */
import type { CommitEntry, SpaceId, SpaceMessage } from '../../../protocol/index.js';
import type { Arrived } from '../../../replica/links/gathered-commits.js';
import type { Receivers, Together } from '../../../replica/links/sync-link.js';

/** How long a commit waits for the commits of the same update in other open spaces, ms. */
export const partsWaitMs = 2_000;

interface Held extends Arrived {
  readonly order: number;
  readonly sinceMs: number;
}

export class CommitsTogether implements Together {
  /**
   * The number of the last commit that has arrived in a space. Undefined if no commits are expected
   * there.
   */
  readonly #csnOf: (space: SpaceId) => number | undefined;
  readonly #receivers: Receivers;
  /** The messages of each space that wait, in the order in which they came. */
  readonly #queues = new Map<SpaceId, Held[]>();
  /** For each space, the lowest commit that the first message of a queue waits for. */
  readonly #awaited = new Map<SpaceId, number>();
  #arrivals = 0;

  /** See `NewTogether`. */
  constructor(csnOf: (space: SpaceId) => number | undefined, receivers: Receivers) {
    this.#csnOf = csnOf;
    this.#receivers = receivers;
  }

  get deadlineMs(): number {
    let first = Infinity;
    for (const [held] of this.#queues.values()) first = Math.min(first, held?.sinceMs ?? Infinity);
    return first + partsWaitMs;
  }

  /** Returns the messages that can be handled now, in the order in which they came. */
  add(message: SpaceMessage, chars: number, now: number): readonly Arrived[] {
    const queue = this.#queues.get(message.space);
    const isAwaited = reachedBy(message) >= (this.#awaited.get(message.space) ?? Infinity);
    if (queue === undefined && !isAwaited && !entriesOf(message).some(isJoined)) {
      return [{ message, chars }];
    }
    const held = { message, chars, order: this.#arrivals++, sinceMs: now };
    if (queue === undefined) this.#queues.set(message.space, [held]);
    else queue.push(held);
    // If the first message of a queue still waits, those after it must wait, too.
    const mayMove = queue === undefined || isAwaited || this.#uselessCount(message.space) > 0;
    return mayMove ? this.#take(this.#whole(now)) : [];
  }

  /** Returns the messages that have waited for too long, and those that waited only for them. */
  overdue(now: number): readonly Arrived[] {
    return now < this.deadlineMs ? [] : this.#take(this.#whole(now));
  }

  /**
   * For each space, how many messages can be handled now. Begins with all of them, and leaves out
   * those that still wait for a commit of another space, until nothing changes.
   */
  #whole(now: number): Map<SpaceId, number> {
    const counts = new Map(Array.from(this.#queues, ([space, { length }]) => [space, length]));
    for (let isStable = false; !isStable; ) {
      isStable = true;
      const reached = new Map(Array.from(counts, ([space, count]) =>
        [space, this.#reached(space, count)]));
      for (const [space, queue] of this.#queues) {
        const count = counts.get(space) ?? 0;
        const useless = this.#uselessCount(space);
        const lacking = queue.slice(0, count).findIndex(({ message, sinceMs }, index) =>
          index >= useless && now < sinceMs + partsWaitMs &&
          !entriesOf(message).every((entry) => this.#lackedBy(entry)
            .every(([other, csn]) => (reached.get(other) ?? 0) >= csn)));
        if (lacking < 0) continue;
        counts.set(space, lacking);
        isStable = false;
      }
    }
    return counts;
  }

  /**
   * The number of the last commit that the space has after these messages. Some bring nothing:
   * those that follow a gap, the end of a transfer that was begun anew meanwhile, and all that come
   * while the exchange is stopped. The last happens if a refusal has crossed our request for the
   * space, because the other side answers that request while we wait to ask again.
   */
  #reached(space: SpaceId, count: number): number {
    let csn = this.#csnOf(space) ?? 0;
    if (!this.#receivers.isReceiving(space)) return csn;
    let isTransferring = this.#receivers.isTransferring(space);
    for (const { message } of this.#queues.get(space)?.slice(0, count) ?? []) {
      if (stopsReceiving(message)) break;
      if (message.kind === 'transfer') isTransferring = true;
      const [first] = entriesOf(message);
      const isUsed = first === undefined ? isTransferring : first.csn <= csn + 1;
      if (isUsed) csn = Math.max(csn, reachedBy(message));
    }
    return csn;
  }

  /**
   * How many messages at the front of the queue follow a gap, as they do if the space has dropped
   * its rows. They show nothing, so they must not hold up the rows that come behind them.
   */
  #uselessCount(space: SpaceId): number {
    const nextCsn = (this.#csnOf(space) ?? Infinity) + 1;
    const queue = this.#queues.get(space) ?? [];
    const useful = queue.findIndex(({ message }) => (entriesOf(message)[0]?.csn ?? 0) <= nextCsn);
    return useful < 0 ? queue.length : useful;
  }

  /** The commits of the same update in other spaces that have not arrived yet. */
  #lackedBy({ parts = {}, of }: CommitEntry): readonly (readonly [SpaceId, number])[] {
    // reason: the keys are ids of spaces, but Object.entries returns plain strings.
    const needed = Object.entries(parts) as [SpaceId, number][];
    if (of !== undefined) needed.push([of.space, of.csn]);
    return needed.filter(([space, csn]) => (this.#csnOf(space) ?? Infinity) < csn);
  }

  #take(counts: ReadonlyMap<SpaceId, number>): readonly Arrived[] {
    const taken: Held[] = [];
    for (const [space, queue] of this.#queues) {
      taken.push(...queue.splice(0, counts.get(space)));
      if (queue.length === 0) this.#queues.delete(space);
    }
    this.#awaited.clear();
    for (const [first] of this.#queues.values()) {
      const lacked = entriesOf(first?.message).flatMap((entry) => this.#lackedBy(entry));
      for (const [space, csn] of lacked) {
        this.#awaited.set(space, Math.min(csn, this.#awaited.get(space) ?? Infinity));
      }
    }
    return taken.sort((a, b) => a.order - b.order);
  }
}

const entriesOf = (message: SpaceMessage | undefined): readonly CommitEntry[] =>
  (message?.kind === 'commits' ? message.entries : []);

const stopsReceiving = (message: SpaceMessage): boolean =>
  message.kind === 'leave' || (message.kind === 'fail' && message.sendingOnly !== true);

const isJoined = ({ parts, of }: CommitEntry): boolean => parts !== undefined || of !== undefined;

/**
 * The number of the last commit that the space has after this message. 0 if the message brings
 * none.
 */
function reachedBy(message: SpaceMessage | undefined): number {
  if (message?.kind === 'transferred') return message.csn;
  return entriesOf(message).at(-1)?.csn ?? 0;
}
