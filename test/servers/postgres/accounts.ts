/** Nodes on a database with the accounts of account-app.ts, and what SQL tells about them. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { memory, openReplica, server, type Replica } from '@oxbow/sdk/node';
import { expect, onTestFailed, onTestFinished } from 'vitest';
import { failureOf } from '../../../packages/server/src/engine/postgres/sql/failures.js';
import { PostgresServer } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { randomFor, SEED } from '../../chance.js';
import { findWrongSum } from '../../shared/checkers/snapshots.js';
import { app, FIRST_EUROS } from '../cluster/account-app.js';
import { bundledApp } from '../cluster/bundled-app.js';
import type { Fault } from '../cluster/faults.js';
import { nameOf, Nodes, type NodesOptions } from '../cluster/nodes.js';
import { Books, Teller } from '../cluster/teller.js';
import { CLIENTS, underFire, urlsFor } from '../cluster/trial.js';
import { DatabaseProxy } from './database-proxy.js';
import { evenlyShared, ownersOf, sql } from './tables.js';

export const PATIENT = { timeout: 90_000, interval: 100 };
const ACCOUNTS = 6;

export type Client = Replica<typeof app>;

/** Closes what has started when the test ends, the last one first. */
export async function forThisTest<T extends { close(options?: object): Promise<unknown> }>(starting: Promise<T>): Promise<T> {
  const one = await starting;
  onTestFinished(async () => void await ('goOffline' in one ? one.close({ discard: true }) : one.close()));
  return one;
}

export function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-on-postgres-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

export const startDatabase = (): Promise<PostgresServer> => forThisTest(PostgresServer.start());

export const startProxy = (port: number): Promise<DatabaseProxy> => forThisTest(DatabaseProxy.start(port));

export class Accounts {
  /** At first, neighbours in this list are on different nodes. */
  names: readonly string[] = [];

  private constructor(readonly nodes: Nodes, readonly url: string) {}

  /** `url` is the test's own way to the database. The nodes use `engine`, by default the same. */
  static async start(url: string, options: Partial<NodesOptions> = {}): Promise<Accounts> {
    const folder = temporaryFolder();
    const nodes = await Nodes.start({ folder, app: await bundledApp(folder, 'account-app'), engine: url, ...options });
    onTestFailed(() => void process.stderr.write(nodes.logs.join('\n')));
    onTestFinished(() => nodes.stop());
    const accounts = new Accounts(nodes, url);
    await accounts.atRest();
    accounts.names = await accounts.spread('account', ACCOUNTS);
    return accounts;
  }

  /** Waits until the running nodes share all partitions evenly. */
  atRest(): Promise<void> {
    return evenlyShared(this.url, this.nodes.numbers.filter((node) => this.nodes.isRunning(node)).map(nameOf));
  }

  client(user: string, urls: readonly string[] = this.nodes.urls): Promise<Client> {
    const sync = [server(urls, { token: `dev:${user}`, preferFirst: true })];
    return forThisTest(openReplica({ app, storage: memory(), sync, onReport: () => undefined }));
  }

  /** The node that owns each of the spaces. */
  async ownersOf(spaces: readonly string[]): Promise<number[]> {
    return (await ownersOf(this.url, spaces))
      .map((name) => this.nodes.numbers.findIndex((node) => nameOf(node) === name));
  }

  /** Finds names of spaces that the nodes own in turn: the first node owns the first one. */
  async spread(prefix: string, count: number): Promise<string[]> {
    const spaces = Array.from({ length: 1_000 }, (_, i) => `${prefix}/${i}`);
    const owners = await this.ownersOf(spaces);
    const { length } = this.nodes.numbers;
    const owned = this.nodes.numbers.map((node) => spaces.filter((_, i) => owners[i] === node));
    return Array.from({ length: count }, (_, i) => owned[i % length]?.shift() ?? expect.unreachable('a node owns no space'));
  }

  /** The money of the accounts, read by one statement of SQL. */
  async money(accounts: readonly string[] = this.names): Promise<Record<string, number>> {
    const rows = await sql<{ space: string; euros: number }>(this.url,
      "select space, (data ->> 'euros')::int as euros from oxbow.rows where tbl = 'purse'");
    return Object.fromEntries(accounts.map((account) =>
      [account, rows.find(({ space }) => space === account)?.euros ?? FIRST_EUROS]));
  }

  /**
   * Causes each fault once, while clients make updates over several accounts and SQL reads all
   * money. Every update must be whole and done once, and all must have one order. The nodes need
   * `--history`.
   */
  async holdThrough(faults: readonly Fault[]): Promise<void> {
    const { nodes } = this;
    const books = new Books(this.names);
    const tellers = await Promise.all(CLIENTS.map((name, i) =>
      forThisTest(Teller.open(name, urlsFor(i, nodes.urls), { books, random: randomFor(name) }))));
    const sums: { name: string; money: Record<string, number> }[] = [];
    let isOver = false;
    const audit = async (): Promise<void> => {
      for (; !isOver; await sleep(200)) {
        try {
          sums.push({ name: `SQL at ${new Date().toISOString()}`, money: await this.money() });
        } catch (error) {
          if (failureOf(error).kind !== 'passing') throw error;
        }
      }
    };
    const rounds = faults.length * Number(process.env.OXBOW_FAULT_ROUNDS ?? 1);
    const expectAllRunning = (): void =>
      expect(nodes.numbers.filter((node) => !nodes.isRunning(node)), 'ended nodes').toEqual([]);
    // The others would hide it if a node ended because the database has refused its commit.
    const watched = faults.map((fault): Fault =>
      ({ name: fault.name, run: (...args) => fault.run(...args).then(expectAllRunning) }));
    const trial = underFire({ nodes, faults: watched, rounds, seed: SEED }, tellers);
    await Promise.all([audit(), trial.finally(() => (isOver = true))]);

    expectAllRunning();
    expect(new Set(sums.map(({ money }) => JSON.stringify(money))).size).toBeGreaterThan(faults.length);
    expect(findWrongSum(sums, ACCOUNTS * FIRST_EUROS)).toBeUndefined();
    expect(await this.money()).toEqual(Object.fromEntries(books.money));
    const at = books.pasts[0]?.at ?? Date.now();
    for (const teller of tellers) await teller.readPast(at);
    const found = books.pasts.filter((past) => past.at === at).map(({ money }) => money);
    expect(found, 'everybody sees the same past').toEqual(found.map(() => found[0]));
    for (const teller of tellers) expect(await teller.findFault()).toBeUndefined();
  }
}
