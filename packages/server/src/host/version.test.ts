import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { buildOf } from './version.js';

function buildWith(files: Record<string, string>): string {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-version-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries({ 'server/package.json': '{"version":"1.2.3"}', ...files })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return buildOf(join(folder, 'server'), join(folder, 'sdk'));
}

const SOURCE = { 'server/src/log/a.ts': 'one\ntwo\n', 'sdk/src/b.ts': 'three\n' };

test('two builds of one version have different names if the source of the server or of the SDK differs', () => {
  const builds = [{}, { 'server/src/log/a.ts': 'other' }, { 'sdk/src/b.ts': 'other' }].map((change) => buildWith({ ...SOURCE, ...change }));
  for (const build of builds) expect(build).toMatch(/^1\.2\.3\+[0-9a-f]{8}$/);
  expect(new Set(builds).size).toBe(3);
});

test('a clone with tests and with the line ends of Windows is the same build as its package', () => {
  expect(buildWith({
    ...SOURCE, 'server/src/log/a.ts': 'one\r\ntwo\r\n', 'server/src/log/a.test.ts': 'x', 'sdk/src/b.test-d.ts': 'x',
    'sdk/src/testing/c.ts': 'x', 'sdk/src/.DS_Store': 'x', 'sdk/src/._b.ts': 'x',
  })).toBe(buildWith(SOURCE));
});

test('a package whose source was deleted still knows its version', () => {
  expect(buildWith({})).toBe('1.2.3');
});
