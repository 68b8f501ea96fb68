import { expect, test } from 'vitest';
import type { PersistOp } from '../primitives/outputs.js';
import { PostponedCheckpoint } from './postponed-checkpoint.js';
import { entryKey, olderPrefix, pagesKey } from './store-keys.js';

const put = (collection: PersistOp['collection'], key: string): PersistOp =>
  ({ kind: 'put', collection, key, value: 'text' });

test('a checkpoint without room keeps the copies of own commits back until it deletes their entries', () => {
  const postponed = new PostponedCheckpoint('team');
  const directory = put('meta', pagesKey('team'));
  const copy = put('entries', entryKey(olderPrefix('team'), 1));
  const deletion: PersistOp = { kind: 'delete', collection: 'entries', key: entryKey('team', 1) };
  const commit = put('entries', entryKey('team', 2));
  expect(postponed.postpone([directory, deletion, copy, commit])).toEqual([commit]);
  expect(postponed.adjust([directory])).toEqual([directory, deletion, copy]);
});
