/**
 * A load for nodes with accounts-app.ts. A client of the last release and one of today pay from
 * account to account all the time, while something happens to the nodes.
 */
import { OxbowError } from '@oxbow/sdk/internal';
import { expect } from 'vitest';
import { SEED } from '../../chance.js';
import type { Fault } from '../../servers/cluster/faults.js';
import type { Nodes } from '../../servers/cluster/nodes.js';
import { underFire, urlsFor, type Client } from '../../servers/cluster/trial.js';
import type { ListHistory } from '../../servers/cluster/writer.js';
import { History } from '../../shared/checkers/history.js';
import { checkLinearizable } from '../../shared/checkers/linearizability.js';
import { lists } from '../../shared/checkers/model.js';
import { WAIT, type Scene } from './accounts-scene.js';
import { ACCOUNTS, balancesAfter, balancesAt, commit, EARNED, type Bank, type Payment } from './payments.js';

/** What is committed already, and a time at which only `EARNED` was. */
export interface Past {
  readonly before: readonly Payment[];
  readonly earnedAt: number;
}

/**
 * Checks that both clients commit in every account after each fault, that each acknowledged
 * payment is there once and in one order, and that the past is unchanged.
 */
export async function paysThrough(
  scene: Scene, nodes: Nodes, faults: readonly Fault[], { before, earnedAt }: Past,
): Promise<void> {
  const history: ListHistory = new History();
  const payers = await Promise.all(['old', 'new'].map(async (name, at) => new Payer(name, history,
    await scene.client(urlsFor(at, nodes.urls.slice(0, 3)), { isReleased: name === 'old' }))));
  await underFire({ nodes, faults, rounds: faults.length, seed: SEED, spaces: ACCOUNTS }, payers);

  for (const payer of payers) await payer.readAll();
  expect(checkLinearizable(lists, history.operations())).toMatchObject({ kind: 'linearizable' });
  // The checker has judged the order of the new notes.
  const anyOrder = (balances: readonly string[]): string[][] =>
    balances.map((text) => text.split(/[ ()]/).sort());
  const bank = await scene.client(nodes.urls);
  const expected = balancesAfter([...before, ...payers.flatMap(({ paid }) => paid)]);
  expect(anyOrder(await balancesAt(bank))).toEqual(anyOrder(expected));
  expect(await balancesAt(bank, earnedAt)).toEqual(balancesAfter(EARNED));
}

/** Each payment appends its note to two accounts, so each account is a list for the checker. */
class Payer implements Client {
  readonly name: string;
  readonly paid: Payment[] = [];
  readonly #history: ListHistory;
  readonly #bank: Bank;

  constructor(name: string, history: ListHistory, bank: Bank) {
    this.name = name;
    this.#history = history;
    this.#bank = bank;
  }

  get committed(): readonly string[] {
    return this.paid.map(({ note }) => note);
  }

  /** The money goes round, so that no account gets poor. */
  async write(): Promise<void> {
    const [from, to, value] = [this.#account(0), this.#account(5), `${this.name}#${this.paid.length}`];
    const asked = [from, to].map((key) => this.#history.asked(`${this.name} ${key}`, { kind: 'append', key, value }));
    const payment = { from, to, euros: 1, note: value };
    await commit(this.#bank, [payment]);
    for (const operation of asked) operation.answered('ok');
    this.paid.push(payment);
  }

  async read(): Promise<void> {
    await this.#read(this.#account(4), 5_000).catch((error: unknown) => {
      // There was no leader in time. The released SDK has an error class of its own.
      if (!(error instanceof Error) || error.name !== OxbowError.name) throw error;
    });
  }

  async readAll(): Promise<void> {
    for (const account of ACCOUNTS) await this.#read(account, WAIT.timeout);
  }

  async #read(key: string, timeoutMs: number): Promise<void> {
    const space = await this.#bank.open(key);
    const operation = this.#history.asked(this.name, { kind: 'read', key });
    try {
      const notes = await space.read((tx) => tx.account.get('money')?.notes ?? [], { timeoutMs });
      operation.answered(notes.filter((note) => note.includes('#')).join());
    } catch (error) {
      operation.refused();
      throw error;
    }
  }

  #account(ahead: number): string {
    return ACCOUNTS[(this.paid.length + ahead) % ACCOUNTS.length] ?? '';
  }
}
