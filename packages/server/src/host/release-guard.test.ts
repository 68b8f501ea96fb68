/** What a node with an empty disk makes of the descriptions that the other nodes send. */
import { defineApp } from '@oxbow/sdk/internal';
import { expect, test } from 'vitest';
import type { ReleaseNote } from '../drivers/disk/release-note.js';
import { jsonOf } from '../releases/release-file.js';
import { describeRelease } from '../releases/release.js';
import { ReleaseGuard } from './release-guard.js';

const appAt = (version: number) => defineApp({ name: 'jobs', version, tables: {}, mutations: {} });
const noteAt = (version: number): ReleaseNote => jsonOf(describeRelease(appAt(version)).release);

test('a new node asks again until enough nodes have answered', async () => {
  const guard = new ReleaseGuard(appAt(1), { log: () => undefined });
  const answers = [undefined, undefined, [noteAt(2)]];
  const stored: ReleaseNote[] = [];
  await guard.record(
    () => ({ releasesOfOthers: (done) => done(answers.shift()) }),
    { recordRelease: async (note) => void stored.push(note) },
    new AbortController().signal,
  );
  expect(stored).toEqual([noteAt(2)]);
});

test('a node that is starting passes on the description that it has stored', () => {
  const guard = new ReleaseGuard(appAt(2), { log: () => undefined });
  guard.mustFollow(noteAt(1));
  expect(guard.note).toEqual(noteAt(1));
});

test.each([[2, 3], [3, 2]])('a new node keeps and passes on the higher of the versions %i and %i', async (...versions) => {
  const guard = new ReleaseGuard(appAt(1), { log: () => undefined });
  const stored: ReleaseNote[] = [];
  await guard.record(
    () => ({ releasesOfOthers: (done) => done(versions.map(noteAt)) }),
    { recordRelease: async (note) => void stored.push(note) },
    new AbortController().signal,
  );
  expect(stored).toEqual([noteAt(3)]);
  expect(guard.note).toEqual(noteAt(3));
});
