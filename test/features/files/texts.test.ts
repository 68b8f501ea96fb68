/** Files whose ids stand in a shared text, where each id is spread over several rows. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { files } from '@oxbow/sdk/files';
import { defineApp, file } from '@oxbow/sdk/node';
import { keepOffline } from '@oxbow/sdk/offline';
import { openText, textMutation, textTable } from '@oxbow/sdk/text';
import { expect, test } from 'vitest';
import { ends } from '../../../packages/server/src/cli/files/testing/files-site.js';
import { Stage } from '../../shared/stage/stage.js';
import { bytesOf, content, until } from './device-world.js';

const tables = { body: textTable() };
const app = defineApp({
  name: 'wiki', version: 1, files: {}, tables,
  mutations: { write: textMutation<typeof tables>()({ table: 'body', allow: () => true }) },
});

async function wikiWithImage() {
  const stage = await Stage.start(app);
  const wiki = await (await stage.device('ann')).open('wiki');
  const bytes = content(500);
  const [id, unused] = [await files(wiki).add(bytes), await files(wiki).add(content(9))];
  const text = openText(wiki, 'write', 'pages/door');
  text.splice(0, 0, `The door: ![door](${id})`);
  await Promise.all([text.flush()?.until('decided'), files(wiki).stored(id), files(wiki).stored(unused)]);
  return { stage, id, unused, bytes };
}

test('an image in a text survives the collection, and is kept offline', async () => {
  const { stage, id, unused, bytes } = await wikiWithImage();
  await stage.forgetHistory('wiki');
  const bob = await stage.device('bob');
  const download = keepOffline(bob, ['wiki'], { files: true });
  await until(() => expect(bob.health.files?.hereBytes).toBe(bytes.length));
  download.stop();
  await stage.stop();
  const images = files(await bob.open('wiki'));
  expect(await bytesOf(images.blob(id))).toEqual(bytes);
  expect(images.state(unused).server).toBe('missing');
});

test('an export saves the images of a text, and an import warns that it leaves them out', async () => {
  const { stage, id } = await wikiWithImage();
  const [rows, folder] = [stage.path('wiki.jsonl'), stage.path('images')];
  await ends(0, 'space', 'export', 'wiki', '--to', rows, '--files', folder, ...stage.accessFlags);
  expect(readdirSync(folder)).toEqual([id.replaceAll(':', '-')]);
  expect(await ends(2, 'space', 'import', rows, '--space', 'copy', ...stage.accessFlags)).toContain('name files');
});

test('an image whose id no single edit contains is uploaded after more than a week offline', async () => {
  const stage = await Stage.start(app);
  const folder = stage.path('device');
  const before = await stage.device('ann', { storage: file(folder), offline: true });
  const wiki = await before.open('wiki');
  const id = await files(wiki).add(content(500));
  await files(wiki).add(content(9));
  const text = openText(wiki, 'write', 'page');
  text.splice(0, 0, id.slice(7));
  text.splice(0, 0, id.slice(0, 7));
  text.close();
  expect(await files(wiki).cancel(id)).toBe(false);
  await before.close();
  const root = join(folder, 'store.mdb-files');
  for (const path of readdirSync(root).map((place) => join(root, place, 'note'))) {
    const note = JSON.parse(readFileSync(path, 'utf8')) as { usedAt: number };
    writeFileSync(path, JSON.stringify({ ...note, usedAt: note.usedAt - 8 * 86_400_000 }));
  }

  const after = await stage.device('ann', { storage: file(folder), offline: true });
  await until(() => expect(after.health.files?.hereBytes).toBeLessThan(509));
  expect(after.health.files?.hereBytes).toBe(500);
  after.goOnline();
  await files(await after.open('wiki')).stored(id);
});
