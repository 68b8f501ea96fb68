/**
 * One member of a group as a state machine, without network, disk or clock. Each method is an
 * input, and all results go to `GroupOutputs`. The host passes in everything that has arrived
 * together, and then calls `endTurn`. This writes what was executed to the replicated log, and
 * sends clients the commits that are on disk.
 *
 * This file shares each turn among the clients. `group.ts` handles their updates.
 */
import type { Hello, OxbowError, SpaceId } from '@oxbow/sdk/internal';
import type { LogLeadership } from '../log/commit-log.js';
import type { SpaceActor } from '../space/actor.js';
import type { Erased } from '../space/store/erasure.js';
import type { LoadedSpace } from '../space/store/loaded-rows.js';
import type { PastFound } from '../space/store/state-store.js';
import type { TransactionRecord } from '../transactions/log-records.js';
import type { TransactionMessage } from '../transactions/message.js';
import type { StuckSpace } from '../transactions/participant.js';
import { NodeBudgets } from './parts/budgets.js';
import type { GroupConfig, GroupContext } from './parts/config.js';
import { emptied, Group } from './group.js';
import type { ShardingCode } from './sharding-code.js';
import type { LoanNews } from './group-transactions.js';
import { KeptUpdates } from './kept-updates.js';
import { Introductions } from './peers/introductions.js';
import { ServedClient, type ClientOwner } from './served-client.js';
import type { MapChange } from './spaces/map-writer.js';
import type { Contact } from '../clients/connection.js';
import { ConnectionTable } from '../clients/connection-table.js';
import { STOPPING, type Refused } from '../clients/refused.js';
import type { Claims, LinkId, Refusal } from '../clients/outputs.js';
import type { GroupOutputs } from './parts/outputs.js';
import { RevocationList } from './peers/revocation-list.js';
import { Tally } from './parts/tally.js';
import { TurnBudget } from '../clients/turn-budget.js';
import { Turn } from '../clients/turn.js';

export interface GroupGauges {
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
  /** See `Participant.stuck`. */
  readonly spacesStuck: number;
}

/** What a request works with. */
export interface Leader {
  readonly group: Group;
  readonly kept: KeptUpdates;
}
type GiveUp = () => void;
/** Begins some work in the leading group, and calls `done` once, in this turn or a later one. */
export type GroupRequest<Answer> =
  (leader: Leader, done: (answer?: Answer) => void) => GiveUp | void;

const ASTRAY: Refused = {
  code: 'not-leader', message: 'This server could not complete what it had begun. Try again.', isPassing: true, retryMs: 0,
};

export class GroupMachine {
  readonly #node: GroupContext;
  readonly #group: Group;
  readonly #kept: KeptUpdates;
  readonly #connections: ConnectionTable<ServedClient>;
  #isTicking = false;
  /** The next tick, in the time of `Turn.elapsedMs`. */
  #tickAt = 0;
  /** When the host will call `tick`, as a time of day. */
  #wakeAtMs = Infinity;
  #isTurnAsked = false;
  /** The connections that have something to send at the end of the turn. */
  #toPump = new Set<ServedClient>();
  /** The connections with waiting updates. The one that has waited longest comes first. */
  readonly #waitingClients = new Set<ServedClient>();

  constructor(config: GroupConfig, outputs: GroupOutputs, sharding?: ShardingCode) {
    const { app, limits, certifier } = config;
    const [tally, turn] = [new Tally(), new Turn(limits)];
    this.#node = {
      config, outputs, tally, turn,
      budgets: config.budgets ?? new NodeBudgets(limits), introductions: new Introductions(),
      revocations: new RevocationList(),
    };
    this.#group = new Group(this.#node, sharding);
    this.#group.addPart(this.#kept = new KeptUpdates(this.#node, this.#group));
    const owner: ClientOwner = {
      node: this.#node, group: this.#group,
      pumpSoon: (client) => this.#toPump.add(client),
      waitingChanged: (client, byChars) => this.#waitingChanged(client, byChars),
      ended: (client) => this.#toPump.delete(client),
    };
    this.#connections = new ConnectionTable({
      app, limits, certifier, turn, outputs, takesCalls: config.calls !== undefined,
      count: (counter) => tally.add(counter),
      closedFor: () => this.#group.closedFor,
    }, (connection, client) => new ServedClient(connection, client, owner));
  }

  // Inputs from clients. See `ConnectionTable`.

  linkOpened(id: LinkId, now: number): void {
    this.#begin(now);
    this.#connections.opened(id);
    if (!this.#isTicking) this.#wake();
  }

  linkForwarded(id: LinkId, hello: Hello, claims: Claims, now: number): void {
    this.#begin(now);
    this.#connections.forwarded(id, hello, claims);
    if (!this.#isTicking) this.#wake();
  }

  verified(id: LinkId, result: Claims | Refusal, now: number): void {
    this.#begin(now);
    this.#connections.verified(id, result);
  }

  frame(id: LinkId, text: string, now: number): void {
    this.#begin(now);
    this.#connections.frame(id, text);
  }

  linkClosed(id: LinkId, now: number): void {
    this.#begin(now);
    this.#connections.closed(id);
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
   * Called with the log's answer to `GroupOutputs.barrier`. `slot` is undefined if this server is
   * no longer the leader.
   */
  barrierDone(tag: number, slot: number | undefined, now: number): void {
    this.#begin(now);
    this.#group.barriers.done(tag, slot);
  }

  // Inputs from other groups.

  /** Called with a message of another group's leader (`GroupOutputs.sayToSpace`). */
  heardOf(message: TransactionMessage, now: number): void {
    this.#begin(now);
    this.#group.heardOf(message);
  }

  heardOfLoans(news: LoanNews, now: number): void {
    this.#begin(now);
    this.#group.heardOfLoans(news);
  }

  // Inputs from the state store.

  /**
   * Called when a space was read from the database. `stored` is undefined if nobody has ever
   * written to it.
   */
  spaceLoaded(space: SpaceId, stored: LoadedSpace | undefined, now: number): void {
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

  /** Called with the answer to `GroupOutputs.loadUnsettled`. */
  unsettledLoaded(leadership: string, records: readonly TransactionRecord[], now: number): void {
    this.#begin(now);
    this.#group.unsettledLoaded(leadership, records);
  }

  /**
   * Called with the answer to `GroupOutputs.readPast`. `found` is undefined if the database cannot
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
    const { turn, revocations, config: { certifier, limits: { tickMs } } } = this.#node;
    // The group may have asked for a turn between two ticks. Timers may be a little early.
    if (turn.elapsedMs >= this.#tickAt - 1) {
      this.#tickAt = turn.elapsedMs + tickMs;
      if (certifier !== undefined && revocations.takeChange(certifier)) this.#connections.wakeAll();
      this.#connections.tick();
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
    this.#group.beforePropose();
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
    if (isMore || this.#toPump.size > 0 || this.#group.isDue) this.#begin(now);
  }

  /**
   * Deletes a space or its history. The caller has checked that all servers can read such a log
   * entry. The answer is `GroupOutputs.erased`.
   */
  erase(space: SpaceId, what: Erased, tag: number, now: number): void {
    this.#begin(now);
    this.#group.erase(space, what, tag);
  }

  /** See `ConnectionTable.reauthorize`. */
  reauthorize(user: string, done: () => void, now: number): void {
    this.#begin(now);
    this.#connections.reauthorize(user, done);
  }

  /** Runs a request that only the leader can answer. Otherwise `done` gets no answer. */
  request<Answer>(
    request: GroupRequest<Answer>, done: (answer?: Answer) => void, now: number,
  ): GiveUp | void {
    this.#begin(now);
    if (!this.isLeading) return done();
    const giveUp = request({ group: this.#group, kept: this.#kept }, done);
    if (!this.#isTicking) this.#wake();
    return giveUp;
  }

  /** Runs the callback of an output as an input. */
  answered(callback: () => void, now: number): void {
    this.#begin(now);
    callback();
  }

  /** The open spaces, for the assertions of tests (space/testing/ledger-invariants.ts). */
  get actors(): readonly SpaceActor[] {
    return this.#group.spaces.actors;
  }

  get isLeading(): boolean {
    return this.#group.closedFor === undefined;
  }

  /** Changes the map of a partitioned cluster. It is in force when its commit is chosen. */
  writeMap(change: MapChange, now: number): void {
    this.#begin(now);
    this.#group.writeMap(change);
  }

  /** See `Group.giveSpaces`. */
  giveSpaces(done: () => void, now: number): void {
    this.#begin(now);
    this.#group.giveSpaces(done);
  }

  /**
   * Accepts no more updates, and completes those that were accepted. The answer is
   * `GroupOutputs.drained`.
   */
  drain(now: number): void {
    this.#begin(now);
    switch (this.#group.phase) {
      case 'leading':
        return this.#group.drain();
      case 'starting':
        this.#connections.refuseAll(STOPPING);
        return this.#group.drain();
      case 'following':
        // A server that is not the leader has accepted no updates. It can get the commits of the
        // leader after its next start.
        return this.#finishDrain();
      case 'draining':
      case 'drained':
    }
  }

  get contact(): Readonly<Contact> {
    return this.#connections.contact;
  }

  /** See `Participant.stuck`. */
  get stuck(): readonly StuckSpace[] {
    return this.#group.stuck;
  }

  gauges(): GroupGauges {
    const { config, budgets, turn } = this.#node;
    const { spaces, gauges } = this.#group;
    return {
      ...gauges,
      links: this.#connections.size,
      spaces: spaces.size,
      spacesBytes: spaces.bytes,
      spacesBytesMax: config.limits.spacesBytesMax,
      spaceFullest: spaces.fullest,
      userQuotaUsed: budgets.quotas.mostUsed(turn.now),
      linksWaiting: this.#waitingClients.size,
      spacesStuck: this.stuck.length,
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
    this.#isTicking = this.#connections.needsTicks || this.#group.spaces.size > 0 ||
      this.#group.heads.isWatched;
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
    if (this.#waitingClients.size === 0) return;
    for (const client of [...this.#waitingClients]) {
      if (this.#group.isFull) return;
      if (client.awaitsSpaces || this.#node.turn.isSpent(client.user)) continue;
      this.#waitingClients.delete(client);
      client.drainWaiting();
      if (client.waitingChars > 0) this.#waitingClients.add(client);
    }
  }

  /** Returns false if all updates that wait need spaces that are still being read from disk. */
  get #canAnyGoOn(): boolean {
    for (const client of this.#waitingClients) if (!client.awaitsSpaces) return true;
    return false;
  }

  /**
   * Lets the connections send. Those for which this turn has no time come first in the next one.
   */
  #pump(): void {
    const round = this.#toPump;
    this.#toPump = emptied(round);
    const budget = new TurnBudget(this.#node.config.limits.toldCharsPerTurnMax);
    const late: ServedClient[] = [];
    for (const client of round) {
      if (budget.isSpent(client.user)) late.push(client);
      else budget.spend(client.user, client.pump());
    }
    if (late.length > 0) this.#toPump = new Set([...late, ...this.#toPump]);
  }

  #waitingChanged(client: ServedClient, byChars: number): boolean {
    const { budgets, config } = this.#node;
    budgets.waitingChars += byChars;
    if (client.waitingChars > 0) this.#waitingClients.add(client);
    else this.#waitingClients.delete(client);
    return budgets.waitingChars <= config.limits.waitingCharsMax;
  }

  /**
   * Disconnects all clients and removes all spaces from memory, because they no longer agree with
   * the log. The clients connect again and send their updates again.
   */
  #startAnew(refused: Refused): void {
    this.#connections.refuseAll(refused);
    this.#group.forget();
  }

  #finishDrain(): void {
    this.#group.drained();
    this.#connections.refuseAll(STOPPING);
    this.#group.spaces.close();
    this.#node.outputs.drained();
  }
}
