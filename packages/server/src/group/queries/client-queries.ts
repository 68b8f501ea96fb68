/**
 * Takes the named queries of one connection, and sends their answers. Answers share the link's
 * window with commits. While it is full, no query runs, so a slow link gets only the newest result.
 */
import {
  decodeQuery, decodeQueryValue, decodeUnquery, encodeAnswer, limits as protocolLimits,
  QUERIES_PER_LINK_MAX, TOO_MANY_QUERIES, type LinkFlow, type QueryAnswer, type QueryRefusal,
  type SpaceId,
} from '@oxbow/sdk/internal';
import type { ClientConnection } from '../../clients/connection.js';
import type { Claims } from '../../clients/outputs.js';
import type { GroupQueries } from './group-queries.js';
import { ServedQuery, type QueryClient } from './served-query.js';

export interface QueryLink {
  readonly connection: ClientConnection;
  readonly window: LinkFlow;
  /** A function of the app has thrown. A client can cause that without end. */
  readonly failed: (fields: Readonly<Record<string, unknown>>) => void;
}

export class ClientQueries implements QueryClient {
  claims: Claims;
  readonly #link: QueryLink;
  readonly #queries: GroupQueries;
  readonly #open = new Map<number, ServedQuery>();
  /** The queries that wait for room on the link. */
  readonly #blocked = new Set<ServedQuery>();
  #heldChars = 0;

  constructor(queries: GroupQueries, link: QueryLink, claims: Claims) {
    this.#queries = queries;
    this.#link = link;
    this.claims = claims;
  }

  onFrame(frame: string, kind: 'query' | 'unquery'): void {
    try {
      if (kind === 'query') this.#onQuery(frame);
      else this.#open.get(decodeUnquery(frame))?.cancel();
    } catch (error) {
      this.#link.connection.blame(error);
    }
  }

  #onQuery(frame: string): void {
    const [id, question] = decodeQuery(frame);
    // Networks may repeat frames.
    if (this.#open.has(id)) return;
    // Each run decodes its own copy, and must not find the text unreadable.
    decodeQueryValue(question.args);
    if (this.#open.size >= QUERIES_PER_LINK_MAX) {
      return this.#send(id, question.space, { ...TOO_MANY_QUERIES, ends: true });
    }
    const query = new ServedQuery(this.#queries, this, id, question);
    this.#open.set(id, query);
    query.start();
  }

  hasRoomFor(query: ServedQuery): boolean {
    if (!this.#hasRoom) this.#blocked.add(query);
    return this.#hasRoom;
  }

  get #hasRoom(): boolean {
    return this.#link.window.roomChars > this.#heldChars;
  }

  /** Call this when the client has acknowledged frames. */
  maybeResume(): void {
    if (this.#blocked.size === 0 || !this.#hasRoom) return;
    for (const query of this.#blocked) query.resume();
    this.#blocked.clear();
  }

  holding(chars: number): void {
    this.#heldChars += chars;
    if (chars < 0) this.maybeResume();
  }

  send({ id, space }: ServedQuery, answer: QueryAnswer): void {
    this.#send(id, space, answer);
  }

  #send(id: number, space: SpaceId, answer: QueryAnswer): void {
    const { connection, window } = this.#link;
    if (!connection.checkToken()) return;
    const frame = encodeAnswer(id, space, 'code' in answer
      ? { ...answer, message: answer.message.slice(0, protocolLimits.textCharsMax) }
      : { ...answer, minVersion: this.#queries.minVersion });
    window.onSent(frame.length, this.#queries.parts.node.turn.elapsedMs);
    connection.send(frame);
  }

  failed({ space, question: { name, args } }: ServedQuery, why: QueryRefusal): void {
    if (why.code === 'query-failed') {
      return this.#link.failed({ query: name, space, reason: why.message });
    }
    // The same call in each of the other spaces might block the server for as long.
    for (const other of [...this.#open.values()]) {
      const isSameCall = other.question.name === name && other.question.args.json === args.json;
      if (isSameCall && !other.hasRun) other.fail(why);
    }
  }

  ended(query: ServedQuery): void {
    this.#open.delete(query.id);
    this.#blocked.delete(query);
  }

  /** The client asks again, and its new rights count then. */
  changeClaims(claims: Claims): void {
    this.claims = claims;
    const renewed = { code: 'token-expired', message: 'The token was renewed.', isPassing: true };
    for (const query of [...this.#open.values()]) query.fail(renewed);
  }

  end(): void {
    for (const query of [...this.#open.values()]) query.cancel();
  }
}
