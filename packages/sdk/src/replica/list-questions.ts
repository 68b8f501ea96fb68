/** Asks a server for the names of spaces. */
import {
  decodeListAnswer, encodeListQuestion, type ListAnswer, type ListQuestion,
} from '../protocol/wire/listing.js';
import { OpenQuestions, type Machine, type QuestionKind } from './open-questions.js';

/** The most questions that wait for their answers. */
const OPEN_MAX = 16;
const LIST: QuestionKind<ListAnswer> =
  { answeredBy: 'listed', decode: decodeListAnswer, isKnownTo: ({ isLive }) => isLive };

/** Calls `answered` once: at once if nobody can be asked. */
export function askForNames(
  machine: Machine, question: ListQuestion, answered: (answer: ListAnswer) => void,
): void {
  const questions = OpenQuestions.of(machine, LIST);
  if (questions.size >= OPEN_MAX) return answered({ code: 'server-busy' });
  const id = questions.open((answer) => {
    if (typeof id === 'number') questions.close(id);
    answered(answer);
  });
  if (typeof id === 'number') questions.send(id, encodeListQuestion(id, question));
  else answered(id);
}
