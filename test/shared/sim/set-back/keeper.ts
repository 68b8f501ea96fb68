/** A device that opens no space, and only keeps them offline while the server goes back. */
import type { SpaceId } from '@oxbow/sdk/internal';
import { Downloader } from '../../../../packages/sdk/src/features/offline/downloader.js';
import { readSummaries, rowsAt, type StoredSummary } from '../../../../packages/sdk/src/features/stored-spaces/stored.js';
import { Violation } from '../checks/checkers.js';
import { awaited } from '../train/cast.js';
import type { Random } from '../world/random.js';
import { Device, SPACES, type Server } from './cast.js';

export class Keeper extends Device {
  readonly #download = new Downloader(this.host, { withFiles: false, changed: () => undefined });

  constructor(readonly server: Server, readonly random: Random) {
    super('keeper', server, random, []);
    this.#download.setNames(new Set(SPACES));
  }

  /** While the device is away, the server can reach the numbers of the lost commits again. */
  mayLeave(): void {
    if (this.random.chance(0.7)) this.host.goOffline();
  }

  changeList(): void {
    this.#download.setNames(new Set(SPACES.filter(() => this.random.chance(0.7))));
  }

  /** `witness` has the server's data. `isAccepted`: the operator has decided that it counts. */
  check(witness: Device, isAccepted: boolean): void {
    const stored = awaited<ReadonlyMap<SpaceId, StoredSummary>>(
      this.server.world, (done) => readSummaries(this.host, done));
    for (const space of SPACES) {
      const [state, rows] = [this.#download.stateOf(space), stored.get(space)?.rows];
      const [has, truth] = [rows, rowsAt(witness.space(space).head)].map((last) => JSON.stringify(last));
      const facts = `${space} is ${state} with ${has}, and the server has ${truth}`;
      if (state === 'current' && has !== truth) {
        throw new Violation('a copy that is called current ends with the last commit of the server', facts);
      }
      if (!isAccepted || state === 'current') continue;
      if (state !== undefined) throw new Violation('a space that is kept offline becomes current', facts);
      if (rows !== undefined && rows.history !== witness.space(space).head.history) {
        throw new Violation('a copy that was kept offline loses what the server has dropped', facts);
      }
    }
  }
}
