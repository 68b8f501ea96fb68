/**
 * A router with groups behind it. Each group is a real node with one member. The spaces `a/…`
 * belong to group 1, and `b/…` to group 2.
 */
import {
  decodeMessage, decodePeerMessage, isOthersFrame, isPeerFrame,
  type AppDefinition, type Message, type PeerMessage,
} from '@oxbow/sdk/internal';
import type { Certifier } from '../../certifier.js';
import { nodeLimits, type NodeLimits } from '../../limits.js';
import type { Claims, LinkId, Refusal } from '../../outputs.js';
import { testApp } from '../../../group/testing/test-app.js';
import { HISTORY, replicaOf, TestClient, TestServer, verdictOn } from '../../../group/testing/test-server.js';
import type { ClientSide } from '../../../group/testing/test-server.js';
import { Router } from '../router.js';
import type { ForwardedId } from '../outputs.js';

/** A forwarded connection, as its group sees it. */
interface Forwarded {
  readonly id: ForwardedId;
  readonly group: number;
  readonly server: TestServer;
  readonly link: LinkId;
  /** How many frames of the group have gone to the router. */
  seen: number;
}

export class TestRouter implements ClientSide {
  readonly machine: Router;
  /** The leaders, by group. */
  readonly servers: Map<number, TestServer>;
  readonly heard = new Map<LinkId, Message[]>();
  /** Messages that only certified clients get. */
  readonly certified = new Map<LinkId, PeerMessage[]>();
  /** The frames of presence. */
  readonly others = new Map<LinkId, readonly string[]>();
  readonly closed = new Map<LinkId, string>();
  readonly counts = new Map<string, number>();
  readonly logged: { event: string; fields: Readonly<Record<string, unknown>> }[] = [];
  /** Spaces that have moved to other groups. */
  readonly moved = new Map<string, number>();
  /** For each token, the result of checking it. */
  readonly tokens = new Map<string, Claims | Refusal>();
  /** The addresses of the leaders that are on other nodes, by group. */
  readonly leaderUrls = new Map<number, string>();
  readonly limits: NodeLimits;
  now = 1_000_000;
  isCutOff = false;
  #links = 0;
  #wakeAtMs: number | undefined;
  #forwarded: Forwarded[] = [];
  #inputs: (() => void)[] = [];
  #nextLink = 1_000;

  constructor({ certifier, limits, history = HISTORY, app = testApp }: {
    certifier?: Certifier; limits?: Partial<NodeLimits>; history?: string; app?: AppDefinition;
  } = {}) {
    this.limits = { ...nodeLimits, ...limits };
    this.servers = new Map([1, 2].map((group) => [group, new TestServer({ app, certifier, history }).start()]));
    const groupOf = (space: string): number =>
      this.moved.get(space) ?? (space.startsWith('a') ? 1 : 2);
    const isCutOff = (): boolean => this.isCutOff;
    const leaderUrlOf = (group: number): string | undefined => this.leaderUrls.get(group);
    const config = { app, limits: this.limits, certifier, groupOf, leaderUrlOf, isCutOff };
    this.machine = new Router(config, {
      send: (link, frame) => {
        if (isPeerFrame(frame)) this.certified.get(link)?.push(decodePeerMessage(frame));
        else if (isOthersFrame(frame)) this.others.set(link, [...this.others.get(link) ?? [], frame]);
        else this.heard.get(link)?.push(decodeMessage(frame));
      },
      closeLink: (link, code) => this.closed.set(link, code),
      verify: (link, token) =>
        this.#inputs.push(() => this.machine.verified(link, verdictOn(token, this.tokens), this.now)),
      forward: (id, group, hello, claims) => this.#inputs.push(() => {
        const server = this.servers.get(group);
        if (server === undefined) return this.machine.forwardedEnded(id, this.now);
        const link = this.#nextLink++;
        server.heard.set(link, []);
        server.frames.set(link, []);
        this.#forwarded.push({ id, group, server, link, seen: 0 });
        server.machine.linkForwarded(link, hello, claims, this.now);
      }),
      sendForwarded: (id, frame) => this.#inputs.push(() => {
        const forwarded = this.#forwarded.find((one) => one.id === id);
        forwarded?.server.machine.frame(forwarded.link, frame, this.now);
      }),
      endForwarded: (id) => this.#inputs.push(() => {
        const forwarded = this.#forwarded.find((one) => one.id === id);
        this.#forwarded = this.#forwarded.filter((one) => one !== forwarded);
        forwarded?.server.machine.linkClosed(forwarded.link, this.now);
      }),
      wakeAt: (atMs) => (this.#wakeAtMs = atMs),
      log: (_level, event, fields) => this.logged.push({ event, fields }),
      count: (counter, by) => this.counts.set(counter, (this.counts.get(counter) ?? 0) + by),
    });
  }

  /** Connects a client that has not sent its token yet. */
  connect(): LinkId {
    const link = ++this.#links;
    this.heard.set(link, []);
    this.certified.set(link, []);
    this.machine.linkOpened(link, this.now);
    return link;
  }

  /** Connects a client whose token was accepted. */
  client(
    replica: string, user = 'ann', claims: Partial<Claims> = {}, features?: readonly string[],
  ): TestClient<TestRouter> {
    const token = `token-${this.tokens.size}`;
    this.tokens.set(token, { user, spaces: { '*': 'rw' }, ...claims });
    const client = new TestClient(this, this.connect(), replicaOf(replica));
    client.hello(token, features);
    this.settle();
    return client;
  }

  /** The group's leader is gone, with everything that was on its way. */
  loseLeader(group: number): TestServer {
    const server = this.servers.get(group);
    if (server === undefined) throw new Error('no leader');
    this.servers.delete(group);
    const cut = this.#forwarded.filter((forwarded) => forwarded.server === server);
    this.#forwarded = this.#forwarded.filter((forwarded) => forwarded.server !== server);
    for (const { id } of cut) this.machine.forwardedEnded(id, this.now);
    this.settle();
    return server;
  }

  lead(group: number, server: TestServer): void {
    this.servers.set(group, server);
    this.machine.leaderChosen(group);
    this.settle();
  }

  /** The router hears that the space belongs to another group now. */
  move(space: string, group: number): void {
    this.moved.set(space, group);
    this.machine.spacesMoved(this.now);
    this.settle();
  }

  settle(): void {
    for (let moved = true; moved; ) {
      moved = this.#inputs.length > 0;
      for (const input of this.#inputs.splice(0)) input();
      for (const server of this.servers.values()) server.settle();
      for (const forwarded of [...this.#forwarded]) moved = this.#bring(forwarded) || moved;
    }
  }

  pass(ms: number): void {
    for (const end = this.now + ms; this.now < end; this.now += 50) {
      for (const server of this.servers.values()) server.pass(50);
      if (this.#wakeAtMs !== undefined && this.now >= this.#wakeAtMs) this.machine.tick(this.now);
      this.settle();
    }
  }

  /** Gives the router all frames that the group has sent since the last call. */
  #bring(forwarded: Forwarded): boolean {
    const { id, server, link } = forwarded;
    const frames = (server.frames.get(link) ?? []).slice(forwarded.seen);
    forwarded.seen += frames.length;
    for (const frame of frames) this.machine.forwardedFrame(id, frame, this.now);
    const isClosed = server.closed.has(link);
    if (isClosed) {
      this.#forwarded = this.#forwarded.filter((one) => one !== forwarded);
      this.machine.forwardedEnded(id, this.now);
    }
    return frames.length > 0 || isClosed;
  }
}
