/**
 * The front of a node of a partitioned cluster. Each space belongs to a group of nodes with a
 * leader of its own, but a client has one link, to any node. The front of this node passes the
 * client's frames to the leaders of the groups that have its spaces:
 *
 *   client ──link── front ──┬──passed link── leader of group 17, on this node
 *                           └──passed link── leader of group 93, on another node
 *
 * The front holds no spaces and no rows. Rights are checked by the leader that executes an update.
 */
import { invariant } from '@oxbow/sdk/protocol';
import type { Refused } from '../../group/group.js';
import type { Claims, LinkId, Refusal } from '../outputs.js';
import { loggedRights, RightsMemory } from '../rights-memory.js';
import { Shares } from '../shares.js';
import { Turn } from '../turn.js';
import { FrontLink, type FrontConfig, type FrontParts } from './front-link.js';
import type { FrontOutputs, PassedId } from './outputs.js';

export type { FrontConfig } from './front-link.js';

interface PassedLink {
  readonly link: FrontLink;
  readonly group: number;
}

const TOO_MANY: Refused = {
  code: 'too-many-links', message: 'The server has as many links as it can. Try again.', isPassing: true,
};
const SUPERSEDED: Refused = {
  code: 'superseded', message: 'The replica has a newer link.', isPassing: true,
};

export class Front {
  readonly #parts: FrontParts;
  readonly #links = new Map<LinkId, FrontLink>();
  readonly #passed = new Map<PassedId, PassedLink>();
  /** Links after their welcome, by replica and user. */
  readonly #linksByClient = new Map<string, FrontLink>();
  /** The same links, by user. */
  readonly #shares = new Shares<FrontLink>();
  readonly #rights: RightsMemory;
  #lastPassed = 0;

  constructor(config: FrontConfig, outputs: FrontOutputs) {
    this.#rights = new RightsMemory(config.limits.rememberedRightsMax);
    this.#parts = {
      ...config, outputs, turn: new Turn(config.limits),
      newPassed: (link, group) => {
        this.#lastPassed += 1;
        this.#passed.set(this.#lastPassed, { link, group });
        return this.#lastPassed;
      },
      forgetPassed: (id) => void this.#passed.delete(id),
      ended: (link, code) => this.#ended(link, code),
    };
  }

  get links(): number {
    return this.#links.size;
  }

  get passedLinks(): number {
    return this.#passed.size;
  }

  // Inputs from clients.

  linkOpened(id: LinkId, now: number): void {
    invariant(!this.#links.has(id), 'link numbers are never used twice');
    this.#links.set(id, new FrontLink(id, this.#parts, this.#elapsed(now)));
    this.#parts.outputs.count('links_opened', 1);
    if (this.#links.size === 1) this.#wake(now);
  }

  /** Never throws, whatever the text is. */
  frame(id: LinkId, text: string, now: number): void {
    this.#parts.outputs.count('frames_received', 1);
    this.#links.get(id)?.onFrame(text, this.#elapsed(now));
  }

  linkClosed(id: LinkId): void {
    this.#links.get(id)?.end('link-closed');
  }

  /** The answer to `FrontOutputs.verify`. */
  verified(id: LinkId, result: Claims | Refusal, now: number): void {
    this.#parts.turn.pass(now);
    const link = this.#links.get(id);
    if (link?.onVerified(result) !== true) return;
    if (this.#letIn(link)) link.welcome();
    else link.refuse(TOO_MANY);
  }

  // Inputs from the leaders of groups.

  passedFrame(id: PassedId, text: string, now: number): void {
    const passed = this.#passed.get(id);
    passed?.link.onPassedFrame(passed.group, text, this.#elapsed(now));
  }

  /** The group has no leader, or the connection to the leader is cut. */
  passedEnded(id: PassedId, now: number): void {
    const passed = this.#passed.get(id);
    passed?.link.onPassedEnded(passed.group, this.#elapsed(now));
  }

  /** The group has a new leader, which this node can reach. */
  leaderChosen(group: number): void {
    for (const link of [...this.#links.values()]) link.onLeaderChosen(group);
  }

  /** `FrontConfig.groupOf` has changed, because spaces have moved to other groups. */
  spacesMoved(now: number): void {
    for (const link of [...this.#links.values()]) link.onSpacesMoved(this.#elapsed(now));
  }

  tick(now: number): void {
    for (const link of [...this.#links.values()]) link.tick(this.#elapsed(now));
    this.#wake(now);
  }

  /** The node stops. Clients go to another one. */
  stop(): void {
    const stopping = { code: 'server-stopping', message: 'The server stops. Try again.', isPassing: true };
    for (const link of [...this.#links.values()]) link.refuse(stopping);
  }

  /** The time for the timeouts of links. Unlike `now`, the time of day, it never jumps. */
  #elapsed(now: number): number {
    const { turn } = this.#parts;
    turn.pass(now);
    return turn.elapsedMs;
  }

  #wake(now: number): void {
    const { outputs, limits: { tickMs } } = this.#parts;
    outputs.wakeAt(this.#links.size > 0 ? now + tickMs : undefined);
  }

  /**
   * Each replica has one link: a client that comes back has lost its former link, whether we have
   * noticed that or not. If there is no room, the user with the most links gives one up.
   */
  #letIn(link: FrontLink): boolean {
    const { client } = link;
    invariant(client !== undefined, 'a verified client is known');
    const key = keyOf(client);
    this.#linksByClient.get(key)?.refuse(SUPERSEDED);
    if (this.#linksByClient.size >= this.#parts.limits.linksMax) {
      const [oldest] = this.#shares.ofMost;
      const owner = oldest?.client?.user;
      if (oldest === undefined || !this.#shares.canSpare(owner, client.user)) return false;
      oldest.refuse(TOO_MANY);
    }
    this.#linksByClient.set(key, link);
    this.#shares.add(client.user, link);
    this.#logConnected(link);
    return true;
  }

  #logConnected({ id, client, claims }: FrontLink): void {
    const { outputs } = this.#parts;
    outputs.log('info', 'client-connected', { link: id, ...client });
    if (claims === undefined || claims.user === null) return;
    const { user, spaces } = claims;
    const change = this.#rights.connected(user, spaces);
    if (change === undefined) return;
    outputs.log('info', 'rights-changed', { link: id, user, ...loggedRights(change) });
  }

  #ended(link: FrontLink, code: string): void {
    const { client } = link;
    this.#links.delete(link.id);
    if (client === undefined) this.#parts.outputs.count('links_refused', 1);
    else if (this.#linksByClient.get(keyOf(client)) === link) {
      this.#linksByClient.delete(keyOf(client));
      this.#shares.delete(client.user, link);
    }
    this.#parts.outputs.log('info', 'link-ended', { link: link.id, ...client, code });
    if (code !== 'link-closed') this.#parts.outputs.closeLink(link.id, code);
  }
}

const keyOf = ({ replica, user }: NonNullable<FrontLink['client']>): string =>
  JSON.stringify([replica, user]);
