/** The starter reads its .env as people save it, or stops and names the line. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { readEnvFile } from '../../../packages/create-oxbow/template/server/env-file.js';

const SETTINGS = join(import.meta.dirname, '../../../packages/create-oxbow/template/server/settings.ts');
const TEXT = '# The app\nDATA=/srv/Zoë\n\nPORT=80\n';
const inUtf16 = (text: string) => Buffer.from(text, 'utf16le');

test.each([
  ['UTF-8', Buffer.from(TEXT)],
  ['a byte order mark', Buffer.from(`\uFEFF${TEXT}`)],
  ['UTF-16', inUtf16(`\uFEFF${TEXT.replaceAll('\n', '\r\n')}`)],
  ['big-endian UTF-16', inUtf16(`\uFEFF${TEXT}`).swap16()],
  ['carriage returns alone', Buffer.from(TEXT.replaceAll('\n', '\r'))],
  ['quotes, spaces and comments', Buffer.from('  export DATA = "/srv/Zoë" # Here\n\t\nPORT=1\nPORT=80 # No end of line')],
  ['a comment in Latin-1', Buffer.concat([Buffer.from('# Zoë\n', 'latin1'), Buffer.from(TEXT)])],
])('a file with %s is read', (_what, bytes) => {
  expect(readEnvFile(bytes)).toEqual({ DATA: '/srv/Zoë', PORT: '80' });
});

test('a value can be empty, have several lines, or contain quotes and a #', () => {
  const text = 'EMPTY=\nNONE= # Later\nKEY="one\ntwo"\nFROM=The "App" <a@b.example>\nSECRET=\'a#b\'\n';
  expect(readEnvFile(Buffer.from(text)))
    .toEqual({ EMPTY: '', NONE: '', KEY: 'one\ntwo', FROM: 'The "App" <a@b.example>', SECRET: 'a#b' });
});

test.each([
  'DATA: /srv/secret', 'DATA /srv/secret', 'set DATA=/srv/secret', '$env:DATA="/srv/secret"', 'DATA= "/srv/secret', 'DATA=/srv/secret#1',
  'MAIL_FROM="secret" <a@b.example>', 'DATA=/srv/secrét',
])('the line %s is named by its number alone', (line) => {
  const read = () => readEnvFile(Buffer.from(`PORT=80\n\n${line}\nHOST=localhost\n`, 'latin1'));
  expect(read).toThrow(/^Line 3 cannot be read(?!.*secr)/);
});

test('UTF-16 without a byte order mark is refused', () => {
  expect(() => readEnvFile(inUtf16('DATA=/srv\n'))).toThrow('Save the file as UTF-8');
});

test.each([
  ['has a faulty line', (file: string) => writeFileSync(file, 'DATA: /srv'), 'Correct the file .env. Line 1'],
  ['is a link to a missing file', (file: string) => symlinkSync('gone', file), 'Correct the file .env. ENOENT'],
])('the app stops if .env %s', (_what, make, message) => {
  const cwd = mkdtempSync(join(tmpdir(), 'oxbow-env-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  make(join(cwd, '.env'));
  expect(spawnSync(process.execPath, [SETTINGS], { cwd, encoding: 'utf8' })).toMatchObject({ status: 1, stderr: expect.stringContaining(message) });
});
