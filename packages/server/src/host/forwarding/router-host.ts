/**
 * The loop of the router, which serves the clients of a node with several groups. It forwards the
 * frames of each space to the leader of the space's group, on this node or on another one.
 */
import { OxbowError } from '@oxbow/sdk/internal';
import { Router } from '../../clients/router/router.js';
import type { ServerLink, ServerLinkEvents } from '../../drivers/client-links/server-link.js';
import type { ServingEngine } from '../../engine/engine.js';
import type { NodeLimits } from '../../clients/limits.js';
import { ClientSockets } from '../loop/client-sockets.js';
import type { GroupHost, GroupHostParts } from '../loop/group-host.js';
import { ForwardedConnections } from './forwarded-connections.js';
import { Wake } from '../loop/wake.js';

export interface RouterHostParts extends Pick<
  GroupHostParts,
  'app' | 'clock' | 'verifier' | 'certifier' | 'logger' | 'meter' | 'search' | 'watchHeads'
> {
  /** This node's name. */
  readonly name: string;
  readonly limits: NodeLimits;
  readonly engine: ServingEngine;
  readonly hostOf: (group: number) => GroupHost | undefined;
  readonly failed: (error: OxbowError) => void;
}

const TICK_MS = 500;

export class RouterHost {
  readonly forwarded: ForwardedConnections;
  readonly #parts: RouterHostParts;
  readonly #router: Router;
  readonly #wake: Wake;
  readonly #sockets: ClientSockets<Router>;
  /** Inputs that came while the router was running. */
  readonly #queued: ((router: Router, now: number) => void)[] = [];
  #isInside = false;
  #cancelTick: (() => void) | undefined;

  constructor(parts: RouterHostParts) {
    const { app, limits, certifier, engine, clock, meter } = parts;
    this.#parts = parts;
    this.#sockets = new ClientSockets(parts, (input) => this.#input(input));
    this.forwarded = new ForwardedConnections({
      node: parts.name,
      leaderOf: (group) => engine.leaderOf(group),
      accept: (group, link, client) => parts.hostOf(group)?.accept(link, client),
      send: (to, bytes) => engine.forward(to, bytes),
      soon: (task) => clock.soon(task),
      told: (id, frame) => this.#input((router, now) => router.forwardedFrame(id, frame, now)),
      ended: (id) => this.#input((router, now) => router.forwardedEnded(id, now)),
    });
    this.#wake = new Wake(clock, () => this.#input((router, now) => router.tick(now)));
    const groupOf: ServingEngine['groupOf'] = (space) => engine.groupOf(space);
    const isCutOff = (): boolean => !engine.readiness().ready;
    const leaderUrlOf = (group: number): string | undefined => {
      const leader = engine.leaderOf(group);
      const url = leader === undefined ? undefined : engine.clientUrlOf?.(leader);
      // The processes of one server share their address.
      return url === engine.clientUrlOf?.(parts.name) ? undefined : url;
    };
    this.#router = new Router({ app, limits, certifier, groupOf, leaderUrlOf, isCutOff }, {
      ...this.#sockets.outputs,
      forward: (id, group, hello, claims) => this.forwarded.open(id, group, hello, claims),
      sendForwarded: (id, frame) => this.forwarded.say(id, frame),
      endForwarded: (id) => this.forwarded.leave(id),
      wakeAt: (atMs) => this.#wake.at(atMs),
      count: (counter, by) => meter?.count(counter, by),
    });
  }

  get links(): number {
    return this.#router.links;
  }

  accept(link: ServerLink): ServerLinkEvents {
    return this.#sockets.accept(link, (router, id, now) => router.linkOpened(id, now));
  }

  /** The server of a local group hears of its leader only after this call. So wait a turn. */
  leaderChosen(group: number): void {
    this.#parts.clock.soon(() => this.#input((router) => router.leaderChosen(group)));
  }

  reauthorize(user: string, done: () => void): void {
    this.#input((router, now) => router.reauthorize(user, done, now));
  }

  spacesMoved(): void {
    this.start();
    this.#input((router, now) => router.spacesMoved(now));
  }

  /** A node that forwards nothing needs no timer. You may call this more than once. */
  start(): void {
    if (this.#cancelTick === undefined) this.#tick();
  }

  stop(): void {
    this.#input((router) => router.stop());
    this.#wake.at(undefined);
    this.#cancelTick?.();
    this.#cancelTick = () => undefined;
  }

  #tick(): void {
    this.forwarded.tick();
    this.#cancelTick = this.#parts.clock.after(TICK_MS, () => this.#tick());
  }

  /** Runs one step of the router. An exception is a bug, and stops the node. */
  #input(input: (router: Router, now: number) => void): void {
    this.#queued.push(input);
    if (this.#isInside) return;
    this.#isInside = true;
    try {
      for (let next = this.#queued.shift(); next !== undefined; next = this.#queued.shift()) {
        next(this.#router, this.#parts.clock.now());
      }
    } catch (cause) {
      const message = `The node stopped because of an unexpected error: ${String(cause)}`;
      this.#parts.logger.log('error', 'invariant', { reason: message });
      this.#parts.failed(new OxbowError('invariant', message, { cause }));
    } finally {
      this.#isInside = false;
    }
  }
}
