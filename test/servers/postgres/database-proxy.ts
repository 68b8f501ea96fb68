/**
 * A proxy between the nodes and their database, which breaks single requests. It need not know the
 * protocol: a client of PostgreSQL waits for each answer before it sends the next request, and the
 * server answers a statement outside of a transaction only after the commit.
 */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';

export type Fate =
  | { readonly kind: 'delivered' }
  /** The connection breaks, and the database never gets the request. */
  | { readonly kind: 'cut-before' }
  /** The database has done the request, and the connection breaks in place of the answer. */
  | { readonly kind: 'cut-after' }
  /** The connection breaks, and the database gets the request later. */
  | { readonly kind: 'late'; readonly delayMs: number }
  /** The connection stays open, and carries nothing any more. */
  | { readonly kind: 'swallowed' };

export const DELIVERED: Fate = { kind: 'delivered' };

export class DatabaseProxy {
  /** Decides what happens to each request. */
  fate = (): Fate => DELIVERED;
  readonly #server = createServer((socket) => this.#accept(socket));
  readonly #sockets = new Set<Socket>();

  /** `targetPort` can be changed, as for a failover. */
  private constructor(public targetPort: number) {}

  static async start(targetPort: number): Promise<DatabaseProxy> {
    const proxy = new DatabaseProxy(targetPort);
    await once(proxy.#server.listen(0, '127.0.0.1'), 'listening');
    return proxy;
  }

  get port(): number {
    const address = this.#server.address();
    if (typeof address !== 'object' || address === null) throw new Error('the proxy is closed');
    return address.port;
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await once(this.#server.close(), 'close');
  }

  #accept(node: Socket): void {
    const database = connect(this.targetPort, '127.0.0.1');
    for (const socket of [node, database]) {
      this.#sockets.add(socket.setNoDelay(true));
      // Errors are expected here, and the event `close` follows each of them.
      socket.on('error', () => socket.destroy()).on('close', () => this.#sockets.delete(socket));
    }
    /** Undefined: the last request is answered. */
    let fate: Fate | undefined;
    const held: Buffer[] = [];
    node.on('data', (bytes: Buffer) => {
      fate ??= this.fate();
      if (fate.kind === 'cut-before') node.destroy();
      else if (fate.kind === 'late') {
        held.push(bytes);
        // The rest of a long request arrives meanwhile.
        setTimeout(() => node.destroy(), 20);
      } else if (fate.kind !== 'swallowed') database.write(bytes);
    });
    database.on('data', (bytes: Buffer) => {
      if (fate?.kind === 'cut-after') node.destroy();
      if (fate !== undefined && fate.kind !== 'delivered') return;
      fate = undefined;
      node.write(bytes);
    });
    node.on('close', () => {
      if (fate?.kind === 'late') setTimeout(() => database.end(Buffer.concat(held)), fate.delayMs).unref();
      else database.end();
    });
    database.on('close', () => {
      if (fate?.kind !== 'swallowed') node.end();
    });
  }
}
