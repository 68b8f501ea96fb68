/**
 * Compares the claims of more rows than fit in memory (space/import/claims.ts). It sorts them on
 * disk, so that those about one value follow each other: first the rows that hold it, then the
 * references.
 */
import { exactJson } from '@oxbow/sdk/internal';
import type { Claim } from '../../space/import/claims.js';
import { sortable, type Sorter } from './scratch.js';

/** A reference that leads to no row, or a claim to a value that `holder` has claimed before. */
export interface BrokenClaim<C> {
  /** Without its `value`, which no message shows. */
  readonly claim: C;
  readonly holder: C | undefined;
}

export class ClaimSorter<C extends Claim> {
  readonly #sorter: Sorter;

  constructor(sorter: Sorter) {
    this.#sorter = sorter;
  }

  add(space: string, claim: C): void {
    const table = claim.kind === 'reference' ? claim.target : claim.table;
    const index = claim.kind === 'unique' ? claim.index : '';
    const subject = JSON.stringify([space, table, index, claim.value]);
    const rank = `${claim.kind === 'reference' ? 1 : 0}${sortable(claim.line)}`;
    this.#sorter.add(`${subject}\t${rank}\t${JSON.stringify({ ...claim, value: undefined })}`);
  }

  *broken(): Generator<BrokenClaim<C>> {
    let held: { readonly subject: string; readonly claim: C } | undefined;
    for (const text of this.#sorter.sorted()) {
      const [subject = '', , json = ''] = text.split('\t');
      // reason: `add` has written it.
      const claim = exactJson(json) as C;
      const holder = held?.subject === subject ? held.claim : undefined;
      if (claim.kind === 'reference') {
        if (holder === undefined) yield { claim, holder };
      } else if (holder === undefined) held = { subject, claim };
      else yield { claim, holder };
    }
  }
}
