/** A TCP proxy that counts the bytes to a client, and can take the client offline. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

/** A client stores what it has got, and acknowledges it, within this time. */
const SETTLE_MS = 2_000;

export class CountingProxy {
  url = '';
  readonly #sockets = new Set<Socket>();
  #bytes = 0;
  #isCut = false;

  static async to(url: string): Promise<CountingProxy> {
    const [proxy, target] = [new CountingProxy(), new URL(url)];
    const port = Number(target.port);
    const server = createServer((client) => proxy.#pass(client, port)).listen(0, '127.0.0.1');
    await once(server, 'listening');
    target.port = String((server.address() as AddressInfo).port);
    proxy.url = target.href;
    return proxy;
  }

  /** Returns the bytes since the last call. */
  async cut(): Promise<number> {
    await sleep(SETTLE_MS);
    this.#isCut = true;
    for (const socket of this.#sockets) socket.destroy();
    const bytes = this.#bytes;
    this.#bytes = 0;
    return bytes;
  }

  resume(): void {
    this.#isCut = false;
  }

  #pass(client: Socket, port: number): void {
    if (this.#isCut) return void client.destroy();
    const server = connect(port, '127.0.0.1').on('data', (data) => (this.#bytes += data.length));
    for (const [from, to] of [[client, server], [server, client]] as const) {
      this.#sockets.add(from);
      from.setNoDelay().pipe(to);
      from.on('error', () => to.destroy()).on('close', () => {
        this.#sockets.delete(from);
        to.destroy();
      });
    }
  }
}
