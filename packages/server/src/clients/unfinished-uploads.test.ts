import { SLICE_KEPT_MS } from '@oxbow/sdk/internal';
import { expect, test } from 'vitest';
import { UNFINISHED_SIZE_MAX, UnfinishedUploads } from './unfinished-uploads.js';

test('a user who begins too many uploads loses their own oldest ones', () => {
  const uploads = new UnfinishedUploads<string>();
  const size = UNFINISHED_SIZE_MAX / 4;
  uploads.set('a', { user: 'ann', upload: 'hers', size, atMs: 0 });
  for (const name of 'abcde') uploads.set(name, { user: 'bob', upload: name, size, atMs: 0 });
  expect([...'abcde'].flatMap((name) => uploads.get('bob', name) ?? [])).toEqual(['c', 'd', 'e']);
  expect(uploads.get('ann', 'a')).toBe('hers');
});

test('an upload goes ten minutes after it has last grown', () => {
  const uploads = new UnfinishedUploads<string>();
  for (const atMs of [0, 1]) uploads.set('a', { user: 'ann', upload: 'hers', size: 1, atMs });
  uploads.expire(SLICE_KEPT_MS);
  expect(uploads.isEmpty).toBe(false);
  uploads.expire(SLICE_KEPT_MS + 1);
  expect(uploads.isEmpty).toBe(true);
});
