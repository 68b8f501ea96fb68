/**
 * Two users who query over HTTP, on nodes with very little memory for bodies and answers. The
 * greedy one sends many queries and MCP batches, reads slowly, and leaves at any moment. The modest
 * one has one request at a time, and must not notice.
 */
import { defineApp, table } from '@oxbow/sdk/internal';
import { BodyMemory } from '../../../../packages/server/src/calls/body-memory.js';
import { CallRoutes, MCP_PATH, type Admitted, type CallMemory } from '../../../../packages/server/src/calls/call-routes.js';
import type { Caller } from '../../../../packages/server/src/calls/caller.js';
import { callLimits } from '../../../../packages/server/src/calls/limits.js';
import type { Offer } from '../../../../packages/server/src/calls/offers.js';
import type { Outlet } from '../../../../packages/server/src/calls/responder.js';
import { FairMemory } from '../../../../packages/server/src/clients/fair-memory.js';
import { Violation } from '../checks/checkers.js';
import { QUERIES } from '../queries/app.js';
import type { Part, Setting } from '../setting.js';
import type { Random } from '../world/random.js';
import { Turmoil } from '../world/turmoil.js';
import type { Process } from '../world/world.js';

const ANSWERS_BYTES_MAX = 50_000;
const BODIES_BYTES_MAX = 400_000;
const READ_MS = 1_000;
/** The routes need only the queries of the app. */
const APP = { ...defineApp({ name: 'simulated', version: 1, tables: { unused: table<{ id: string }>()({ key: 'id' }) }, mutations: {} }), queries: QUERIES };
const OFFER: Offer = { kind: 'query', name: 'room', description: '', version: 1, args: {}, needsArgs: true, dated: new Map() };

interface Request {
  readonly user: 'greedy' | 'modest';
  unreadBytes: number;
  isAnswered: boolean;
  isClosed: boolean;
}

interface Server extends CallMemory {
  readonly routes: CallRoutes;
  readonly requests: Set<Request>;
}

export class Readers implements Part {
  readonly counts = { 'large answers': 0, 'refusals for memory': 0, 'cut answers': 0 };
  readonly #setting: Setting;
  readonly #random: Random;
  readonly #turmoil: Turmoil;
  readonly #servers = new Map<Process, Server>();

  constructor(setting: Setting) {
    this.#setting = setting;
    this.#random = setting.seeds.fork('readers');
    this.#turmoil = new Turmoil(setting.world, this.#random);
  }

  /** Call this whenever a server has started. */
  started(process: Process, caller: Caller): void {
    const memory = { answers: new FairMemory(ANSWERS_BYTES_MAX), bodies: new BodyMemory(BODIES_BYTES_MAX) };
    const routes = new CallRoutes(new Map([[OFFER.name, OFFER]]), memory, {
      app: APP, caller, now: () => process.clock.now(), runApp: (_call, run) => ({ kind: 'done', result: run() }),
    });
    const server = { ...memory, routes, requests: new Set<Request>() };
    this.#servers.set(process, server);
    this.#turmoil.every(1_000, process.bound(() => {
      for (let left = this.#random.int(1, 6); left > 0; left--) this.#request(process, server, 'greedy');
    }));
    this.#turmoil.every(300, process.bound(() => {
      if (![...server.requests].some(({ user }) => user === 'modest')) this.#request(process, server, 'modest');
    }));
  }

  begin(): void {
    // The requests to a server begin when it starts.
  }

  #request({ clock }: Process, server: Server, user: Request['user']): void {
    const random = this.#random;
    const request: Request = { user, unreadBytes: 0, isAnswered: false, isClosed: false };
    let admitted: Admitted | undefined;
    const maybeRelease = (): void => {
      if (request.isAnswered && request.isClosed && server.requests.delete(request)) admitted?.release();
    };
    const close = (): void => {
      if (request.isClosed) return maybeRelease();
      request.isClosed = true;
      admitted?.closed();
      maybeRelease();
    };
    const write = (text: string, read: () => void): void => {
      this.#checkWrite(server, request, text);
      clock.after(random.exponential(READ_MS), () => {
        request.unreadBytes = 0;
        read();
      });
    };
    const end = (text: string): void => {
      write(text, close);
      request.isAnswered = true;
    };
    const outlet: Outlet = {
      bytesOf: ({ length }) => length, send: ({ text }) => end(text), sendPiece: write, endPieces: end,
      cut: () => {
        this.counts['cut answers'] += 1;
        if (user === 'modest') this.#broken('one caller never costs another an answer', 'it was cut');
        request.unreadBytes = 0;
        clock.soon(close);
      },
    };
    const [path, body] = this.#drawRequest();
    const mcp = { version: undefined, method: undefined, name: undefined };
    server.requests.add(request);
    server.routes.admit({ path, token: `dev:${user}`, contentType: 'application/json', idempotencyKey: undefined, mcp }, outlet, (result) => {
      if ('code' in result) return void server.requests.delete(request);
      admitted = result;
      clock.soon(() => result.answer(JSON.stringify(body)));
      if (user === 'greedy' && random.chance(0.3)) clock.after(random.exponential(random.pick([10, READ_MS])), close);
    });
  }

  /** A result repeats its arguments, so their padding decides its size. */
  #drawRequest(): [path: string, body: object] {
    const [random, { spaces }] = [this.#random, this.#setting.swarm];
    const query = {
      spaces: [random.pick(spaces), random.pick(spaces)],
      args: { room: 'none', limit: 1, padding: 'x'.repeat(random.int(5_000, 11_000)) },
    };
    if (random.chance(0.6)) return [`/sync/query/${OFFER.name}`, query];
    return [MCP_PATH, [1, 2].map((id) => ({ jsonrpc: '2.0', id, method: 'tools/call', params: { name: OFFER.name, arguments: query } }))];
  }

  #checkWrite({ requests, bodies }: Server, request: Request, text: string): void {
    if (request.isAnswered) this.#broken('a request has one answer', text.slice(0, 200));
    if (/too-many-calls|Too many large requests/.test(text)) {
      this.counts['refusals for memory'] += 1;
      if (request.user === 'modest') this.#broken('one caller never costs another an answer', text);
    }
    if (text.length <= callLimits.smallAnswerBytes) return;
    this.counts['large answers'] += 1;
    // The first character may be the bracket or comma of a batch.
    request.unreadBytes = text.length - 1;
    const unread = [...requests].reduce((sum, one) => sum + (one.isClosed ? 0 : one.unreadBytes), 0);
    if (unread > ANSWERS_BYTES_MAX || bodies.bytes > BODIES_BYTES_MAX) {
      this.#broken('calls stay within their memory', `${unread} bytes are unread, and bodies take ${bodies.bytes}`);
    }
  }

  /** The server would catch a violation that is thrown in its own code. */
  #broken(promise: string, detail: string): void {
    this.#setting.world.soon(() => {
      throw new Violation(promise, detail);
    });
  }

  heal(): void {
    this.#turmoil.end();
  }

  tryAgain(): void {
    // No request is repeated.
  }

  lastActs(): void {
    // Nothing is left to ask.
  }

  get #living(): Server[] {
    return [...this.#servers].filter(([{ isAlive }]) => isAlive).map(([, server]) => server);
  }

  get isSettled(): boolean {
    return this.#living.every(({ requests }) => requests.size === 0);
  }

  check(): void {
    for (const { answers, bodies } of this.#living) {
      if (answers.bytes + bodies.bytes === 0) continue;
      throw new Violation('a request that has ended takes no memory', `answers take ${answers.bytes} bytes, and bodies ${bodies.bytes}`);
    }
  }

  get state(): string {
    return this.#living.flatMap(({ requests }) => [...requests].map(({ user }) => `a query of ${user} has not ended`)).join(', ');
  }
}
