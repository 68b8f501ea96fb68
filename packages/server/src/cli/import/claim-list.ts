/**
 * Compares the claims of all rows of a file (space/import/claims.ts). It sorts them on disk, which
 * puts the claims to one value next to each other.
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

  add(space: SpaceId, { table, value, line }: Claim): void {
    this.#sorter.add(`${JSON.stringify([space, table, value])}\t${sortable(line)}\t${JSON.stringify(table)}`);
  }

  *mistakes(): Generator<Mistake> {
    let held = { subject: '', line: 0 };
    for (const text of this.#sorter.sorted()) {
      const [subject = '', number, table = ''] = text.split('\t');
      const line = Number(number);
      if (subject !== held.subject) held = { subject, line };
      else yield duplicate(line, held.line, String(exactJson(table)));
    }
  }
}

const duplicate = (line: number, first: number, table: string): Mistake => ({
  line, kind: `duplicate ${table}`,
  what: `has the same key as line ${first}, in the table '${table}'. Remove one of them.`,
});
