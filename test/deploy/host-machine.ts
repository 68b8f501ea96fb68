/**
 * A machine on which a test follows docs/operate/hosting.md. Its paths are in a temporary folder,
 * and its Caddy is real. There is no systemd, so this class starts what the installed units name.
 */
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { connect } from 'node:tls';
import { expect } from 'vitest';
import { programPath } from '../../packages/server/src/engine/postgres/testing/private-folder.js';
import { freePort, printed } from '../e2e/processes.js';
import { root, Workbench } from '../install/programs.js';

export const PAGE = readFileSync(join(root, 'docs/operate/hosting.md'), 'utf8');

/** The code blocks between this heading and the next one. */
export function blocksOf(heading: string): string[] {
  const section = PAGE.split(/^#+ /m).find((text) => text.startsWith(`${heading}\n`)) ?? '';
  const blocks = [...section.matchAll(/^```\w+\n(.*?)\n```/gms)].map(([, code = '']) => code);
  expect(blocks, heading).not.toEqual([]);
  return blocks;
}

/** Keeps Caddy on loopback, away from certificate authorities, and out of the trust store. */
const CADDY_OPTIONS = `{
  admin off
  default_bind 127.0.0.1
  local_certs
  skip_install_trust
  ocsp_stapling off
  auto_https disable_redirects
}
`;

type Service = ReturnType<Workbench['start']>;

export class HostMachine {
  readonly bench = new Workbench();
  /** Where the developer has made the app. The machine clones it from there. */
  readonly repository = join(this.bench.folder, 'my-app');
  readonly origin: string;
  readonly #services = new Map<string, Service>();
  #cwd = this.bench.folder;

  private constructor(readonly httpsPort: number, readonly appPort: number) {
    this.origin = `https://localhost:${httpsPort}`;
  }

  static async create(): Promise<HostMachine> {
    const machine = new HostMachine(await freePort(), await freePort());
    for (const folder of ['/etc/systemd/system', '/etc/caddy']) mkdirSync(machine.local(folder), { recursive: true });
    return machine;
  }

  /** Replaces the paths and addresses of the page by those of this test. */
  local(text: string): string {
    return text
      .replaceAll('root@app.example:', '')
      .replaceAll(/(?<![\w.])\/(srv|etc)\b/g, `${this.bench.folder}/$1`)
      .replaceAll('https://git.example/my-app.git', this.repository)
      .replaceAll('https://app.example', this.origin);
  }

  /** Runs a block of commands, and returns what they have printed. */
  async follow(block: string): Promise<string> {
    let output = '';
    for (const command of this.local(block).split(/\n| && /)) {
      const [program, ...args] = command.split(' ');
      if (program === 'apt') continue;
      if (program === 'useradd') mkdirSync(args[args.indexOf('--home-dir') + 1] ?? '', { recursive: true });
      else if (program === 'cd') this.#cwd = resolve(this.#cwd, args[0] ?? '');
      else if (program === 'systemctl') await this.#systemctl(args.join(' '));
      else output += await this.bench.run(this.#cwd, 'sh', '-ec', command.replace('sudo -u my-app ', ''));
    }
    return output;
  }

  async #systemctl(order: string): Promise<void> {
    switch (order) {
      case 'enable --now my-app my-app-backup.timer':
      case 'start my-app':
      case 'restart my-app':
        await this.#stop('my-app');
        return this.#startApp();
      case 'stop my-app':
        return this.#stop('my-app');
      case 'reload caddy':
        await this.#stop('caddy');
        return this.#startCaddy();
      default:
        throw new Error(`This machine cannot imitate systemctl ${order}.`);
    }
  }

  #unit(name: string): { cwd: string; command: string[] } {
    const unit = readFileSync(this.local(`/etc/systemd/system/${name}.service`), 'utf8');
    const setting = (key: string) => new RegExp(`^${key}=(.*)$`, 'm').exec(unit)?.[1] ?? '';
    return { cwd: this.local(setting('WorkingDirectory')), command: ['env', setting('Environment'), ...setting('ExecStart').split(' ')] };
  }

  /** Does what the timer does at night. */
  runNightlyBackup(): Promise<string> {
    const { cwd, command: [program = '', ...args] } = this.#unit('my-app-backup');
    return this.bench.run(cwd, program, ...args);
  }

  async #startApp(): Promise<void> {
    const { cwd, command } = this.#unit('my-app');
    const app = this.bench.start(cwd, command, { PORT: String(this.appPort) });
    this.#services.set('my-app', app);
    await printed(app.child, /The app runs at/);
  }

  async #startCaddy(): Promise<void> {
    const home = join(this.bench.folder, 'caddy');
    mkdirSync(home, { recursive: true });
    const site = readFileSync(this.local('/etc/caddy/Caddyfile'), 'utf8');
    expect(site).toContain('\napp.example {');
    writeFileSync(join(home, 'Caddyfile'), CADDY_OPTIONS + site.replace('app.example', `localhost:${this.httpsPort}`));
    const caddy = this.bench.start(home, [programPath('caddy'), 'run', '--config', 'Caddyfile'], {
      HOME: home, XDG_DATA_HOME: home, XDG_CONFIG_HOME: home, APP_ADDRESS: `localhost:${this.appPort}`,
    });
    this.#services.set('caddy', caddy);
    await printed(caddy.child, /serving initial configuration/);
    await expect.poll(() => this.#hasCertificate(), { timeout: 60_000 }).toBe(true);
  }

  /** Caddy issues its certificate in the background. */
  async #hasCertificate(): Promise<boolean> {
    const socket = connect({ host: '127.0.0.1', port: this.httpsPort, servername: 'localhost', rejectUnauthorized: false });
    return once(socket, 'secureConnect').then(() => true, () => false).finally(() => socket.destroy());
  }

  async #stop(name: string): Promise<void> {
    const child = this.#services.get(name)?.child;
    this.#services.delete(name);
    if (child === undefined || child.exitCode !== null) return;
    child.kill('SIGTERM');
    await once(child, 'exit');
  }

  async close(): Promise<void> {
    for (const service of this.#services.values()) await service.stop();
    this.bench.close();
  }
}
