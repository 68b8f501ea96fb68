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
  ['駅前のカフェ、古いiPadをｾｰﾙ', '駅 前 の カフェ 古 い ipad を セール'],
  ['ซื้อiPadใหม่ 새iPad', 'ซื้อ ipad ใหม่ 새 ipad'.normalize('NFD')],
  ['ቡና፡ሻይ። བོད་ཡིག ខ្មែរ។ថ្មី', 'ቡና ሻይ བོད ཡིག ខ្មែរ ថ្មី'],
  ['Ո՞ւր՝տուն', 'ուր տուն'],
  ['ᲑᲐᲗᲣᲛᲘ ᏣᎳᎩ Ⰰ \u{1e900}', 'ბათუმი ꮳꮃꭹ ⰰ \u{1e922}'],
  ['\ufeb3\ufefc\ufee1 \u2f2d\u2f2e 𝐁𝐨𝐥𝐝 Ⅻ CO₂ Acme™', 'سلام 山 巛 bold xii co2 acme'],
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

// A check must find the same rows on all devices and servers, so this hash must not change.
it('every char is treated the same, whatever the version of Unicode', () => {
  const words = JSON.stringify(wordsOf(BASIC_PLANE.join(' ')));
  expect(createHash('sha256').update(words).digest('hex').slice(0, 16)).toBe('c823ad83346db6dd');
});
