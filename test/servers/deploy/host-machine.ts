/** A machine on which an app from the starter is installed as docs/operate/hosting.md says. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { root, Workbench } from '../../product/install/programs.js';
import { Debian } from './hosting/debian.js';
import { codeOf } from './hosting/manual.js';

/** No certificate authority can be reached, so Caddy issues the certificates itself. */
const CADDY_OPTIONS = '{\n\tlocal_certs\n\tskip_install_trust\n}\n\n';
/** Leads the page's address of the repository to a folder. */
const GIT_CONFIG = `
[url "/opt/git/my-app"]
  insteadOf = https://git.example/my-app.git
[safe]
  directory = *
`;

export function replaceIn(file: string, from: string | RegExp, to: string): void {
  const text = readFileSync(file, 'utf8');
  expect(text).toMatch(from);
  writeFileSync(file, text.replace(from, to));
}

export class HostMachine {
  /** Runs programs outside the machine. */
  readonly bench = new Workbench();
  readonly debian = new Debian(this.bench.folder);
  /** Where the developer has made the app. The machine clones it from there. */
  readonly repository = this.local('/opt/git/my-app');

  /** Follows the page until the app is built. */
  async install(): Promise<void> {
    await this.debian.boot('my-app');
    this.debian.write('/etc/gitconfig', GIT_CONFIG);
    this.debian.write('/etc/hosts', '127.0.0.1 localhost app.example\n::1 localhost\n');
    await this.bench.run(root, 'npm', 'run', 'create', '--', this.repository, '--no-install');
    await this.bench.run(this.repository, 'git', 'init');
    await this.release('deploy/Caddyfile', /^/, CADDY_OPTIONS);
    await this.run(codeOf('Install', 'tar -xf'));
    await this.run(codeOf('Install', 'apt install'));
  }

  /** Where the test finds a file of the machine. */
  local(path: string): string {
    return this.debian.local(path);
  }

  /** Runs commands as root, in the app's folder once that exists. */
  run(lines: string): Promise<string> {
    return this.debian.run(lines);
  }

  /** Commits a change to the developer's repository. */
  async release(file: string, from: string | RegExp, to: string): Promise<void> {
    replaceIn(join(this.repository, file), from, to);
    const git = (...args: string[]) => this.bench.run(this.repository, 'git', ...args);
    await git('add', '.');
    await git('-c', 'user.name=Test', '-c', 'user.email=test@example.com', '-c', 'commit.gpgsign=false', 'commit', '-m', 'Release');
  }

  /** Leaves only what `install` has made, because building the app again would take a minute. */
  async wipe(): Promise<void> {
    await this.run([
      'systemctl disable --now my-app my-app-backup.timer',
      'rm -rf .env ../data ../backups /etc/systemd/system/my-app* /var/lib/systemd/timers/*my-app*',
      'systemctl daemon-reload',
      'systemctl reset-failed',
    ].join('\n'));
  }

  async close(): Promise<void> {
    await this.debian.close();
    this.bench.close();
  }
}
