/**
 * Splits text into words for search. A check must find the same rows on every device and on the
 * server, but `Intl.Segmenter` and `\p{L}` depend on the platform's version of Unicode. So fixed
 * ranges of code points decide here. The platform only decomposes single chars and changes the case
 * of old alphabets, which Unicode's stability policy covers. words.test.ts pins the result.
 */
import * as modelLimits from './limits.js';

/** Latin, Greek, Cyrillic, Armenian, their ligatures, and full-width and half-width forms. */
const FOLDED = /[\u00a0-\u0587\u1e00-\u1fff\u2126\u212a\u212b\ufb00-\ufb06\uff01-\uffee]/;
/** Accents, vowel points of Hebrew and Arabic, and chars that only affect how text is drawn. */
const IGNORED = new RegExp(
  '[\\xad\\u0300-\\u036f\\u0591-\\u05bd\\u05bf\\u05c1\\u05c2\\u05c4\\u05c5\\u05c7\\u0640' +
  '\\u064b-\\u065f\\u0670\\u1ab0-\\u1aff\\u1dc0-\\u1dff\\u200c\\u200d\\u2060\\u20d0-\\u20ff' +
  '\\ufe00-\\ufe0f\\ufe20-\\ufe2f]', 'g');
/** Letters that Unicode does not decompose, and how people type them without the key. */
const PLAIN: Readonly<Record<string, string>> = {
  'æ': 'ae', 'ð': 'd', 'ø': 'o', 'þ': 'th', 'đ': 'd', 'ħ': 'h', 'ł': 'l', 'œ': 'oe',
};

/** Spaces, punctuation, symbols and emoji. All other chars belong to words. */
const BETWEEN =
  '\\0-/:-@\\[-`{-\\xbf\\xd7\\xf7\\u02bc\\u0589\\u05be\\u060c\\u061b\\u061f\\u06d4\\u0964\\u0965' +
  '\\u1680\\u2000-\\u2bff\\u2e00-\\u2e7f\\u3000-\\u3004\\u3008-\\u3020\\u30fb\\ufe10-\\ufe6f' +
  '\\ufeff\\u{1f000}-\\u{1faff}\\u{e0000}-\\u{e01ef}';
/** Chinese and Japanese have no spaces, so each ideograph counts as a word. */
const IDEOGRAPHS = '\\u3400-\\u9fff\\u{20000}-\\u{3ffff}';
const WORD = new RegExp(`[${IDEOGRAPHS}]|[^${BETWEEN}${IDEOGRAPHS}]+`, 'gu');

/** The words of the text in their order, in lower case and without accents. */
export function wordsOf(text: string): string[] {
  const folded = text.replace(/[A-Z]+|[\u0080-\uffff]/g, fold);
  return (folded.match(WORD) ?? []).map((word) => word.slice(0, modelLimits.wordCharsMax));
}

function fold(chars: string): string {
  if (chars < '\u0080') return chars.toLowerCase();
  if (!FOLDED.test(chars)) return chars.normalize('NFD').replace(IGNORED, '');
  const bare = chars.normalize('NFKD').replace(IGNORED, '');
  // The way through upper case turns ß into ss, and the final sigma into the ordinary one.
  const lower = bare.toLowerCase().toUpperCase().toLowerCase();
  return PLAIN[lower] ?? lower;
}
