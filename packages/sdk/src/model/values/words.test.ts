import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { wordsOf } from './words.js';

it.each([
  ["Don't re-use_it: 3.5 m²!", 'don t re use it 3 5 m2'],
  ['CAFÉ cafe\u0301 Ångström', 'cafe cafe angstrom'],
  ['Straße STRAẞE Łódź Œuvre Søren', 'strasse strasse lodz oeuvre soren'],
  ['İstanbul ırmak', 'istanbul irmak'],
  ['ΟΔΌΣ οδός Ёлка', 'οδοσ οδοσ елка'],
  ['ﬁre Ｆｕｌｌ soft\u00adware', 'fire full software'],
  ['שָׁלוֹם، كِتَاب', 'שלום كتاب'],
  ['東京2026。ok👍🏽fine', '東 京 2026 ok fine'],
  [`${'x'.repeat(500)}\0y`, `${'x'.repeat(64)} y`],
])('a text is split into its words (%#)', (text, expected) => {
  expect(wordsOf(text)).toEqual(expected.split(' '));
});

const BASIC_PLANE = Array.from({ length: 0x10000 }, (_, code) => `a${String.fromCharCode(code)}b`);

it('a text has the same words in NFC and in NFD, and its words are split no further', () => {
  const differing = BASIC_PLANE.filter((text) => {
    const words = wordsOf(text).join(' ');
    const forms = new Set([text.normalize('NFC'), text.normalize('NFD'), words]);
    return [...forms].some((form) => form !== text && wordsOf(form).join(' ') !== words);
  });
  expect(differing.map((text) => text.charCodeAt(1).toString(16))).toEqual([]);
});

// Devices and servers of different releases must agree on the words, so this hash must not change.
it('every char is treated as in earlier releases, whatever the version of Unicode', () => {
  const words = JSON.stringify(wordsOf(BASIC_PLANE.join(' ')));
  expect(createHash('sha256').update(words).digest('hex').slice(0, 16)).toBe('4be51fc6bfa9efc5');
});
