/** Accounts, each in a space of its own, between which money moves. Its sum never changes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { eurosIn, FIRST_EUROS } from '../cluster/account-app.js';
import { PATIENT, type Device, type Site } from './site.js';

export class Bank {
  readonly accounts: readonly string[];
  readonly total: number;
  /** How many transfers are committed. */
  moved = 0;

  constructor(readonly site: Site, stem = 'money') {
    this.accounts = ['ann', 'bob', 'cal', 'dan'].map((name) => site.own(`${stem}/${name}`));
    this.total = this.accounts.length * FIRST_EUROS;
  }

  read(device: Device, at?: Date | number): Promise<number[]> {
    return device.read(this.accounts, (tx) => this.accounts.map((account) => eurosIn(tx.in(account))), {
      timeoutMs: PATIENT.timeout, ...(at !== undefined && { at }),
    });
  }

  /** The owners of all accounts give money to each other until `work` has ended. */
  async during(work: () => Promise<void>): Promise<void> {
    const { accounts, site } = this;
    let isOver = false;
    const giving = accounts.map(async (account, at) => {
      const own = await (await site.device(`owner-${at}`)).open(account);
      const others = accounts.filter((other) => other !== account);
      for (let round = 0; !isOver; round++) {
        await own.mutate.give({ to: others[round % others.length] ?? '', euros: 1 + (at + round) % 7 }).until('decided');
        this.moved += 1;
        // Keeps the owners within their quotas.
        await sleep(30);
      }
    });
    await Promise.all([work().finally(() => (isOver = true)), ...giving]);
  }
}

export const sumOf = (numbers: readonly number[]): number => numbers.reduce((sum, one) => sum + one, 0);
