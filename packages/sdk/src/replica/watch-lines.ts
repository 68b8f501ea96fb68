/**
 * Carries the frames of watches on a replica's link to a server, or to the tab that is connected to
 * one. The core does not import this file: it joins a machine when it is first used.
 */
import { OxbowError } from '../protocol/index.js';
import {
  decodeHeadsAnswer, encodeHeadsQuestion, isHeadsAnswer, type HeadsAnswer, type HeadsQuestion,
} from '../protocol/wire/heads.js';
import type { Extension, ReplicaMachine } from './machine.js';
import type { LinkId } from './primitives/outputs.js';

export type Machine = Pick<ReplicaMachine, 'extensions' | 'sessions' | 'peers' | 'out' | 'now'>;
type Answered = (answer: HeadsAnswer) => void;

/** One watch on one link. */
export interface WatchLine {
  ask(question: HeadsQuestion): void;
  /** No answer comes after this call. */
  end(question: HeadsQuestion): void;
}

const NOT_CONNECTED = { code: 'not-connected' };

/** Returns a code if no server can be asked now. */
export function openWatch(machine: Machine, answered: Answered): WatchLine | { code: string } {
  let lines = machine.extensions.find((one) => one instanceof WatchLines);
  if (lines === undefined) machine.extensions.push(lines = new WatchLines(machine));
  return lines.open(answered);
}

class WatchLines implements Extension {
  readonly deadlineMs = Infinity;
  readonly #machine: Machine;
  readonly #open = new Map<number, { readonly link: LinkId; readonly answered: Answered }>();
  #lastId = 0;

  constructor(machine: Machine) {
    this.#machine = machine;
  }

  open(answered: Answered): WatchLine | { code: string } {
    const { sessions: { all }, out } = this.#machine;
    const link = all.find((session) => session.has('heads'))?.link;
    if (link === undefined) {
      return all.some(({ isLive }) => isLive) ? { code: 'server-outdated' } : NOT_CONNECTED;
    }
    const id = ++this.#lastId;
    const ask = (question: HeadsQuestion): void =>
      out.send(link, encodeHeadsQuestion(id, question));
    this.#open.set(id, { link, answered });
    return {
      ask: (question) => {
        if (this.#open.has(id)) ask(question);
      },
      end: (question) => {
        if (this.#open.delete(id)) ask({ ...question, ends: true });
      },
    };
  }

  frame(link: LinkId, text: string): boolean {
    const session = isHeadsAnswer(text) ? this.#machine.sessions.byLink(link) : undefined;
    if (session === undefined) return false;
    let decoded: ReturnType<typeof decodeHeadsAnswer>;
    try {
      decoded = decodeHeadsAnswer(text);
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      session.refuse(error, this.#machine.now);
      return true;
    }
    const [id, answer] = decoded;
    const line = this.#open.get(id);
    if (line?.link === link) line.answered(answer);
    return true;
  }

  endTurn(): void {
    for (const [id, { link, answered }] of this.#open) {
      if (this.#machine.peers.has(link)) continue;
      this.#open.delete(id);
      answered(NOT_CONNECTED);
    }
  }

  linkClosed(): boolean {
    return false;
  }

  onOpened(): void {
    // A watch is about no open space.
  }

  tick(): void {
    // `HeadWatch` has the timeouts.
  }
}
