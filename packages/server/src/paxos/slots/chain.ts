/**
 * Decides which commands in the replicated log take effect. All servers read the same log with this
 * code, so all decide alike.
 *
 * The problem: Paxos agrees on each log entry separately. A leader may have proposed entries 7 and
 * 8 and then crash, and the next leader may find only entry 8. But the command in 8 was computed on
 * the result of the command in 7 (Junqueira, Reed, Serafini, "Zab", DSN'11 §III). So a command
 * takes effect only if the entry before it belongs to the same leader and counts, too. That entry
 * is another command, or `begin`, the first entry of each leader.
 *
 * A `begin` always counts. That is safe even if a later leader proposed it again at another
 * position: a leader proposes commands only after its `begin` is chosen, so no commands follow such
 * a `begin`. The entry that changes the list of members (the stop-sign) is judged like a command.
 * Otherwise an old one could replace members that its leader never knew.
 */
import { unreachable } from '@oxbow/sdk/internal';
import { isSameBallot } from '../data/ballot.js';
import type { Ballot } from '../data/ballot.js';
import type { Configuration } from '../data/configuration.js';
import type { Base } from '../data/record.js';
import type { Value } from '../data/value.js';

/**
 * Reads log entries in order. After each, it knows which members decide about the next entry, and
 * the commands of which leader take effect.
 */
export class Course {
  #slot: number;
  #configuration: Configuration;
  #epoch: Ballot | undefined;

  constructor({ slot, configuration, epoch }: Base) {
    this.#slot = slot;
    this.#configuration = configuration;
    this.#epoch = epoch;
  }

  get slot(): number {
    return this.#slot;
  }

  /** The list of members that decide about the next entry. */
  get configuration(): Configuration {
    return this.#configuration;
  }

  get base(): Base {
    return { slot: this.#slot, configuration: this.#configuration, epoch: this.#epoch };
  }

  /** Reads the next entry. Returns true if it takes effect and is a command or a stop-sign. */
  step(value: Value): boolean {
    this.#slot += 1;
    switch (value.kind) {
      case 'begin':
        this.#epoch = value.origin;
        return false;
      case 'no-op':
        this.#epoch = undefined;
        return false;
      case 'command':
        if (this.#isContinued(value.origin)) return true;
        this.#epoch = undefined;
        return false;
      case 'stop': {
        const counts = this.#isContinued(value.origin);
        this.#epoch = undefined;
        if (counts) this.#configuration = following(this.#configuration, value, this.#slot);
        return counts;
      }
      default: return unreachable(value);
    }
  }

  #isContinued(origin: Ballot): boolean {
    const epoch = this.#epoch;
    return epoch !== undefined && (epoch === origin || isSameBallot(epoch, origin));
  }
}

function following(
  { number }: Configuration,
  { next }: Value & { kind: 'stop' },
  slot: number,
): Configuration {
  return { number: number + 1, fromSlot: slot + 1, voters: next.voters, learners: next.learners };
}
