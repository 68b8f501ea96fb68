/**
 * Ranks are fractional indexes: texts between any two of which there is another one. The package
 * that makes them has a fixed version, because all devices must compute the same ranks.
 */
import { OxbowError } from '../../../protocol/index.js';

/** True if the package can make ranks beside this one. An app may have stored anything. */
export function isRank(value: unknown): value is string {
  if (typeof value !== 'string' || !/^(?!A0{26}$)[A-Za-z][\dA-Za-z]+$/.test(value)) return false;
  // The first letter says how long the integer part is. A fraction does not end with 0.
  const head = value.charCodeAt(0);
  const whole = head >= 97 ? head - 95 : 92 - head;
  return value.length === whole || (value.length > whole && !value.endsWith('0'));
}

/**
 * Returns a rank that sorts like the number or date. Use it in a `migrate` step to give existing
 * rows their first rank.
 *
 * Errors: `bad-key` for NaN and invalid dates.
 *
 * @example
 * ```ts
 * const migrate = {
 *   2: (card) => ({ ...card, rank: firstRank(card.createdAt) }),
 * };
 * ```
 */
export function firstRank(value: number | Date): string {
  const number = typeof value === 'number' ? value : Object(value).getTime?.();
  if (typeof number !== 'number' || Number.isNaN(number)) {
    throw new OxbowError('bad-key', `firstRank takes a number or a date, not ${String(value)}.`);
  }
  const bits = new DataView(new ArrayBuffer(8));
  // Adding 0 turns -0 into 0.
  bits.setFloat64(0, number + 0);
  const sorting = bits.getBigUint64(0) ^ (number < 0 ? 2n ** 64n - 1n : 2n ** 63n);
  return `a0${sorting.toString(16).padStart(16, '0')}V`;
}
