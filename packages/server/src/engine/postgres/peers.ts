/**
 * What the nodes of one database say to each other, besides the frames of clients. All of it may
 * get lost. A frame is one byte for its kind, and then text.
 */
import type { NodeLinks } from '../../cluster/node-links.js';
import { OpenQuestions } from '../../cluster/open-questions.js';
import type { CommandResult, SpaceCommand } from '../../cluster/command.js';
import { nodeLinkLimits } from '../../drivers/node-links/limits.js';
import type { HostClock } from '../../drivers/process/host-clock.js';
import {
  decodeTransactionMessage, encodeTransactionMessage, type TransactionMessage,
} from '../../transactions/message.js';

export interface PeersParts {
  readonly links: Pick<NodeLinks, 'send'>;
  readonly clock: HostClock;
  readonly heardOf: (message: TransactionMessage) => void;
  /** Another node has changed who owns what. */
  readonly ownersChanged: () => void;
  readonly erase: (command: SpaceCommand, done: (result: CommandResult) => void) => void;
}

export const KIND = { said: 1, ownersChanged: 2, command: 3, result: 4 } as const;
/** Leaves room for the head of a relayed frame. */
const TEXT_BYTES_MAX = nodeLinkLimits.frameBytesMax - 1_024;
const COMMAND_MS = 20_000;

const unanswered = (node: string): CommandResult => ({
  code: 'not-leader',
  message: `The node '${node}' owns the space, and does not answer. The command may have taken effect: look, and run it again.`,
});

export class Peers {
  readonly #parts: PeersParts;
  readonly #commands: OpenQuestions<CommandResult>;

  constructor(parts: PeersParts) {
    this.#parts = parts;
    this.#commands = new OpenQuestions(parts.clock);
  }

  /** Returns false if the message is too large for any frame. */
  say(node: string, message: TransactionMessage): boolean {
    const bytes = Buffer.from(encodeTransactionMessage(message));
    if (bytes.length > TEXT_BYTES_MAX) return false;
    this.#parts.links.send(node, 'control', Uint8Array.of(KIND.said), bytes);
    return true;
  }

  sayOwnersChanged(node: string): void {
    this.#parts.links.send(node, 'control', Uint8Array.of(KIND.ownersChanged));
  }

  passOn(node: string, command: SpaceCommand, done: (result: CommandResult) => void): void {
    const number = this.#commands.ask(done, { ms: COMMAND_MS, answer: unanswered(node) });
    const isSent = this.#send(node, KIND.command, [number, command]);
    if (!isSent) this.#commands.answer(number, unanswered(node));
  }

  #send(node: string, kind: number, value: unknown): boolean {
    const text = Buffer.from(JSON.stringify(value));
    return this.#parts.links.send(node, 'control', Uint8Array.of(kind), text);
  }

  /** Frames of other kinds come from a newer version, and are ignored. */
  frame(node: string, bytes: Uint8Array): void {
    const { heardOf, ownersChanged, erase } = this.#parts;
    const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('utf8', 1);
    switch (bytes[0]) {
      case KIND.said: {
        const message = decodeTransactionMessage(text);
        return message && heardOf(message);
      }
      case KIND.ownersChanged:
        return ownersChanged();
      case KIND.command: {
        // reason: the sender has proven that it is a node of this database.
        const [number, command] = JSON.parse(text) as [number, SpaceCommand];
        return erase(command, (result) => void this.#send(node, KIND.result, [number, result]));
      }
      case KIND.result:
        // reason: as above.
        return this.#commands.answer(...JSON.parse(text) as [number, CommandResult]);
      default:
    }
  }

  stop(): void {
    this.#commands.answerAll({ code: 'server-stopping', message: 'This node stops. Ask another one.' });
  }
}
