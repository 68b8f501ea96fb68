/**
 * With `--processes`, the processes share a port by connection, but the requests of a link over
 * HTTP come on many connections, and no load balancer can tell the processes apart. So each process
 * also listens on loopback, where its siblings pass on the requests for its links.
 */
import { once } from 'node:events';
import {
  Agent, createServer, request as send, type IncomingMessage, type RequestListener,
  type ServerResponse,
} from 'node:http';
import type { AddressInfo } from 'node:net';
import { socketLimits } from '../../clients/limits.js';

/** How the processes learn of each other. */
export interface Siblings {
  announce(place: string, port: number): void;
  portOf(place: string): number | undefined;
}

const HOST = '127.0.0.1';
const OF_ONE_CONNECTION = new Set(['connection', 'keep-alive', 'transfer-encoding', 'upgrade', 'expect', 'trailer']);

const passedOn = ({ headers }: IncomingMessage): IncomingMessage['headers'] =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => !OF_ONE_CONNECTION.has(name)));

export class SiblingRelay {
  readonly #siblings: Siblings;
  readonly #agent = new Agent({ keepAlive: true });
  readonly #server =
    createServer({ requestTimeout: 0, keepAliveTimeout: socketLimits.keepAliveMs });

  constructor(siblings: Siblings) {
    this.#siblings = siblings;
  }

  async listen(
    place: string, answer: RequestListener, failed: (error: Error) => void,
  ): Promise<void> {
    await once(this.#server.on('request', answer).listen(0, HOST), 'listening');
    this.#server.on('error', failed);
    // reason: a TCP server that listens has an address with a port.
    this.#siblings.announce(place, (this.#server.address() as AddressInfo).port);
  }

  /**
   * Returns false if no sibling has the place. The sibling sees all headers, so its bounds for
   * strangers also limit what waits here.
   */
  pass(place: string, request: IncomingMessage, response: ServerResponse): boolean {
    const port = this.#siblings.portOf(place);
    if (port === undefined) return false;
    const { method, url: path } = request;
    const cut = (): void => void response.destroy();
    const headers = passedOn(request);
    const passed = send({ host: HOST, port, method, path, headers, agent: this.#agent });
    passed.on('error', cut).once('response', (answer) =>
      answer.on('error', cut).pipe(response.writeHead(answer.statusCode ?? 502, passedOn(answer))));
    response.once('close', () => {
      if (!response.writableFinished || !request.complete) passed.destroy();
    });
    request.pipe(passed);
    return true;
  }

  close(): void {
    this.#server.close().closeAllConnections();
    this.#agent.destroy();
  }
}
