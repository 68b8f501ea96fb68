/** The starter's imports run only one way, so that a team can replace or delete a folder. */
import { readdirSync, readFileSync } from 'node:fs';
import { join, posix, sep } from 'node:path';
import { expect, test } from 'vitest';

const TEMPLATE = join(import.meta.dirname, '../../../packages/create-oxbow/template');

/** From the lowest to the highest. The app's definition includes the table and rules of links. */
const ROOMS = [
  'src/kit/', 'src/sharing/links.ts', 'src/app/', 'src/account/', 'src/frame/', 'src/workspaces/',
  'src/guest/', 'src/sharing/', 'src/Page.tsx', 'src/main.tsx', 'src/release.test.ts', 'server/',
];
const roomOf = (file: string) => ROOMS.findIndex((room) => file.startsWith(room));

const files = ['src', 'server'].flatMap((folder) => readdirSync(join(TEMPLATE, folder), { recursive: true, encoding: 'utf8' })
  .filter((file) => /\.tsx?$/.test(file))
  .map((file) => `${folder}/${file.replaceAll(sep, '/')}`));

const imports = files.flatMap((from) => [...readFileSync(join(TEMPLATE, from), 'utf8').matchAll(/(?:from |import\()'(\.[^']*)'/g)]
  .map(([, path = '']) => ({ from, to: posix.join(posix.dirname(from), path) })));

test('each file of the starter is in a room, and imports nothing from a higher one', () => {
  expect(files.filter((file) => roomOf(file) === -1)).toEqual([]);
  expect(imports.filter(({ from, to }) => roomOf(to) > roomOf(from))).toEqual([]);
});

test('the starter leaves it to the SDK to remember and tell apart refused changes', () => {
  const ofNotices = files.filter((file) => /^src\/(kit|app|frame)\//.test(file));
  expect(ofNotices.filter((file) => /localStorage|\.id\.(seq|replica)/.test(readFileSync(join(TEMPLATE, file), 'utf8')))).toEqual([]);
});
