/**
 * The programs of docs/backend/node.md in a folder of their own, with the built packages and a
 * server.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { AppDefinition } from '@oxbow/sdk/internal';
import { onTestFinished } from 'vitest';
import { Stage } from '../../shared/stage/stage.js';
import { examplesOf, root } from './examples.js';

export const page = readFileSync(join(root, 'docs/backend/node.md'), 'utf8');

export async function followGuide() {
  const cwd = mkdtempSync(join(tmpdir(), 'oxbow-node-guide-'));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true, maxRetries: 3 }));
  const save = (name: string, code: string): void => writeFileSync(join(cwd, name), code);
  mkdirSync(join(cwd, 'node_modules/@oxbow'), { recursive: true });
  symlinkSync(join(root, 'packages/sdk'), join(cwd, 'node_modules/@oxbow/sdk'), 'junction');
  for (const name of ['zod', 'lmdb']) {
    symlinkSync(join(root, 'node_modules', name), join(cwd, 'node_modules', name), 'junction');
  }
  save('package.json', '{"type":"module"}');
  for (const code of examplesOf(page)) save(/^\/\/ (\S+)/.exec(code)?.[1] ?? '', code);
  const { default: app } = await import(pathToFileURL(join(cwd, 'app.js')).href) as { default: AppDefinition };
  const stage = await Stage.start(app);

  function start(args: readonly string[], env: NodeJS.ProcessEnv = {}) {
    const child = spawn(process.execPath, args, {
      cwd, env: { SYNC_URL: stage.url, SYNC_TOKEN: 'ann', TASKS_DIR: join(cwd, 'tasks'), ...env },
    });
    const printed = { stdout: '', stderr: '' };
    child.stdout.on('data', (text) => (printed.stdout += text));
    child.stderr.on('data', (text) => (printed.stderr += text));
    const ended = once(child, 'close').then(() => ({ code: child.exitCode, ...printed }));
    onTestFinished(async () => {
      child.kill('SIGKILL');
      await ended;
    });
    return { child, printed, ended };
  }

  async function titlesOnServer(): Promise<string[]> {
    const reader = await stage.device('reader');
    const team = await reader.open('team');
    await reader.sync();
    const tasks = team.query((tx) => (tx as unknown as { task: { all(): { title: string }[] } }).task.all());
    return tasks.map(({ title }) => title).sort();
  }

  return { cwd, stage, save, start, titlesOnServer, run: (...args: string[]) => start(args).ended };
}
