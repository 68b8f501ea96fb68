/**
 * All connections of a group or of the router. The table decides which verified clients get a
 * place, and logs their coming and going.
 */
import { invariant, type Hello } from '@oxbow/sdk/internal';
import { allDone } from './all-done.js';
import {
  ClientConnection, type Client, type ClientHandler, type ConnectionParts, type Contact,
  type TableParts,
} from './connection.js';
import type { Claims, LinkId, Refusal } from './outputs.js';
import { SUPERSEDED, TOO_MANY_LINKS, type Refused } from './refused.js';
import { loggedRights, RightsMemory } from './rights-memory.js';
import { Shares } from './shares.js';
import { TickList } from './tick-list.js';
import { UnfinishedUploads } from './unfinished-uploads.js';

export class ConnectionTable<Handler extends ClientHandler> {
  readonly contact: Contact = { heard: 0, heardQuiet: 0, complaints: 0 };
  readonly #parts: TableParts;
  readonly #serve: (connection: ClientConnection, client: Client) => Handler;
  readonly #connections = new Map<LinkId, ClientConnection<Handler>>();
  /** The connections that have a place, by replica and user. */
  readonly #byClient = new Map<string, ClientConnection>();
  /** The same connections, by user. */
  readonly #shares = new Shares<ClientConnection>();
  readonly #rights: RightsMemory;
  readonly #ticks: TickList<ClientConnection>;
  /** How far the time of day was ahead of `Turn.elapsedMs` when all connections were last woken. */
  #aheadMs = 0;

  constructor(
    parts: ConnectionParts, serve: (connection: ClientConnection, client: Client) => Handler,
  ) {
    this.#ticks = new TickList(parts.limits.tickMs);
    this.#parts = {
      ...parts, contact: this.contact, ticks: this.#ticks, slices: new UnfinishedUploads(),
    };
    this.#serve = serve;
    this.#rights = new RightsMemory(parts.limits.rememberedRightsMax);
  }

  get size(): number {
    return this.#connections.size;
  }

  get needsTicks(): boolean {
    return this.size > 0 || !this.#parts.slices.isEmpty;
  }

  /** A client has connected. It has not sent its token yet. */
  opened(id: LinkId): void {
    this.#add(id, false);
  }

  /** A router forwards a client whose token it has verified. It is welcome at once, or refused. */
  forwarded(id: LinkId, hello: Hello, claims: Claims): void {
    if (this.#add(id, true).greet(hello)) this.verified(id, claims);
  }

  /** The answer to `ConnectionOutputs.verify`. */
  verified(id: LinkId, result: Claims | Refusal): void {
    const connection = this.#connections.get(id);
    connection?.guarded(() => {
      const client = connection.onVerified(result);
      if (client === undefined) return;
      if (!this.#letIn(connection)) return connection.refuse(TOO_MANY_LINKS);
      if (!connection.isForwarded) this.#logConnected(connection, client.claims);
      connection.welcome(client, this.#serve(connection, client));
    });
  }

  /** Never throws, whatever the text is. */
  frame(id: LinkId, text: string): void {
    this.#connections.get(id)?.onFrame(text);
  }

  closed(id: LinkId): void {
    this.#connections.get(id)?.end('link-closed');
  }

  tick(): void {
    const { turn: { now, elapsedMs }, limits: { tickMs } } = this.#parts;
    // Tokens end by the time of day. If that has jumped, a rest may be too long.
    if (Math.abs(now - elapsedMs - this.#aheadMs) > tickMs) this.wakeAll();
    // The oldest first, so that the order does not depend on who has rested.
    const due = this.#ticks.due(elapsedMs).sort((a, b) => a.id - b.id);
    for (const connection of due) connection.tick();
    this.#parts.slices.expire(elapsedMs);
  }

  /** The next tick visits every connection. */
  wakeAll(): void {
    this.#aheadMs = this.#parts.turn.now - this.#parts.turn.elapsedMs;
    this.#ticks.wakeAll();
  }

  /** Runs `task` for each client that was welcomed. If it throws, that client is disconnected. */
  forEach(task: (handler: Handler) => void): void {
    for (const connection of this.#connections.values()) {
      const { handler } = connection;
      if (handler !== undefined) connection.guarded(() => task(handler));
    }
  }

  /** Calls `done` when all connections of the user have their present rights, or have ended. */
  reauthorize(user: string, done: () => void): void {
    const all = [...this.#connections.values()];
    allDone(all, (one, next) => one.reauthorize(user, next), () => done());
  }

  refuseAll(why: Refused): void {
    for (const connection of this.#connections.values()) connection.refuse(why);
  }

  #add(id: LinkId, isForwarded: boolean): ClientConnection {
    invariant(!this.#connections.has(id), 'link numbers are never used twice');
    const connection: ClientConnection<Handler> = new ClientConnection(
      id, isForwarded, this.#parts, (code) => this.#ended(connection, code));
    this.#connections.set(id, connection);
    this.#ticks.wake(connection);
    connection.count('links_opened');
    return connection;
  }

  /**
   * Each replica has only one connection: if its client connects again, it has lost the former one,
   * even if the server has not noticed that. If there is no room, the user with the most
   * connections gives one up for a user who has fewer.
   */
  #letIn(connection: ClientConnection): boolean {
    const key = keyOf(connection);
    this.#byClient.get(key)?.refuse(SUPERSEDED);
    if (!connection.isForwarded && this.#byClient.size >= this.#parts.limits.linksMax) {
      const [oldest] = this.#shares.ofMost;
      if (oldest === undefined) return false;
      if (!this.#shares.canSpare(oldest.user, connection.user)) return false;
      oldest.refuse(TOO_MANY_LINKS);
    }
    this.#byClient.set(key, connection);
    this.#shares.add(connection.user, connection);
    return true;
  }

  #logConnected({ id, who }: ClientConnection, { user, spaces }: Claims): void {
    const { outputs } = this.#parts;
    outputs.log('info', 'client-connected', who);
    const change = user === null ? undefined : this.#rights.connected(user, spaces);
    if (change === undefined) return;
    outputs.log('info', 'rights-changed', { link: id, user, ...loggedRights(change) });
  }

  #ended(connection: ClientConnection, code: string): void {
    const { outputs } = this.#parts;
    const key = keyOf(connection);
    this.#connections.delete(connection.id);
    this.#ticks.delete(connection);
    if (connection.replica === undefined) connection.count('links_refused');
    else if (this.#byClient.get(key) === connection) {
      this.#byClient.delete(key);
      this.#shares.delete(connection.user, connection);
    }
    outputs.log(connection.isForwarded ? 'debug' : 'info', 'link-ended', { ...connection.who, code });
    if (code !== 'link-closed') outputs.closeLink(connection.id, code);
  }
}

/** With the user, or somebody could end another user's connection by using that replica's id. */
const keyOf = ({ replica, user }: ClientConnection): string => JSON.stringify([replica, user]);
