/** Describes the duplicates and dangling references among the rows of a file. */
import type { Mistake } from '../../space/import/bad-line.js';
import type { Claim } from '../../space/import/claims.js';
import type { ClaimSorter } from './claim-sorter.js';

export function* mistakesAmong(claims: ClaimSorter<Claim>): Generator<Mistake> {
  for (const { claim, holder } of claims.broken()) {
    if (claim.kind === 'reference') yield dangling(claim);
    else if (holder !== undefined) yield duplicate(claim, holder.line);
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
