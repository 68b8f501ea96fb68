/**
 * One space has 1,000 readers, each with its own connection. One of them writes, and waits until
 * all have the commit. A server with nothing but `ws` sends the same text to as many clients. It
 * stores nothing, and has no flow control.
 */
import { fork } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { encodeMessage, limits, type ReplicaId, type SpaceId } from '@oxbow/sdk/internal';
import { Nodes } from '../../servers/cluster/nodes.js';
import { bundle } from './bundle.js';
import { freePorts } from './free-ports.js';
import { hello, openFrame, Writer } from './load-link.js';
import { loadSocket, type LoadSocket } from './load-socket.js';
import { startClock } from './processor-time.js';
import { median } from './statistics.js';

const scratch = fileURLToPath(new URL('../../../.tmp/bench', import.meta.url));
const READERS = 1_000;
const CONNECTING_MAX = 100;
const WARM_UP_ROUNDS = 3;
const ROUNDS = 9;
const MESSAGES_IN_ROUND = 20;
// reason: the name is a plain text, and the protocol has its own type for names of spaces.
const SPACE = 'popular' as SpaceId;

export async function measureFanOut(): Promise<Record<string, number>> {
  mkdirSync(scratch, { recursive: true });
  const folder = mkdtempSync(join(scratch, 'fan-out-'));
  const ends: (() => unknown)[] = [() => rmSync(folder, { recursive: true, force: true })];
  try {
    const execArgv = ['--max-semi-space-size=128'];
    const node = await Nodes.start({
      folder, app: await bundle('bench-app.ts', scratch), count: 1, isAlone: true,
      execArgv, env: { NODE_ENV: 'production' },
    });
    ends.push(() => node.stop());
    const [port = 0] = await freePorts(1);
    const bare = fork(await bundle('broadcast-server.ts', scratch), [String(port)], { execArgv });
    ends.push(() => bare.kill());
    await once(bare, 'message');
    const [ours, theirs] = [new Readers(), new Readers()];
    ends.push(() => ours.close(), () => theirs.close());
    const writer = new Writer(await ours.openSpace(node.url(0)), SPACE, 'commits');
    await theirs.connect(`ws://127.0.0.1:${port}/`);
    return await measureInTurns([
      { name: 'oxbow', pid: node.pid(0) ?? 0, send: () => ours.broadcast(writer.next()) },
      { name: 'ws', pid: bare.pid ?? 0, send: () => theirs.broadcast('x'.repeat(ours.lastChars)) },
    ]);
  } finally {
    for (const end of ends.reverse()) await end();
  }
}

interface Peer {
  readonly name: string;
  readonly pid: number;
  readonly send: () => Promise<void>;
}

async function measureInTurns(peers: readonly Peer[]): Promise<Record<string, number>> {
  const turns = peers.map((peer) =>
    ({ ...peer, us: new Array<number>(), ms: new Array<number>() }));
  for (let round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
    for (const { pid, send, us, ms } of turns) {
      const [stop, startedMs] = [startClock(pid), performance.now()];
      for (let i = 0; i < MESSAGES_IN_ROUND; i++) await send();
      if (round < 0) continue;
      us.push(stop().mainUs / MESSAGES_IN_ROUND / READERS);
      ms.push((performance.now() - startedMs) / MESSAGES_IN_ROUND);
    }
  }
  return Object.fromEntries(turns.flatMap(({ name, us, ms }) =>
    [[`${name}.fan_out_us_per_reader`, median(us)], [`${name}.fan_out_ms`, median(ms)]]));
}

/** Connects some at a time, so that the server's queue of new connections does not overflow. */
async function forAllReaders(connect: (reader: number) => Promise<unknown>): Promise<void> {
  for (let first = 0; first < READERS; first += CONNECTING_MAX) {
    await Promise.all(Array.from({ length: CONNECTING_MAX }, (_, i) => connect(first + i)));
  }
}

class Readers {
  /** The length of the last message that all have got. */
  lastChars = 0;
  readonly #sockets: LoadSocket[] = [];
  #missing = 0;
  #done = (): void => undefined;
  #failed: (error: Error) => void = () => undefined;

  /** Connects to the bare server. */
  async connect(url: string): Promise<void> {
    await forAllReaders(() => this.#add(url, (_frame, chars) => this.#got(chars)));
  }

  /** Connects to Oxbow. Returns the replica of the reader that also writes. */
  async openSpace(url: string): Promise<ReplicaId> {
    // reason: a new UUID is a plain text, and the protocol has its own type for ids.
    const newReplica = (): ReplicaId => randomUUID() as ReplicaId;
    const writer = newReplica();
    await Promise.all([this.#until(READERS), forAllReaders(async (i) => {
      let [received, ackedMs, isOpen] = [0, performance.now(), false];
      const socket = await this.#add(url, (frame, chars) => {
        if (frame.startsWith('{"kind":"commits"')) {
          received += chars;
          this.#got(chars);
          if (performance.now() - ackedMs < limits.ackDelayMs) return;
          ackedMs = performance.now();
          socket.send(encodeMessage({ kind: 'ack', received }));
        } else if (frame.startsWith('{"kind":"welcome"')) socket.send(openFrame(SPACE));
        else if (frame.startsWith('{"kind":"fail"')) this.#failed(new Error(frame));
        else if (frame.startsWith('{"kind":"opened"') && !isOpen) {
          isOpen = true;
          this.#got(chars);
        }
      });
      socket.send(hello(socket === this.#sockets[0] ? writer : newReplica(), `dev:reader-${i}`));
    })]);
    return writer;
  }

  /** Resolves when all readers have got the server's answer to this frame. */
  broadcast(frame: string): Promise<void> {
    const arrived = this.#until(READERS);
    this.#sockets[0]?.send(frame);
    return arrived;
  }

  close(): void {
    for (const socket of this.#sockets) socket.close();
  }

  async #add(url: string, received: (frame: string, chars: number) => void): Promise<LoadSocket> {
    const socket = await loadSocket(url, { received, failed: (error) => this.#failed(error) });
    this.#sockets.push(socket);
    return socket;
  }

  #until(messages: number): Promise<void> {
    this.#missing = messages;
    return new Promise((resolve, reject) => ([this.#done, this.#failed] = [resolve, reject]));
  }

  #got(chars: number): void {
    this.lastChars = chars;
    this.#missing -= 1;
    if (this.#missing === 0) this.#done();
  }
}
