/** The command line of create-oxbow. It runs as its packed form does, so it builds nothing. */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { quickStartFiles } from '../docs/quick-start.js';

const folder = mkdtempSync(join(tmpdir(), 'oxbow-create-'));
const program = join(folder, 'a/b/create-oxbow');
cpSync(new URL('../../../packages/create-oxbow', import.meta.url), program, { recursive: true, filter: (path) => !path.endsWith('vendor') });
mkdirSync(join(program, 'vendor'));
writeFileSync(join(program, 'vendor/oxbow-sdk.tgz'), '');
afterAll(() => rmSync(folder, { recursive: true }));

function create(args: readonly string[], env = {}) {
  const { status, stdout, stderr } = spawnSync(process.execPath, [join(program, 'src/main.js'), ...args], { cwd: folder, env, encoding: 'utf8' });
  return { status, text: stdout + stderr };
}
const nameIn = (app: string): unknown => JSON.parse(readFileSync(join(folder, app, 'package.json'), 'utf8')).name;

test.each<readonly [string, string, string]>([
  ...(process.platform === 'win32' ? [['Café Zoë', 'cafe-zoe', 'cd "Café Zoë"']] as const : [
    ['Café "Zoë" $&', 'cafe-zoe', `cd 'Café "Zoë" $&'`],
    ["it's", 'it-s', `cd 'it'\\''s'`],
    ['日本', 'oxbow-app', "cd '日本'"],
  ] as const),
  ['2026', 'app-2026', 'cd 2026'],
  ['constructor', 'app-constructor', 'cd constructor'],
])('the folder %s gets an app with the name %s', (path, name, command) => {
  expect(create([path, '--no-install'])).toEqual({ status: 0, text: expect.stringContaining(`${command}\n`) });
  expect(nameIn(path)).toBe(name);
  expect(existsSync(join(folder, path, '.gitignore'))).toBe(true);
  expect(readdirSync(join(folder, path, 'vendor'))).toEqual(['oxbow-sdk.tgz']);
});

test('--minimal writes the files that the quick start prints', () => {
  expect(create(['small', '--minimal', '--no-install']).status).toBe(0);
  expect([...quickStartFiles.keys()]).toEqual(['src/app.ts', 'src/main.tsx', 'vite.config.ts']);
  for (const [name, code] of quickStartFiles) {
    expect(readFileSync(join(folder, 'small', name), 'utf8')).toBe(code);
  }
});

test('without a terminal it needs a folder or --yes', () => {
  expect(create([])).toEqual({ status: 1, text: expect.stringContaining('Name one, or give --yes.') });
  expect(create(['--yes', '--no-install']).status).toBe(0);
  expect(nameIn('oxbow-app')).toBe('oxbow-app');
});

test('a folder that is not empty stays as it is, but a new git repository is accepted', () => {
  mkdirSync(join(folder, 'used/.git'), { recursive: true });
  writeFileSync(join(folder, 'used/notes.txt'), '');
  expect(create(['used', '--yes'])).toEqual({ status: 1, text: expect.stringContaining('not empty: it contains notes.txt') });
  expect(create(['used/notes.txt'])).toEqual({ status: 1, text: expect.stringContaining('is a file') });
  expect(readdirSync(join(folder, 'used'))).toEqual(['.git', 'notes.txt']);
  rmSync(join(folder, 'used/notes.txt'));
  expect(create(['used', '--no-install']).status).toBe(0);
});

test.each([
  [['my', 'app'], 'Give one folder'], [['x', '--pm', 'make'], 'give npm or pnpm'], [['--force'], "Unknown option '--force'"],
])('the arguments %j are refused without a stack trace', (args, message) => {
  const { status, text } = create(args);
  expect([status, text]).toEqual([1, expect.stringContaining(message)]);
  expect(text).not.toContain('    at ');
});

test('if the package manager is missing, the app is complete and the message names the command', () => {
  const { status, text } = create(['lonely'], { PATH: folder, npm_config_user_agent: 'pnpm/12.0.0' });
  expect([status, text]).toEqual([1, expect.stringContaining('`pnpm install` has failed')]);
  expect(existsSync(join(folder, 'lonely/pnpm-workspace.yaml'))).toBe(true);
});

test('the files of Finder and Explorer neither block a folder nor get copied from the template', () => {
  mkdirSync(join(folder, 'shown'));
  for (const name of ['.DS_Store', '._.DS_Store', 'desktop.ini']) {
    for (const place of [join(folder, 'shown'), join(program, 'template'), join(program, 'template/src')]) writeFileSync(join(place, name), '');
  }
  expect(create(['shown', '--no-install']).status).toBe(0);
  expect(readdirSync(join(folder, 'shown/src'))).not.toContain('.DS_Store');
});

test('a ~ that the shell has left in the path means the home folder', () => {
  const home = join(folder, 'home');
  expect(create(['~/mine', '--no-install'], { HOME: home, USERPROFILE: home }).status).toBe(0);
  expect(nameIn('home/mine')).toBe('mine');
});

test('flags reach the command through npm even if PowerShell has removed the -- before them', () => {
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ scripts: { create: 'node a/b/create-oxbow/src/main.js' } }));
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^npm_/i.test(name)));
  const command = 'npm --offline --no-update-notifier run create dashless --no-install --pm pnpm';
  expect(spawnSync(command, { cwd: folder, env, shell: true, encoding: 'utf8' }).stdout).toContain('  pnpm install\n  pnpm run dev');
});
