/**
 * Every message with commits causes a rebase. If all of 1,000 pending updates read a counter that
 * those commits change, each message of a catch-up would run all of them again. So once a rebase
 * has run many updates, the next commits wait here until they are as many as those runs, and are
 * then applied as one message for each space. The runs thus grow with the number of commits and
 * updates, instead of with their product.
 *
 * Messages are gathered and released in the groups that `Together` has formed, so the commits of an
 * update over several spaces still appear at once.
 */
import * as limits from '../../protocol/data/limits.js';
import type { SpaceId, SpaceMessage } from '../../protocol/index.js';
import type { Commits } from '../../protocol/wire/message.js';

/** A message about a space that has arrived. */
export interface Arrived {
  readonly message: SpaceMessage;
  /** The length of its frame. */
  readonly chars: number;
}

/** Where a space is in its sequence of commits. */
interface Head {
  readonly history: string;
  readonly csn: number;
}

export class GatheredCommits {
  /** When to call `release`, so that the page shows progress however slowly the commits arrive. */
  deadlineMs = Infinity;
  /** Returns undefined unless the space would take the commits that follow its head. */
  readonly #headOf: (space: SpaceId) => Head | undefined;
  #messages: Arrived[] = [];
  /** Where the gathered commits will bring each of their spaces. */
  readonly #heads = new Map<SpaceId, Head>();
  #chars = 0;
  /** How many more commits are awaited, and the space whose message has caused that. */
  #awaited = 0;
  #cause: SpaceId | undefined;

  constructor(headOf: (space: SpaceId) => Head | undefined) {
    this.#headOf = headOf;
  }

  /** The number of the last commit of the space that waits here, or 0. */
  csnOf(space: SpaceId): number {
    return this.#heads.get(space)?.csn ?? 0;
  }

  /** Call it after each message of a space. `runs` is 0 unless it has caused a long rebase. */
  noteRebase(space: SpaceId, runs: number): void {
    if (runs === 0 && space !== this.#cause) return;
    this.#awaited = runs;
    this.#cause = space;
  }

  /** Returns the messages that must be handled now, in one turn. */
  add(group: readonly Arrived[], now: number): readonly Arrived[] {
    if (this.#awaited === 0 || group.every(({ message }) => this.#isUnrelated(message))) {
      return group;
    }
    const stop = group.findIndex((one) => !this.#gather(one));
    if (stop >= 0) return merged([...this.release(), ...group.slice(stop)]);
    this.deadlineMs = Math.min(this.deadlineMs, now + limits.gatherMs);
    return this.#awaited <= 0 || this.#chars >= limits.gatheredCharsMax ? this.release() : [];
  }

  /** Returns all that has been gathered, and stops gathering. */
  release(): readonly Arrived[] {
    const messages = merged(this.#messages);
    this.#messages = [];
    this.#heads.clear();
    this.#chars = 0;
    this.#awaited = 0;
    this.deadlineMs = Infinity;
    return messages;
  }

  #isUnrelated({ kind, space }: SpaceMessage): boolean {
    return kind !== 'commits' && space !== this.#cause && !this.#heads.has(space);
  }

  /** Returns false unless the message continues the commits of its space. */
  #gather({ message, chars }: Arrived): boolean {
    if (message.kind !== 'commits') return false;
    const { space, entries } = message;
    if (!continues(this.#heads.get(space) ?? this.#headOf(space), message)) return false;
    this.#heads.set(space, headAfter(message));
    this.#messages.push({ message, chars });
    this.#chars += chars;
    this.#awaited -= entries.length;
    return true;
  }
}

/** Joins the commits that follow each other in one space. Each space keeps its order. */
export function merged(messages: readonly Arrived[]): Arrived[] {
  const result: Arrived[] = [];
  const lastOf = new Map<SpaceId, number>();
  for (const next of messages) {
    const { message } = next;
    const at = lastOf.get(message.space) ?? -1;
    const { message: last, chars = 0 } = result[at] ?? {};
    if (last?.kind === 'commits' && message.kind === 'commits' && continues(headAfter(last), message)) {
      const entries = [...last.entries, ...message.entries];
      result[at] = { message: { ...last, entries }, chars: chars + next.chars };
    } else {
      lastOf.set(message.space, result.push(next) - 1);
    }
  }
  return result;
}

const headAfter = ({ history, entries }: Commits): Head =>
  ({ history, csn: entries.at(-1)?.csn ?? 0 });

const continues = (head: Head | undefined, { history, entries }: Commits): boolean =>
  head?.history === history && entries.length > 0
  && entries.every(({ csn }, at) => csn === head.csn + at + 1);
