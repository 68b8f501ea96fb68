/**
 * The updates that released builds have made with accounts-app.ts, and the balances that must
 * result from them. Each account is a space. Never change the lists, because stored data has them.
 */
import type { Receipt, Replica } from '@oxbow/sdk';
import { credit, type Account, type accounts } from './accounts-app.js';

export type Bank = Replica<typeof accounts>;

export interface Payment {
  /** Undefined: the money is earned. */
  readonly from?: string;
  readonly to: string;
  readonly euros: number;
  readonly note: string;
}

const account = (number: number): string => `account/${number}`;
/** A division moves eight partitions at a time, so these accounts move in two steps. */
export const ACCOUNTS = Array.from({ length: 12 }, (_, number) => account(number));

export const EARNED: readonly Payment[] = ACCOUNTS.map((to) => ({ to, euros: 100, note: 'earned' }));

/** Each account pays the next one. */
export const round = (note: string): Payment[] => ACCOUNTS.map((from, number) =>
  ({ from, to: account((number + 1) % ACCOUNTS.length), euros: number + 1, note: `${note}-${number}` }));

/** A backend makes these payments with one call of `transact`. */
const GRANTED: readonly Payment[] = [10, 11].map((number) => ({ to: account(number), euros: 7, note: 'granted' }));

/** What all servers have committed. */
export const COMMITTED: readonly Payment[] = [...EARNED, ...round('paid'), ...GRANTED];

/**
 * Updates that no server has seen. Each payment needs the money of the one before it, and they go
 * against the order of the names. So in any other order, the server rejects one of them.
 */
export const WAITING: readonly Payment[] = [
  { to: account(3), euros: 5000, note: 'won' },
  { from: account(3), to: account(2), euros: 4000, note: 'first' },
  { from: account(2), to: account(1), euros: 3000, note: 'second' },
  { from: account(1), to: account(3), euros: 2000, note: 'third' },
  { from: account(3), to: account(2), euros: 2500, note: 'fourth' },
];

/** With `peers()`: an update that Bob has signed and Ann carries, and one of Ann's own. */
export const CARRIED: Payment = { to: account(5), euros: 20, note: 'by-bob' };
export const SIGNED: Payment = { to: account(5), euros: 30, note: 'by-ann' };

/** Its home has committed this payment. The other space is prepared, and has not heard of that. */
export const DECIDED: Payment = { from: account(4), to: account(5), euros: 40, note: 'decided' };
/** The other space is prepared for this payment, but its home has not heard the vote. */
export const UNDECIDED: Payment = { from: account(6), to: account(7), euros: 50, note: 'undecided' };

/** A node without a majority has kept these updates. The second needs the first one's money. */
export const KEPT: readonly Payment[] = [
  { to: account(8), euros: 900, note: 'kept' }, { from: account(8), to: account(9), euros: 800, note: 'kept-too' },
];

export async function make(bank: Bank, { from, to, euros, note }: Payment): Promise<Receipt> {
  const receiver = await bank.open(to);
  if (from === undefined) return receiver.mutate.earn({ euros, note });
  return (await bank.open(from)).mutate.pay({ to, euros, note });
}

/** Makes the payments one after the other. Throws if the server does not apply one of them. */
export async function commit(bank: Bank, payments: readonly Payment[]): Promise<void> {
  for (const payment of payments) {
    const { kind } = await (await make(bank, payment)).until('committed');
    if (kind !== 'applied') throw new Error(`'${payment.note}' ended as ${kind}`);
  }
}

/** Always uses the same id. Returns `applied` or `repeated`. */
export async function grant(bank: Bank): Promise<string> {
  const { kind } = await bank.transact(GRANTED.map(({ to }) => to), { id: 'grant-1', timeoutMs: 60_000 }, (tx) => {
    for (const { to, euros, note } of GRANTED) credit(tx.in(to), euros, note);
  });
  return kind;
}

/** Commits `COMMITTED`. Returns a time at which only `EARNED` was committed. */
export async function fill(bank: Bank): Promise<number> {
  // The clock of a cluster may differ a little from this one.
  const pause = (): Promise<void> => new Promise((done) => setTimeout(done, 500));
  await commit(bank, EARNED);
  await pause();
  const earnedAt = Date.now();
  await pause();
  await commit(bank, round('paid'));
  await grant(bank);
  return earnedAt;
}

const describe = (name: string, { euros = 0, notes = [] }: Partial<Account> = {}): string =>
  `${name}: ${euros} (${notes.join(' ')})`;

/** What the accounts must show after these payments. */
export const balancesAfter = (payments: readonly Payment[]): string[] => ACCOUNTS.map((name) => {
  const own = payments.filter(({ from, to }) => from === name || to === name);
  return describe(name, {
    euros: own.reduce((sum, { to, euros }) => sum + (to === name ? euros : -euros), 0),
    notes: own.map(({ note }) => note),
  });
});

/** What the server has in the accounts, now or at a time in the past. */
export const balancesAt = (bank: Bank, at?: number): Promise<string[]> => bank.read(
  ACCOUNTS, (tx) => ACCOUNTS.map((name) => describe(name, tx.in(name).account.get('money'))),
  { timeoutMs: 60_000, ...(at === undefined ? {} : { at }) },
);

/** What the replica shows in the accounts, including updates that no server has seen. */
export async function balancesShown(bank: Bank): Promise<string[]> {
  const spaces = await Promise.all(ACCOUNTS.map((name) => bank.open(name)));
  return spaces.map((space) => describe(space.id, space.query((tx) => tx.account.get('money'))));
}
