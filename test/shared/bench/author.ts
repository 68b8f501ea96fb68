/** A client that makes one update at a time, and waits until it is committed. */
import { randomUUID } from 'node:crypto';
import { WebSocket } from 'ws';
import {
  decodeMessage, encodeMessage, type Message, type Opened, type ReplicaId, type SpaceId,
} from '@oxbow/sdk/internal';
import { hello } from './load-link.js';

const VALUE = 'x1y2z3w4'.repeat(25);
const ACK_EVERY_MS = 1_000;

export class Author {
  readonly #socket: WebSocket;
  // reason: a new UUID is a plain text, and the protocol has its own type for ids.
  readonly #replica = randomUUID() as ReplicaId;
  /** How many updates were made in each space. */
  readonly #made = new Map<SpaceId, number>();
  readonly #spaces: readonly SpaceId[];
  readonly #opened = new Set<SpaceId>();
  #round = 0;
  /** The last update. */
  #sent: Message & { readonly kind: 'updates' } | undefined;
  #received = 0;
  #ackedAt = 0;
  /** Called when all spaces are open, and later when the last update is committed. */
  #done = (): void => undefined;
  #failed: (error: Error) => void = () => undefined;

  private constructor(url: string, spaces: readonly SpaceId[]) {
    this.#spaces = spaces;
    this.#socket = new WebSocket(url, 'oxbow', { perMessageDeflate: false });
    this.#socket.on('open', () => this.#socket.send(hello(this.#replica)));
    this.#socket.on('message', (data: Buffer) => this.#take(data.toString()));
    this.#socket.on('error', (error) => this.#failed(error));
    this.#socket.on('close', () => this.#failed(new Error('the server has closed the link')));
  }

  /** Resolves when all these spaces are open. */
  static async connect(url: string, spaces: readonly SpaceId[]): Promise<Author> {
    const author = new Author(url, spaces);
    await author.#answer();
    return author;
  }

  /** Writes a row of 200 bytes in each of these spaces. Resolves when the update is committed. */
  commit(spaces: readonly SpaceId[], name = 'put'): Promise<void> {
    const [home, ...others] = spaces;
    if (home === undefined) throw new Error('an update needs a space');
    const seq = (this.#made.get(home) ?? 0) + 1;
    this.#made.set(home, seq);
    const answer = this.#answer();
    this.#sent = {
      kind: 'updates', space: home,
      updates: [{
        id: { replica: this.#replica, seq }, lamport: seq, context: { csn: 0, vector: {} },
        name, version: 1, args: { id: 'k', v: VALUE, others }, at: Date.now(),
      }],
    };
    this.#say(this.#sent);
    return answer;
  }

  close(): void {
    this.#failed = () => undefined;
    this.#socket.close();
  }

  #answer(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#done = resolve;
      this.#failed = reject;
    });
  }

  #say(message: Message): void {
    this.#socket.send(encodeMessage(message));
  }

  #take(frame: string): void {
    this.#received += frame.length;
    if (performance.now() - this.#ackedAt > ACK_EVERY_MS) {
      this.#ackedAt = performance.now();
      this.#say({ kind: 'ack', received: this.#received });
    }
    const message = decodeMessage(frame);
    switch (message.kind) {
      case 'welcome':
        for (const space of this.#spaces) this.#open(space);
        return;
      case 'opened':
        return this.#spaceOpened(message);
      case 'commits':
        for (const { id, outcome } of message.entries) {
          // The other entries are the parts of this author's updates in other spaces.
          if (id.replica !== this.#replica) continue;
          if (outcome.kind === 'applied') this.#done();
          else this.#failed(new Error(`an update was not applied: ${frame}`));
        }
        return;
      case 'ping':
        return this.#say({ kind: 'pong' });
      case 'fail':
        // On a busy machine, another node may take over the space.
        if (message.space === undefined || message.retryMs === undefined) this.#failed(new Error(frame));
        else setTimeout(this.#open.bind(this), message.retryMs, message.space);
        return;
      default:
    }
  }

  #open(space: SpaceId): void {
    const summary = { history: '', csn: 0, vector: {} };
    this.#say({ kind: 'open', space, round: ++this.#round, wants: 'all', summary, settledSeq: 0 });
  }

  #spaceOpened({ space, completion, settledSeq }: Opened): void {
    if (completion > 0) return;
    this.#opened.add(space);
    if (this.#sent === undefined) {
      if (this.#opened.size === this.#spaces.length) this.#done();
    } else if (this.#sent.space === space) {
      // The space was opened again. The update may have got lost, or its answer.
      if (settledSeq === this.#made.get(space)) this.#done();
      else this.#say(this.#sent);
    }
  }
}
