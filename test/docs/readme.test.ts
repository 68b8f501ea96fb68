/** Runs the examples of the README as they are printed there, with a real server. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { transformSync } from 'esbuild';
import { createServer } from '@oxbow/server';
import { expect, onTestFinished, test } from 'vitest';
import { findNode24 } from '../../scripts/node-24.mjs';
import { freePorts } from '../bench/free-ports.js';

const root = fileURLToPath(new URL('../../', import.meta.url));
const run = promisify(execFile);

/** Returns the examples in the README that are whole files. There are two versions of `app`. */
function files(): { name: string; code: string }[] {
  const readme = readFileSync(join(root, 'README.md'), 'utf8');
  return [...readme.matchAll(/```ts\n([\s\S]*?)```/g)].flatMap(([, code = '']) => {
    const name = /^\/\/ (\w+)\.ts/.exec(code)?.[1];
    return name === undefined ? [] : [{ name, code }];
  });
}

const args = ['--conditions=oxbow-source', '--import', 'tsx', 'main.js'];

test('the first app in the README books a room, and the second one rejects a booking if the room is taken', async () => {
  const scratch = join(root, '.tmp');
  mkdirSync(scratch, { recursive: true });
  const folder = mkdtempSync(join(scratch, 'readme-'));
  const write = (name: string, code: string): void =>
    writeFileSync(join(folder, `${name}.js`), transformSync(code, { loader: 'ts', format: 'esm' }).code);
  const [first, main, second] = files();
  expect([first?.name, main?.name, second?.name]).toEqual(['app', 'main', 'app']);
  writeFileSync(join(folder, 'package.json'), '{"type":"module"}');

  /**
   * Starts a server with this version of the app. Runs `main` several times, each time with another
   * change to its text, and returns what it prints.
   */
  async function printed(
    version: string, appCode = '', changes: readonly (readonly [from: string, to: string])[],
  ): Promise<string[]> {
    write(version, appCode);
    write('app', appCode);
    // reason: this module is the app of the README, which is exported like this.
    const { default: app } = (await import(/* @vite-ignore */ pathToFileURL(join(folder, `${version}.js`)).href)) as {
      default: Parameters<typeof createServer>[0]['app'];
    };
    const server = createServer({ app, data: join(folder, 'data'), port: 0, auth: { devAuth: true } });
    const { url } = await server.listen();
    const outputs: string[] = [];
    try {
      for (const [from, to] of changes) {
        const code = (main?.code ?? '').replace('ws://localhost:8787/sync', url);
        expect(code).toContain(from);
        write('main', code.replace(from, to));
        outputs.push(to.includes("'ann'") ? await firstWarning(folder) : (await run(process.execPath, args, { cwd: folder })).stdout);
      }
    } finally {
      await server.close();
    }
    return outputs;
  }

  try {
    const [booked] = await printed('app1', first?.code, [['', '']]);
    expect(booked).toMatch(/title: 'Planning'[\s\S]*\{ kind: 'applied' \}/);
    const [refused, moved, warning] = await printed('app2', second?.code, [
      ['', ''],
      ["title: 'Planning'", "title: 'Planning', orElse: ['red']"],
      ["'dev:ann'", "'ann'"],
    ]);
    expect(refused).toContain("{ kind: 'rejected', code: 'room-taken', detail: { room: 'blue' } }");
    expect(moved).toContain("{ kind: 'alternative', index: 0 }");
    expect(warning).toContain('oxbow: token-invalid: ');
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
});

const node24 = findNode24();

// `npm test` says if this test is left out, and fails then in CI. It needs the built packages.
test.runIf(node24 !== undefined)('under Node 24, the commands of the README serve its first app, and book a room twice', async () => {
  const node = node24 ?? '';
  mkdirSync(join(root, '.tmp'), { recursive: true });
  const folder = mkdtempSync(join(root, '.tmp', 'readme-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const [port] = await freePorts(1);
  for (const { name, code } of files().slice(0, 2)) {
    writeFileSync(join(folder, `${name}.js`), transformSync(code.replace('8787', String(port)), { loader: 'ts', format: 'esm' }).code);
  }
  const [, serve = ''] = /^npx oxbow (serve .*)$/m.exec(readFileSync(join(root, 'README.md'), 'utf8')) ?? [];
  // The second server and the second client find what the first ones have stored.
  for (const bookings of [1, 2]) {
    const oxbow = [join(root, 'packages/server/bin/oxbow.js'), ...serve.split(' '), '--port', String(port)];
    const server = spawn(node, oxbow, { cwd: folder });
    const ended = once(server, 'close');
    onTestFinished(() => void server.kill('SIGKILL'));
    let complaints = '';
    server.stderr.on('data', (text) => (complaints += text));
    await Promise.race([once(server.stdout, 'data'), ended]);
    expect(server.exitCode, complaints).toBeNull();
    await expect.poll(() => fetch(`http://127.0.0.1:${port}/readyz`).then(({ ok }) => ok)).toBe(true);
    const { stdout, stderr } = await run(node, ['main.js'], { cwd: folder });
    expect(stdout.match(/title: 'Planning'/g)).toHaveLength(bookings);
    expect(stdout).toContain("{ kind: 'applied' }");
    server.kill();
    expect(await ended).toEqual([0, null]);
    expect(stderr + complaints, 'Node warns of nothing').not.toMatch(/\(node:\d+\)/);
  }
});

/**
 * Returns the first warning that the program prints, and ends the program, which would otherwise
 * wait for ever.
 */
async function firstWarning(folder: string): Promise<string> {
  const child = spawn(process.execPath, args, { cwd: folder, stdio: ['ignore', 'ignore', 'pipe'] });
  const ended = once(child, 'exit');
  try {
    return String((await once(child.stderr, 'data'))[0]);
  } finally {
    child.kill();
    await ended;
  }
}
