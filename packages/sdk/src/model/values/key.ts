/**
 * Keys as text. All engines, disks and messages must agree on one order of rows:
 *
 *   null < false < true < numbers < bigints < dates < strings
 *
 * Numbers and bigints sort by size (-0 is 0, NaN is refused), dates by time, strings by code point.
 * JavaScript's `<` and a comparison of UTF-8 bytes both sort the key texts in this order, so no
 * store needs a comparator of ours. UTF-16 strings alone would not do: there U+FF01 follows
 * U+1F600. Chars that cannot stay as they are get replaced:
 *
 *   U+0000, U+0001        → U+0001 and U+0001 or U+0002; U+0000 is left for joining parts
 *   U+D7FF … U+FFFF       → U+D7FF and a char of U+0100 … U+2900 (lone surrogates included)
 *
 * An ordinary string is its own text. All other texts begin with a tag below U+0009. So does the
 * text of a string that is empty or begins with a char below U+0009. The text of a number consists
 * of the 64 bits of its double, changed so that they sort like the numbers, in digits of 6 bits.
 */
import { isDate } from '../../protocol/data/any-realm.js';
import { explain } from '../../protocol/data/explain.js';
import { OxbowError } from '../../protocol/index.js';
import type { KeyText, Row, Value } from '../../protocol/index.js';
import * as modelLimits from './limits.js';

/** A value that you can use as a primary key or in an indexed field. */
export type Key = null | boolean | number | bigint | Date | string;

const SEPARATOR = '\u0000';
const AFTER_SEPARATOR = '\u0001';
const LOW_ESCAPE = '\u0001';
const HIGH_ESCAPE = '\uD7FF';
const HIGH_FROM = 0xd7ff;
/**
 * Chars from U+D7FF to U+FFFF are moved down by this much, to U+0100 … U+2900. There they sort
 * below the surrogates.
 */
const HIGH_SHIFT = HIGH_FROM - 0x100;

const NULL_TEXT = '\u0002';
const FALSE_TEXT = '\u0003';
const TRUE_TEXT = '\u0004';
const NUMBER_TAG = '\u0005';
const BIGINT_TAG = '\u0006';
const DATE_TAG = '\u0007';
const STRING_TAG = '\u0008';
const TAG_LAST = 0x08;

/**
 * The text of a key. Errors: `bad-key` for NaN, invalid dates, other types, and keys that are too
 * long.
 */
export function keyText(value: Value): KeyText {
  if (typeof value === 'string') return stringText(value);
  if (typeof value === 'number') return NUMBER_TAG + numberDigits(value);
  if (value === null) return NULL_TEXT;
  if (value === true) return TRUE_TEXT;
  if (value === false) return FALSE_TEXT;
  if (typeof value === 'bigint') return BIGINT_TAG + bigintDigits(value);
  if (typeof value === 'object' && isDate(value)) return DATE_TAG + numberDigits(value.getTime());
  throw badKey(value === undefined ? 'undefined' : `a value of type ${typeof value}`);
}

/** The key that a text stands for. Errors: `bad-key` for a text that `keyText` never returns. */
export function keyValue(text: KeyText): Key {
  if (text === '') throw badText(text);
  if (text.charCodeAt(0) > TAG_LAST) return unescaped(text);
  const rest = text.slice(1);
  switch (text.charAt(0)) {
    case NULL_TEXT:
      return null;
    case FALSE_TEXT:
      return false;
    case TRUE_TEXT:
      return true;
    case NUMBER_TAG:
      return numberOf(rest, text);
    case BIGINT_TAG:
      return bigintOf(rest, text);
    case DATE_TAG:
      return dateOf(rest, text);
    case STRING_TAG:
      return unescaped(rest);
    default:
      throw badText(text);
  }
}

/**
 * Joins the parts so that the text of the first parts is a prefix of the text of all parts. A
 * missing part counts as null.
 */
export function prefixText(parts: readonly Value[]): KeyText {
  let text = '';
  for (let i = 0; i < parts.length; i++) {
    if (i > 0) text += SEPARATOR;
    text += partText(parts[i]);
  }
  return text;
}

/**
 * A row's key in an index: its indexed values, then its primary key, which makes the index
 * key unique. Never fails, because rows that other versions of the app wrote need an index key,
 * too: a value that cannot be a key counts as null.
 */
export function indexKey(fields: readonly string[], row: Row, primaryKey: KeyText): KeyText {
  let text = '';
  for (const field of fields) text += fieldText(row[field]) + SEPARATOR;
  return text + primaryKey;
}

/** The text of an indexed field. Never fails: a value that cannot be a key counts as null. */
export function fieldText(value: Value): KeyText {
  try {
    return partText(value);
  } catch {
    return NULL_TEXT;
  }
}

/**
 * The text of a value in an index, where a missing one counts as null. No store has such texts as
 * its keys, so a string can have any length. Errors: `bad-key`.
 */
export const partText = (value: Value): KeyText =>
  (typeof value === 'string' ? stringText(value, Infinity) : keyText(value ?? null));

/** The text of the first `count` parts of an index key. */
export const prefixOf = (indexKey: KeyText, count: number): KeyText =>
  indexKey.split(SEPARATOR, count).join(SEPARATOR);

/** The value of one part of an index key. Errors: `bad-key` if it has no such part. */
export const partAt = (indexKey: KeyText, at: number): Key =>
  keyValue(indexKey.split(SEPARATOR)[at] ?? '');

/** The first text after all texts that begin with these parts. */
export const afterPrefix = (prefix: KeyText): KeyText => prefix + AFTER_SEPARATOR;

/**
 * The bounds of all texts that begin with these parts, if the last part is only the beginning of a
 * string. Errors: `bad-key`.
 */
export function startBounds(parts: readonly Value[]): [from: KeyText, to: KeyText] {
  const from = prefixText(parts);
  // The empty string has a tag that most strings lack. No key text has a char above the surrogates.
  return [from, `${parts.at(-1) === '' ? from.slice(0, -1) : from}\uE000`];
}

/** The smallest text above this one. */
export const afterIndexKey = (indexKey: KeyText): KeyText => indexKey + SEPARATOR;

/** For sorting lists by key text. */
export function compareTexts(a: KeyText, b: KeyText): number {
  if (a < b) return -1;
  return a === b ? 0 : 1;
}

function stringText(value: string, charsMax: number = modelLimits.keyCharsMax): KeyText {
  const length = value.length;
  if (length > charsMax) throw tooLong(length);
  if (length === 0) return STRING_TAG;
  for (let i = 0; i < length; i++) {
    const code = value.charCodeAt(i);
    if (code < 0x02 || code >= HIGH_FROM) return escaped(value, charsMax);
  }
  return value.charCodeAt(0) <= TAG_LAST ? STRING_TAG + value : value;
}

function escaped(value: string, charsMax: number): KeyText {
  let text = value.charCodeAt(0) <= TAG_LAST ? STRING_TAG : '';
  for (const point of value) {
    const code = point.charCodeAt(0);
    if (code < 0x02) text += LOW_ESCAPE + String.fromCharCode(code + 1);
    else if (code < HIGH_FROM || point.length === 2) text += point;
    else text += HIGH_ESCAPE + String.fromCharCode(code - HIGH_SHIFT);
  }
  if (text.length > charsMax) throw tooLong(text.length);
  return text;
}

const ESCAPES = /[\u0001\uD7FF](.)?/gsu;

function unescaped(text: string): string {
  if (!text.includes(LOW_ESCAPE) && !text.includes(HIGH_ESCAPE)) return text;
  return text.replace(ESCAPES, (escape: string) => {
    const code = escape.charCodeAt(1);
    const low = escape.charAt(0) === LOW_ESCAPE;
    const original = low ? code - 1 : code + HIGH_SHIFT;
    const isOurs = low
      ? original === 0 || original === 1
      : original >= HIGH_FROM && original <= 0xffff;
    if (!isOurs) throw badText(text);
    return String.fromCharCode(original);
  });
}

/** One digit for each value of 6 bits. The digits sort in ASCII like the values. */
const DIGITS = '-0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz';
const CODES = Array.from(DIGITS, (digit) => digit.charCodeAt(0));
const NUMBER_DIGITS = 11;
const bits = new DataView(new ArrayBuffer(8));

/**
 * The digits of a number in a key text, without zeros at the end. The order stays right without
 * them, because the text that follows a number always sorts below every digit.
 */
function numberDigits(value: number): string {
  if (Number.isNaN(value)) throw badKey(explain('NaN or an invalid date'));
  // Adding 0 turns -0 into 0, because both are the same key.
  bits.setFloat64(0, value + 0);
  let high = bits.getUint32(0);
  let low = bits.getUint32(4);
  if (high >= 0x80000000) {
    high = ~high >>> 0;
    low = ~low >>> 0;
  } else {
    high = (high | 0x80000000) >>> 0;
  }
  const text = String.fromCharCode(
    code(high >>> 26), code(high >>> 20), code(high >>> 14), code(high >>> 8), code(high >>> 2),
    code((high << 4) | (low >>> 28)), code(low >>> 22), code(low >>> 16), code(low >>> 10),
    code(low >>> 4), code(low << 2),
  );
  let end = NUMBER_DIGITS;
  while (end > 0 && text.charCodeAt(end - 1) === 0x2d) end -= 1;
  return end === NUMBER_DIGITS ? text : text.slice(0, end);
}

const code = (digit: number): number => CODES[digit & 63] ?? 0;

function numberOf(digits: string, text: KeyText): number {
  if (digits.length > NUMBER_DIGITS) throw badText(text);
  // The 11 digits have 66 bits. The upper 64 are the number, and the last 2 are zeros.
  let ordered = 0n;
  for (let i = 0; i < NUMBER_DIGITS; i++) {
    const digit = i < digits.length ? digitOf(digits.charAt(i), text) : 0;
    ordered = (ordered << 6n) | BigInt(digit);
  }
  let high = Number(ordered >> 34n);
  let low = Number((ordered >> 2n) & 0xffffffffn);
  if (high >= 0x80000000) {
    high = (high & 0x7fffffff) >>> 0;
  } else {
    high = ~high >>> 0;
    low = ~low >>> 0;
  }
  bits.setUint32(0, high);
  bits.setUint32(4, low);
  const value = bits.getFloat64(0);
  if (Number.isNaN(value)) throw badText(text);
  return value;
}

function digitOf(digit: string, text: KeyText): number {
  const value = DIGITS.indexOf(digit);
  if (value < 0) throw badText(text);
  return value;
}

/**
 * Writes a bigint so that the texts sort like the numbers. The text has a sign, then the number of
 * hexadecimal digits (as two digits of 6 bits), then the hexadecimal digits. For negative numbers,
 * everything after the sign is inverted, so that the longer number sorts first.
 */
function bigintDigits(value: bigint): string {
  const negative = value < 0n;
  const hex = (negative ? -value : value).toString(16);
  const text = code2(hex.length) + hex;
  if (text.length + 2 > modelLimits.keyCharsMax) throw tooLong(text.length + 2);
  return negative ? `0${turned(text)}` : `1${text}`;
}

const code2 = (count: number): string => DIGITS.charAt(count >> 6) + DIGITS.charAt(count & 63);

const HEX = '0123456789abcdef';

/**
 * Inverts what follows the sign of a bigint. Each digit is replaced by the one at the same distance
 * from the other end of its alphabet. Inverting twice gives the original.
 */
function turned(text: string): string {
  let out = '';
  for (let i = 0; i < text.length; i++) {
    const alphabet = i < 2 ? DIGITS : HEX;
    out += alphabet.charAt(alphabet.length - 1 - alphabet.indexOf(text.charAt(i)));
  }
  return out;
}

const BIGINT_FORM = /^[01][-0-9A-Z_a-z]{2}[0-9a-f]+$/;

function dateOf(digits: string, text: KeyText): Date {
  const date = new Date(numberOf(digits, text));
  if (Number.isNaN(date.getTime())) throw badText(text);
  return date;
}

function bigintOf(digits: string, text: KeyText): bigint {
  if (!BIGINT_FORM.test(digits)) throw badText(text);
  const negative = digits.charAt(0) === '0';
  const body = negative ? turned(digits.slice(1)) : digits.slice(1);
  const hex = body.slice(2);
  if (body.slice(0, 2) !== code2(hex.length)) throw badText(text);
  const value = BigInt(`0x${hex}`);
  return negative ? -value : value;
}

const badKey = (what: string): OxbowError =>
  new OxbowError(
    'bad-key',
    explain(() => `Cannot use ${what} as a key or in an indexed field. ` +
      'Use a string, number, boolean, null, date or bigint.'),
  );

const tooLong = (chars: number): OxbowError =>
  new OxbowError(
    'bad-key',
    explain(() => `A key is too long: ${chars} chars as key text, at most ${modelLimits.keyCharsMax}.`),
  );

const badText = (text: KeyText): OxbowError =>
  new OxbowError('bad-key', explain(() => `Not the text of a key: ${JSON.stringify(text.slice(0, 40))}.`));
