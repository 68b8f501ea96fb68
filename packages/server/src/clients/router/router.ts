/**
 * The router of a node of a partitioned cluster. Each group has a leader of its own, but a client
 * has one connection, to any node. The router of this node forwards the client's frames to the
 * leaders of the groups that have its spaces:
 *
 *   client ──connection── router ──┬──forwarded connection── leader of group 17, on this node
 *                                  └──forwarded connection── leader of group 93, on another node
 *
 * The router holds no spaces and no rows. Rights are checked by the leader that executes an update.
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import { ConnectionTable } from '../connection-table.js';
import type { ConnectionParts } from '../connection.js';
import type { Claims, LinkId, Refusal } from '../outputs.js';
import { STOPPING, type Refused } from '../refused.js';
import { Turn } from '../turn.js';
import { RoutedClient, type RouterParts } from './routed-client.js';
import type { RouterOutputs, ForwardedId } from './outputs.js';

export interface RouterConfig extends Pick<ConnectionParts, 'app' | 'limits' | 'certifier'> {
  /** The number of the group that has the space. */
  readonly groupOf: (space: SpaceId) => number;
  /**
   * Where clients reach the leader of the group. Undefined: it is this node, or not known. Default:
   * never known.
   */
  readonly leaderUrlOf?: (group: number) => string | undefined;
  /** True if none of this node's groups has a leader. Its clients are then sent to other nodes. */
  readonly isCutOff: () => boolean;
}

export class Router {
  readonly #parts: RouterParts;
  readonly #connections: ConnectionTable<RoutedClient>;
  readonly #forwarded = new Map<ForwardedId, { client: RoutedClient; group: number }>();
  #lastForwarded = 0;
  readonly #isCutOff: () => boolean;
  #isStopping = false;

  constructor(config: RouterConfig, outputs: RouterOutputs) {
    const { app, limits, certifier, groupOf, leaderUrlOf = () => undefined, isCutOff } = config;
    this.#isCutOff = isCutOff;
    const turn = new Turn(limits);
    this.#parts = {
      limits, outputs, turn, groupOf, leaderUrlOf, isCertifying: certifier !== undefined,
      newForwarded: (client, group) => {
        this.#lastForwarded += 1;
        this.#forwarded.set(this.#lastForwarded, { client, group });
        return this.#lastForwarded;
      },
      forgetForwarded: (id) => void this.#forwarded.delete(id),
    };
    this.#connections = new ConnectionTable({
      app, limits, certifier, turn, outputs, takesCalls: true,
      count: (counter) => outputs.count(counter, 1),
      closedFor: () => this.#closedFor,
    }, (connection, client) => new RoutedClient(connection, client, this.#parts));
  }

  get links(): number {
    return this.#connections.size;
  }

  get forwardedConnections(): number {
    return this.#forwarded.size;
  }

  // Inputs from clients. See `ConnectionTable`.

  linkOpened(id: LinkId, now: number): void {
    this.#parts.turn.pass(now);
    this.#connections.opened(id);
    if (this.#connections.size === 1) this.#wake();
  }

  verified(id: LinkId, result: Claims | Refusal, now: number): void {
    this.#parts.turn.pass(now);
    this.#connections.verified(id, result);
  }

  frame(id: LinkId, text: string, now: number): void {
    this.#parts.turn.pass(now);
    this.#connections.frame(id, text);
  }

  linkClosed(id: LinkId): void {
    this.#connections.closed(id);
  }

  // Inputs from the leaders of groups.

  forwardedFrame(id: ForwardedId, text: string, now: number): void {
    this.#parts.turn.pass(now);
    const to = this.#forwarded.get(id);
    to?.client.connection.guarded(() => to.client.onLeaderFrame(to.group, text));
  }

  /** The group has no leader, or the connection to the leader is cut. */
  forwardedEnded(id: ForwardedId, now: number): void {
    this.#parts.turn.pass(now);
    const to = this.#forwarded.get(id);
    to?.client.connection.guarded(() => to.client.onForwardingEnded(to.group));
  }

  /** The group has a new leader, which this node can reach. */
  leaderChosen(group: number): void {
    this.#connections.forEach((client) => client.onLeaderChosen(group));
  }

  // Inputs from the host.

  reauthorize(user: string, done: () => void, now: number): void {
    this.#parts.turn.pass(now);
    this.#connections.reauthorize(user, done);
  }

  /** `groupOf` has changed, because spaces have moved to other groups. */
  spacesMoved(now: number): void {
    this.#parts.turn.pass(now);
    this.#connections.forEach((client) => client.onSpacesMoved());
  }

  tick(now: number): void {
    this.#parts.turn.pass(now);
    const refused = this.#closedFor;
    if (refused !== undefined) this.#connections.refuseAll(refused);
    this.#connections.tick();
    this.#wake();
  }

  /** The node stops. Clients go to another one. */
  stop(): void {
    this.#isStopping = true;
    this.#connections.refuseAll(STOPPING);
  }

  get #closedFor(): Refused | undefined {
    if (this.#isStopping) return STOPPING;
    if (!this.#isCutOff()) return undefined;
    const message = 'This server reaches no leader at present. Try another one, or try again.';
    const { noLeaderRetryMs: retryMs } = this.#parts.limits;
    return { code: 'not-leader', message, isPassing: true, retryMs };
  }

  #wake(): void {
    const { outputs, turn, limits: { tickMs } } = this.#parts;
    outputs.wakeAt(this.#connections.needsTicks ? turn.now + tickMs : undefined);
  }
}
