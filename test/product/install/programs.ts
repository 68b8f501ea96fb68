/** Runs package managers and other programs as a user would, in folders outside the checkout. */
import { execFile, execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { fetchedPackages } from './fetched-packages.js';

export const root = fileURLToPath(new URL('../../../', import.meta.url));
/** An installation from git downloads the build tools and builds the project. */
export const INSTALL_MS = 900_000;

export const MANAGERS = ['npm', 'pnpm', 'yarn-classic', 'yarn', 'bun'] as const;
export type Manager = typeof MANAGERS[number];

/** The makers of pnpm and bun publish their programs in one package for each platform. */
const PNPM = `@pnpm/exe.${process.platform}-${process.arch}`;
const BUN = `@oven/bun-${process.platform}-${process.arch === 'arm64' ? 'aarch64' : process.arch}`;
const VERSIONS = { [PNPM]: '12.32.0', [BUN]: '1.5.0', yarn: '1.22.22', '@yarnpkg/cli-dist': '4.19.0' };
const PROGRAMS = {
  pnpm: `${PNPM}/pnpm`, bun: `${BUN}/bin/bun`,
  'yarn-classic': 'yarn/bin/yarn.js', yarn: '@yarnpkg/cli-dist/bin/yarn.js',
};

export function userEnvironment(): NodeJS.ProcessEnv {
  // If npm runs these tests, its variables would make another npm work in this repository.
  const inherited = Object.entries(process.env).filter(([name]) =>
    !/^(npm_(config_(local_prefix|user_agent)|command|lifecycle|package)|NODE_ENV|NODE_OPTIONS|INIT_CWD|CI$|VITEST)/.test(name));
  return {
    ...Object.fromEntries(inherited), NO_COLOR: '1',
    npm_config_audit: 'false', npm_config_fund: 'false', npm_config_prefer_offline: 'true',
    npm_config_update_notifier: 'false', pnpm_config_update_notifier: 'false', DO_NOT_TRACK: '1',
  };
}

/**
 * A temporary folder, and programs that run in it. In a `project`, the registry of the scope
 * `@oxbow` is a server on loopback, which has no packages and records what it is asked for.
 */
export class Workbench {
  readonly folder = mkdtempSync(join(tmpdir(), 'oxbow-install-'));
  readonly asked: string[] = [];
  readonly #env: NodeJS.ProcessEnv;
  #npmrc = '';
  readonly #scope = createServer((request, response) => {
    this.asked.push(decodeURIComponent(request.url ?? ''));
    response.writeHead(404, { 'content-type': 'application/json' }).end('{"error":"Not found"}');
  });

  constructor() {
    const bin = join(this.folder, 'bin');
    mkdirSync(bin);
    const fetched = fetchedPackages(join(root, '.tmp/package-managers'), VERSIONS, ['--no-bin-links']);
    for (const [name, path] of Object.entries(PROGRAMS)) symlinkSync(join(fetched, path), join(bin, name));
    const registry = execFileSync('npm', ['config', 'get', 'registry'], { cwd: this.folder, encoding: 'utf8' }).trim();
    this.#env = {
      ...userEnvironment(), PATH: `${bin}${delimiter}${process.env['PATH']}`,
      npm_config_registry: registry, pnpm_config_registry: registry,
    };
  }

  async open(): Promise<void> {
    await once(this.#scope.listen(0, '127.0.0.1'), 'listening');
    const scope = `http://127.0.0.1:${(this.#scope.address() as AddressInfo).port}/`;
    const registry = this.#env['npm_config_registry'];
    this.#npmrc = `registry=${registry}\n@oxbow:registry=${scope}\n`;
    // Both kinds of yarn also read the settings of parent folders.
    writeFileSync(join(this.folder, '.yarnrc'), `disable-self-update-check true\nregistry "${registry}"\n`);
    writeFileSync(join(this.folder, '.yarnrc.yml'), JSON.stringify({
      enableTelemetry: false, npmRegistryServer: registry, npmScopes: { oxbow: { npmRegistryServer: scope } },
      unsafeHttpWhitelist: ['127.0.0.1', new URL(registry ?? '').hostname],
    }));
  }

  /** Makes a folder with these files, and with the settings for the registries. */
  project(name: string, files: Readonly<Record<string, string>> = {}): string {
    const project = join(this.folder, name);
    mkdirSync(project, { recursive: true });
    for (const [file, text] of Object.entries({ '.npmrc': this.#npmrc, ...files })) writeFileSync(join(project, file), text);
    return project;
  }

  /** Copies what a clone would have, with the changes that are not committed yet. */
  async copyRepository(to: string): Promise<void> {
    const listed = await this.run(root, 'git', 'ls-files', '--cached', '--others', '--exclude-standard', '--deduplicate');
    for (const file of listed.split('\n').filter((name) => name !== '' && existsSync(join(root, name)))) {
      cpSync(join(root, file), join(to, file));
    }
  }

  /** Resolves with all that the program has printed. */
  async run(cwd: string, program: string, ...args: string[]): Promise<string> {
    const options = { cwd, env: this.#env, timeout: INSTALL_MS, maxBuffer: 2 ** 26 };
    const { stdout, stderr } = await promisify(execFile)(program, args, options).catch((error: Error & { stdout: string }) => {
      throw new Error(`${error.message}\n${error.stdout}`, { cause: error });
    });
    return stdout + stderr;
  }

  /** Starts a server. `stop` ends it as Ctrl-C would, with the processes that it has started. */
  start(cwd: string, [program = '', ...args]: readonly string[], variables = {}): { child: ChildProcess; stop(): Promise<void> } {
    const child = spawn(program, args, { cwd, env: { ...this.#env, ...variables }, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
    let isClosed = false;
    const closed = once(child, 'close').then(() => { isClosed = true; });
    return {
      child,
      stop: () => {
        if (!isClosed && child.pid !== undefined) process.kill(-child.pid, 'SIGINT');
        return closed;
      },
    };
  }

  close(): void {
    this.#scope.close();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
