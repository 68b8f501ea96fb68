/**
 * A TCP proxy that behaves like a phone's link: it is slow, all connections share its bandwidth,
 * and it breaks. It works on bytes, so it also slows compressed frames and the uploads of files.
 */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';

export interface LinkQuality {
  readonly roundTripMs?: number;
  /** In each direction. */
  readonly bytesPerSecond?: number;
  readonly cutEveryMs?: number;
  /** Cuts after this many bytes in both directions together, however busy the machine is. */
  readonly cutEveryBytes?: number;
}

export const TRAIN: LinkQuality = { roundTripMs: 600, bytesPerSecond: 50_000, cutEveryMs: 20_000 };

const TICK_MS = 10;
const PACKET_BYTES = 1_400;
/** With this much on its way, the proxy stops reading, so that the sender's buffers fill up. */
const WINDOW_BYTES = 256 * 1_024;
const DIRECTIONS = ['up', 'down'] as const;
type Direction = typeof DIRECTIONS[number];

/** One direction of one connection. */
interface Flow {
  readonly from: Socket;
  readonly to: Socket;
  readonly packets: { readonly bytes: Buffer; readonly dueMs: number }[];
  queuedBytes: number;
}

export class BadLink {
  /** The bytes that have arrived. `up` is towards the server. */
  readonly bytes = { up: 0, down: 0 };
  connections = 0;
  cuts = 0;
  /** While this is true, new connections fail. */
  isDown = false;
  /** While this is true, the server's answers wait, but the connections stay open. */
  holdsAnswers = false;
  readonly #server = createServer({ allowHalfOpen: true }, (socket) => this.#accept(socket));
  readonly #flows = { up: new Set<Flow>(), down: new Set<Flow>() };
  /** A packet goes out whole, so a tick can use some bandwidth of the following ones. */
  readonly #overdrawn = { up: 0, down: 0 };
  readonly #timer = setInterval(() => this.#tick(), TICK_MS);
  #tickedMs = performance.now();
  #lastCut = { atMs: performance.now(), bytes: 0 };

  /** A test may replace `quality` at any time. */
  private constructor(readonly target: URL, public quality: LinkQuality) {}

  static async to(url: string, quality: LinkQuality): Promise<BadLink> {
    const link = new BadLink(new URL(url), quality);
    await once(link.#server.listen(0, '127.0.0.1'), 'listening');
    return link;
  }

  get url(): string {
    const { port } = this.#server.address() as AddressInfo;
    return Object.assign(new URL(this.target), { port }).href;
  }

  /** Ends all connections, and loses the bytes that are on their way. */
  cut(): void {
    this.cuts += 1;
    this.#lastCut = { atMs: performance.now(), bytes: this.bytes.up + this.bytes.down };
    for (const flows of Object.values(this.#flows)) {
      for (const { from, to } of flows) {
        from.destroy();
        to.destroy();
      }
      flows.clear();
    }
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    this.cut();
    await once(this.#server.close(), 'close');
  }

  #accept(device: Socket): void {
    if (this.isDown) return void device.destroy();
    this.connections += 1;
    const server = connect({ port: Number(this.target.port), host: '127.0.0.1', allowHalfOpen: true });
    this.#follow('up', device, server);
    this.#follow('down', server, device);
  }

  #follow(direction: Direction, from: Socket, to: Socket): void {
    const flow: Flow = { from, to, packets: [], queuedBytes: 0 };
    const handshakeEndMs = performance.now() + (this.quality.roundTripMs ?? 0);
    this.#flows[direction].add(flow);
    from.setNoDelay().on('error', () => to.destroy());
    from.on('data', (bytes: Buffer) => {
      const dueMs = Math.max(performance.now(), handshakeEndMs) + (this.quality.roundTripMs ?? 0) / 2;
      for (let at = 0; at < bytes.length; at += PACKET_BYTES) {
        flow.packets.push({ bytes: bytes.subarray(at, at + PACKET_BYTES), dueMs });
      }
      flow.queuedBytes += bytes.length;
      if (flow.queuedBytes >= WINDOW_BYTES) from.pause();
    });
  }

  #tick(): void {
    const { bytesPerSecond = Infinity, cutEveryMs = Infinity } = this.quality;
    const nowMs = performance.now();
    for (const direction of DIRECTIONS) this.#carry(direction, bytesPerSecond * (nowMs - this.#tickedMs) / 1_000, nowMs);
    this.#tickedMs = nowMs;
    if (nowMs - this.#lastCut.atMs >= cutEveryMs || this.#isUsedUp()) this.cut();
  }

  #isUsedUp(): boolean {
    return this.bytes.up + this.bytes.down - this.#lastCut.bytes >= (this.quality.cutEveryBytes ?? Infinity);
  }

  #carry(direction: Direction, allowedBytes: number, nowMs: number): void {
    if (direction === 'down' && this.holdsAnswers) return;
    const flows = this.#flows[direction];
    let leftBytes = allowedBytes - this.#overdrawn[direction];
    for (const flow of flows) {
      if (leftBytes <= 0 || this.#isUsedUp()) break;
      const [packet] = flow.packets;
      if (flow.to.destroyed || (packet === undefined && !flow.from.readable)) {
        flow.to.end();
        flows.delete(flow);
      } else if (packet !== undefined && packet.dueMs <= nowMs) {
        flow.packets.shift();
        flow.to.write(packet.bytes);
        flow.queuedBytes -= packet.bytes.length;
        if (flow.queuedBytes < WINDOW_BYTES) flow.from.resume();
        this.bytes[direction] += packet.bytes.length;
        leftBytes -= packet.bytes.length;
        // The flow goes to the back of the line, where this loop meets it again.
        flows.delete(flow);
        flows.add(flow);
      }
    }
    this.#overdrawn[direction] = Math.max(0, -leftBytes);
  }
}
