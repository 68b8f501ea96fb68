/**
 * A server for tests of the host. It answers greetings, commits updates in memory, and can be told
 * to misbehave.
 */
import type { AppDefinition } from '../../model/index.js';
import type { Link, LinkEvents } from '../../drivers/transport/transport.js';
import {
  decodeMessage, encodeMessage, LinkExchanges, type Fail, type Hello, type Holder, type Mark, type Message, type ReceivedBase,
  type Reception, type ReplicaId,
  type SpaceId, type SpaceMessage, type Update,
} from '../../protocol/index.js';
import { Primary } from '../../replica/testing/primary.js';

class ServerSpace implements Holder {
  readonly primary: Primary;
  readonly #held: Update[] = [];
  right?: 'r' | 'rw';
  isCommitting = true;
  /** If this is false, the server commits updates but does not send the commits. */
  isTelling = true;
  /** The server has deleted the commits up to this number. */
  keptFrom = 0;
  /** Sent in place of the present rows, as a real server may do. */
  olderCopy: ReturnType<Primary['base']> | undefined;
  /** If this is true, nobody may write, and the server says so. */
  isReadOnly = false;
  /** If this is true, the server accepts updates of no further replicas. */
  isFull = false;

  constructor(app: AppDefinition, history: string, user: () => string) {
    this.primary = new Primary(app, history, { user });
  }

  commit(): void {
    this.primary.receive(this.#held.splice(0));
    while (this.primary.commit(0));
  }

  summary() {
    const vector: Record<ReplicaId, number> = {};
    for (const { id } of this.#held) vector[id.replica] = id.seq;
    return { history: this.primary.history, csn: this.primary.csn, vector };
  }

  settledSeq(replica: string): number {
    // reason: the id may be any text. For an unknown id the result is 0.
    return this.primary.settledSeq(replica as ReplicaId);
  }

  /**
   * Looks only at committed updates. That is enough here, because the server soon commits those
   * that it has held back.
   */
  newestOf(replica: ReplicaId): Mark | undefined {
    return this.primary.newestOf(replica);
  }

  entriesAfter(csn: number, entriesMax: number) {
    if (!this.isTelling) return [];
    if (csn < this.keptFrom) return 'trimmed' as const;
    return this.primary.entries.slice(csn, csn + entriesMax);
  }

  tentativeAfter(cursor: number) {
    return { updates: this.#held.slice(cursor), cursor: this.#held.length };
  }

  snapshot() {
    const { pages, ...head } = this.olderCopy ?? this.primary.base();
    return { ...head, pages: () => pages[Symbol.iterator]() };
  }

  receiveUpdates(updates: readonly Update[]): Reception {
    if (this.isReadOnly) return { kind: 'refused', code: 'forbidden', message: 'You may only read.' };
    if (this.isFull) return { kind: 'refused', code: 'too-many-replicas', message: 'Keep your store.' };
    this.#held.push(...updates);
    if (this.isCommitting) this.commit();
    return { kind: 'ok' };
  }

  receiveCommits() {
    return { kind: 'refused', code: 'not-primary', message: 'No.' } as const;
  }

  havePages() {
    return [];
  }

  pageByHash() {
    return undefined;
  }

  receiveBase(_base: ReceivedBase) {
    return { kind: 'refused', code: 'not-primary', message: 'No.' } as const;
  }
}

interface Client {
  readonly link: Link;
  readonly exchanges: LinkExchanges;
  replica: ReplicaId | undefined;
}

type Refusal = Omit<Fail, 'kind' | 'space'>;

export class TestServer {
  readonly #app: AppDefinition;
  readonly #spaces = new Map<SpaceId, ServerSpace>();
  readonly #clients = new Set<Client>();
  readonly #denied = new Map<string, string>();
  readonly heard: Message[] = [];
  history = 'one';
  /** The user of all clients. */
  user = 'ann';
  /** The version of the app in the server's welcome. */
  appVersion: number | undefined;
  /** If this is true, the server cannot be reached. */
  isDown = false;
  /** The refusal that is sent instead of a welcome. */
  refuseHello: ((hello: Hello) => Refusal | undefined) | undefined;
  /** If this is true, questions for linearizable reads get no answer. */
  isSilentAboutReads = false;
  /** The refusal that is sent when a client opens a space. */
  refuseOpen: ((space: SpaceId) => { code: string; message: string } | undefined) | undefined;
  /** See `loseLeader`. */
  readonly leaderless = new Set<string>();
  /** The spaces for which a client gets no answer, as while the node waits for an election. */
  readonly electing = new Set<string>();

  constructor(app: AppDefinition) {
    this.#app = app;
  }

  space(name: string): ServerSpace {
    // reason: test data may use any text as an id.
    const id = name as SpaceId;
    const space = this.#spaces.get(id) ?? new ServerSpace(this.#app, this.history, () => this.user);
    this.#spaces.set(id, space);
    return space;
  }

  get clientCount(): number {
    return this.#clients.size;
  }

  readonly accept = (link: Link): LinkEvents | undefined => {
    if (this.isDown) return undefined;
    const client: Client = {
      link, replica: undefined, exchanges: this.#exchanges(link, () => client.replica),
    };
    this.#clients.add(client);
    return {
      opened: () => undefined,
      received: (frame) => this.#hear(client, frame),
      closed: () => this.#clients.delete(client),
    };
  };

  /** Commits the updates that were held back, and sends the commits. */
  commit(name: string): void {
    this.space(name).commit();
    this.#tellAll();
  }

  /** Takes over from another node of the same service, with everything that was committed there. */
  adopt(other: TestServer): void {
    this.history = other.history;
    for (const [id, space] of other.#spaces) this.#spaces.set(id, space);
  }

  /** Refuses the space as a node does that reaches no leader of its partition. */
  loseLeader(name: string, retryMs = 500): void {
    this.leaderless.add(name);
    for (const { exchanges } of this.#clients) {
      const space = [...exchanges.spaces].find((one) => one === name);
      if (space !== undefined) exchanges.refuse(space, 'not-leader', 'No leader.', retryMs);
    }
  }

  /** Refuses the space now and from now on, as a server does when a right ends. */
  deny(name: string, code = 'access-ended'): void {
    this.#denied.set(name, code);
    for (const { exchanges } of this.#clients) {
      const space = [...exchanges.spaces].find((one) => one === name);
      if (space !== undefined) exchanges.refuseWith({ space, code, message: 'No right.', history: this.history });
    }
  }

  /** Ends `deny`, and tells the clients to ask again. */
  grant(name: string): void {
    this.#denied.delete(name);
    // reason: test data may use any text as an id.
    const space = name as SpaceId;
    for (const { exchanges } of this.#clients) exchanges.refuse(space, 'access-granted', 'Ask.', 0);
  }

  stop(): void {
    this.isDown = true;
    for (const { link } of this.#clients) link.close();
  }

  say(frame: string): void {
    for (const { link } of this.#clients) link.send(frame);
  }

  #hear(client: Client, frame: string): void {
    const message = decodeMessage(frame);
    this.heard.push(message);
    switch (message.kind) {
      case 'hello':
        this.#supersede(message.replica);
        client.replica = message.replica;
        return this.#greet(client.link, message);
      case 'ping': return client.link.send(encodeMessage({ kind: 'pong' }));
      case 'pong':
      case 'welcome': return;
      case 'barrier': {
        const { space, id } = message;
        if (this.isSilentAboutReads) return;
        const { csn } = this.space(space).primary;
        return client.link.send(encodeMessage({ kind: 'barrier-at', space, id, csn }));
      }
      default: {
        // reason: all other kinds of messages were handled above.
        client.exchanges.onMessage(message as SpaceMessage, frame.length, 0);
        this.#tellAll();
      }
    }
  }

  /**
   * Ends the former link of the replica. As on the real server, a replica has only one link, and
   * messages on the former one are ignored.
   */
  #supersede(replica: ReplicaId): void {
    for (const former of this.#clients) {
      if (former.replica !== replica) continue;
      const message = 'The replica has a newer link.';
      former.link.send(encodeMessage({ kind: 'fail', code: 'superseded', message, retryMs: 2_000 }));
      former.link.close();
      this.#clients.delete(former);
    }
  }

  #greet(link: Link, hello: Hello): void {
    const refusal = this.refuseHello?.(hello);
    if (refusal !== undefined) return link.send(encodeMessage({ kind: 'fail', ...refusal }));
    const { user, appVersion } = this;
    link.send(encodeMessage({
      kind: 'welcome', version: hello.versions[1], replica: hello.replica, user, features: [],
      ...(appVersion !== undefined && { appVersion }),
    }));
  }

  #exchanges(link: Link, peer: () => ReplicaId | undefined): LinkExchanges {
    const exchanges: LinkExchanges = new LinkExchanges({
      send: (frame) => link.send(frame),
      wanted: (space) => {
        if (this.electing.has(space)) return;
        if (this.leaderless.has(space)) return exchanges.refuse(space, 'not-leader', 'No leader.', 500);
        const denial = this.#denied.get(space);
        if (denial !== undefined) return exchanges.refuseWith({ space, code: denial, message: 'No right.', history: this.history });
        const refusal = this.refuseOpen?.(space);
        if (refusal !== undefined) exchanges.refuse(space, refusal.code, refusal.message);
        else exchanges.open(space, { holder: this.space(space), wants: 'updates', peer: peer() });
      },
      failed: () => undefined,
      left: () => undefined,
      pumpSoon: () => undefined,
    });
    return exchanges;
  }

  #tellAll(): void {
    for (const { exchanges } of this.#clients) {
      for (const space of exchanges.spaces) exchanges.changed(space);
      exchanges.pump(0);
    }
  }
}
