/**
 * Several groups for tests of updates over their spaces. Each group has one server with a real log
 * and a real state machine. Messages between the groups arrive in order, when the test says so.
 */
import type { AppDefinition } from '@oxbow/sdk/internal';
import { decodeTransactionMessage } from '../../transactions/message.js';
import type { TransactionMessage } from '../../transactions/message.js';
import type { NodeLimits } from '../../clients/limits.js';
import { TestServer } from './test-server.js';

/** How long clients and leaders may need to settle everything. */
const SETTLE_MS = 5_000;

export class TestGroups {
  readonly #servers: TestServer[];
  readonly #spaces: readonly (readonly string[])[];
  /** The kinds of all messages that have arrived. */
  readonly arrived: TransactionMessage['kind'][] = [];
  /** Returns false for a message that must get lost. */
  lets: (message: TransactionMessage) => boolean = () => true;

  /** `spaces`: those of each group. */
  constructor(
    spaces: readonly (readonly string[])[], limits: Partial<NodeLimits> = {},
    options: { readonly dev?: boolean; readonly app?: AppDefinition; readonly history?: string } = {},
  ) {
    this.#spaces = spaces;
    this.#servers = spaces.map((own) => {
      const server = new TestServer({ isOfGroup: true, limits, ...options });
      for (const space of spaces.flat()) if (!own.includes(space)) server.foreign.add(space);
      return server.start();
    });
  }

  /** The server that leads the group of this space. */
  of(space: string): TestServer {
    const server = this.#servers[this.#spaces.findIndex((own) => own.includes(space))];
    if (server === undefined) throw new Error(`no group has '${space}'`);
    return server;
  }

  /** Delivers the next message between groups. Returns false if there is none. */
  deliver(): boolean {
    this.#settle();
    const from = this.#servers.find(({ said }) => said.length > 0);
    const next = from?.said.shift();
    if (next === undefined) return false;
    const message = decodeTransactionMessage(next.text);
    if (message === undefined) throw new Error(`cannot read ${next.text}`);
    if (this.lets(message)) {
      this.arrived.push(message.kind);
      const server = this.of(next.to);
      server.machine.heardOf(message, server.now);
    }
    this.#settle();
    return true;
  }

  #settle(): void {
    for (const server of this.#servers) server.settle();
  }

  /** Lets time pass, and delivers all messages. */
  settle(ms = SETTLE_MS): void {
    for (let passed = 0; passed <= ms; passed += 50) {
      while (this.deliver()) if (this.arrived.length > 10_000) throw new Error('the groups talk for ever');
      for (const server of this.#servers) server.pass(50);
    }
  }

  /** The server of this space is killed and started again. Its clients are gone. */
  kill(space: string): void {
    const index = this.#servers.indexOf(this.of(space));
    const server = this.of(space);
    server.disk.crash(() => false);
    server.store.crash();
    this.#servers[index] = server.restarted();
  }
}
