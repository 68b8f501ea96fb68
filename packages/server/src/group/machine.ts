/**
 * The whole server as one state machine, without network, disk or clock. Each method is an input,
 * and all results go to `NodeOutputs`. A turn is one round of work. The host passes in everything
 * that has arrived together, and then calls `endTurn`. This writes what was executed to the
 * replicated log, and sends clients the commits that are on disk.
 *
 * This file handles the connections of clients, and how the users share the server. `group.ts`
 * handles their updates.
 */
import { invariant } from '@oxbow/sdk/protocol';
import type { Hello, OxbowError, SpaceId } from '@oxbow/sdk/protocol';
import type { LogLeadership } from '../log/commit-log.js';
import type { Erased } from '../space/erasure.js';
import type { PastFound, StoredSpace } from '../space/state-store.js';
import type { TransactionWord } from '../transactions/log-words.js';
import type { TransactionMessage } from '../transactions/message.js';
import type { StuckSpace } from '../transactions/participant.js';
import { NodeBudgets } from './budgets.js';
import type { NodeConfig, NodeParts } from './config.js';
import { emptied, Group, STOPPING, type Refused } from './group.js';
import { Introductions } from './introductions.js';
import { Link } from './link.js';
import type { LinkOwner } from './link.js';
import type { MapChange } from './map-writer.js';
import type { Claims, LinkId, NodeOutputs, Refusal } from '../clients/outputs.js';
import { RevocationList } from '../clients/revocation-list.js';
import { loggedRights, RightsMemory } from '../clients/rights-memory.js';
import { Shares } from '../clients/shares.js';
import { Tally } from '../clients/tally.js';
import { TurnBudget } from '../clients/turn-budget.js';
import { Turn } from '../clients/turn.js';

export interface NodeGauges {
  readonly links: number;
  readonly spaces: number;
  /** The memory that the open spaces take, and its limit. */
  readonly spacesBytes: number;
  readonly spacesBytesMax: number;
  /** How full the fullest open space is, from 0 to about 1. */
  readonly spaceFullest: number;
  /**
   * How much of their quota the user has used who wrote most in the last hour, from 0 to about 1.
   */
  readonly userQuotaUsed: number;
  readonly slotsInFlight: number;
  readonly entriesInFlight: number;
  readonly slotsUnapplied: number;
  readonly linksWaiting: number;
}

const TOO_MANY: Refused = {
  code: 'too-many-links', message: 'The server has as many links as it can. Try again.', isPassing: true,
};
const ASTRAY: Refused = {
  code: 'not-leader', message: 'This server could not complete what it had begun. Try again.', isPassing: true, retryMs: 0,
};

export class GroupMachine {
  readonly #node: NodeParts;
  readonly #group: Group;
  readonly #owner: LinkOwner;
  readonly #links = new Map<LinkId, Link>();
  /** The connections with a valid token, by replica and user. */
  readonly #linksByClient = new Map<string, Link>();
  /** The connections with a valid token, by user. */
  readonly #shares = new Shares<Link>();
  readonly #rights: RightsMemory;
  #isTicking = false;
  /** The next tick, in the time of `Turn.elapsedMs`. */
  #tickAt = 0;
  /** When the host will call `tick`, as a time of day. */
  #wakeAtMs = Infinity;
  #isTurnAsked = false;
  /** The connections that have something to send at the end of the turn. */
  #toPump = new Set<Link>();
  /** The connections with waiting updates. The one that has waited longest comes first. */
  readonly #waitingLinks = new Set<Link>();

  constructor(config: NodeConfig, outputs: NodeOutputs) {
    const { limits } = config;
    this.#node = {
      config, outputs, tally: new Tally(), turn: new Turn(limits),
      budgets: config.budgets ?? new NodeBudgets(limits), introductions: new Introductions(),
      revocations: new RevocationList(),
    };
    this.#group = new Group(this.#node);
    this.#rights = new RightsMemory(limits.rememberedRightsMax);
    this.#owner = {
      pumpSoon: (link) => this.#toPump.add(link),
      waitingChanged: (link, byChars) => this.#waitingChanged(link, byChars),
      ended: (link, code) => this.#ended(link, code),
    };
  }

  // Inputs from clients.

  /** Called when a client has connected. It has not sent its token yet. */
  linkOpened(id: LinkId, now: number): void {
    this.#begin(now);
    invariant(!this.#links.has(id), 'link numbers are never used twice');
    this.#links.set(id, new Link(id, this.#node, this.#group, this.#owner));
    this.#node.tally.add('links_opened');
    if (!this.#isTicking) this.#wake();
  }

  /**
   * The front of a node (clients/router/front.ts) has greeted a client and verified its token, and
   * now passes its frames on. The client is welcome at once, or refused.
   */
  linkPassed(id: LinkId, hello: Hello, claims: Claims, now: number): void {
    this.linkOpened(id, now);
    this.#links.get(id)?.onPassed(hello);
    this.verified(id, claims, now);
  }

  /** Called with the result of `NodeOutputs.verify`, which checks a client's token. */
  verified(id: LinkId, result: Claims | Refusal, now: number): void {
    this.#begin(now);
    const link = this.#links.get(id);
    const claims = link?.onVerified(result);
    if (link === undefined || claims === undefined) return;
    const refused = this.#letIn(link);
    if (refused !== undefined) return link.refuse(refused);
    this.#logConnected(link, claims);
    link.welcome();
  }

  /** Handles a message of a client. Never throws, whatever the text is. */
  frame(id: LinkId, text: string, now: number): void {
    this.#begin(now);
    this.#node.tally.add('frames_received');
    this.#links.get(id)?.onFrame(text);
  }

  linkClosed(id: LinkId, now: number): void {
    this.#begin(now);
    this.#links.get(id)?.end('link-closed');
  }

  // Inputs from the commit log.

  /**
   * Called when the next slot, that is, the next entry of the log, is on the disks of a majority.
   * `payload` is undefined if it changes nothing. `tag` is undefined if another server has proposed
   * the slot, or this one before it became the leader again. Errors: `log-newer`, `bad-message`.
   * The server cannot continue after them.
   */
  chosen(
    slot: number, payload: Uint8Array | undefined, tag: number | undefined, now: number,
  ): void {
    this.#begin(now);
    if (!this.#group.chosen(slot, payload, tag)) this.#startAnew(ASTRAY);
  }

  /**
   * Called when another server has become the leader, or this one. The first call comes when the
   * log was read.
   */
  leadership(leadership: LogLeadership, now: number): void {
    this.#begin(now);
    const refused = this.#group.leadership(leadership);
    if (refused === undefined) return;
    this.#startAnew(refused);
    if (this.#group.phase === 'draining') this.#finishDrain();
  }

  /**
   * Called when the log has refused an entry. Either this server is no longer the leader and does
   * not know it yet, or the log is full although the limits should prevent that.
   */
  proposalRefused(code: string, now: number): void {
    this.#begin(now);
    const { outputs, config } = this.#node;
    outputs.log('warn', 'proposal-refused', { code });
    this.#startAnew({ ...ASTRAY, retryMs: config.limits.noLeaderRetryMs });
  }

  /**
   * Called with the log's answer to `NodeOutputs.barrier`. `slot` is undefined if this server is no
   * longer the leader.
   */
  barrierDone(tag: number, slot: number | undefined, now: number): void {
    this.#begin(now);
    this.#group.barriers.done(tag, slot);
  }

  // Inputs from other groups.

  /** Called with a message of another group's leader (`NodeOutputs.sayToSpace`). */
  heardOf(message: TransactionMessage, now: number): void {
    this.#begin(now);
    this.#group.heardOf(message);
  }

  // Inputs from the state store.

  /**
   * Called when a space was read from the database. `stored` is undefined if nobody has ever
   * written to it.
   */
  spaceLoaded(space: SpaceId, stored: StoredSpace | undefined, now: number): void {
    this.#begin(now);
    this.#group.spaceLoaded(space, stored);
  }

  /**
   * Called if a space was not read completely, because its rows take too much memory. `bytes` is
   * the memory that they take.
   */
  spaceTooLarge(space: SpaceId, bytes: number, now: number): void {
    this.#begin(now);
    this.#group.spaces.tooLarge(space, bytes);
  }

  spaceLoadFailed(space: SpaceId, error: OxbowError, now: number): void {
    this.#begin(now);
    this.#group.spaces.loadFailed(space, error);
  }

  /** Called with the answer to `NodeOutputs.loadUnsettled`. */
  unsettledLoaded(leadership: string, words: readonly TransactionWord[], now: number): void {
    this.#begin(now);
    this.#group.unsettledLoaded(leadership, words);
  }

  /**
   * Called with the answer to `NodeOutputs.readPast`. `found` is undefined if the database cannot
   * answer now.
   */
  pastRead(tag: number, found: PastFound | undefined, now: number): void {
    this.#begin(now);
    this.#group.past.found(tag, found);
  }

  /** Called when the database has everything up to `slot` on disk. */
  applied(slot: number, now: number): void {
    this.#begin(now);
    this.#group.applied(slot);
  }

  /**
   * Called when the database was replaced by a copy from another server, because all servers had
   * deleted log entries that this one lacked. The copy includes everything up to `slot`.
   */
  stateReplaced(slot: number, now: number): void {
    this.#begin(now);
    this.#group.stateReplaced(slot);
    this.#startAnew(ASTRAY);
  }

  // Inputs from the host and the operator.

  tick(now: number): void {
    this.#begin(now);
    const { turn, config: { limits: { tickMs } } } = this.#node;
    // The group may have asked for a turn between two ticks. Timers may be a little early.
    if (turn.elapsedMs >= this.#tickAt - 1) {
      this.#tickAt = turn.elapsedMs + tickMs;
      for (const link of this.#links.values()) link.tick();
      this.#group.spaces.tick();
    }
    this.#wake();
  }

  /**
   * Ends a turn. Call this when all events that have arrived together were passed to the other
   * methods.
   */
  endTurn(now: number): void {
    const { turn, tally, outputs } = this.#node;
    turn.pass(now);
    this.#takeWaiting();
    this.#group.propose();
    this.#group.tell();
    this.#pump();
    // Propose again: before a space sends all its rows to a client, it may have made commits of its
    // own.
    this.#group.propose();
    this.#group.told();
    if (this.#group.phase === 'draining' && this.#group.isIdle) this.#finishDrain();
    if (this.#group.dueMs < this.#wakeAtMs) this.#wake();
    tally.report(outputs);
    turn.end();
    this.#isTurnAsked = false;
    // Ask for another turn if this one had no time for everything.
    const isMore = !this.#group.isFull && this.#canAnyGoOn;
    if (isMore || this.#toPump.size > 0) this.#begin(now);
  }

  /**
   * Deletes a space or its history. The caller has checked that all servers can read such a log
   * entry. The answer is `NodeOutputs.erased`.
   */
  erase(space: SpaceId, what: Erased, tag: number, now: number): void {
    this.#begin(now);
    this.#group.erase(space, what, tag);
  }

  /** Changes the map of a partitioned cluster. It is in force when its commit is chosen. */
  writeMap(change: MapChange, now: number): void {
    this.#begin(now);
    this.#group.writeMap(change);
  }

  /** See `Group.takeBackMap`. */
  takeBackMap(): boolean {
    return this.#group.takeBackMap();
  }

  /**
   * Accepts no more updates, and completes those that were accepted. The answer is
   * `NodeOutputs.drained`.
   */
  drain(now: number): void {
    this.#begin(now);
    switch (this.#group.phase) {
      case 'leading':
        return this.#group.drain();
      case 'starting':
        this.#refuseAll(STOPPING);
        return this.#group.drain();
      case 'following':
        // A server that is not the leader has accepted no updates. It can get the commits of the
        // leader after its next start.
        return this.#finishDrain();
      case 'draining':
      case 'drained':
    }
  }

  /** See `Participant.stuck`. */
  get stuck(): readonly StuckSpace[] {
    return this.#group.stuck;
  }

  gauges(): NodeGauges {
    const { config, budgets, turn } = this.#node;
    const { spaces, gauges } = this.#group;
    return {
      ...gauges,
      links: this.#links.size,
      spaces: spaces.size,
      spacesBytes: spaces.bytes,
      spacesBytesMax: config.limits.spacesBytesMax,
      spaceFullest: spaces.fullest,
      userQuotaUsed: budgets.quotas.mostUsed(turn.now),
      linksWaiting: this.#waitingLinks.size,
    };
  }

  // Turns.

  #begin(now: number): void {
    this.#node.turn.pass(now);
    if (this.#isTurnAsked) return;
    this.#isTurnAsked = true;
    this.#node.outputs.endTurnSoon();
  }

  #wake(): void {
    const { outputs, turn, config: { limits: { tickMs } } } = this.#node;
    if (!this.#isTicking) this.#tickAt = turn.elapsedMs + tickMs;
    this.#isTicking = this.#links.size > 0 || this.#group.spaces.size > 0;
    const leftMs = Math.max(1, Math.round(this.#tickAt - turn.elapsedMs));
    const atMs = this.#isTicking ? turn.now + leftMs : Infinity;
    this.#wakeAtMs = Math.min(atMs, this.#group.dueMs);
    outputs.wakeAt(this.#wakeAtMs === Infinity ? undefined : this.#wakeAtMs);
  }

  /**
   * Executes updates that wait. If a connection then still has some, it goes to the end of the
   * queue.
   */
  #takeWaiting(): void {
    if (this.#waitingLinks.size === 0) return;
    for (const link of [...this.#waitingLinks]) {
      if (this.#group.isFull) return;
      if (link.awaitsSpaces || this.#node.turn.isSpent(link.user)) continue;
      this.#waitingLinks.delete(link);
      link.drainWaiting();
      if (link.waitingChars > 0) this.#waitingLinks.add(link);
    }
  }

  /** Returns false if all updates that wait need spaces that are still being read from disk. */
  get #canAnyGoOn(): boolean {
    for (const link of this.#waitingLinks) if (!link.awaitsSpaces) return true;
    return false;
  }

  /**
   * Lets the connections send. Those for which this turn has no time come first in the next one.
   */
  #pump(): void {
    const round = this.#toPump;
    this.#toPump = emptied(round);
    const budget = new TurnBudget(this.#node.config.limits.toldCharsPerTurnMax);
    const late: Link[] = [];
    for (const link of round) {
      if (budget.isSpent(link.user)) late.push(link);
      else budget.spend(link.user, link.pump());
    }
    if (late.length > 0) this.#toPump = new Set([...late, ...this.#toPump]);
  }

  #waitingChanged(link: Link, byChars: number): boolean {
    const { budgets, config } = this.#node;
    budgets.waitingChars += byChars;
    if (link.waitingChars > 0) this.#waitingLinks.add(link);
    else this.#waitingLinks.delete(link);
    return budgets.waitingChars <= config.limits.waitingCharsMax;
  }

  // Links.

  /**
   * Accepts a client with a valid token, or returns why not. Each replica has only one connection:
   * if its client connects again, it has lost the former one, even if the server has not noticed
   * that. The user is a part of the key. Otherwise somebody could end the connection of another
   * user by using that user's replica id.
   */
  #letIn(link: Link): Refused | undefined {
    const { closedFor } = this.#group;
    if (closedFor !== undefined) return closedFor;
    const client = clientOf(link);
    this.#linksByClient.get(client)
      ?.refuse({ code: 'superseded', message: 'The replica has a newer link.', isPassing: true });
    const isRoom = this.#linksByClient.size < this.#node.config.limits.linksMax;
    if (!isRoom && !this.#takeFromLargestUser(link)) return TOO_MANY;
    this.#linksByClient.set(client, link);
    this.#shares.add(link.user, link);
    return undefined;
  }

  /**
   * Closes a connection of the user who has the most, for a user who has fewer. Returns false if
   * nobody has more.
   */
  #takeFromLargestUser({ user }: Link): boolean {
    const [oldest] = this.#shares.ofMost;
    if (oldest === undefined || !this.#shares.canSpare(oldest.user, user)) return false;
    oldest.refuse(TOO_MANY);
    return true;
  }

  #logConnected(link: Link, { user, spaces }: Claims): void {
    const { outputs } = this.#node;
    if (link.isPassed) return;
    outputs.log('info', 'client-connected', { link: link.id, ...link.who });
    const change = user === null ? undefined : this.#rights.connected(user, spaces);
    if (change === undefined) return;
    outputs.log('info', 'rights-changed', { link: link.id, user, ...loggedRights(change) });
  }

  #ended(link: Link, code: string): void {
    const { tally, outputs } = this.#node;
    this.#links.delete(link.id);
    this.#toPump.delete(link);
    const client = clientOf(link);
    if (link.replica === undefined) tally.add('links_refused');
    else if (this.#linksByClient.get(client) === link) {
      this.#linksByClient.delete(client);
      this.#shares.delete(link.user, link);
    }
    outputs.log(link.isPassed ? 'debug' : 'info', 'link-ended', { link: link.id, ...link.who, code });
    if (code !== 'link-closed') outputs.closeLink(link.id, code);
  }

  #refuseAll(why: Refused): void {
    for (const link of [...this.#links.values()]) link.refuse(why);
  }

  /**
   * Disconnects all clients and removes all spaces from memory, because they no longer agree with
   * the log. The clients connect again and send their updates again.
   */
  #startAnew(refused: Refused): void {
    this.#refuseAll(refused);
    this.#group.forget();
  }

  #finishDrain(): void {
    this.#group.drained();
    this.#refuseAll(STOPPING);
    this.#group.spaces.close();
    this.#node.outputs.drained();
  }
}

const clientOf = ({ replica, user }: Link): string => JSON.stringify([replica, user]);
