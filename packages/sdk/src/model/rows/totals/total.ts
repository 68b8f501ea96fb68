/**
 * The number of some rows, and the sum of one of their fields. Replicas add the same rows in
 * different orders, and subtract those that an update has replaced. So no step here may round or
 * throw: a value that can't be added is only counted, and fails the sum if it is left at the end.
 */
import { OxbowError } from '../../../protocol/index.js';
import { explain } from '../../../protocol/data/explain.js';
import { withCure } from '../../../protocol/data/with-cure.js';
import type { Row } from '../../../protocol/index.js';

export type Sign = 1 | -1;

export const opposite = (sign: Sign): Sign => (sign === 1 ? -1 : 1);

/** Tells a summand to add its rows to `total`, or to subtract them. */
export interface Adding {
  readonly total: Total;
  /** Undefined if the rows are only counted. */
  readonly field: string | undefined;
  readonly sign: Sign;
}

/** It has no private fields, because a bundled app has its own copy of this class. */
export class Total {
  rows = 0;
  bigints = 0;
  /** How many values are neither a safe integer nor a bigint. */
  unfit = 0;
  /** The sum is `small + large`, because adding bigints is too slow for the usual case. */
  small = 0;
  large = 0n;

  /** Without a field, it only counts the row. */
  addRow(row: Row, field: string | undefined, sign: Sign = 1): void {
    this.rows += sign;
    const value = field === undefined ? undefined : row[field];
    if (typeof value === 'number' && Number.isSafeInteger(value)) {
      addInteger(this, sign * value);
    } else if (typeof value === 'bigint') {
      this.bigints += sign;
      this.large += BigInt(sign) * value;
    } else if (value !== undefined && value !== null) {
      this.unfit += sign;
    }
  }

  add(other: Total, sign: Sign = 1): this {
    this.rows += sign * other.rows;
    this.bigints += sign * other.bigints;
    this.unfit += sign * other.unfit;
    addInteger(this, sign * other.small);
    if (other.large !== 0n) this.large += BigInt(sign) * other.large;
    return this;
  }
}

function addInteger(total: Total, value: number): void {
  const sum = total.small + value;
  if (Number.isSafeInteger(sum)) total.small = sum;
  else total.large += BigInt(value);
}

/** The result of `sum`, which is a bigint if one of the values is. Errors: `bad-sum`. */
export function sumOf(total: Total, table: string, field: string): number | bigint {
  const { bigints, unfit, small, large } = total;
  if (unfit > 0) {
    throw unsafe(`${table}.${field}`, 'a value', explain('Store whole numbers, such as cents.'));
  }
  if (bigints > 0) return large + BigInt(small);
  const sum = large === 0n ? small : Number(large + BigInt(small));
  if (Number.isSafeInteger(sum)) return sum;
  throw unsafe(`${table}.${field}`, 'the sum', explain('Store bigints.'));
}

const unsafe = (field: string, what: string, cure: string | undefined): OxbowError =>
  new OxbowError('bad-sum', withCure(`Cannot add up '${field}': ${what} is not a safe integer.`, cure));
