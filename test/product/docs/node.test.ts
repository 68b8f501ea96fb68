/** Runs the programs of docs/backend/node.md as real processes. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, test } from 'vitest';
import { root } from './examples.js';
import { followGuide, page } from './node-guide.js';

const QUIET = { code: 0, stdout: '', stderr: '' };

describe('the guide for Node programs has', () => {
  test('a script that exits with 0 only if the server has taken its rows', async () => {
    const { stage, run, titlesOnServer } = await followGuide();
    expect(await run('seed.js')).toEqual(QUIET);
    expect(await titlesOnServer()).toEqual(['Buy milk', 'Water the plants']);
    expect(await run('seed.js')).toMatchObject({ code: 1, stderr: expect.stringContaining("'add' was rejected: key-in-use") });
    await stage.stop();
    expect(await run('seed.js')).toMatchObject({ code: 1, stderr: expect.stringMatching(/2 updates.*ECONNREFUSED/) });
  });

  test('a tool whose runs take turns, and deliver each confirmed task once', async () => {
    const { stage, run, start, titlesOnServer } = await followGuide();
    const link = await stage.link();
    link.holdsAnswers = true;
    const interrupted = start(['tasks.js', 'add', 'a'], { SYNC_URL: link.url });
    await expect.poll(() => interrupted.printed.stdout).toBe('Added: a\n');
    await stage.stop();
    const waiting = ['b', 'c'].map((title) => run('tasks.js', 'add', title));
    interrupted.child.kill('SIGINT');
    expect(await Promise.all(waiting)).toEqual(['b', 'c'].map((title) =>
      ({ code: 0, stdout: `Added: ${title}\n`, stderr: expect.stringMatching(/^Not synced yet/) })));

    await stage.restart();
    expect(await run('tasks.js', 'sync')).toEqual(QUIET);
    expect(await titlesOnServer()).toEqual(['a', 'b', 'c']);
  });

  test.runIf(process.platform !== 'win32').each([['esm', 'mjs'], ['cjs', 'cjs']])('a tool that works as a bundle in the format %s', async (format, extension) => {
    const { cwd, stage, run, titlesOnServer } = await followGuide();
    const [, command = ''] = /^node_modules\/.bin\/esbuild (.*)$/m.exec(page) ?? [];
    const args = command.replace('=esm', `=${format}`).replace('.mjs', `.${extension}`).split(' ');
    const { stderr } = await promisify(execFile)(join(root, 'node_modules/.bin/esbuild'), args, { cwd });
    expect(stderr).not.toMatch(/warning/i);
    // Otherwise HTTP would stand in for a WebSocket that doesn't load.
    await stage.restart({ websocketOnly: true });
    expect(await run(`dist/tasks.${extension}`, 'add', 'a')).toMatchObject({ code: 0, stdout: 'Added: a\n' });
    expect(await run(`dist/tasks.${extension}`, 'sync')).toEqual(QUIET);
    expect(await titlesOnServer()).toEqual(['a']);
  });

  test('a service that follows the rows, and ends when it is told to', async () => {
    const { run, start } = await followGuide();
    const service = start(['service.js']);
    await run('seed.js');
    await expect.poll(() => service.printed.stdout).toMatch(/2 tasks\n$/);
    service.child.kill('SIGTERM');
    const { code, stderr } = await service.ended;
    // Windows has no signals, and kills the process.
    if (process.platform !== 'win32') expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
  });

  test('a handler that has committed its task when it responds', async () => {
    const { save, run, titlesOnServer } = await followGuide();
    save('platform.js', `
      import { POST } from './handler.js';
      for (const title of ['first', 'first', 'other']) {
        const body = JSON.stringify({ id: 'one', title });
        console.log((await POST(new Request('http://localhost', { method: 'POST', body }))).status);
      }
      process.exit();
    `);
    expect(await run('platform.js')).toEqual({ ...QUIET, stdout: '201\n201\n409\n' });
    expect(await titlesOnServer()).toEqual(['first']);
  });

  test('a handler that confirms the retry of a task that was committed after a 503', async () => {
    const { stage, save, start, titlesOnServer } = await followGuide();
    save('platform.js', `
      import { POST } from './handler.js';
      const body = JSON.stringify({ id: 'one', title: 'first' });
      for (let status; status !== 201 && status !== 409;) {
        ({ status } = await POST(new Request('http://localhost', { method: 'POST', body })));
        console.log(status);
      }
      process.exit();
    `);
    await stage.stop();
    const platform = start(['platform.js']);
    await expect.poll(() => platform.printed.stdout, { timeout: 30_000 }).toContain('503');
    await stage.restart();
    expect((await platform.ended).stdout).toMatch(/^(503\n)+201\n$/);
    expect(await titlesOnServer()).toEqual(['first']);
  });
});
