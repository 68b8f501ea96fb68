/**
 * The spaces whose rows another program has locked. One batch has the commits of many spaces, so
 * such a lock would stop them all. A locked space is not opened until its rows are free, and its
 * updates wait on the devices.
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import type { Logger } from '../../drivers/process/log.js';
import type { Calls } from './calls.js';
import type { Database, RowRecord } from './database.js';

export interface LockedSpacesParts {
  readonly database: Pick<Database, 'locked'>;
  readonly calls: Calls;
  readonly logger: Logger;
}

const LOOK_MS = 500;
const LOCKED = 'Another session of the database has locked rows of these spaces, or a trigger waits. ' +
  'They are closed until it ends, and other spaces go on. `oxbow cluster doctor` names old transactions.';

export class LockedSpaces {
  readonly #parts: LockedSpacesParts;
  /** Each has the newest load that waits for it. */
  readonly #closed = new Map<SpaceId, (() => void) | undefined>();

  constructor(parts: LockedSpacesParts) {
    this.#parts = parts;
  }

  get spaces(): readonly SpaceId[] {
    return [...this.#closed.keys()];
  }

  /** Closes the spaces until all of these rows can be written. */
  close(spaces: readonly SpaceId[], rows: readonly RowRecord[]): void {
    const { database, calls, logger } = this.#parts;
    logger.log('warn', 'spaces-locked', { spaces, message: LOCKED });
    for (const space of spaces) this.#closed.set(space, this.#closed.get(space));
    const look = (): void => void calls.after(LOOK_MS, () => calls.persist<readonly SpaceId[]>(
      (done) => database.locked(rows, done),
      (locked) => (locked.length > 0 ? look() : this.#open(spaces))));
    look();
  }

  has(space: SpaceId): boolean {
    return this.#closed.has(space);
  }

  whenOpen(space: SpaceId, load: () => void): void {
    if (this.#closed.has(space)) this.#closed.set(space, load);
    else load();
  }

  #open(spaces: readonly SpaceId[]): void {
    this.#parts.logger.log('info', 'spaces-unlocked', { spaces });
    for (const space of spaces) {
      const load = this.#closed.get(space);
      this.#closed.delete(space);
      load?.();
    }
  }
}
