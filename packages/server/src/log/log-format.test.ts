import { expect, it } from 'vitest';
import { readBatch } from '@oxbow/sdk/internal';
import { encodeControlEntry, isControlEntry, controlEntryFields } from './log-format.js';

const payload = encodeControlEntry({ word: 'greet', space: 'team' });

it('a control entry, such as to erase a space, is read from the log unchanged', () => {
  expect(isControlEntry(payload)).toBe(true);
  expect(controlEntryFields(payload)).toEqual({ word: 'greet', space: 'team' });
});

it('the reader of commits refuses a control entry instead of ignoring it', () => {
  expect(() => readBatch(new TextDecoder().decode(payload)))
    .toThrow(expect.objectContaining({ code: 'bad-message' }));
});

it('a log entry of an unknown format is refused with `log-newer`', () => {
  expect(() => controlEntryFields(Uint8Array.from([0x21, 0x3f])))
    .toThrow(expect.objectContaining({ code: 'log-newer' }));
});
