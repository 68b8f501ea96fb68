/**
 * One connection to the server that is measured, shared by several writers. Each writer has its own
 * space. It sends an update (or a read), and waits for the answer before it sends the next one.
 *
 * To save processor time, the messages are prepared as text. Of an answer, only the beginning is
 * read: which writer it is for, and that the update was applied.
 */
import { randomUUID } from 'node:crypto';
import {
  decodeMessage, encodeMessage, type Message, type ReplicaId, type SpaceId,
} from '@oxbow/sdk/internal';
import { randomFor } from '../../chance.js';
import { loadSocket, type LoadSocket } from './load-socket.js';

export interface LoadLinkOptions {
  readonly url: string;
  readonly what: 'commits' | 'reads';
  readonly writers: number;
  readonly keysPerWriter: number;
  readonly token?: string | undefined;
  /** The part of the spaces' names that decides their partition. Default: each has its own. */
  readonly hashed?: string | undefined;
  /** The server has named the leader of these spaces. */
  readonly advised: (url: string) => void;
  readonly answered: (latencyMs: number) => void;
  readonly lost: (error: Error) => void;
}

/** The server asks the client to come again, for example because its leader has changed. */
export class Interrupted extends Error {
  readonly retryMs: number;
  readonly redirect: string | undefined;

  constructor(message: string, retryMs: number, redirect: string | undefined) {
    super(message);
    this.retryMs = retryMs;
    this.redirect = redirect;
  }
}

const random = randomFor('keys');
const VALUE = 'x1y2z3w4'.repeat(25);
const ACK_EVERY = 128 * 1024;
const COMMITS = '{"kind":"commits","space":"';
const BARRIER_AT = '{"kind":"barrier-at","space":"';
const ACK = '{"kind":"ack"';
const APPLIED = '"kind":"applied"}';

export class LoadLink {
  readonly #options: LoadLinkOptions;
  // reason: a new UUID is a plain text, and the protocol has its own type for ids.
  readonly #replica = randomUUID() as ReplicaId;
  /** The name of each space begins with this text, followed by the number of its writer. */
  readonly #stem: string;
  readonly #writers: Writer[] = [];
  #socket: LoadSocket | undefined;
  readonly #opened = new Set<SpaceId>();
  #round = 0;
  #isStarted = false;
  #isPaused = false;
  #allOpen = (): void => undefined;
  #received = 0;
  #acked = 0;

  constructor(options: LoadLinkOptions) {
    this.#options = options;
    this.#stem = `${options.hashed === undefined ? 'bench' : `{${options.hashed}}`}-${this.#replica}-`;
    for (let i = 0; i < options.writers; i++) {
      // reason: the name is a plain text, and the protocol has its own type for names of spaces.
      this.#writers.push(new Writer(this.#replica, `${this.#stem}${i}` as SpaceId, options.what));
    }
  }

  /** Resolves when all spaces are open, so that updates can be sent. */
  open(): Promise<void> {
    return new Promise((resolve, reject) => {
      const failed = (error: Error): void => {
        reject(error);
        this.#options.lost(error);
      };
      this.#allOpen = resolve;
      const received = (frame: string, chars: number): void => {
        if (frame.startsWith(COMMITS)) return this.#committed(frame, chars);
        if (frame.startsWith(BARRIER_AT)) return this.#answered(this.#writerOf(frame, BARRIER_AT));
        if (!frame.startsWith(ACK)) this.#onRare(decodeMessage(frame), failed);
      };
      loadSocket(this.#options.url, { received, failed }).then((socket) => {
        this.#socket = socket;
        socket.send(hello(this.#replica, this.#options.token));
      }, reject);
    });
  }

  #onRare(message: Message, failed: (error: Error) => void): void {
    switch (message.kind) {
      case 'welcome':
        if (message.leader !== undefined) return this.#options.advised(message.leader);
        for (const { space } of this.#writers) this.#open(space);
        return;
      case 'opened':
        // One space may be answered several times, so count the spaces and not the answers.
        if (message.completion === 0) this.#opened.add(message.space);
        if (this.isOpen) this.#allOpen();
        return;
      case 'ping':
        return this.#say({ kind: 'pong' });
      case 'fail': {
        const { space, retryMs, redirect } = message;
        if (retryMs === undefined) return failed(new Error(encodeMessage(message)));
        if (space === undefined || this.#isStarted) {
          return failed(new Interrupted(encodeMessage(message), retryMs, redirect));
        }
        // A group is still electing its leader.
        this.#opened.delete(space);
        setTimeout(() => this.#open(space), retryMs);
        return;
      }
      default:
    }
  }

  get isOpen(): boolean {
    return this.#opened.size === this.#writers.length;
  }

  start(): void {
    this.#isStarted = true;
    this.#isPaused = false;
    for (const writer of this.#writers) if (!writer.isWaiting) this.#next(writer);
  }

  /** The writers send nothing more until `start` is called again. */
  pause(): void {
    this.#isPaused = true;
    this.#acknowledge();
  }

  close(): void {
    this.#socket?.close();
  }

  #next(writer: Writer): void {
    writer.isWaiting = true;
    writer.sentAt = performance.now();
    this.#socket?.send(writer.next(this.#options.keysPerWriter));
  }

  #open(space: SpaceId): void {
    this.#socket?.send(openFrame(space, ++this.#round));
  }

  #say(message: Message): void {
    this.#socket?.send(encodeMessage(message));
  }

  /** A server closes a connection that has been silent for long. */
  ping(): void {
    if (this.#isPaused) this.#say({ kind: 'ping' });
  }

  #acknowledge(): void {
    this.#acked = this.#received;
    this.#say({ kind: 'ack', received: this.#received });
  }

  #committed(frame: string, chars: number): void {
    this.#received += chars;
    if (this.#isPaused || this.#received - this.#acked > ACK_EVERY) this.#acknowledge();
    const writer = this.#writerOf(frame, COMMITS);
    if (writer === undefined) return;
    // Ignore commits that the server has made itself, because they do not answer an update.
    const idAt = frame.indexOf(writer.idText);
    if (idAt < 0) return;
    if (!frame.includes(APPLIED, idAt)) {
      return this.#options.lost(new Error(`update ${writer.seq} was not applied: ${frame}`));
    }
    this.#answered(writer);
  }

  #answered(writer: Writer | undefined): void {
    if (writer === undefined) return;
    this.#options.answered(performance.now() - writer.sentAt);
    writer.isWaiting = false;
    if (!this.#isPaused) this.#next(writer);
  }

  #writerOf(frame: string, head: string): Writer | undefined {
    const at = head.length + this.#stem.length;
    const writer = this.#writers[Number(frame.slice(at, frame.indexOf('"', at)))];
    if (writer === undefined) this.#options.lost(new Error(`nobody waits for this: ${frame}`));
    return writer;
  }
}

export class Writer {
  readonly space: SpaceId;
  readonly #replica: ReplicaId;
  seq = 0;
  sentAt = 0;
  isWaiting = false;
  readonly #parts: readonly string[];

  constructor(replica: ReplicaId, space: SpaceId, what: LoadLinkOptions['what']) {
    this.space = space;
    this.#replica = replica;
    this.#parts = what === 'commits' ? updateParts(replica, space) :
      [`{"kind":"barrier","space":"${space}","id":`, '}'];
  }

  /** The id of the writer's last update, as it is written in the commit. */
  get idText(): string {
    return `"id":{"replica":"${this.#replica}","seq":${this.seq}}`;
  }

  /** Returns the writer's next update or read as text. An update writes one of `keys` rows. */
  next(keys = 1): string {
    this.seq += 1;
    const [first = '', second = '', third = '', last = ''] = this.#parts;
    return third === '' ? first + this.seq + second :
      first + this.seq + second + this.seq + third + random.uint32() % keys + last;
  }
}

/**
 * Returns an update as text in four parts. The three numbers that change with each update belong
 * between them.
 */
function updateParts(replica: ReplicaId, space: SpaceId): readonly string[] {
  const text = encodeMessage({
    kind: 'updates',
    space,
    updates: [{
      id: { replica, seq: 111_222_333 }, lamport: 444_555_666, context: { csn: 0, vector: {} },
      name: 'put', version: 1, args: { id: 'k777888999', v: VALUE }, at: 1_767_225_600_000,
    }],
  });
  const parts = text.split(/111222333|444555666|777888999/);
  if (parts.length !== 4) throw new Error('The update message has another shape than the load expects');
  return parts;
}

export const hello = (replica: ReplicaId, token = 'dev:bench'): string =>
  encodeMessage({ kind: 'hello', versions: [1, 2], app: 'bench', appVersion: 1, replica, token });

export const openFrame = (space: SpaceId, round = 1): string => encodeMessage({
  kind: 'open', space, round, wants: 'all', summary: { history: '', csn: 0, vector: {} },
  settledSeq: 0,
});
