/**
 * Checks the one lock of a space. What its holders believe is compared with the commits that the
 * servers have chosen, at the moments when the two could differ.
 */
import { keyValue, type CommitEntry } from '@oxbow/sdk/internal';
import type { Lease } from '../../../../packages/sdk/src/features/backend/locks/candidate.js';
import type { TicketRow } from '../../../../packages/sdk/src/features/backend/rows/tickets.js';
import { Violation } from '../checks/checkers.js';
import { truthOf, type Setting } from '../setting.js';
import type { Process } from '../world/world.js';

const ONE_HOLDER = 'no two valid leases overlap';

/** The tickets after some commits, in the order in which they were taken. */
export class Queue {
  readonly #tickets = new Map<string, TicketRow>();
  #lastToken = 0;

  get first(): TicketRow | undefined {
    return this.#tickets.values().next().value;
  }

  apply({ csn, effects }: CommitEntry): void {
    for (const { table, key, row } of effects) {
      if (table !== 'oxbowTicket') continue;
      if (row === null) {
        this.#tickets.delete(key);
        continue;
      }
      // reason: a row of this table.
      const ticket = row as unknown as TicketRow;
      if (ticket.token <= this.#lastToken) {
        throw new Violation('tokens grow', `commit ${csn} gives ${ticket.token} after ${this.#lastToken}`);
      }
      this.#lastToken = ticket.token;
      this.#tickets.set(key, ticket);
    }
  }
}

export class LockChecks {
  readonly #setting: Setting;
  readonly #space: string;
  readonly #queue = new Queue();
  readonly #leases = new Map<string, { readonly lease: Lease; readonly isRunning: () => boolean }>();

  constructor(setting: Setting, space: string) {
    this.#setting = setting;
    this.#space = space;
  }

  /** A restored server has forgotten leases that still run. Only `holds` excludes then. */
  get #areLeasesKept(): boolean {
    return this.#setting.swarm.restore === undefined;
  }

  elected(process: Process, lease: Lease): void {
    this.#setting.world.trace(`${process.name} holds the lock of ${this.#space} with ${lease.token}`);
    let isSameRun = false;
    const ask = process.bound(() => { isSameRun = true; });
    const isRunning = (): boolean => {
      isSameRun = false;
      if (!process.isPaused) ask();
      return isSameRun;
    };
    this.#leases.set(lease.ticket, { lease, isRunning });
    // A frozen process whose date was set back believes in its lease until its timers have run.
    const isMisled = process.isPaused && this.#setting.swarm.backends?.jumpEveryMs !== 0;
    if (!this.#areLeasesKept || isMisled || this.#queue.first?.id === lease.ticket) return;
    throw new Violation(ONE_HOLDER, `${process.name} begins, but the first ticket is that of ${this.#queue.first?.user}`);
  }

  chosen(space: string, entry: CommitEntry): void {
    if (space !== this.#space || !this.#areLeasesKept) return;
    this.#queue.apply(entry);
    for (const { table, key, row } of entry.effects) {
      const held = table === 'oxbowTicket' && row === null ? this.#leases.get(String(keyValue(key))) : undefined;
      if (held?.isRunning() !== true || !held.lease.isHeld) continue;
      throw new Violation(ONE_HOLDER, `commit ${entry.csn} evicts ${held.lease.token}, whose lease still runs`);
    }
  }

  /** Checks all commits. `each` gets a commit, and the first ticket before it. */
  check(each: (entry: CommitEntry, first: TicketRow | undefined) => void): void {
    const queue = new Queue();
    for (const entry of truthOf(this.#setting, this.#space).entries) {
      each(entry, queue.first);
      queue.apply(entry);
    }
  }
}
