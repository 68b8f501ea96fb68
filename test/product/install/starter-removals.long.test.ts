/** Removes guests and share links from the starter, as docs/features/guests.md says. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { root } from './programs.js';
import { withHunk } from './tutorial-page.js';

const GUIDE = readFileSync(join(root, 'docs/features/guests.md'), 'utf8');
const GUESTS = 'Remove guests from the starter';
const LINKS = 'Remove share links from the starter';

function follow(heading: string, folder: string): void {
  const section = GUIDE.split(/^#{2,3} /m).find((text) => text.startsWith(heading)) ?? expect.unreachable();
  const [, paths = ''] = /^Delete (.*?), and /ms.exec(section) ?? [];
  for (const [, path = ''] of paths.matchAll(/`(.*?)`/g)) rmSync(join(folder, path), { recursive: true });
  for (const [, name = '', hunks = ''] of section.matchAll(/^# ((?:src|server)\/\S+)\n(.*?)(?=^# \w|^```)/gms)) {
    const file = join(folder, name);
    writeFileSync(file, hunks.split('# …\n').reduce(withHunk, readFileSync(file, 'utf8')));
  }
}

test.each([['guests', [GUESTS]], ['links', [LINKS]], ['both', [GUESTS, LINKS]]])('the starter compiles without %s', (_what, headings) => {
  mkdirSync(join(root, '.tmp'), { recursive: true });
  const folder = mkdtempSync(join(root, '.tmp/starter-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  cpSync(join(root, 'packages/create-oxbow/template'), folder, { recursive: true });
  for (const heading of headings) follow(heading, folder);

  const compiler = join(root, 'node_modules/typescript-7/bin/tsc');
  const flags = ['--noUnusedLocals', '--types', 'node,vite/client', '--customConditions', 'oxbow-source'];
  const { stdout } = spawnSync(process.execPath, [compiler, ...flags], { cwd: folder, encoding: 'utf8' });
  // Only an installed app has the types of the service worker's module.
  const errors = stdout.split('\n').filter((line) => /^(src|server)\//.test(line));
  const isOfMissingPackage = (line: string) => /^src\/frame\/NewVersion\.tsx.* TS(2307|7006)/.test(line);
  expect(errors.some(isOfMissingPackage), stdout).toBe(true);
  expect(errors.filter((line) => !isOfMissingPackage(line))).toEqual([]);
}, 120_000);
