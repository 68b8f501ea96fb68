/**
 * Takes letter case and accents out of a text, for `words()` and `caseless()`. Every device and the
 * server must get the same result, but `toLowerCase` and `Intl.Collator` depend on the platform's
 * version of Unicode. So the platform only decomposes single chars and changes the case of old
 * alphabets, which Unicode's stability policy covers. words.test.ts pins the result.
 */

/** Latin, Greek, Cyrillic, Armenian, their ligatures, and full-width and half-width forms. */
const FOLDED = /[\u00a0-\u0587\u1e00-\u1fff\u2126\u212a\u212b\ufb00-\ufb06\uff01-\uffee]/;
/** Accents, vowel points of Hebrew and Arabic, and chars that only affect how text is drawn. */
export const IGNORED = new RegExp(
  '[\\xad\\u0300-\\u036f\\u0591-\\u05bd\\u05bf\\u05c1\\u05c2\\u05c4\\u05c5\\u05c7\\u0640' +
  '\\u064b-\\u065f\\u0670\\u1ab0-\\u1aff\\u1dc0-\\u1dff\\u200c\\u200d\\u2060\\u20d0-\\u20ff' +
  '\\ufe00-\\ufe0f\\ufe20-\\ufe2f]', 'g');
/** Letters that Unicode does not decompose, and how people type them without the key. */
const PLAIN: Readonly<Record<string, string>> = {
  'æ': 'ae', 'ð': 'd', 'ø': 'o', 'þ': 'th', 'đ': 'd', 'ħ': 'h', 'ł': 'l', 'œ': 'oe',
};

/** Other forms of letters and digits: Arabic shapes, radicals, raised and mathematical letters. */
const VARIANTS = new RegExp(
  '[\u0675-\u0678\u0e33\u0eb3\u0edc\u0edd\u0f77\u0f79\u10fc\u1d2c-\u1dbf\u2070-\u2079\u207f-\u2089' +
  '\u2102\u210a-\u2113\u2115\u2119-\u211d\u2124\u2128\u212c-\u2134\u2160-\u217f\u2e9f\u2ef3' +
  '\u2f00-\u2fd5\u3038-\u303a\u309f\u30ff\u3131-\u318e\u3200-\u32fe\u3300-\u33ff\ufb13-\ufdfc' +
  '\ufe70-\ufefc\u{1d400}-\u{1d7ff}\u{2f800}-\u{2fa1d}]', 'gu');
/** Old Georgian, Glagolitic, Coptic, Deseret, and rare Latin and Cyrillic letters. */
const CASED =
  /[\u10a0-\u10c5\u2c00-\u2c2e\u2c60-\u2ce3\ua640-\ua697\ua722-\ua7aa\u{10400}-\u{10427}]/gu;
/**
 * Cherokee, Georgian, Osage and Adlam capitals, each with the distance to its small letters. Older
 * platforms do not know these pairs.
 */
const CAPITALS = [
  [/[\u13a0-\u13ef]/g, 0x97d0], [/[\u13f0-\u13f5]/g, 8],
  [/[\u1c90-\u1cba\u1cbd-\u1cbf]/g, -0xbc0],
  [/[\u{104b0}-\u{104d3}]/gu, 40], [/[\u{1e900}-\u{1e921}]/gu, 34],
] as const;

/** The text in lower case and without accents. Folding the result again changes nothing. */
export function foldText(text: string): string {
  if (!/[\u0080-\uffff]/.test(text)) return text.toLowerCase();
  let plain = text.replace(VARIANTS, (char) => char.normalize('NFKD'))
    .replace(CASED, (char) => char.toLowerCase());
  for (const [capitals, distance] of CAPITALS) {
    plain = plain.replace(capitals, (char) =>
      String.fromCodePoint((char.codePointAt(0) ?? 0) + distance));
  }
  return foldCommon(plain);
}

/** Like `foldText`, for a text in Latin, Greek or Cyrillic, which needs none of the other rules. */
export const foldCommon = (text: string): string => text.replace(/[A-Z]+|[\u0080-\uffff]+/g, fold);

/** By char code. Normalizing a char takes ten times as long as looking it up. */
const FOLDS: string[] = [];

function fold(chars: string): string {
  if (chars < '\x80') return chars.toLowerCase();
  let plain = '';
  for (let at = 0; at < chars.length; at++) {
    plain += FOLDS[chars.charCodeAt(at)] ??= foldChar(chars.charAt(at));
  }
  return plain;
}

function foldChar(chars: string): string {
  if (!FOLDED.test(chars)) return chars.normalize('NFD').replace(IGNORED, '');
  const bare = chars.normalize('NFKD').replace(IGNORED, '');
  // The way through upper case turns ß into ss, and the final sigma into the ordinary one.
  const lower = bare.toLowerCase().toUpperCase().toLowerCase();
  return PLAIN[lower] ?? lower;
}
