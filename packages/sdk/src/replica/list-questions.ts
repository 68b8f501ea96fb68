/**
 * Sends questions for the names of spaces to a server, or to the tab that is connected to one, and
 * finds their answers. The core does not import this file: it joins a machine when it is first
 * used.
 */
import { OxbowError } from '../protocol/index.js';
import {
  decodeListAnswer, encodeListQuestion, isListAnswer, type ListAnswer, type ListQuestion,
} from '../protocol/wire/listing.js';
import type { Extension, ReplicaMachine } from './machine.js';
import type { LinkId } from './primitives/outputs.js';

type Machine = Pick<ReplicaMachine, 'extensions' | 'sessions' | 'peers' | 'out' | 'now'>;
type Answered = (answer: ListAnswer) => void;

/** The most questions that wait for their answers. */
const OPEN_MAX = 16;
const NOT_CONNECTED = { code: 'not-connected' };

/** Calls `answered` once: at once if nobody can be asked. */
export function askForNames(machine: Machine, question: ListQuestion, answered: Answered): void {
  let questions = machine.extensions.find((one) => one instanceof ListQuestions);
  if (questions === undefined) machine.extensions.push(questions = new ListQuestions(machine));
  questions.ask(question, answered);
}

class ListQuestions implements Extension {
  readonly deadlineMs = Infinity;
  readonly #machine: Machine;
  readonly #open = new Map<number, { readonly link: LinkId; readonly answered: Answered }>();
  #lastId = 0;

  constructor(machine: Machine) {
    this.#machine = machine;
  }

  ask(question: ListQuestion, answered: Answered): void {
    const { sessions: { all }, out } = this.#machine;
    const link = all.find(({ lists }) => lists)?.link;
    if (link === undefined) {
      const isConnected = all.some(({ isLive }) => isLive);
      return answered(isConnected ? { code: 'server-outdated' } : NOT_CONNECTED);
    }
    if (this.#open.size >= OPEN_MAX) return answered({ code: 'server-busy' });
    this.#open.set(++this.#lastId, { link, answered });
    out.send(link, encodeListQuestion(this.#lastId, question));
  }

  frame(link: LinkId, text: string): boolean {
    const session = isListAnswer(text) ? this.#machine.sessions.byLink(link) : undefined;
    if (session === undefined) return false;
    try {
      const [id, answer] = decodeListAnswer(text);
      if (this.#open.get(id)?.link === link) this.#answer(id, answer);
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      session.refuse(error, this.#machine.now);
    }
    return true;
  }

  endTurn(): void {
    for (const [id, { link }] of this.#open) {
      if (!this.#machine.peers.has(link)) this.#answer(id, NOT_CONNECTED);
    }
  }

  #answer(id: number, answer: ListAnswer): void {
    const question = this.#open.get(id);
    this.#open.delete(id);
    question?.answered(answer);
  }

  linkClosed(): boolean {
    return false;
  }

  onOpened(): void {
    // The questions are about no open space.
  }

  tick(): void {
    // The callers have the timeouts.
  }
}
