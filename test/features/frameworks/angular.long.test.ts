/**
 * Builds the Angular recipe in a project from `ng new`, whose compiler refuses more than ours, and
 * whose budgets limit the size of a page. test/product/docs/frameworks.long.test.ts tries the rest.
 */
import { execFile } from 'node:child_process';
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import ts from 'typescript';
import { expect, onTestFinished, test } from 'vitest';
import { projectOf } from '../../product/docs/framework-recipes.js';
import { fetchedPackages } from '../../product/install/fetched-packages.js';

const env = {
  // If npm runs this test, its prefix would make another npm work in this repository.
  ...process.env, npm_config_local_prefix: undefined, NODE_ENV: undefined, NG_CLI_ANALYTICS: 'false', NO_COLOR: '1',
};

async function run(cwd: string, program: string, ...args: string[]): Promise<string> {
  const { stdout, stderr } = await promisify(execFile)(program, args, { cwd, env });
  return stdout + stderr;
}

function addOptionsOfRecipe(tsconfig: string): void {
  const [, options = ''] = /^## Angular\n.*?```json\n(.*?)```/ms.exec(readFileSync('docs/examples/frameworks.md', 'utf8')) ?? [];
  const { config } = ts.readConfigFile(tsconfig, ts.sys.readFile);
  Object.assign(config.compilerOptions, JSON.parse(options));
  writeFileSync(tsconfig, JSON.stringify(config));
}

test('the Angular recipe builds in a new project', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-angular-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const ng = join(fetchedPackages(resolve('.tmp/angular-cli'), { '@angular/cli': '^22' }), '.bin/ng');
  await run(folder, ng, 'new', 'jobs', '--defaults', '--skip-git', '--skip-install');
  const project = join(folder, 'jobs');
  await run('.', 'npm', 'pack', '-w', 'packages/sdk', '--pack-destination', project);
  const sdk = globSync('*.tgz', { cwd: project }).map((name) => `./${name}`);
  await run(project, 'npm', 'install', '--ignore-scripts', '--no-audit', '--no-fund', ...sdk, 'uuid', 'zod');
  cpSync(projectOf('Angular'), join(project, 'src'), { recursive: true });
  addOptionsOfRecipe(join(project, 'tsconfig.json'));

  const printed = await run(project, 'npm', 'run', 'build');
  // The page tells of this warning. Above 1 MB, the build would fail.
  expect(printed.match(/\[WARNING\].*/g)).toEqual([expect.stringContaining('bundle initial exceeded maximum budget')]);
  const scripts = globSync(join(project, 'dist/jobs/browser/*.js')).map((file) => readFileSync(file, 'utf8'));
  expect(scripts.join('')).toContain('Only free jobs');
}, 900_000);
