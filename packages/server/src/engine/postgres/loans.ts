/**
 * Makes and deletes the fences under which other nodes write spaces of this term. So an update over
 * several nodes is one statement of its home. `transactions/lender.ts` decides when a space is lent
 * and when it is taken back.
 *
 * A term that ends leaves its fences to `closeLent`, which runs before its partitions are free.
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import type { Fences } from '../engine.js';
import type { Calls } from './calls.js';
import type { DatabaseTime } from './database-time.js';
import type { Database, TermId } from './database.js';
import type { Tidying } from './tidying.js';

export interface LoansParts {
  readonly database: Pick<Database, 'lend' | 'takeBack'>;
  readonly calls: Calls;
  readonly time: Pick<DatabaseTime, 'raise'>;
  readonly tidying: Pick<Tidying, 'writtenElsewhere'>;
  readonly term: TermId;
}

export class Loans implements Fences {
  readonly #parts: LoansParts;
  #made = 0;

  constructor(parts: LoansParts) {
    this.#parts = parts;
  }

  make(done: (fence: string | undefined) => void): void {
    const { database, calls, term } = this.#parts;
    // Each attempt has a new id. Otherwise a late one could bring a deleted fence back.
    this.#made += 1;
    const fence = `${term}/${this.#made}`;
    calls.once<boolean>(
      (answer) => database.lend(fence, term, answer),
      (isMade) => done(isMade ? fence : undefined), () => done(undefined));
  }

  /**
   * If the term's own fence is gone, the borrower may still write. That does no harm, because no
   * load of this term succeeds any more.
   */
  delete(fence: string, done: () => void): void {
    const { database, calls, time, term } = this.#parts;
    calls.persist<number>((answer) => database.takeBack(fence, term, answer), (highestUs) => {
      // The borrower may have committed an update that has only read a space. No load shows that.
      time.raise(highestUs);
      done();
    });
  }

  written(space: SpaceId, chars: number): void {
    this.#parts.tidying.writtenElsewhere(space, chars);
  }
}
