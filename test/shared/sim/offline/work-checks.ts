/** Checks what the traveller's tabs say about the work in the store, and that `discard` lasts. */
import type { ReplicaHost } from '../../../../packages/sdk/src/host/replica-host.js';
import { conflictPrefix } from '../../../../packages/sdk/src/replica/disk/store-keys.js';
import type { Receipt } from '../../../../packages/sdk/src/replica/log/receipt.js';
import { Violation } from '../checks/checkers.js';
import type { app } from '../clients/app.js';
import type { ProfileDisk } from '../clients/profile-disk.js';
import { truthOf, type Setting } from '../setting.js';

interface Booked {
  readonly space: string;
  /** The key of the row, which no other update has. */
  readonly id: string;
  readonly receipt: Receipt;
}

export class WorkChecks {
  readonly #setting: Setting;
  readonly #user: string;
  readonly #disk: ProfileDisk;
  readonly #booked: Booked[] = [];
  #discarded: readonly Booked[] = [];

  constructor(setting: Setting, user: string, disk: ProfileDisk) {
    this.#setting = setting;
    this.#user = user;
    this.#disk = disk;
  }

  /** True if no update waits on the disk that the server would accept. */
  get isSettled(): boolean {
    const { swarm, rights } = this.#setting;
    return swarm.spaces.every((space) => rights.of(this.#user, space) !== 'all' || !this.#hasUpdates(space));
  }

  wrote(booked: Booked): void {
    this.#booked.push(booked);
  }

  /** Call it before `discard`, and the result if that has succeeded. */
  discarding(space: string): () => void {
    const saved = this.#booked.filter((one) => one.space === space && one.receipt.stage !== 'local');
    return () => { this.#discarded = [...this.#discarded, ...saved]; };
  }

  /** Call it at rest. The server may have got an update before it was discarded, but not later. */
  excuseCommitted(): void {
    this.#discarded = this.#discarded.filter((booked) => !this.#isCommitted(booked));
  }

  /** Call it after all rights have returned. */
  checkDiscarded(): void {
    const back = this.#discarded.find((booked) => this.#isCommitted(booked));
    if (back !== undefined) throw new Violation('discarded work is never sent', `${back.id} in ${back.space}`);
  }

  /** Undefined if the tab says of a run at rest what the disk has. */
  faultOf(name: string, { unfinished, unshared }: ReplicaHost<typeof app>): Violation | undefined {
    const expected = this.#setting.swarm.spaces.toSorted().flatMap((space) => {
      const conflicts = this.#disk.records('meta', space).filter(([key]) => key.startsWith(conflictPrefix(space))).length;
      const lost = this.#hasUpdates(space);
      return conflicts > 0 || lost ? [{ space, conflicts, lost }] : [];
    });
    const told = unfinished?.map(({ space, conflicts, lost }) => ({ space, conflicts, lost }));
    if (JSON.stringify(told) !== JSON.stringify(expected)) {
      return new Violation('every tab lists the unfinished work in the store',
        `${name} has ${JSON.stringify(unfinished)}, and not ${JSON.stringify(expected)}`);
    }
    const saved = this.#booked.filter(({ space, id, receipt }) =>
      receipt.stage === 'saved' && this.#disk.records('updates', space).some(([, text]) => text.includes(`"${id}"`)));
    const isSent = saved.every((booked) => this.#isCommitted(booked));
    if (expected.some(({ lost }) => lost) ? isSent || unshared.unsynced > 0 : unshared.unsynced === 0) return undefined;
    return new Violation('every tab counts the unsynced updates in the store', `${name} counts ${unshared.unsynced}`);
  }

  #hasUpdates(space: string): boolean {
    return this.#disk.records('updates', space).length > 0;
  }

  #isCommitted({ space, id }: Booked): boolean {
    return truthOf(this.#setting, space).histories.some(({ entries }) =>
      entries.some(({ effects }) => effects.some(({ key }) => key.includes(id))));
  }
}
