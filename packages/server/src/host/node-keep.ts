/**
 * Joins the machines that keep updates (keep/) to a node: its clients, its questions to other nodes
 * and its clock. Keep links have a table of their own, because groups and the router refuse all
 * clients while they reach no leader.
 */
import {
  isKeepHello, KEEP_FEATURE, KEEP_PREFIX, OxbowError, type ReplicaId, type SpaceId,
} from '@oxbow/sdk/internal';
import { allDone } from '../clients/all-done.js';
import { ConnectionTable } from '../clients/connection-table.js';
import type { NodeLimits } from '../clients/limits.js';
import { LATE, STOPPING } from '../clients/refused.js';
import { Turn } from '../clients/turn.js';
import type { ServerLink, ServerLinkEvents } from '../drivers/client-links/server-link.js';
import type { ServingEngine } from '../engine/engine.js';
import type { Done } from '../files/chunk-store.js';
import { Handoff } from '../keep/handoff.js';
import { KeepClient } from '../keep/keep-client.js';
import { SloppyQuorum } from '../keep/quorum.js';
import { Shelf } from '../keep/shelf.js';
import {
  keepLimits, unavailable,
  type KeepAnswer, type KeepLimits, type KeepRequest, type KeptFigures, type Surroundings,
} from '../keep/surroundings.js';
import { ClientSockets } from './loop/client-sockets.js';
import type { GroupHostParts } from './loop/group-host.js';
import type { NodeQuestions } from './questions/node-questions.js';

/** What a node needs of the world to keep updates. */
export interface KeepDrivers extends Pick<Surroundings, 'store' | 'quorum' | 'sha256'> {
  readonly limits?: KeepLimits;
}

export interface NodeKeepParts
  extends Pick<GroupHostParts, 'app' | 'clock' | 'verifier' | 'logger' | 'meter'> {
  readonly name: string;
  readonly limits: NodeLimits;
  readonly certifier: Surroundings['certifier'];
  readonly engine: Pick<ServingEngine, 'groupOf' | 'leaderOf' | 'nodes'>;
  readonly questions: Pick<NodeQuestions, 'ask'>;
}

type Table = ConnectionTable<KeepClient>;
type TableInputs = Pick<Table, 'verified' | 'frame'> & { readonly linkClosed: Table['closed'] };

const utf8: Surroundings['utf8'] = {
  encode: (text) => new TextEncoder().encode(text),
  decode: (bytes) => new TextDecoder().decode(bytes),
};

/** The operator's `authorize` may decide by the replica id, so it gets the device's usual one. */
const withoutPrefix = (verifier: NodeKeepParts['verifier']): NodeKeepParts['verifier'] => ({
  warnings: verifier.warnings,
  verify(token, replica, done) {
    const usual = replica.startsWith(KEEP_PREFIX) ? replica.slice(KEEP_PREFIX.length) : replica;
    // reason: the device has put the prefix before its id.
    verifier.verify(token, usual as ReplicaId, done);
  },
});

export class NodeKeep {
  readonly #node: NodeKeepParts;
  readonly #around: Surroundings;
  readonly #shelf: Shelf;
  readonly #handoff: Handoff;
  readonly #turn: Turn;
  readonly #table: Table;
  readonly #sockets: ClientSockets<TableInputs>;
  #cancelTick: (() => void) | undefined;
  #isStopped = false;

  constructor(node: NodeKeepParts, drivers: KeepDrivers) {
    const { app, name, limits, certifier, clock, logger, meter, engine } = node;
    const verifier = withoutPrefix(node.verifier);
    const count: Surroundings['count'] = (counter) => meter?.count(counter, 1);
    const around: Surroundings = {
      limits: keepLimits, ...drivers, name, certifier, clock, utf8, count,
      log: (level, event, fields) => logger.log(level, event, fields),
      nodes: () => [...new Set([name, ...engine.nodes ?? []])].sort(),
      leaderOf: (space) => engine.leaderOf(engine.groupOf(space)),
      ask: (to, request, done) => node.questions.ask(to, { what: 'keep', order: request }, done),
    };
    this.#node = node;
    this.#around = around;
    this.#shelf = new Shelf(around);
    this.#handoff = new Handoff(around, this.#shelf);
    const turn = this.#turn = new Turn(limits);
    const inputs: TableInputs = {
      verified: (id, result) => this.#table.verified(id, result),
      frame: (id, text) => this.#table.frame(id, text),
      linkClosed: (id) => this.#table.closed(id),
    };
    this.#sockets = new ClientSockets({ verifier, logger, ...(meter && { meter }) }, (step) => {
      turn.pass(clock.now());
      step(inputs, turn.now);
    });
    const parts = { ...around, turn, app: app.name, nodes: new SloppyQuorum(around) };
    this.#table = new ConnectionTable({
      app, limits, turn, count, outputs: this.#sockets.outputs, features: [KEEP_FEATURE],
      closedFor: () => (this.#isStopped ? STOPPING : undefined),
    }, (connection, { claims }) => new KeepClient(connection, claims, parts));
  }

  get figures(): KeptFigures {
    return { ...this.#shelf.figures, stuck: this.#handoff.stuck };
  }

  start(): void {
    this.#shelf.start();
    this.#handoff.start();
    this.#tick();
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelTick?.();
    this.#table.refuseAll(STOPPING);
    this.#handoff.stop();
    this.#shelf.stop();
  }

  #tick(): void {
    const { clock, limits } = this.#node;
    this.#turn.pass(clock.now());
    this.#table.tick();
    this.#cancelTick = clock.after(limits.tickMs, () => this.#tick());
  }

  /** The first frame shows whether this is a keep link. Other links go to `acceptUsual`. */
  accept(link: ServerLink, acceptUsual: () => ServerLinkEvents): ServerLinkEvents {
    const { clock, limits } = this.#node;
    let events: ServerLinkEvents | undefined;
    const cancel = clock.after(limits.helloMs, () => link.close(LATE.code));
    return {
      received: (frame) => {
        if (events === undefined) cancel();
        events ??= isKeepHello(frame)
          ? this.#sockets.accept(link, (_, id) => this.#table.opened(id)) : acceptUsual();
        events.received(frame);
      },
      closed: (code) => {
        cancel();
        events?.closed(code);
      },
    };
  }

  reauthorize(user: string, done: () => void): void {
    this.#table.reauthorize(user, done);
  }

  /** Carries out what this node or another one asks. */
  answer(request: Exclude<KeepRequest, { kind: 'bring' }>, done: (answer?: KeepAnswer) => void): void {
    if (this.#isStopped) return done();
    switch (request.kind) {
      case 'put':
        return this.#shelf.put(request.stored, (refusal) => done({ refusal }));
      case 'find':
        return this.#shelf.find(request.space, request.have, (found) => done({ found }));
      case 'sweep':
        return this.#handoff.sweep(request.space, (isSwept) =>
          done(isSwept ? {} : { refusal: unavailable('No leader settles it, or a disk fails.') }));
      default:
        // A newer node has asked.
        return done();
    }
  }

  /** Calls `done` when no node keeps anything that was erased in the space, or says why one may. */
  sweepEverywhere(space: SpaceId, done: Done): void {
    const { ask } = this.#around;
    const nodes = this.#around.nodes();
    allDone<string, KeepAnswer | undefined>(
      nodes, (node, next) => ask(node, { kind: 'sweep', space }, next),
      (answers) => {
        const left = nodes.filter((_, at) => answers[at] === undefined || answers[at].refusal);
        done(left.length === 0 ? undefined : new OxbowError(
          'keep-unavailable',
          `${left.join(', ')} may still keep updates of the space. A node deletes them as soon as it runs with --keep and reaches a leader, unless it logs kept-waits with context-ahead: then revoke that replica.`,
        ));
      });
  }
}
