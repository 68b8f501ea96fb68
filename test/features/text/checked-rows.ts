/**
 * The rows of one text without a replica. After each operation, they are checked against the
 * numbered invariants in the header of machine/blocks.ts.
 */
import type { TextContent, TextRow } from '@oxbow/sdk/text';
import { applyOperation, firstRows } from '../../../packages/sdk/src/features/text/machine/apply.js';
import type { Operation } from '../../../packages/sdk/src/features/text/machine/edit.js';
import { endOf, isMarker, offsetOf } from '../../../packages/sdk/src/features/text/machine/rows.js';
import { ShownText } from '../../../packages/sdk/src/features/text/machine/shown-text.js';

export class CheckedRows {
  readonly #text = new ShownText('');

  constructor(initial: TextContent = []) {
    for (const row of firstRows('', initial)) this.#text.put(row);
  }

  apply(ops: readonly Operation[]): this {
    for (const op of ops) {
      const broken = applyOperation(this.#text, op)?.code ?? brokenIn(this.#text.rows());
      if (broken !== undefined) throw new Error(`${broken} after ${JSON.stringify(op)}`);
    }
    return this;
  }

  content(): TextContent {
    return this.#text.content();
  }
}

/** `ShownText` never moves a row, so a chain that differs from its order has moved or lost one. */
function brokenIn(rows: readonly TextRow[]): string | undefined {
  for (const [at, row] of rows.entries()) {
    const { id, parts, next, marks, remains } = row;
    const marker = parts.find(isMarker);
    const heir = remains?.heir;
    const broken = [
      next === (rows[at + 1]?.id ?? null),
      !(marker ?? remains) || (endOf(row) === offsetOf(id) + 1 && marks === undefined),
      !marker || (marker.keep >= 0 && marker.keep < marker.block.length),
      !remains || (remains.marker.block.every(({ attrs }) => attrs === undefined) && !(marker && remains.isInPlace)),
      !remains || !heir || (rows.findIndex((one) => one.id === heir.id) > at && heir.keep > (remains.keep ?? remains.marker.keep)),
    ].indexOf(false);
    if (broken >= 0) return `${JSON.stringify(row)} breaks invariant ${broken + 1}`;
  }
  return undefined;
}
