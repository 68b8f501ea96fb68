/** Runs `.ci/run` in a small copy of the repository, which has new files that break the rules. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const NEW_FILES = [
  'packages/sdk/src/host/new.ts', 'packages/examples/calendar/new.mjs', 'test/new.test.ts', 'scripts/new.mjs', 'scripts/new.ts',
  'packages/server/src/new.ts', 'site/.vitepress/new.mjs',
];

test.runIf(process.platform !== 'win32')('a lint error in a new file makes .ci/run fail before it tests anything', () => {
  const copy = mkdtempSync(join(tmpdir(), 'oxbow-gate-'));
  onTestFinished(() => rmSync(copy, { recursive: true, force: true }));
  for (const name of ['.ci', 'scripts', '.oxlintrc.json', 'package.json']) cpSync(join(root, name), join(copy, name), { recursive: true });
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'));
  // The copy wants exactly what is installed, so it never installs into the shared folder.
  cpSync(join(root, 'node_modules/.package-lock.json'), join(copy, 'package-lock.json'));
  writeFileSync(join(copy, 'tsconfig.json'), JSON.stringify({ files: ['scripts/new.ts'], compilerOptions: { noEmit: true, lib: ['ES5'] } }));
  for (const file of NEW_FILES) {
    mkdirSync(dirname(join(copy, file)), { recursive: true });
    writeFileSync(join(copy, file), 'export const isOne = Math.PI == 1;\n');
  }

  const { status, stdout } = spawnSync(join(copy, '.ci/run'), { encoding: 'utf8' });
  expect(status).toBe(1);
  for (const file of NEW_FILES) expect(stdout).toContain(file);
  expect(stdout.match(/\(eqeqeq\)/g)).toHaveLength(NEW_FILES.length);
  expect(stdout.match(/^(ok {2}|FAIL) \w+/gm)?.sort()).toEqual(['FAIL lint', 'ok   types']);
  expect(stdout.trimEnd().split('\n').at(-1)).toBe('0 passed, 1 failed');
});
