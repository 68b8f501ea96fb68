import { expect, it } from 'vitest';
import { readBatch } from '@oxbow/sdk/internal';
import { encodeWord, isWord, wordFields } from './log-format.js';

const payload = encodeWord({ word: 'greet', space: 'team' });

it('an order to all nodes, such as to erase a space, is read from the log unchanged', () => {
  expect(isWord(payload)).toBe(true);
  expect(wordFields(payload)).toEqual({ word: 'greet', space: 'team' });
});

it('an old version that knows only commits refuses an order in the log instead of ignoring it', () => {
  expect(() => readBatch(new TextDecoder().decode(payload)))
    .toThrow(expect.objectContaining({ code: 'bad-message' }));
});

it('a log entry of an unknown format is refused with `log-newer`', () => {
  expect(() => wordFields(Uint8Array.from([0x21, 0x3f])))
    .toThrow(expect.objectContaining({ code: 'log-newer' }));
});
