/** Carries the frames of one query about one space. Its owner decides when to ask again. */
import {
  decodeAnswer, encodeQuery, encodeUnquery, QUERIES, QUERIES_PER_LINK_MAX, TOO_MANY_QUERIES,
  type QueryAnswer, type QueryQuestion, type QueryRefusal,
} from '../protocol/wire/queries.js';
import { OpenQuestions, type Machine, type QuestionKind } from './open-questions.js';

const QUERY: QuestionKind<QueryAnswer> = {
  answeredBy: 'answer', decode: decodeAnswer, isKnownTo: (session) => session.has(QUERIES),
  isCounted: true,
};

export const NOT_CONNECTED = {
  code: 'not-connected', message: 'There is no connection to a server.', isPassing: true,
};
const OUTDATED = {
  code: 'server-outdated',
  message: 'The server or the leading tab is too old for queries, or its app has none. Update the server, and reload the other tabs.',
};

const refusalOf = (code: string): QueryRefusal =>
  (code === OUTDATED.code ? OUTDATED : NOT_CONNECTED);

/**
 * Calls `answered` in later turns, until an answer has `ends` or the returned function is called.
 * Returns a refusal instead if no server can be asked now.
 */
export function askQuery(
  machine: Machine, question: QueryQuestion, answered: (answer: QueryAnswer) => void,
): (() => void) | QueryRefusal {
  const questions = OpenQuestions.of(machine, QUERY);
  if (questions.size >= QUERIES_PER_LINK_MAX) return TOO_MANY_QUERIES;
  const id = questions.open((given) => {
    const isTold = 'message' in given || 'value' in given;
    const answer = isTold ? given : { ...refusalOf(given.code), ends: true };
    if (answer.ends === true && typeof id === 'number') questions.close(id);
    answered(answer);
  });
  if (typeof id !== 'number') return refusalOf(id.code);
  questions.send(id, encodeQuery(id, question));
  return () => {
    questions.send(id, encodeUnquery(id, question.space));
    questions.close(id);
  };
}
