/**
 * A client with the real SDK that makes updates over several accounts (account-app.ts), one at a
 * time. It gives money from one account to others, or appends a value to their lists. Between the
 * updates, it reads accounts as of one moment, which may be in the past.
 */
import type { ReadTx } from '@oxbow/sdk/internal';
import { memory, openReplica, server, type Replica, type Space } from '@oxbow/sdk/node';
import { EventCounter, History } from '../../shared/checkers/history.js';
import { AT_LAST, listName, readOf, transactionsFrom, valuesIn, type Found, type List } from '../../shared/checkers/list-workload.js';
import { findWrongSum } from '../../shared/checkers/snapshots.js';
import { checkTransactions } from '../../shared/checkers/transactions.js';
import type { Random } from '../../shared/sim/world/random.js';
import { app, eurosIn, FIRST_EUROS } from './account-app.js';

/** What all tellers of a test have done and seen. */
export class Books {
  readonly #events = new EventCounter();
  /** The appended values, and when their authors were told that they are committed. */
  readonly appends = new History<string, 'committed'>(this.#events);
  readonly reads = new History<'read', Accounts>(this.#events);
  /** What reads of the past have found in all accounts, and for which moment. */
  readonly pasts: { readonly at: number; readonly money: Accounts['money'] }[] = [];
  /** What each account must have in the end, by what the authors of the gifts were told. */
  readonly money = new Map<string, number>();

  constructor(accounts: readonly string[]) {
    for (const account of accounts) this.money.set(account, FIRST_EUROS);
  }

  gave(from: string, to: readonly string[], euros: number): void {
    this.#add(from, -euros * to.length);
    for (const account of to) this.#add(account, euros);
  }

  #add(account: string, euros: number): void {
    this.money.set(account, (this.money.get(account) ?? 0) + euros);
  }

  /** Describes what is wrong. Undefined: nothing. `last` is what all accounts have in the end. */
  faultIn(last: Accounts, found: readonly Found[]): string | undefined {
    const reads = this.reads.operations().flatMap(({ client, output, ...span }) =>
      (output === undefined ? [] : [{ ...output, span, name: `the read of ${client} at ${span.askedAt}` }]));
    const appends = new Map(this.appends.operations().map((operation) => [operation.input, operation]));
    const kept = new Set(found.map(({ id }) => id));
    for (const [value, { output }] of appends) {
      if (output !== undefined && !kept.has(value)) return `${value} was reported as committed, and is lost`;
    }
    const verdict = checkTransactions([
      ...transactionsFrom(found, last.lists, (value) => appends.get(value)),
      ...reads.map(({ name, lists, span }) => readOf(name, lists, span)),
      readOf('the last read', last.lists, AT_LAST),
    ]);
    const counts = [...reads, { ...last, name: 'the last read' }]
      .filter(({ money }) => Object.keys(money).length === this.money.size);
    for (const [account, euros] of this.money) {
      if (last.money[account] !== euros) return `${account} has ${last.money[account]} euros in the end instead of ${euros}`;
    }
    const pasts = this.pasts.map(({ at, money }) => ({ name: `The read as of ${at}`, money }));
    return findWrongSum([...counts, ...pasts], FIRST_EUROS * this.money.size) ??
      (verdict.kind === 'violation' ? verdict.words : undefined);
  }
}

/** What accounts have at one moment. */
export interface Accounts {
  readonly money: Readonly<Record<string, number>>;
  /** The lists of all accounts, by their `listName`. */
  readonly lists: ReadonlyMap<string, readonly string[]>;
}

const READ_TIMEOUT_MS = 1_000;
const LAST_READ_TIMEOUT_MS = 30_000;
/** After so many updates, a client begins with new lists. Otherwise the rows would become long. */
const LIST_UPDATES = 30;

export class Teller {
  readonly name: string;
  /** The updates that were reported to this client as committed. */
  readonly committed: string[] = [];
  readonly #books: Books;
  readonly #random: Random;
  readonly #replica: Replica<typeof app>;
  readonly #accounts: readonly Space<typeof app>[];
  #count = 0;

  private constructor(
    name: string, parts: { readonly books: Books; readonly random: Random },
    replica: Replica<typeof app>, accounts: readonly Space<typeof app>[],
  ) {
    this.name = name;
    this.#books = parts.books;
    this.#random = parts.random;
    this.#replica = replica;
    this.#accounts = accounts;
  }

  static async open(
    name: string, urls: readonly string[], parts: { readonly books: Books; readonly random: Random },
  ): Promise<Teller> {
    const replica = await openReplica({
      app, storage: memory(), sync: [server(urls, { token: `dev:${name}`, preferFirst: true })],
    });
    const accounts = await Promise.all([...parts.books.money.keys()].map((account) => replica.open(account)));
    return new Teller(name, parts, replica, accounts);
  }

  /** Makes an update over several accounts. Resolves when the client knows that it is committed. */
  async write(): Promise<void> {
    const value = `${this.name}${++this.#count}`;
    const home = this.#random.pick(this.#accounts);
    const others = this.#accounts.filter((account) => account !== home).map(({ id }) => id);
    const to = [this.#random.pick(others), ...(this.#random.chance(0.3) ? others : [])].filter((id, at, all) => all.indexOf(id) === at);
    if (this.#random.chance(0.5)) {
      const euros = this.#random.int(1, 10);
      const outcome = await home.mutate.give({ to, euros }).until('decided');
      if (outcome.kind === 'applied') this.#books.gave(home.id, to, euros);
    } else {
      const operation = this.#books.appends.asked(this.name, value);
      const [first = home.id, ...rest] = to;
      // Some updates only read another account, and others only read their home.
      const args = this.#random.chance(0.5) ? { to: [home.id, ...rest], from: [first] } : { to, from: [home.id] };
      const outcome = await home.mutate.append({ ...args, list: this.#list, value }).until('decided');
      if (outcome.kind !== 'applied') throw new Error(`${value} ended as ${outcome.kind}`);
      operation.answered('committed');
    }
    this.committed.push(value);
  }

  /**
   * Reads some accounts as of one moment, with their present lists. Usually these are only two,
   * because a read begins again if an account has changed meanwhile. Reads of the past need not do
   * that.
   */
  async read(): Promise<void> {
    if (this.#random.chance(0.3)) {
      // Such a read also fails if there is no leader in time.
      return this.readPast(Date.now(), READ_TIMEOUT_MS).catch(() => undefined);
    }
    const from = this.#random.int(0, this.#accounts.length - 1);
    const accounts = this.#random.chance(0.3) ? this.#accounts : this.#accounts.slice(from, from + 2);
    const operation = this.#books.reads.asked(this.name, 'read');
    try {
      operation.answered(await this.#read(accounts, READ_TIMEOUT_MS, (tx) => accountsIn(tx, (account) => [{ id: this.#list, values: valuesIn(account, this.#list) }])));
    } catch {
      // There was no leader in time, or the accounts have changed all the time. The read has
      // changed nothing, so leave it out.
      operation.refused();
    }
  }

  /** Reads all accounts as they were at this moment. */
  async readPast(at: number, timeoutMs = LAST_READ_TIMEOUT_MS): Promise<void> {
    const ids = this.#accounts.map(({ id }) => id);
    const money = await this.#replica.read(ids,
      (tx) => Object.fromEntries(ids.map((id) => [id, eurosIn(tx.in(id))])), { at, timeoutMs });
    this.#books.pasts.push({ at, money });
  }

  /** Reads everything at the end, and describes what is wrong. Undefined: nothing. */
  async findFault(): Promise<string | undefined> {
    const { accounts, found } = await this.#read(this.#accounts, LAST_READ_TIMEOUT_MS, (tx) =>
      ({ accounts: accountsIn(tx, (account) => account.list.all()), found: [...tx].flatMap(([, account]) => account.found.all()) }));
    return this.#books.faultIn(accounts, found);
  }

  get #list(): string {
    return `list ${Math.floor(this.#count / LIST_UPDATES)}`;
  }

  #read<R>(accounts: readonly { readonly id: string }[], timeoutMs: number, fn: (accounts: AccountsTx) => R): Promise<R> {
    const ids = accounts.map(({ id }) => id);
    return this.#replica.read(ids, (tx) => fn(new Map(ids.map((id) => [id, tx.in(id)]))), { timeoutMs });
  }

  async close(): Promise<void> {
    await this.#replica.close({ discard: true });
  }
}

type AccountTx = ReadTx<typeof app>;
type AccountsTx = ReadonlyMap<string, AccountTx>;

const accountsIn = (tx: AccountsTx, listsOf: (account: AccountTx) => readonly List[]): Accounts => ({
  money: Object.fromEntries(Array.from(tx, ([account, rows]) => [account, eurosIn(rows)])),
  lists: new Map([...tx].flatMap(([account, rows]) =>
    listsOf(rows).map(({ id, values }) => [listName(account, id), values] as const))),
});
