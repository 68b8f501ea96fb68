/**
 * A copy of an example outside the repository, in which the commands of its guide run on free ports
 * of this machine. Set OXBOW_EXAMPLES to a folder to keep the installations between runs.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFailed, onTestFinished } from 'vitest';
import { freePorts } from '../../shared/bench/free-ports.js';
import { printed } from '../../product/e2e/processes.js';
import { followedProject } from './bare-projects.js';
import { commandsOf, type Example } from './guide.js';

const KEPT = process.env['OXBOW_EXAMPLES'];
/** If npm runs these tests, its variables would make another npm work in this repository. */
const OF_THIS_RUN = /^(npm_(config_(local_prefix|user_agent)|command|lifecycle|package)|NODE_ENV|NODE_OPTIONS|INIT_CWD|VITEST|TEST$|OXBOW_)/;

export async function exampleProject(example: Example) {
  const folder = KEPT === undefined ? mkdtempSync(join(tmpdir(), 'oxbow-example-')) : join(KEPT, example);
  const [webPort, syncPort] = await freePorts(2);
  const env: NodeJS.ProcessEnv = {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !OF_THIS_RUN.test(name))),
    PORT: String(webPort), HOST: 'localhost', OXBOW_PORT: String(syncPort), NEXT_TELEMETRY_DISABLED: '1', NO_COLOR: '1',
    NUXT_TELEMETRY_DISABLED: '1', NUXT_IGNORE_UPDATE_CHECK: '1', NO_UPDATE_NOTIFIER: '1',
    npm_config_audit: 'false', npm_config_update_notifier: 'false', npm_config_ignore_scripts: 'true',
  };
  const place = example === 'nextjs' ? '--hostname localhost' : `--port ${webPort}`;
  const withPorts = (text: string): string => text.replace('8787', String(syncPort))
    .replace(':3000', `:${webPort}`).replace(/^npm (run dev|start)$/, `$& -- ${place}`);

  function shell(commands: string, cwd = folder) {
    const child = spawn('sh', ['-ec', withPorts(commands)], { cwd, env, detached: true });
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => { output += text; });
    return { child, closed: once(child, 'close'), output: () => output };
  }

  async function run(commands: string, cwd?: string): Promise<void> {
    const { closed, output } = shell(commands, cwd);
    expect((await closed)[0], output()).toBe(0);
  }

  /** Starts a server, and returns a function that stops it. */
  async function start(command: string): Promise<() => Promise<void>> {
    const { child, closed, output } = shell(command);
    async function stop(): Promise<void> {
      if (child.pid !== undefined && (child.exitCode ?? child.signalCode) === null) process.kill(-child.pid, 'SIGKILL');
      await closed;
    }
    onTestFinished(stop);
    onTestFailed(() => void process.stderr.write(`${command}\n${output()}\n`));
    await printed(child, /ready in|listening|clients connect|Local: |react-router-serve/i);
    return stop;
  }

  const edit = (file: string, change: (text: string) => string): void =>
    writeFileSync(join(folder, file), change(readFileSync(join(folder, file), 'utf8')));

  const isInstalled = existsSync(join(folder, 'node_modules/@oxbow'));
  for (const name of ['.env', '.env.local', '.oxbow']) rmSync(join(folder, name), { recursive: true, force: true });
  const isWanted = (file: string): boolean => !(isInstalled && file.endsWith('package.json'));
  if (example === 'nuxt' || example === 'react-router') {
    for (const [file, text = ''] of followedProject(example).filter(([name]) => isWanted(name))) {
      mkdirSync(dirname(join(folder, file)), { recursive: true });
      writeFileSync(join(folder, file), withPorts(text));
    }
  } else cpSync(`packages/examples/${example}`, folder, { recursive: true, filter: isWanted });
  if (example === 'sveltekit') edit('vite.config.ts', withPorts);
  const install = ['Install', 'Reload while offline'].flatMap((heading) => commandsOf(example, heading)).join('\n');
  if (isInstalled) {
    for (const name of ['sdk', 'server']) cpSync(`packages/${name}/dist`, join(folder, `node_modules/@oxbow/${name}/dist`), { recursive: true });
    await run(install.replace(/^npm install.*/gm, ''));
  } else {
    // Installing from git would take the last commit and build it again. test/product/install
    // covers that.
    await run(`npm pack -w packages/sdk -w packages/server --pack-destination '${folder}'`, process.cwd());
    await run(install.replace('git+file:///path/to/clone', './oxbow-*.tgz'));
  }

  // `next dev` asks the registry for its newest version, and has no switch for that.
  const registry = createServer((_request, response) => response.writeHead(404).end());
  await once(registry.listen(0, '127.0.0.1'), 'listening');
  env['npm_config_registry'] = `http://127.0.0.1:${(registry.address() as AddressInfo).port}`;

  function close(): void {
    registry.close();
    if (KEPT === undefined) rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  }
  return { origin: `http://localhost:${webPort}`, run, start, edit, close };
}
