/**
 * What the hosts of two nodes ask each other, whatever their engine. A node asks itself in the same
 * way. A question without an answer is normal: the node may be down, or too busy.
 */
import { exactJson } from '@oxbow/sdk/internal';
import { OpenQuestions } from '../../cluster/open-questions.js';
import type { HostClock } from '../../drivers/process/host-clock.js';
import {
  QUESTION_KINDS, type Answered, type AnswerTo, type FieldsOf, type Handlers, type Question,
  type QuestionKind, type What,
} from './question-kinds.js';

type Message =
  | { readonly number: number; readonly question: Question<What> }
  | { readonly number: number; readonly answer?: unknown };

export interface NodeQuestionsParts {
  /** This node's name. */
  readonly name: string;
  readonly clock: HostClock;
  readonly tell: (node: string, bytes: Uint8Array) => boolean;
  /** A kind without a handler gets no answer. */
  readonly handlers: Partial<Handlers>;
}

const KINDS: { readonly [W in What]: QuestionKind<FieldsOf<W>, unknown> } = QUESTION_KINDS;

/** Differs from the answer of a node that has nothing to say, which is undefined. */
const SILENCE = Symbol('silence');

export class NodeQuestions {
  readonly #parts: NodeQuestionsParts;
  readonly #open: OpenQuestions<unknown>;
  /** Whom each open question was asked. */
  readonly #nodes = new Map<number, string>();

  constructor(parts: NodeQuestionsParts) {
    this.#parts = parts;
    this.#open = new OpenQuestions(parts.clock);
  }

  ask<W extends What>(node: string, question: Question<W>, done: Answered<W>): void {
    this.askOrMiss(node, question, done, done);
  }

  /** Calls `missed` instead of `done` if the question or its answer was lost or is late. */
  askOrMiss<W extends What>(
    node: string, question: Question<W>, done: Answered<W>, missed: () => void,
  ): void {
    const { name, clock } = this.#parts;
    const { patienceMs, sentAs } = KINDS[question.what];
    const number = this.#open.ask((sent) => {
      this.#nodes.delete(number);
      if (sent === SILENCE) return clock.soon(() => missed());
      const answer: unknown = sentAs === undefined ? sent : Reflect.get(Object(sent), sentAs);
      // The answer may come from within a step of a machine.
      // reason: the number belongs to a question of this kind.
      clock.soon(() => done(answer as AnswerTo<W> | undefined));
    }, { ms: patienceMs(question), answer: SILENCE });
    this.#nodes.set(number, node);
    if (node === name) this.#answer(question, (answer) => this.#open.answer(number, answer));
    else if (!this.#tell(node, { number, question })) this.#open.answer(number, SILENCE);
  }

  told(node: string, bytes: Uint8Array): void {
    // reason: the node has proven that it belongs to the cluster.
    const message = exactJson(new TextDecoder().decode(bytes)) as Message;
    const { number } = message;
    if ('question' in message) {
      this.#answer(message.question, (answer) => void this.#tell(node, { number, answer }));
    } else if (this.#nodes.get(number) === node) this.#open.answer(number, message.answer);
  }

  stop(): void {
    this.#open.answerAll(SILENCE);
  }

  #tell(node: string, message: object): boolean {
    return this.#parts.tell(node, new TextEncoder().encode(JSON.stringify(message)));
  }

  #answer<W extends What>(question: Question<W>, send: (answer: unknown) => void): void {
    // A newer node may ask something that this one does not know.
    const handle: Handlers[W] | undefined = this.#parts.handlers[question.what];
    if (handle === undefined) return send(undefined);
    const { sentAs } = KINDS[question.what];
    handle(question, (answer) =>
      send(answer && sentAs !== undefined ? { [sentAs]: answer } : answer));
  }
}
