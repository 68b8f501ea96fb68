/**
 * The network of a phone on a train. Its links and HTTP requests share little bandwidth, a message
 * arrives only when its last packet has, and each tunnel loses everything that is on its way.
 * Nothing is compressed, so a char counts as a byte.
 */
import { OxbowError } from '@oxbow/sdk/internal';
import type { Transport } from '../../../../packages/sdk/src/drivers/transport/transport.js';
import type { FileOutputs } from '../../../../packages/sdk/src/features/files/machine/outputs.js';
import { QUIET, SLICES } from '../../../../packages/sdk/src/protocol/wire/message.js';
import type { ServingEngine } from '../../../../packages/server/src/engine/engine.js';
import type { Node } from '../../../../packages/server/src/host/node.js';
import type { World } from '../world/world.js';

export interface LineQuality {
  readonly roundTripMs: number;
  /** In each direction. */
  readonly bytesPerMs: number;
}

export const OFFICE: LineQuality = { roundTripMs: 2, bytesPerMs: 1e5 };
const PACKET_BYTES = 4_096;
const HTTP_HEAD_BYTES = 400;

/** The messages that wait in one direction of one connection. */
type Queue = { left: number; readonly arrived: () => void }[];
type FarEnd = Pick<Node<ServingEngine>, 'accept' | 'files'>;
type Direction = 'up' | 'down';

interface Connection extends Record<Direction, Queue> {
  readonly reset: () => void;
}

export class Line {
  quality = OFFICE;
  /** The bytes that have crossed the line, in both directions together. */
  carried = 0;
  /** Why the device or the server has ended links that were working. */
  readonly hangUps: string[] = [];
  readonly #world: World;
  readonly #node: FarEnd;
  readonly #connections = new Set<Connection>();
  /** The queues that have messages, in the order of their turns. */
  readonly #turns = { up: new Set<Queue>(), down: new Set<Queue>() };
  #darkUntilMs = 0;

  constructor(world: World, node: FarEnd) {
    this.#world = world;
    this.#node = node;
  }

  /** Only the device learns of a cut. The server finds out when the device is back. */
  enterTunnel(forMs: number): void {
    this.#world.trace(`a tunnel of ${forMs} ms, after ${this.carried} bytes`);
    this.#darkUntilMs = this.#world.now + forMs;
    for (const connection of [...this.#connections]) if (this.#end(connection)) connection.reset();
  }

  transport(user: string, addresses: readonly string[]): Transport {
    const world = this.#world;
    return {
      name: 'server', addresses, features: [QUIET, SLICES], token: (done) => world.soon(() => done(user)),
      connect: (events) => {
        const carry = (way: Direction, frame: string, arrived: () => void): void => this.#send(link, way, frame.length, () => {
          if (this.quality !== OFFICE) world.trace(`${way} ${frame.length} ${frame.slice(0, 110)}`);
          arrived();
        });
        // The handshakes of TCP and of the WebSocket take a round trip each.
        const link = this.#dial(2, () => events.closed('a tunnel'), () => {
          const server = this.#node.accept({
            send: (frame) => carry('down', frame, () => events.received(frame)),
            close: (code) => {
              if (this.#connections.has(link)) this.hangUps.push(code);
              this.#send(link, 'down', 1, () => this.#end(link) && events.closed(code));
            },
          });
          events.opened({
            send: (frame) => carry('up', frame, () => server.received(frame)),
            close: () => {
              if (this.#end(link)) this.hangUps.push('the device has given up');
              world.soon(() => server.closed('link-closed'));
            },
          });
        });
        return () => void this.#end(link);
      },
    };
  }

  readonly http: FileOutputs['http'] = ({ method, url, body }, done) => {
    const target = url.replace(/^.*?\/files\//, '');
    const fail = (): void => done({ ok: false, error: new OxbowError('files-unavailable', 'a tunnel') });
    const request = this.#dial(0, fail, () => this.#send(request, 'up', HTTP_HEAD_BYTES + (body?.length ?? 0), () => {
      this.#node.files?.routes?.handle(method, target, body?.slice(), ({ status, body: bytes }) => {
        this.#world.trace(`${method} of ${body?.length ?? bytes.length} bytes: ${status}`);
        this.#send(request, 'down', HTTP_HEAD_BYTES + bytes.length, () => {
          this.#end(request);
          done({ ok: true, value: { status, bytes: new Uint8Array(bytes) } });
        });
      });
    }));
    return () => void this.#end(request);
  };

  #dial(roundTrips: number, reset: () => void, opened: () => void): Connection {
    const connection: Connection = { up: [], down: [], reset };
    this.#connections.add(connection);
    this.#world.after(roundTrips * this.quality.roundTripMs, () => {
      if (this.#world.now < this.#darkUntilMs && this.#end(connection)) reset();
      if (this.#connections.has(connection)) opened();
    });
    return connection;
  }

  /** Returns false if the connection had ended before. */
  #end(connection: Connection): boolean {
    connection.up.length = connection.down.length = 0;
    return this.#connections.delete(connection);
  }

  #send(connection: Connection, way: Direction, bytes: number, arrived: () => void): void {
    if (!this.#connections.has(connection)) return;
    const turns = this.#turns[way];
    const wasIdle = turns.size === 0;
    connection[way].push({ left: bytes, arrived: () => this.#connections.has(connection) && arrived() });
    turns.add(connection[way]);
    if (wasIdle) this.#sendPacket(turns);
  }

  #sendPacket(turns: Set<Queue>): void {
    const [queue] = turns;
    if (queue === undefined) return;
    const bytes = Math.min(PACKET_BYTES, queue[0]?.left ?? 0);
    this.#world.after(bytes / this.quality.bytesPerMs, () => {
      const [message] = queue;
      this.carried += bytes;
      if (message !== undefined && (message.left -= bytes) === 0) {
        queue.shift();
        this.#world.after(this.quality.roundTripMs / 2, message.arrived);
      }
      turns.delete(queue);
      if (queue.length > 0) turns.add(queue);
      this.#sendPacket(turns);
    });
  }
}
