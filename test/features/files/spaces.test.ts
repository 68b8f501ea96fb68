/** Files of one space that an update of another space names. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { files } from '@oxbow/sdk/files';
import { defineApp, file, mutation, openReplica, table, unchecked } from '@oxbow/sdk/node';
import type { ChunkStore, Storage, Store } from '@oxbow/sdk/storage';
import { expect, test } from 'vitest';
import { content, until } from './device-world.js';

interface Page {
  readonly id: string;
  readonly photos: ReadonlyMap<string, ReadonlySet<string>>;
}

const app = defineApp({
  name: 'archive', version: 1, files: {},
  tables: { page: table<Page>()({ key: 'id' }) },
  mutations: {
    archive: mutation({
      args: unchecked<Page>(), spaces: () => ['archive'],
      apply: (tx, page) => tx.in('archive').page.put(page, { overwrite: true }),
    }),
    /** Its arguments name no file. */
    copy: mutation({
      args: unchecked<string>(), spaces: () => ['archive'],
      apply: (tx, id) => tx.in('archive').page.put({ id, photos: new Map([[`oxfile:${id}`, new Set()]]) }, { overwrite: true }),
    }),
  },
});

/** Then the space with the files opens first. */
function delayReads(store: Store, space: string): void {
  const read = store.read.bind(store);
  store.read = (collection, range, done) => read(collection, range, (found) => {
    const isLate = collection === 'entries' && JSON.stringify(range).includes(space);
    setTimeout(() => done(found), isLate ? 300 : 0);
  });
}

test('an unsent file stays for more than a week while an update of another space names it', async ({ onTestFinished }) => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-file-spaces-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const before = await openReplica({ app, storage: file(folder) });
  const photos = files(await before.open('archive'));
  const [inKey, inSet] = [await photos.add(content(1)), await photos.add(content(2))];
  const inRow = await photos.add(content(4));
  await photos.add(content(8));
  const team = await before.open('team');
  team.mutate.archive({ id: '0', photos: new Map([[inKey, new Set([inSet])]]) });
  team.mutate.copy(inRow.replace('oxfile:', ''));
  await before.close();
  const root = join(folder, 'store.mdb-files');
  for (const path of readdirSync(root).map((place) => join(root, place, 'note'))) {
    const note = JSON.parse(readFileSync(path, 'utf8')) as { usedAt: number };
    writeFileSync(path, JSON.stringify({ ...note, usedAt: note.usedAt - 8 * 86_400_000 }));
  }

  const real = file(folder);
  const storage: Storage = {
    chunks: real.chunks as ChunkStore,
    open: (done) => real.open((opened) => {
      if (opened.ok) delayReads(opened.value, 'team');
      done(opened);
    }),
  };
  const replica = await openReplica({ app, storage });
  await until(() => expect(replica.health.files?.hereBytes).toBeLessThan(15));
  expect(replica.health.files?.hereBytes).toBe(7);
  await replica.close({ discard: true });
});
