/**
 * How a layer of writes changes the totals of one table: it adds its own rows, and takes away those
 * that they replace. Both are sorted like any table, so the cost of a total doesn't follow the
 * number of writes either.
 */
import type { KeyText, Row } from '../../protocol/index.js';
import type { Range, Summand } from './reader.js';
import { Negated, summandsOf } from './summands.js';
import { TableData } from './table-data.js';
import type { IndexShape } from './table-shape.js';

export class Difference {
  readonly #added: TableData;
  readonly #replaced: TableData;

  constructor(indexes: readonly IndexShape[]) {
    // An index of words is always counted row by row.
    const counted = indexes.filter(({ list }) => !list?.newIndex);
    this.#added = TableData.load(counted, []);
    this.#replaced = TableData.load(counted, []);
  }

  has(key: KeyText): boolean {
    return (this.#added.row(key) ?? this.#replaced.row(key)) !== undefined;
  }

  /** `below` is the row under the layer. Pass neither row if the layer no longer has the key. */
  set(key: KeyText, row: Row | undefined, below: Row | undefined): void {
    const isSame = row === below;
    setIfChanged(this.#added, key, isSame ? undefined : row);
    setIfChanged(this.#replaced, key, isSame ? undefined : below);
  }

  /** Adds the layer to the summands of the rows under it. */
  over(below: readonly Summand[], index: string, range: Range): readonly Summand[] {
    const added = summandsOf(this.#added.scan(index, range, false));
    const replaced = summandsOf(this.#replaced.scan(index, range, false));
    return below.concat(added, replaced.map((summand) => new Negated(summand)));
  }
}

function setIfChanged(rows: TableData, key: KeyText, row: Row | undefined): void {
  if (rows.row(key) !== row) rows.set(key, row);
}
