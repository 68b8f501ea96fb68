/**
 * Carries the frames of one query about one space, which is called a line. Its owner decides when
 * to ask again. A link has room for only so many lines, which the queries of all tabs share evenly.
 */
import {
  decodeAnswer, encodeQuery, encodeUnquery, QUERIES, QUERIES_PER_LINK_MAX, TOO_MANY_QUERIES,
  type QueryAnswer, type QueryQuestion, type QueryRefusal,
} from '../protocol/wire/queries.js';
import type { Extension } from './extensions.js';
import { OpenQuestions, type Machine, type QuestionKind } from './open-questions.js';
import { QueryRenewals } from './query-renewals.js';

const QUERY: QuestionKind<QueryAnswer> = {
  answeredBy: 'answer', decode: decodeAnswer, isKnownTo: (session) => session.has(QUERIES),
  isCounted: true,
};

export const NOT_CONNECTED = {
  code: 'not-connected', message: 'There is no connection to a server.', isPassing: true,
};
const OUTDATED = {
  code: 'server-outdated',
  message: 'The app has no queries on the server, or in the leader tab. Update whichever runs an older release of it.',
};

const refusalOf = (code: string): QueryRefusal =>
  (code === OUTDATED.code ? OUTDATED : NOT_CONNECTED);

/** Stands for a query over many spaces. It is the same for all its lines. */
export type Asker = object | string;

export class QueryLines implements Extension {
  readonly #machine: Machine;
  readonly #questions: OpenQuestions<QueryAnswer>;
  readonly #renewals: QueryRenewals;
  /** For each open line, a function that makes it give way. The newest comes last. */
  readonly #byAsker = new Map<Asker, Set<() => void>>();

  static of(machine: Machine): QueryLines {
    return machine.extensions.find((one) => one instanceof QueryLines) ?? new QueryLines(machine);
  }

  private constructor(machine: Machine) {
    this.#machine = machine;
    this.#questions = OpenQuestions.of(machine, QUERY);
    this.#renewals = new QueryRenewals(machine);
    machine.extend('query-lines', this);
  }

  get deadlineMs(): number {
    return this.#renewals.deadlineMs;
  }

  tick(): void {
    this.#renewals.tick();
  }

  /**
   * Calls `answered` later, until an answer has `ends` or the returned function is called. Returns
   * a refusal instead if no server can be asked now.
   */
  ask(
    asker: Asker, question: QueryQuestion, answered: (answer: QueryAnswer) => void,
  ): (() => void) | QueryRefusal {
    const [questions, renewals] = [this.#questions, this.#renewals];
    const { space, isLive } = question;
    const own = this.#byAsker.get(asker) ?? new Set();
    const isFull = questions.size >= QUERIES_PER_LINK_MAX;
    if (isFull && !this.#makeRoom(own.size)) return TOO_MANY_QUERIES;
    const id = questions.open((given) => onAnswer(
      'message' in given || 'value' in given ? given : { ...refusalOf(given.code), ends: true }));
    if (typeof id !== 'number') return refusalOf(id.code);

    const onAnswer = (answer: QueryAnswer): void => {
      const mayTokenHelp = 'code' in answer && answer.code === 'forbidden' && !answer.isDecided;
      if (answer.ends === true) close();
      else if (mayTokenHelp) renewals.liveForbidden(id, space);
      else renewals.release(id, space);
      const isPassing = mayTokenHelp && isLive !== true && renewals.fetchForbidden(space);
      answered(isPassing ? { ...answer, isPassing } : answer);
    };
    const close = (): void => {
      questions.close(id);
      renewals.release(id, space);
      if (own.delete(giveWay) && own.size === 0) this.#byAsker.delete(asker);
    };
    const stop = (): void => {
      questions.send(id, encodeUnquery(id, space));
      close();
    };
    const giveWay = (): void => {
      stop();
      answered({ ...TOO_MANY_QUERIES, ends: true });
      this.#machine.out.endTurnSoon();
    };
    this.#byAsker.set(asker, own.add(giveWay));
    questions.send(id, encodeQuery(id, question));
    return stop;
  }

  /** Ends a line of the query that has the most, unless that query could then take it back. */
  #makeRoom(ownCount: number): boolean {
    const most = [...this.#byAsker.values()].reduce((a, b) => (b.size > a.size ? b : a));
    if (most.size <= ownCount + 1) return false;
    [...most].at(-1)?.();
    return true;
  }
}
