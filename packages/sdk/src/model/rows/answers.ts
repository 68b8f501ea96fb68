/**
 * A constraint runs for each row that an update has written, and usually asks the same question
 * each time. Nothing is written meanwhile, so the execution keeps its answers, and a repeated
 * question takes one step. They never outlive the execution, so all replicas count the same steps.
 */
import type { Row } from '../../protocol/index.js';
import type { Key } from '../values/key.js';
import type { Total } from './totals/total.js';

/** Returns the next row of a pass over a range, or undefined at its end. */
export interface RowSource {
  nextForApp(): Row | undefined;
}

/** What the constraints of one execution have found out about one range. */
export interface Answers {
  rows?: KeptRows;
  /** By field. The key of the count is undefined. */
  totals?: Map<string | undefined, Total>;
  groups?: readonly Key[];
}

/** Reads a range only as far as the furthest of its passes has come. */
export class KeptRows {
  readonly #source: RowSource;
  readonly #rows: Row[] = [];

  constructor(source: RowSource) {
    this.#source = source;
  }

  pass(): RowSource {
    let position = 0;
    return { nextForApp: () => this.#rows[position++] ?? this.#readNext() };
  }

  all(): Row[] {
    while (this.#readNext() !== undefined);
    return this.#rows.slice();
  }

  #readNext(): Row | undefined {
    const row = this.#source.nextForApp();
    if (row !== undefined) this.#rows.push(row);
    return row;
  }
}
