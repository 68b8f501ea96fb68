/**
 * The updates that an exchange holds back, for example because updates of other spaces must go
 * first. Updates that build on them wait, too. All others are sent before them.
 *
 * Each replica has a queue. Only the first update of a queue is looked at, because the server takes
 * the updates of a replica in the order of their numbers. So thousands of updates can wait without
 * being examined for each message.
 */
import type { Delays } from '../wire/holder.js';
import { byReplica, type ReplicaId } from '../data/ids.js';
import type { Update } from '../data/update.js';

export class DelayedUpdates implements Delays {
  readonly #mustWait: (update: Update) => boolean;
  toSend: (update: Update) => Update;
  readonly #queues = new Map<ReplicaId, Update[]>();

  /** `mustWait` must return false for updates that have their outcome. */
  constructor(mustWait: (update: Update) => boolean, toSend = (update: Update) => update) {
    this.#mustWait = mustWait;
    this.toSend = toSend;
  }

  keep(update: Update): boolean {
    const { replica, seq } = update.id;
    const isBehind = this.#queues.size > 0 &&
      (this.#hasUpTo(replica, seq - 1) || this.#hasContextOf(update));
    if (!isBehind && !this.#mustWait(update)) return false;
    const queue = this.#queues.get(replica);
    if (queue === undefined) this.#queues.set(replica, [update]);
    else queue.push(update);
    return true;
  }

  free(): Update | undefined {
    for (const [first] of this.#queues.values()) {
      if (first !== undefined && !this.#hasContextOf(first) && !this.#mustWait(first)) return first;
    }
    return undefined;
  }

  remove(update: Update): boolean {
    const { replica } = update.id;
    const queue = this.#queues.get(replica);
    if (queue?.[0] !== update) return false;
    queue.shift();
    if (queue.length === 0) this.#queues.delete(replica);
    return true;
  }

  #hasContextOf({ id, context }: Update): boolean {
    return byReplica(context.vector)
      .some(([replica, seq]) => replica !== id.replica && this.#hasUpTo(replica, seq));
  }

  #hasUpTo(replica: ReplicaId, seq: number): boolean {
    return (this.#queues.get(replica)?.[0]?.id.seq ?? Infinity) <= seq;
  }
}
