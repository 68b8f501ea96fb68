/**
 * Runs the example of docs/examples/upgrades.md as it is printed there, and checks that it prints
 * what the page says.
 */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { transformSync } from 'esbuild';
import { createServer, silentLogger } from '@oxbow/server';
import { memory, openReplica, server as serverAt } from '@oxbow/sdk/node';
import type { App } from '@oxbow/sdk';
import { expect, test } from 'vitest';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const run = promisify(execFile);
const guide = readFileSync(join(root, 'docs/examples/upgrades.md'), 'utf8');

function written(): string {
  const scratch = join(root, '.tmp');
  mkdirSync(scratch, { recursive: true });
  const folder = mkdtempSync(join(scratch, 'upgrades-'));
  writeFileSync(join(folder, 'package.json'), '{"type":"module"}');
  for (const [, code = ''] of guide.matchAll(/```ts\n([\s\S]*?)```/g)) {
    const name = /^\/\/ (\w+)\.ts/.exec(code)?.[1] ?? '';
    const { code: plain } = transformSync(code, { loader: 'ts', format: 'esm' });
    writeFileSync(join(folder, `${name}.js`), plain);
  }
  return folder;
}

test('in docs/examples/upgrades.md, version 2 reads what version 1 wrote, also on the server', async () => {
  const folder = written();
  try {
    const args = ['--conditions=oxbow-source', '--import', 'tsx', 'try.js'];
    const { stdout } = await run(process.execPath, args, { cwd: folder });
    const [, shown] = /```\n(\[ \{[\s\S]*?)```/.exec(guide) ?? [];
    expect(stdout).toBe(shown);
    const app = async (version: number) => {
      const { href } = pathToFileURL(join(folder, `version${version}.js`));
      // reason: this module is the app of the page, which is exported like this.
      const module = (await import(/* @vite-ignore */ href)) as { default: App<never, never> };
      return module.default;
    };
    await goesToTheServer(folder, await app(1), await app(2));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
});

/** Makes an update with version 1 of the app, and sends it to a server that runs version 2. */
async function goesToTheServer(
  folder: string, one: App<never, never>, two: App<never, never>,
): Promise<void> {
  const server = createServer({
    app: two, data: join(folder, 'data'), port: 0, auth: { devAuth: true }, logger: silentLogger,
  });
  const { url } = await server.listen();
  const reports: string[] = [];
  const replica = await openReplica({
    app: one, storage: memory(), sync: [serverAt(url, { token: 'dev:ann' })],
    onReport: ({ code }) => reports.push(code),
  });
  try {
    const home = await replica.open('home');
    // reason: the app of the page has these mutations, but the types of this test do not know them.
    const { add, finish } = home.mutate as unknown as Record<
      'add' | 'finish', (args: object) => { until(stage: 'committed'): Promise<{ kind: string }> }
    >;
    void add({ id: 'a', title: 'Water the plants' });
    expect(await finish({ id: 'a', done: true }).until('committed')).toEqual({ kind: 'applied' });
    // reason: the app of the page has a table of jobs, but the types of this test do not know it.
    const rows = home.query((tx) => (tx as unknown as { job: { all(): unknown[] } }).job.all());
    expect(rows).toEqual([{ id: 'a', title: 'Water the plants', state: 'done' }]);
    expect(reports).toEqual(['app-outdated']);
    expect(home.conflicts).toEqual([]);
  } finally {
    await replica.close({ discard: true });
    await server.close();
  }
}
