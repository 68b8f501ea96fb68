import { expect, it } from 'vitest';
import { runs, SEED } from '../../../../../test/chance.js';
import { seededChance } from '../../../../sdk/src/protocol/testing/mutate.js';
import { parseJson } from './json-syntax.js';

const parse = (text: string) => parseJson({ path: 'f', what: 'test' }, text).value;
const attempt = (read: () => unknown): { value?: unknown; error?: unknown } => {
  try {
    return { value: read() };
  } catch (error) {
    return { error };
  }
};

it.each([
  [' \n', "'f': it is empty"],
  ['{\r\n"a": [1,\r\n],\r\n"b": 2}', 'line 2: this is not JSON. Remove the comma before ]'],
  ['{\r"a": 1\r"b": 2}', 'line 3: this is not JSON. Expected a comma or }'],
  ['{\n# a remark\n}', 'line 2: this is not JSON. Remove the comment'],
  ['{ “a”: 1 }', 'Use straight double quotes'],
  ["{ 'a': 1 }", 'Use straight double quotes'],
  ['{ a: 1 }', 'Expected the name of a field in double quotes'],
  ['{\n\u00A0"a": 1 }', 'line 2: this is not JSON. Remove the invisible character U+00A0'],
  ['{ "a": True }', 'Expected a value'],
  ['{ "a": "b\n}', 'line 1: this is not JSON. A text has no closing quote'],
  ['{}\n{}', 'line 2: this is not JSON. Expected the end of the file'],
  ['{ "a": [\n', 'line 2: this is not JSON. The file ends where a value should follow'],
  ['{ "a": 1,\n"\\u0061": 2 }', "line 2: 'a' is given twice, first in line 1"],
  ['['.repeat(40), 'nested too deeply'],
])('the text %j is refused with its line and a cure', (text, why) => {
  expect(() => parse(text)).toThrow(why);
});

it('a field called __proto__ is an ordinary field', () => {
  expect(Object.keys(parse('{ "__proto__": { "a": 1 } }') as object)).toEqual(['__proto__']);
});

it('damaged files are read as JSON.parse reads them, or refused without showing a secret', () => {
  const secret = 'S3CRET'.repeat(7);
  const valid = JSON.stringify({ keys: [{ secret }, {}], days: -1.5e-7, more: [true, null, 'ü\\"\n', [], 0] }, undefined, 1);
  const random = seededChance(SEED);
  const below = (count: number): number => Math.floor(random() * count);
  const pieces = ['', ...'{}[]",:\\ \n\t01.e-+u/\u2028\0'];
  let accepted = 0;
  for (let round = 0; round < runs(1_500); round++) {
    let text = valid;
    for (let changes = 1 + below(3); changes > 0; changes--) {
      const at = below(text.length);
      text = text.slice(0, at) + (pieces[below(pieces.length)] ?? '') + text.slice(at + below(3));
    }
    const [ours, theirs] = [attempt(() => parse(text)), attempt(() => JSON.parse(text))];
    expect(ours.value, text).toEqual(theirs.value);
    if (ours.error === undefined) accepted++;
    else expect(ours.error).toMatchObject({ code: 'config-invalid', message: expect.not.stringContaining('S3C') as string });
  }
  expect(accepted).toBeGreaterThan(runs(150));
});
