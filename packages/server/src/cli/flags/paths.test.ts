import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Command } from 'commander';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { loadCommands } from '../commands.js';
import { folderOf } from '../files/store-flags.js';
import { oxbowCommand } from '../main.js';
import { pathOf } from './paths.js';

const commands = await loadCommands();

const folder = mkdtempSync(join(tmpdir(), 'oxbow-paths-'));
afterAll(() => rmSync(folder, { recursive: true }));

const allOf = (command: Command): Command[] => [command, ...command.commands.flatMap(allOf)];

/** The flags and the first argument that the command would run with. */
function parsed(...words: string[]): Record<string, unknown> {
  const root = oxbowCommand(commands);
  let found = {};
  for (const command of allOf(root)) {
    command.action((first: unknown) => void (found = { ...command.optsWithGlobals(), first }));
  }
  root.parse(words, { from: 'user' });
  return found;
}

test('~ means the home folder in paths, and nowhere else', () => {
  expect(parsed('backup', 'verify', '~/a.backup', '--files=~/files/'))
    .toMatchObject({ first: join(homedir(), 'a.backup'), files: join(homedir(), 'files/') });
  expect(parsed('space', 'export', '~/a', '--to', '~a', '--data', '~'))
    .toMatchObject({ first: '~/a', to: '~a', data: homedir() });
});

test('a server whose data is in a folder named ~ keeps using it', () => {
  const before = process.cwd();
  onTestFinished(() => process.chdir(before));
  mkdirSync(join(folder, '~'));
  process.chdir(folder);
  expect(parsed('serve', '--app', 'a.js', '--data=~/data')).toMatchObject({ data: '~/data' });
});

test('prune expands * itself, and never ends up with an empty list of backups to keep', () => {
  const kept = ['a (1).backup', 'b (1).BACKUP'].map((name) => join(folder, name));
  for (const path of [...kept, join(folder, '._a (1).backup'), join(folder, 'c 1.backup')]) writeFileSync(path, '');
  expect(parsed('backup', 'prune', join(folder, '*(1).backup'))['first']).toEqual(kept);
  const unmatched = [join(folder, '*.gz'), join(folder, 'missing', '*')];
  expect(parsed('backup', 'prune', ...unmatched)['first']).toEqual(unmatched);
});

test('a path that has swallowed its closing quote on Windows is refused without the words after it', () => {
  expect(() => pathOf('.\\my data" --engine secret', 'win32')).toThrow(/'\.\\my data', .* backslash/);
  expect(pathOf('a"b', 'linux')).toBe('a"b');
});

test('a store of files may be a folder on a drive, with either kind of slash', () => {
  expect(['C:\\files', 'C:/files', 's://bucket'].map(folderOf)).toEqual(['C:\\files', 'C:/files', undefined]);
});
