/**
 * A fresh Debian with real systemd, which boots in a container. Its only network is its own
 * loopback, so its services can use their usual ports and can't reach anything outside. Only the
 * commands that install packages get the network of this machine.
 */
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { connect, type Server } from 'node:net';
import { basename, dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { ROOT, run } from '../tools.js';

const CACHE = join(ROOT, '.tmp/debian');
const BOOTSTRAP = join(import.meta.dirname, 'bootstrap-debian.sh');
const INSTALLS_PACKAGES = /^apt |\bnpm install\b/;
const LARGE_OUTPUT = { maxBuffer: 2 ** 26 };
const NODE_FOLDER = 'node-v26.0.0-linux-x64';

/** Returns the cached installation from which each machine is copied. */
async function bootstrapped(): Promise<string> {
  const version = createHash('sha256').update(fs.readFileSync(BOOTSTRAP)).digest('hex').slice(0, 12);
  const root = join(CACHE, `root-${version}`);
  fs.mkdirSync(CACHE, { recursive: true });
  await run('flock', [CACHE, BOOTSTRAP, root], LARGE_OUTPUT);
  return root;
}

/** Where the hierarchies of cgroups are mounted in which systemd keeps track of its services. */
function cgroupMounts(): string[] {
  const mounts = fs.readFileSync('/proc/mounts', 'utf8').split('\n').map((line) => line.split(' '));
  return mounts
    .filter(([, , type, options]) => type === 'cgroup2' || options?.includes('name=systemd'))
    .map(([, path = '']) => path);
}

export class Debian {
  readonly #root: string;
  readonly #name: string;
  readonly #cgroups: string[];
  /** The variables that let npm and apt reach the registries that this machine uses. */
  readonly #variables: string[] = [];
  #powerOff = async (): Promise<void> => {};
  /** The process ID of systemd, as seen from outside. */
  #init = '';
  #cwd = '/opt';

  /** `folder` is a temporary folder, which the caller deletes after `close`. */
  constructor(folder: string) {
    this.#root = join(folder, 'debian');
    this.#name = basename(folder).toLowerCase();
    this.#cgroups = cgroupMounts().map((mount) => join(mount, this.#name));
  }

  /** Where the test finds a file of this machine. */
  local(path: string): string {
    return join(this.#root, path);
  }

  write(path: string, content: string | Buffer): void {
    fs.mkdirSync(dirname(this.local(path)), { recursive: true });
    fs.writeFileSync(this.local(path), content);
  }

  /** npm's cache is kept between runs. Each `npmUser` needs their own, as they own its files. */
  async boot(npmUser: string): Promise<void> {
    await run('cp', ['-a', '--reflink=auto', await bootstrapped(), this.#root]);
    await this.#shareRegistries();
    await this.#downloadNode();
    const npmCache = join(CACHE, `npm-of-${npmUser}`);
    fs.mkdirSync(npmCache, { recursive: true });
    fs.chmodSync(npmCache, 0o777);

    for (const cgroup of this.#cgroups) fs.mkdirSync(cgroup);
    const joinCgroups = this.#cgroups.map((cgroup) => `echo $$ > ${cgroup}/cgroup.procs`).join('; ');
    // With --pdeathsig, the machine also shuts down if the test is killed.
    const container = spawn('sh', [
      '-ec', `${joinCgroups}; exec "$@" 2>&1`, 'sh', 'setpriv', '--pdeathsig', 'TERM',
      'systemd-nspawn', '--boot', '--quiet', '--directory', this.#root, '--machine', this.#name, '--private-network',
      '--register=no', '--keep-unit', '--link-journal=no', '--resolv-conf=off', '--console=passive',
      `--bind-ro=${dirname(dirname(fs.realpathSync(process.execPath)))}:/opt/node`, `--bind=${npmCache}:/var/cache/npm`,
    ], { env: { ...process.env, SYSTEMD_NSPAWN_UNIFIED_HIERARCHY: '1' }, stdio: ['ignore', 'pipe', 'ignore'] });
    const output = text(container.stdout);
    const closed = once(container, 'close');
    this.#powerOff = async () => {
      container.kill('SIGTERM');
      await closed;
    };

    while (!this.#hasBooted()) {
      if (container.exitCode !== null) throw new Error(`Debian has not booted: ${await output}`);
      await sleep(200);
    }
    await this.run('systemctl start multi-user.target');
  }

  #hasBooted(): boolean {
    const lists = this.#cgroups.map((cgroup) => join(cgroup, 'payload/init.scope/cgroup.procs'));
    const list = lists.find((path) => fs.existsSync(path));
    if (list === undefined) return false;
    this.#init = fs.readFileSync(list, 'utf8').split('\n')[0] ?? '';
    return this.#init !== '' && fs.existsSync(join('/proc', this.#init, 'root', 'run/dbus/system_bus_socket'));
  }

  async #shareRegistries(): Promise<void> {
    const { stdout: registry } = await run('npm', ['config', 'get', 'registry'], { cwd: dirname(this.#root) });
    const settings = [`registry=${registry.trim()}`, 'cache=/var/cache/npm', 'prefer_offline=true', 'audit=false', 'fund=false', 'update_notifier=false'];
    const certificates = process.env['NODE_EXTRA_CA_CERTS'];
    if (certificates !== undefined) {
      this.write('/etc/registry.crt', fs.readFileSync(certificates));
      settings.push('cafile=/etc/registry.crt');
    }
    this.#variables.push(...settings.map((setting) => `npm_config_${setting}`));
    this.write('/etc/sudoers.d/npm', 'Defaults env_keep += "npm_config_* NO_COLOR"\n');
    this.write('/etc/resolv.conf', fs.readFileSync('/etc/resolv.conf'));
  }

  /** Stands in for the download from Node's site. The archive links to the Node of the tests. */
  async #downloadNode(): Promise<void> {
    const bin = join(dirname(this.#root), NODE_FOLDER, 'bin');
    fs.mkdirSync(bin, { recursive: true });
    for (const name of ['node', 'npm', 'npx']) fs.symlinkSync(`/opt/node/bin/${name}`, join(bin, name));
    await run('tar', ['-czf', this.local(`/opt/${NODE_FOLDER}.tar.gz`), NODE_FOLDER], { cwd: dirname(this.#root) });
  }

  /** Runs each line as root, and returns their output. As in a shell, `cd` has a lasting effect. */
  async run(lines: string): Promise<string> {
    let output = '';
    for (const line of lines.split('\n')) {
      output += await this.#runLine(line);
      if (line.startsWith('cd ')) this.#cwd = (await this.#runLine(`${line} && pwd`)).trim();
    }
    return output;
  }

  async #runLine(line: string): Promise<string> {
    const running = run('nsenter', [
      '--target', this.#init, '--mount', '--uts', '--ipc', '--pid', '--root', '--wd',
      ...(INSTALLS_PACKAGES.test(line) ? [] : ['--net']),
      'env', '-i', `--chdir=${this.#cwd}`, 'HOME=/root', 'PATH=/usr/local/bin:/usr/sbin:/usr/bin', 'NO_COLOR=1',
      'DEBIAN_FRONTEND=noninteractive', ...this.#variables, 'bash', '-c', `exec 2>&1; ${line}`,
    ], LARGE_OUTPUT);
    running.child.stdin?.end();
    const { stdout } = await running.catch((cause: { stdout: string; stderr: string }) => {
      throw new Error(`\`${line}\` has failed:\n${cause.stdout}${cause.stderr}`);
    });
    return stdout;
  }

  /** The arguments with which `nsenter` runs an outside program in the network of this machine. */
  inNetwork(...command: string[]): string[] {
    return ['--target', this.#init, '--net', ...command];
  }

  /** Lets this machine reach a port on the test's loopback, until the returned server is closed. */
  async relay(port: number): Promise<Server> {
    const listen = `
      const server = require('node:net').createServer();
      server.listen(${port}, '127.0.0.1', () => process.send('listening', server, () => process.exit()));`;
    const child = spawn('nsenter', this.inNetwork(process.execPath, '-e', listen), { stdio: ['ignore', 'ignore', 'inherit', 'ipc'] });
    const [[, server]] = await Promise.all([once(child, 'message'), once(child, 'exit')]);
    // reason: the child has sent its listening socket.
    return (server as Server).on('connection', (inside) => {
      const outside = connect(port, '127.0.0.1');
      inside.on('error', () => outside.destroy()).pipe(outside);
      outside.on('error', () => inside.destroy()).pipe(inside);
    });
  }

  /** The namespaces end with their last process, but cgroups stay until they are removed. */
  async close(): Promise<void> {
    await this.#powerOff();
    for (const cgroup of this.#cgroups.filter((path) => fs.existsSync(path))) {
      await run('find', [cgroup, '-depth', '-type', 'd', '-delete']);
    }
  }
}
