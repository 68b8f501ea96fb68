/**
 * A proxy that removes the upgrade to WebSocket, as many company networks do. It buffers every
 * request and answer whole, and can lose, repeat and replace them.
 */
import { once } from 'node:events';
import { Agent, createServer, request as send, type IncomingMessage, type ServerResponse } from 'node:http';
import { connect, type AddressInfo, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { buffer } from 'node:stream/consumers';

export const FAULTS = [
  'request lost', 'answer lost', 'answer cut short', 'request repeated', 'answer repeated', 'error page', 'block page', 'foreign JSON',
] as const;
/** A client pauses after `too many requests`, so tests don't draw that one at random. */
export type Fault = typeof FAULTS[number] | 'too many requests';

interface Answer {
  readonly status: number;
  readonly headers: IncomingMessage['headers'];
  readonly body: Buffer;
}

const page = (status: number, type: string, text: string): Answer =>
  ({ status, headers: { 'content-type': type }, body: Buffer.from(text) });

export class WebProxy {
  /**
   * `ignored`: the handshake gets no answer. `muted`: only the server's frames pass after it.
   * `muted later`: so does the client's first frame.
   */
  sockets: 'removed' | 'passed' | 'ignored' | 'muted' | 'muted later' = 'removed';
  /** Chooses what happens to a request. */
  faultOf: (url: string, body: Buffer) => Fault | undefined = () => undefined;
  /** A longer answer breaks off, as on a weak network. */
  answerBytesMax = Infinity;
  /** Changes the address of a request before it is passed on. */
  rewrite = (url: string): string => url;
  /** The addresses of all requests, without handshakes. */
  readonly requests: string[] = [];
  readonly #agent = new Agent({ keepAlive: true });
  readonly #connections = new Set<Duplex>();
  #lastAnswer: Answer | undefined;
  readonly #server = createServer((request, response) => {
    this.#pass(request, response).catch(() => response.writeHead(502).end('<h1>Bad gateway</h1>'));
  });

  /** `portOf` chooses the server on this machine for each request. */
  private constructor(readonly portOf: (url: string) => number) {}

  static async to(port: number | ((url: string) => number)): Promise<WebProxy> {
    const proxy = new WebProxy(typeof port === 'number' ? () => port : port);
    proxy.#server.keepAliveTimeout = 0;
    proxy.#server.on('connection', (socket: Socket) => {
      proxy.#connections.add(socket.on('close', () => proxy.#connections.delete(socket)));
    });
    proxy.#server.on('upgrade', (request, socket) => proxy.#upgrade(request, socket));
    await once(proxy.#server.listen(0, '127.0.0.1'), 'listening');
    return proxy;
  }

  get url(): string {
    return `ws://127.0.0.1:${(this.#server.address() as AddressInfo).port}/sync`;
  }

  async close(): Promise<void> {
    for (const socket of this.#connections) socket.destroy();
    this.#agent.destroy();
    await once(this.#server.close(), 'close');
  }

  #upgrade({ url = '', headers }: IncomingMessage, front: Duplex): void {
    front.on('error', () => front.destroy());
    if (this.sockets === 'ignored') return void front.resume().on('end', () => front.destroy());
    const { upgrade: _upgrade, ...others } = headers;
    const passed = this.sockets === 'removed' ? { ...others, connection: 'close' } : headers;
    const back = connect(this.portOf(url), '127.0.0.1');
    back.write(`GET ${url} HTTP/1.1\r\n${Object.entries(passed).map(([name, value]) => `${name}: ${String(value)}\r\n`).join('')}\r\n`);
    back.on('error', () => front.destroy()).pipe(front).on('close', () => back.destroy());
    if (this.sockets === 'muted later') front.once('data', (first: Buffer) => back.write(first));
    if (this.sockets.startsWith('muted')) front.resume().on('end', () => front.destroy());
    else front.pipe(back);
  }

  async #pass(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { url = '' } = request;
    this.requests.push(url);
    const gone = new AbortController();
    response.on('close', () => response.writableFinished || gone.abort());
    const body = await buffer(request);
    const fault = this.faultOf(url, body);
    const ask = (): Promise<Answer> => this.#ask(request, body, gone.signal);
    const give = (answer: Answer): void => void response.writeHead(answer.status, answer.headers).end(answer.body);
    if (fault === 'request lost') return void response.destroy();
    if (fault === 'block page') return give(page(200, 'text/html', '<h1>Request rejected</h1>'));
    if (fault === 'foreign JSON') return give(page(403, 'application/json', '{"code":"forbidden","message":"Blocked","closed":"forbidden"}'));
    if (fault === 'too many requests') return give(page(429, 'text/html', '<h1>Too many requests</h1>'));
    if (fault === 'request repeated') await ask();
    const answer = await ask();
    const earlier = this.#lastAnswer;
    this.#lastAnswer = answer;
    if (fault === 'answer lost') response.destroy();
    else if (fault === 'answer cut short' || answer.body.length > this.answerBytesMax) response.writeHead(answer.status, answer.headers).write(answer.body.subarray(0, -3), () => response.destroy());
    else if (fault === 'answer repeated') give(earlier ?? answer);
    else if (fault === 'error page') give(page(504, 'text/html', '<h1>Gateway timeout</h1>'));
    else give(answer);
  }

  async #ask({ method, url: path = '', headers }: IncomingMessage, body: Buffer, signal: AbortSignal): Promise<Answer> {
    const asked = send({ host: '127.0.0.1', port: this.portOf(path), method, path: this.rewrite(path), headers, signal, agent: this.#agent });
    const answer = await new Promise<IncomingMessage>((resolve, reject) => asked.on('response', resolve).on('error', reject).end(body));
    return { status: answer.statusCode ?? 502, headers: answer.headers, body: await buffer(answer) };
  }
}
