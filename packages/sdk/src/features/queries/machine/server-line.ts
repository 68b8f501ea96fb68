/** Asks the server one query about one space, and asks again after each obstacle that will pass. */
import type { Backoff } from '../../../protocol/data/backoff.js';
import type { QueryAnswer, QueryQuestion, QueryResult } from '../../../protocol/wire/queries.js';
import type { ReplicaMachine } from '../../../replica/machine.js';
import type { Stall } from '../../../replica/primitives/stall.js';
import { QueryLines, type Asker } from '../../../replica/query-lines.js';

/** What a turn of the replica tells its queries. */
export interface QueryTurn {
  readonly machine: ReplicaMachine;
  /** Names the live links. It is empty without any. */
  readonly links: string;
  /** Set if there is none because a server refuses this replica, for its token or its version. */
  readonly refusal: Stall | undefined;
}

/** Other rows may make a query fast again. But each attempt blocks the server, so it is rare. */
const TOO_SLOW_PAUSE_MS = 30_000;

export class ServerLine {
  /** When `look` will ask again. Infinity: it waits for an answer, or for another link. */
  dueMs = 0;
  /** True from when the question is sent until its first answer has been passed on. */
  isUnanswered = false;
  readonly #asker: Asker;
  readonly #question: QueryQuestion;
  readonly #backoff: Backoff;
  readonly #answered: (answer: QueryAnswer) => void;
  #stop: (() => void) | undefined;
  /** The links at the last attempt. Another server may know the query, or give other rights. */
  #links: string | undefined;

  constructor(
    asker: Asker, question: QueryQuestion, backoff: Backoff,
    answered: (answer: QueryAnswer) => void,
  ) {
    this.#asker = asker;
    this.#question = question;
    this.#backoff = backoff;
    this.#answered = answered;
  }

  /** Call this at the end of each turn. */
  look({ machine, links, refusal }: QueryTurn): void {
    const way = refusal?.code ?? links;
    if (this.#stop !== undefined || (way === this.#links && machine.now < this.dueMs)) return;
    this.#links = way;
    this.dueMs = Infinity;
    const answered = (answer: QueryAnswer): void => {
      if (answer.ends === true) this.#stop = undefined;
      if (!('code' in answer)) this.#onResult(machine, answer);
      else if (answer.isPassing === true && links !== '') {
        this.dueMs = machine.now + this.#backoff.nextMs();
      } else if (answer.code === 'query-too-slow') this.dueMs = machine.now + TOO_SLOW_PAUSE_MS;
      this.#answered(answer);
      this.isUnanswered = false;
    };
    const asked = refusal === undefined
      ? QueryLines.of(machine).ask(this.#asker, this.#question, answered)
      : { ...refusal, isPassing: true };
    this.isUnanswered = typeof asked === 'function';
    if (typeof asked === 'function') this.#stop = asked;
    else answered({ ...asked, ends: true });
  }

  #onResult(machine: ReplicaMachine, { minVersion = 1 }: QueryResult): void {
    this.#backoff.succeeded();
    if (minVersion <= machine.app.version) return;
    machine.outdatedBy ??= this.#question;
    machine.onHealth();
  }

  end(): void {
    this.#stop?.();
    this.#stop = undefined;
  }
}
