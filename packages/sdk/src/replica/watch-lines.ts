/** Carries the frames of a watch on the heads of spaces. `HeadWatch` decides what to ask. */
import {
  decodeHeadsAnswer, encodeHeadsQuestion, type HeadsAnswer, type HeadsQuestion,
} from '../protocol/wire/heads.js';
import {
  OpenQuestions, type Machine, type QuestionKind, type Unanswered,
} from './open-questions.js';

/** One watch on one link. */
export interface WatchLine {
  ask(question: HeadsQuestion): void;
  /** No answer comes after this call. */
  end(question: HeadsQuestion): void;
}

const WATCH: QuestionKind<HeadsAnswer> =
  { answeredBy: 'heads', decode: decodeHeadsAnswer, isKnownTo: (session) => session.has('heads') };

/** Returns a code if no server can be asked now. */
export function openWatch(
  machine: Machine, answered: (answer: HeadsAnswer) => void,
): WatchLine | Unanswered {
  const questions = OpenQuestions.of(machine, WATCH);
  const id = questions.open(answered);
  if (typeof id !== 'number') return id;
  const ask = (question: HeadsQuestion): void =>
    questions.send(id, encodeHeadsQuestion(id, question));
  return {
    ask,
    end: (question) => {
      ask({ ...question, ends: true });
      questions.close(id);
    },
  };
}
