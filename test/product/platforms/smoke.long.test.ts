/** Runs smoke.ts with the packed packages on each platform, in a path with blanks and an accent. */
import { exec, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, copyFileSync, mkdirSync, mkdtempSync, openSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { findProgram, isLeftOut } from '../../../scripts/programs.mjs';
import { freePort } from '../../shared/bench/free-ports.js';
import { INSTALL_MS, root, userEnvironment } from '../install/programs.js';
import { fitLmdb, installWindows, shutDownWindows } from './wine.js';

const folder = mkdtempSync(join(tmpdir(), 'oxbow-smoke-'));
const env = { ...userEnvironment(), DENO_NO_UPDATE_CHECK: '1' };
/** On Windows npm is a script, and Node can start a script only through a shell. */
const npm = (command: string, cwd: string) => promisify(exec)(`npm ${command} --loglevel=error`, { cwd, env });

beforeAll(() => npm(`pack -w packages/sdk -w packages/server --pack-destination "${folder}"`, root), INSTALL_MS);
afterAll(() => rm(folder, { recursive: true, maxRetries: 5 }));

async function installedIn(parent: string, flags = ''): Promise<string> {
  const project = join(parent, 'app of Zoë');
  mkdirSync(project);
  writeFileSync(join(project, 'package.json'), '{ "name": "smoke", "type": "module" }');
  const packed = readdirSync(folder).filter((name) => name.endsWith('.tgz')).map((name) => `"${join(folder, name)}"`);
  // Without the second flag, npm fetches the descriptions of all optional peers.
  await npm(`install --ignore-scripts --legacy-peer-deps ${flags} ${packed.join(' ')}`, project);
  await build({ absWorkingDir: import.meta.dirname, entryPoints: ['smoke.ts', 'app.ts'], outdir: project });
  copyFileSync(join(import.meta.dirname, 'app.ts'), join(project, 'app.ts'));
  return project;
}

/** Returns what the smoke test has printed. It prints to a file, because Wine cannot use a pipe. */
async function smoke(project: string, [program = '', ...args]: readonly string[], variables = {}): Promise<string> {
  const cwd = mkdtempSync(join(project, 'run-'));
  const log = openSync(join(cwd, 'smoke.log'), 'a');
  const child = spawn(program, [...args, '../smoke.js', String(await freePort())], {
    cwd, env: { ...env, ...variables }, stdio: ['ignore', log, log],
  });
  onTestFinished(() => void child.kill());
  const [status] = await once(child, 'exit').finally(() => closeSync(log));
  const printed = readFileSync(join(cwd, 'smoke.log'), 'utf8');
  expect(status, printed).toBe(0);
  return printed;
}

const pathOf = (program: string): string => findProgram(program) ?? program;

describe('the packed packages pass the smoke test', { timeout: 2 * INSTALL_MS }, () => {
  let installed: Promise<string> | undefined;
  const native = (): Promise<string> => installed ??= installedIn(folder);
  const PASSED = `All steps have passed on ${process.platform}.`;

  test('on this Node', async () => {
    expect(await smoke(await native(), [process.execPath])).toContain(PASSED);
  });

  test.skipIf(isLeftOut('bun'))('on Bun', async () => {
    expect(await smoke(await native(), [pathOf('bun')])).toContain(PASSED);
  });

  test.skipIf(isLeftOut('deno'))('on Deno', async () => {
    expect(await smoke(await native(), [pathOf('deno'), 'run', '--allow-all'], { DENO_DIR: join(folder, 'deno') })).toContain(PASSED);
  });

  test.skipIf(['wine', 'ld', 'windows-node'].some(isLeftOut))('on Node for Windows, under Wine', async () => {
    const prefix = join(folder, 'wine');
    onTestFinished(() => shutDownWindows(prefix));
    const variables = installWindows(prefix);
    const project = await installedIn(join(prefix, 'drive_c'), '--os win32 --cpu x64');
    fitLmdb(project);
    expect(await smoke(project, ['wine', pathOf('windows-node')], variables)).toContain('All steps have passed on win32.');
  });
});
