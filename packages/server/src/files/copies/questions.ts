/**
 * Questions about chunks to other nodes, and to this one. A node reads its link however slow its
 * disk is, so the sender must hold back: only a few questions to each node are open at once (a
 * window). That bounds the memory at both ends.
 */
import { OpenQuestions } from '../../cluster/open-questions.js';
import { decodeFrame, encodeHead, type Answer, type Question } from './message.js';
import type { Surroundings } from './surroundings.js';

/** `bytes` is empty unless a piece comes with the answer. */
export type Answered = (answer: Answer, bytes: Uint8Array) => void;
export type Answering = (question: Question, bytes: Uint8Array, done: Answered) => void;

interface Asked {
  readonly question: Question;
  readonly bytes: Uint8Array;
  readonly done: Answered;
}

interface Line {
  readonly open: Set<number>;
  readonly waiting: Set<Asked>;
}

export const NO_BYTES = new Uint8Array(0);
const OPEN_MAX = 8;
const WAITING_MAX = 1_024;

export class Questions {
  readonly #around: Surroundings;
  readonly #answer: Answering;
  readonly #open: OpenQuestions<Parameters<Answered>>;
  readonly #lines = new Map<string, Line>();
  /** Each link that is up, as an object of its own. */
  readonly #links = new Map<string, object>();
  #isOver = false;

  constructor(around: Surroundings, answer: Answering) {
    this.#around = around;
    this.#answer = answer;
    this.#open = new OpenQuestions(around.clock);
  }

  isLinked(node: string): boolean {
    return !this.#isOver && (node === this.#around.name || this.#links.has(node));
  }

  /** Returns a function that takes the question back if it still waits. Then no answer comes. */
  ask(node: string, question: Question, done: Answered, bytes: Uint8Array = NO_BYTES): () => void {
    const line = this.#lines.get(node) ?? { open: new Set(), waiting: new Set() };
    const asked = { question, bytes, done };
    this.#lines.set(node, line);
    if (!this.isLinked(node)) done(...failed(`There is no link for files with '${node}'.`));
    else if (line.waiting.size >= WAITING_MAX) done(...failed(`'${node}' is too busy.`));
    else {
      line.waiting.add(asked);
      this.#sendWaiting(node, line);
    }
    return () => void line.waiting.delete(asked);
  }

  #sendWaiting(node: string, line: Line): void {
    const { name, engine, limits } = this.#around;
    for (const asked of line.waiting) {
      if (line.open.size >= OPEN_MAX) return;
      line.waiting.delete(asked);
      const { question, bytes, done } = asked;
      const number = this.#open.ask((answer) => {
        line.open.delete(number);
        done(...answer);
        this.#sendWaiting(node, line);
      }, { ms: limits.answerMs, answer: failed(`'${node}' did not answer in time.`) });
      line.open.add(number);
      if (node === name) {
        this.#answer(question, bytes, (...answer) => this.#open.answer(number, answer));
      } else if (!engine.send(node, encodeHead({ number, question }), bytes)) {
        this.#open.answer(number, failed(`The link for files with '${node}' is full.`));
      }
    }
  }

  linked(node: string): void {
    this.#links.set(node, {});
  }

  cut(node: string): void {
    const line = this.#lines.get(node);
    this.#links.delete(node);
    this.#lines.delete(node);
    if (line === undefined) return;
    const answer = failed(`The link for files with '${node}' was cut.`);
    const waiting = [...line.waiting];
    line.waiting.clear();
    for (const number of [...line.open]) this.#open.answer(number, answer);
    for (const { done } of waiting) done(...answer);
  }

  frame(node: string, frame: Uint8Array): void {
    const { engine, log } = this.#around;
    const { head, bytes = NO_BYTES } = decodeFrame(frame) ?? {};
    if (head === undefined) return log('warn', 'bad-message', { peer: node });
    const { number } = head;
    if ('answer' in head) {
      if (this.#lines.get(node)?.open.has(number)) this.#open.answer(number, [head.answer, bytes]);
      return;
    }
    if (this.#isOver) return;
    const link = this.#links.get(node);
    this.#answer(head.question, bytes, (answer, piece) => {
      // After a cut, the node may have started again, and given the number to another question.
      if (this.#links.get(node) === link) engine.send(node, encodeHead({ number, answer }), piece);
    });
  }

  stop(): void {
    this.#isOver = true;
    for (const node of [...this.#lines.keys()]) this.cut(node);
  }
}

const failed = (message: string): Parameters<Answered> =>
  [{ failure: { isFull: false, message } }, NO_BYTES];
