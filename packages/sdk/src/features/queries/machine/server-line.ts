/** Asks the server one query about one space, and asks again after each obstacle that will pass. */
import type { QueryAnswer, QueryQuestion } from '../../../protocol/wire/queries.js';
import type { ReplicaMachine } from '../../../replica/machine.js';
import type { Backoff } from '../../../replica/primitives/backoff.js';
import { askQuery } from '../../../replica/query-lines.js';

/** What a turn of the replica tells its queries. */
export interface QueryTurn {
  readonly machine: ReplicaMachine;
  /** Names the live links. It is empty without any. */
  readonly links: string;
}

export class ServerLine {
  /** When `look` will ask again. Infinity: it waits for an answer, or for another link. */
  dueMs = 0;
  readonly #question: QueryQuestion;
  readonly #backoff: Backoff;
  readonly #answered: (answer: QueryAnswer) => void;
  #stop: (() => void) | undefined;
  /** The links at the last attempt. Another server may know the query, or give other rights. */
  #links: string | undefined;

  constructor(question: QueryQuestion, backoff: Backoff, answered: (answer: QueryAnswer) => void) {
    this.#question = question;
    this.#backoff = backoff;
    this.#answered = answered;
  }

  /** Call this at the end of each turn. */
  look({ machine, links }: QueryTurn): void {
    if (this.#stop !== undefined || (links === this.#links && machine.now < this.dueMs)) return;
    this.#links = links;
    this.dueMs = Infinity;
    const answered = (answer: QueryAnswer): void => {
      if (answer.ends === true) this.#stop = undefined;
      if (!('code' in answer)) this.#backoff.succeeded();
      else if (answer.isPassing === true && links !== '') {
        this.dueMs = machine.now + this.#backoff.nextMs();
      }
      this.#answered(answer);
    };
    const asked = askQuery(machine, this.#question, answered);
    if (typeof asked === 'function') this.#stop = asked;
    else answered({ ...asked, ends: true });
  }

  end(): void {
    this.#stop?.();
    this.#stop = undefined;
  }
}
