/**
 * Compares the claims of all rows of a file (space/import/claims.ts). It sorts them on disk, so
 * that those about one value follow each other: first the rows that hold it, then the references.
 */
import { exactJson } from '@oxbow/sdk/internal';
import type { SpaceId } from '@oxbow/sdk/protocol';
import type { Mistake } from '../../space/import/bad-line.js';
import type { Claim } from '../../space/import/claims.js';
import { sortable, type Scratch, type Sorter } from './scratch.js';

export class ClaimList {
  readonly #sorter: Sorter;

  constructor(scratch: Scratch) {
    this.#sorter = scratch.sorter();
  }

  add(space: SpaceId, { value, ...claim }: Claim): void {
    const table = claim.kind === 'reference' ? claim.target : claim.table;
    const subject = JSON.stringify([space, table, claim.kind === 'unique' ? claim.index : '', value]);
    const rank = `${claim.kind === 'reference' ? 1 : 0}${sortable(claim.line)}`;
    this.#sorter.add(`${subject}\t${rank}\t${JSON.stringify(claim)}`);
  }

  *mistakes(): Generator<Mistake> {
    let held: { readonly subject: string; readonly line: number } | undefined;
    for (const text of this.#sorter.sorted()) {
      const [subject = '', , json = ''] = text.split('\t');
      // reason: `add` has written it. Only its `value` is missing, which no message shows.
      const claim = exactJson(json) as Claim;
      if (claim.kind === 'reference') {
        if (held?.subject !== subject) yield dangling(claim);
      } else if (held?.subject === subject) yield duplicate(claim, held.line);
      else held = { subject, line: claim.line };
    }
  }
}

const UNCHECKED = '--unchecked takes rows as they are.';

function duplicate(claim: Claim, first: number): Mistake {
  const { line, table } = claim;
  if (claim.kind !== 'unique') {
    const what = `has the same key as line ${first}, in the table '${table}'. Remove one of them.`;
    return { line, what, kind: `duplicate ${table}` };
  }
  const what = `has the same values as line ${first} in the unique index '${claim.index}' of '${table}'. ` +
    `Correct one of them. ${UNCHECKED}`;
  return { line, what, kind: `unique ${table} ${claim.index}` };
}

function dangling({ line, table, field, target }: Extract<Claim, { kind: 'reference' }>): Mistake {
  const what = `has a row of '${table}' whose '${field}' is not the key of any row of '${target}' in its space. ` +
    `Add that row, or correct this one. ${UNCHECKED}`;
  return { line, what, kind: `reference ${table} ${field}` };
}
