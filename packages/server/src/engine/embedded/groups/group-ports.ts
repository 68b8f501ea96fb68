/**
 * Carries the messages between the members of each group. All groups of a node share its links to
 * the other nodes. Each group sends heartbeats, so all messages of one turn to the same node
 * are sent in one frame.
 *
 * A node may have a different member id in each group. So when two nodes are linked, each one tells
 * the other its ids.
 *
 * | bytes | of a frame |
 * | --- | --- |
 * | 1 | `controlFrame.group` |
 * | 4 + 1 + n, repeated | the length of the message, its kind, and the message |
 *
 * | kind | message |
 * | --- | --- |
 * | `paxos` | of the group's log |
 * | `member` | the group, and the sender's id in it. The id is missing if the sender has left |
 * | `ask` | the group, and the number of a question: which slot is committed? |
 * | `erased` | the same question: up to which slot has the node removed all deleted data? |
 * | `answer` | the group, the number of the question, and the slot. It is missing if unknown |
 * | `rest` | the group, 4 zero bytes, and the last chosen slot: stop your heartbeats |
 * | `wake` | the group: a member needs its leader, which must send heartbeats again |
 * | `news` | `LeaderNews` as JSON |
 * | `quiet` | the number of a quiet time (quiet-times.ts), and that of the question: begin it |
 * | `loud` | the same question: did it last until now? It ends |
 * | `said` | a space and a line break, and a message for the leader of the space's group |
 * | `progress` | a list of `Progress` as JSON, for the leader of the system group |
 */
import { isSpaceId, OxbowError, type SpaceId } from '@oxbow/sdk/internal';
import { controlFrame } from '../../../cluster/cluster-message.js';
import { isMemberId, nameOfMember } from '../../../cluster/node-name.js';
import type { Progress } from '../../../cluster/placement/intention.js';
import type { HostClock } from '../../../drivers/process/host-clock.js';
import type { MemberPort, MemberPortEvents } from '../../../log/member-port.js';
import { groupOfMessage } from '../../../paxos/codec/message-codec.js';
import type { MemberId } from '../../../paxos/data/ballot.js';
import {
  decodeTransactionMessage, encodeTransactionMessage, type TransactionMessage,
} from '../../../transactions/message.js';
import type { LeaderNews } from './group-leaders.js';
import { OpenQuestions } from '../../../cluster/open-questions.js';

export interface GroupPortsParts {
  /** Sends a frame to another node. Returns false if it is lost. */
  readonly send: (node: string, ...parts: readonly Uint8Array[]) => boolean;
  /** Runs a task at the end of the turn. */
  readonly soon: (task: () => void) => void;
  readonly after: HostClock['after'];
  /** See `CommitLog.barrier`. Undefined: this node does not lead the group. */
  readonly barrier: (group: number, done: (slot: number | undefined) => void) => void;
  /** See `Groups.erasedSlot`. */
  readonly erasedSlot: (group: number) => number | undefined;
  /** Begins or ends a quiet time. Returns false if it has not lasted until now. */
  readonly quiet: (number: number, isBegin: boolean) => boolean;
  /**
   * The leader of a group stops its heartbeats, because nobody uses the group. All slots up to
   * `slot` are chosen.
   */
  readonly rested: (node: string, group: number, slot: number) => void;
  readonly woke: (group: number) => void;
  readonly news: (node: string, news: LeaderNews) => void;
  /** A linked node has a member of the group that this node did not know. */
  readonly joined: (group: number) => void;
  /** A message for the leader of the group that has the space. */
  readonly said: (to: SpaceId, message: TransactionMessage) => void;
  readonly progressed: (node: string, progress: readonly Progress[]) => void;
}

const KIND = {
  paxos: 0, member: 1, ask: 2, answer: 3, rest: 4, wake: 5, news: 6, erased: 7, said: 8,
  quiet: 9, loud: 10, progress: 11,
} as const;
const HEAD = new Uint8Array([controlFrame.group]);
/** The length and the kind of a message. */
const MESSAGE_HEAD_BYTES = 5;
/** The number of the group in a message of kind `member`. The member id follows. */
const GROUP_BYTES = 4;
/** The number of the group, and that of the question. In an answer, the slot follows. */
const ASK_BYTES = 8;
const ANSWER_BYTES = 16;
/** If a node has not answered a question after this time, it may be gone. */
const ANSWER_MS = 1_000;
/** A frame of this size is sent at once. */
const FRAME_BYTES = 1024 * 1024;
/** The links between nodes refuse frames that are a little larger than this. */
const SAID_BYTES_MAX = 15 * 1024 * 1024;
/** Each of these messages must arrive. The others are repeated, or nobody waits for them long. */
const NEEDED: ReadonlySet<number> = new Set([KIND.member, KIND.news]);
/** If a link has no room for such messages, they are sent again after this time. */
const AGAIN_MS = 100;

interface OpenPort {
  readonly self: MemberId;
  readonly events: MemberPortEvents;
}

/** Messages that wait for the end of the turn. */
interface Waiting {
  readonly parts: Uint8Array[];
  /** Those parts that must arrive. */
  readonly needed: Uint8Array[];
  /** True: the link had no room for these messages, and they wait until they are sent again. */
  readonly isAgain: boolean;
  bytes: number;
}

export class GroupPorts {
  readonly #parts: GroupPortsParts;
  readonly #linked = new Set<string>();
  readonly #ports = new Map<number, OpenPort>();
  /** The ids of the linked nodes in each group: group → node → id. */
  readonly #heard = new Map<number, Map<string, MemberId>>();
  readonly #waiting = new Map<string, Waiting>();
  readonly #asked: OpenQuestions<number | undefined>;
  #isOver = false;

  constructor(parts: GroupPortsParts) {
    this.#parts = parts;
    this.#asked = new OpenQuestions(parts);
  }

  /** `selfOf` returns this node's id in the group. It is called when the port starts. */
  port(group: number, selfOf: () => MemberId): MemberPort {
    return {
      start: (events) => this.#open(group, { self: selfOf(), events }),
      // The cluster keeps links between all nodes. So if the group gets other members, no link
      // changes.
      configured: () => undefined,
      send: (to, bytes) => {
        const name = nameOfMember(to);
        // The node may have come back under another id. Messages for the old id must not reach the
        // new one.
        if (this.#heard.get(group)?.get(name) === to) this.#send(name, KIND.paxos, bytes);
      },
    };
  }

  /** This node has left the group. */
  close(group: number): void {
    if (!this.#ports.delete(group)) return;
    for (const node of this.#linked) this.#sayMember(node, group, '');
  }

  linked(node: string): void {
    this.#linked.add(node);
    for (const [group, { self }] of this.#ports) this.#sayMember(node, group, self);
  }

  isLinked(node: string): boolean {
    return this.#linked.has(node);
  }

  get linkedNodes(): readonly string[] {
    return [...this.#linked];
  }

  /** Asks the node that leads a group which slot is committed. Undefined: it has not answered. */
  barrierOf(node: string, group: number, done: (slot: number | undefined) => void): void {
    this.#ask(node, KIND.ask, group, done);
  }

  /** See `Groups.erasedSlot`. */
  erasedSlotOf(node: string, group: number, done: (slot: number | undefined) => void): void {
    this.#ask(node, KIND.erased, group, done);
  }

  /** Begins or ends a quiet time on another node. `done` gets false if it is not certain. */
  quiet(node: string, number: number, isBegin: boolean, done: (isSure: boolean) => void): void {
    const kind = isBegin ? KIND.quiet : KIND.loud;
    this.#ask(node, kind, number, (answer) => done(answer !== undefined));
  }

  #ask(
    node: string, kind: number, group: number, done: (slot: number | undefined) => void,
  ): void {
    const number = this.#asked.ask(done, { ms: ANSWER_MS, answer: undefined });
    this.#send(node, kind, questionOf(group, number));
  }

  /** Tells a node that this one leads the group, and sends no heartbeats from now on. */
  sayRest(node: string, group: number, slot: number): void {
    const message = new Uint8Array(ANSWER_BYTES);
    message.set(questionOf(group, 0));
    new DataView(message.buffer).setFloat64(ASK_BYTES, slot, true);
    this.#send(node, KIND.rest, message);
  }

  sayWake(node: string, group: number): void {
    this.#send(node, KIND.wake, questionOf(group, 0));
  }

  /** Tells a node, or all linked nodes. */
  sayNews(news: LeaderNews, node?: string): void {
    const text = Buffer.from(JSON.stringify(news));
    for (const to of node === undefined ? this.#linked : [node]) this.#send(to, KIND.news, text);
  }

  sayProgress(node: string, progress: readonly Progress[]): void {
    this.#send(node, KIND.progress, Buffer.from(JSON.stringify(progress)));
  }

  /**
   * Sends a message to the node that leads the space's group. If the link has no room, the message
   * is lost. So nothing waits here for longer than a turn. Returns false if the message is too
   * large for any frame. This happens if its mutation has read very many rows by their keys.
   */
  say(node: string, to: SpaceId, message: TransactionMessage): boolean {
    const bytes = Buffer.from(`${to}\n${encodeTransactionMessage(message)}`);
    if (bytes.length > SAID_BYTES_MAX) return false;
    this.#send(node, KIND.said, bytes);
    return true;
  }

  /** The members of the group that are linked with this node. */
  linkedIn(group: number): ReadonlySet<MemberId> {
    return new Set(this.#heard.get(group)?.values() ?? []);
  }

  /** After this call, nothing is sent. */
  stop(): void {
    this.#isOver = true;
    this.#waiting.clear();
  }

  cut(node: string): void {
    this.#linked.delete(node);
    this.#waiting.delete(node);
    for (const [group, ids] of this.#heard) {
      const id = ids.get(node);
      if (id === undefined) continue;
      ids.delete(node);
      this.#ports.get(group)?.events.linked(id, false);
    }
  }

  /** See `NodeLinkEvents.busy`. */
  busy(node: string): void {
    for (const [group, { events }] of this.#ports) {
      const id = this.#heard.get(group)?.get(node);
      if (id !== undefined) events.busy(id);
    }
  }

  /** Takes a frame that begins with `controlFrame.group`. Returns false if it cannot be read. */
  frame(node: string, frame: Uint8Array): boolean {
    const view = new DataView(frame.buffer, frame.byteOffset, frame.byteLength);
    for (let at = HEAD.length; at < frame.length;) {
      const start = at + MESSAGE_HEAD_BYTES;
      if (start > frame.length) return false;
      const end = start + view.getUint32(at, true);
      if (end > frame.length) return false;
      if (!this.#take(node, frame[start - 1], frame.subarray(start, end))) return false;
      at = end;
    }
    return true;
  }

  #take(node: string, kind: number | undefined, message: Uint8Array): boolean {
    // The link may be cut while the messages of one frame are handled.
    if (!this.#linked.has(node)) return true;
    switch (kind) {
      case KIND.paxos:
        return this.#onPaxos(node, message);
      case KIND.member:
        return this.#onMember(node, message);
      case KIND.ask:
      case KIND.erased:
      case KIND.quiet:
      case KIND.loud:
        return this.#onQuestion(node, message, kind);
      case KIND.answer:
        return this.#onAnswer(message);
      case KIND.rest:
      case KIND.wake:
        return this.#onRest(node, message, kind === KIND.rest);
      case KIND.news: {
        const text = Buffer.from(message.buffer, message.byteOffset, message.length).toString();
        // reason: the node has proven that it belongs to the cluster.
        this.#parts.news(node, JSON.parse(text) as LeaderNews);
        return true;
      }
      case KIND.progress:
        // reason: as above.
        this.#parts.progressed(node, JSON.parse(Buffer.from(message).toString()) as Progress[]);
        return true;
      case KIND.said:
        return this.#onSaid(Buffer.from(message.buffer, message.byteOffset, message.length));
      default:
        // A newer version may send other kinds, too. The messages behind this one must not be lost.
        return true;
    }
  }

  #onSaid(bytes: Buffer): boolean {
    const end = bytes.indexOf('\n');
    const to = bytes.toString('latin1', 0, end);
    const message = decodeTransactionMessage(bytes.toString('utf8', end + 1));
    if (!isSpaceId(to)) return false;
    if (message !== undefined) this.#parts.said(to, message);
    return true;
  }

  #onQuestion(node: string, message: Uint8Array, kind: number): boolean {
    if (message.length < ASK_BYTES) return false;
    // A copy, because the message is a part of a larger buffer.
    const question = Uint8Array.from(message.subarray(0, ASK_BYTES));
    const group = new DataView(question.buffer).getUint32(0, true);
    const tell = (slot: number | undefined): void => {
      const answer = new Uint8Array(slot === undefined ? ASK_BYTES : ANSWER_BYTES);
      answer.set(question);
      if (slot !== undefined) new DataView(answer.buffer).setFloat64(ASK_BYTES, slot, true);
      this.#send(node, KIND.answer, answer);
    };
    if (kind === KIND.ask) this.#parts.barrier(group, tell);
    else if (kind === KIND.erased) tell(this.#parts.erasedSlot(group));
    else tell(this.#parts.quiet(group, kind === KIND.quiet) ? 0 : undefined);
    return true;
  }

  #onAnswer(message: Uint8Array): boolean {
    if (message.length < ASK_BYTES) return false;
    const view = new DataView(message.buffer, message.byteOffset, message.length);
    const slot = message.length < ANSWER_BYTES ? undefined : view.getFloat64(ASK_BYTES, true);
    this.#asked.answer(view.getUint32(4, true), slot);
    return true;
  }

  #onRest(node: string, message: Uint8Array, isRest: boolean): boolean {
    if (message.length < (isRest ? ANSWER_BYTES : ASK_BYTES)) return false;
    const view = new DataView(message.buffer, message.byteOffset, message.length);
    const group = view.getUint32(0, true);
    if (isRest) this.#parts.rested(node, group, view.getFloat64(ASK_BYTES, true));
    else this.#parts.woke(group);
    return true;
  }

  #onPaxos(node: string, message: Uint8Array): boolean {
    let group: number;
    try {
      group = groupOfMessage(message);
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      return false;
    }
    const from = this.#heard.get(group)?.get(node);
    if (from !== undefined) this.#ports.get(group)?.events.frame(from, message);
    return true;
  }

  #onMember(node: string, message: Uint8Array): boolean {
    if (message.length < GROUP_BYTES) return false;
    const group = new DataView(message.buffer, message.byteOffset, GROUP_BYTES).getUint32(0, true);
    // Member ids are ASCII, and shorter than this.
    const id = String.fromCharCode(...message.subarray(GROUP_BYTES, GROUP_BYTES + 100));
    const hasLeft = id === '';
    if (!hasLeft && (!isMemberId(id) || nameOfMember(id) !== node)) return false;
    const ids = this.#heard.get(group) ?? new Map<string, MemberId>();
    this.#heard.set(group, ids);
    const former = ids.get(node);
    if (former === id) return true;
    const events = this.#ports.get(group)?.events;
    if (hasLeft) ids.delete(node);
    else ids.set(node, id);
    if (former !== undefined) events?.linked(former, false);
    if (hasLeft) return true;
    events?.linked(id, true);
    this.#parts.joined(group);
    return true;
  }

  #open(group: number, port: OpenPort): void {
    this.#ports.set(group, port);
    for (const node of this.#linked) this.#sayMember(node, group, port.self);
    for (const id of [...this.#heard.get(group)?.values() ?? []]) port.events.linked(id, true);
  }

  #sayMember(node: string, group: number, self: MemberId | ''): void {
    const message = new Uint8Array(GROUP_BYTES + self.length);
    new DataView(message.buffer).setUint32(0, group, true);
    for (let at = 0; at < self.length; at++) message[GROUP_BYTES + at] = self.charCodeAt(at);
    this.#send(node, KIND.member, message);
  }

  #send(node: string, kind: number, message: Uint8Array): void {
    if (this.#isOver || !this.#linked.has(node)) return;
    const last = this.#waiting.get(node);
    const isFull = last?.isAgain === false && last.bytes + message.length > FRAME_BYTES;
    if (isFull) this.#flush(node, last);
    const waiting = this.#waiting.get(node) ?? this.#begin(node);
    const isNeeded = NEEDED.has(kind);
    // Nothing may overtake a message of kind `member`. Otherwise the other node would take votes of
    // our new id for votes of the old one, whose promises are forgotten.
    if (waiting.isAgain && !isNeeded) return;
    const head = new Uint8Array(MESSAGE_HEAD_BYTES);
    new DataView(head.buffer).setUint32(0, message.length, true);
    head[MESSAGE_HEAD_BYTES - 1] = kind;
    waiting.parts.push(head, message);
    if (isNeeded) waiting.needed.push(head, message);
    waiting.bytes += head.length + message.length;
  }

  #begin(node: string): Waiting {
    const waiting: Waiting = { parts: [HEAD], needed: [], isAgain: false, bytes: 0 };
    this.#waiting.set(node, waiting);
    this.#parts.soon(() => this.#flush(node, waiting));
    return waiting;
  }

  /**
   * If many groups write to a slow node, its link may have no room for this frame. Then only the
   * needed messages are sent again.
   */
  #flush(node: string, waiting: Waiting): void {
    if (this.#waiting.get(node) !== waiting) return;
    this.#waiting.delete(node);
    const { parts, needed } = waiting;
    if (this.#parts.send(node, ...parts) || needed.length === 0) return;
    const again: Waiting = { parts: [HEAD, ...needed], needed, isAgain: true, bytes: 0 };
    this.#waiting.set(node, again);
    this.#parts.after(AGAIN_MS, () => this.#flush(node, again));
  }
}

function questionOf(group: number, number: number): Uint8Array {
  const question = new Uint8Array(ASK_BYTES);
  const view = new DataView(question.buffer);
  view.setUint32(0, group, true);
  view.setUint32(4, number, true);
  return question;
}
