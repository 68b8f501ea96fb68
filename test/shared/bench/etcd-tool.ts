/**
 * Builds etcd's own tool for benchmarks, which is fast enough to keep a server busy. A tool that
 * needs more processor time than the server would measure itself. Debian has no package for it, so
 * it is built once from etcd's source package and Debian's Go packages. If that fails, the
 * benchmark leaves out etcd and says so.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const LIBRARY = 'golang-etcd-server-dev';

/**
 * Builds the tool in the folder `scratch` if it is not there yet, and returns its path. Returns
 * undefined if it cannot be built.
 */
export function etcdBenchmark(scratch: string): string | undefined {
  const tool = join(scratch, 'etcd-benchmark');
  if (existsSync(tool)) return tool;
  try {
    build(join(scratch, 'etcd-source'), tool);
    return tool;
  } catch (error) {
    console.error(`etcd's benchmark could not be built: ${String(error).slice(0, 400)}`);
    return undefined;
  }
}

function build(folder: string, tool: string): void {
  const library = goLibrary();
  mkdirSync(folder, { recursive: true });
  const source = fetchSource(folder);
  const gopath = join(folder, 'gopath');
  rmSync(gopath, { recursive: true, force: true });
  mkdirSync(join(gopath, 'src'), { recursive: true });
  run('cp', ['-rs', `${library}/.`, join(gopath, 'src')]);
  const place = join(gopath, 'src/go.etcd.io/etcd/tools/benchmark');
  cpSync(join(source, 'tools/benchmark'), place, { recursive: true });
  execFileSync('go', ['build', '-o', tool, '.'], {
    cwd: place, stdio: 'pipe', env: { ...process.env, GO111MODULE: 'off', GOPATH: gopath },
  });
}

/** Returns the folder in which Debian installs the sources of Go packages. */
function goLibrary(): string {
  const files = run('dpkg', ['-L', LIBRARY]).split('\n');
  const found = files.find((file) => file.endsWith('/src/go.etcd.io'));
  if (found === undefined) throw new Error(`${LIBRARY} holds no sources`);
  return dirname(found);
}

/**
 * Downloads Debian's source package. It uses package lists in a separate folder, so that those of
 * the machine stay as they are.
 */
function fetchSource(folder: string): string {
  const list = join(folder, 'sources.list');
  const lists = join(folder, 'lists');
  mkdirSync(join(lists, 'partial'), { recursive: true });
  mkdirSync(join(folder, 'cache/archives/partial'), { recursive: true });
  writeFileSync(list, sourcesOf(LIBRARY));
  const options = [
    `Dir::Etc::sourcelist=${list}`, 'Dir::Etc::sourceparts=-', `Dir::State::lists=${lists}`,
    `Dir::Cache=${join(folder, 'cache')}`,
  ].flatMap((option) => ['-o', option]);
  execFileSync('apt-get', [...options, 'update'], { cwd: folder, stdio: 'pipe' });
  const fetch = [...options, 'source', '--download-only', 'etcd'];
  execFileSync('apt-get', fetch, { cwd: folder, stdio: 'pipe' });
  const archive = readdirSync(folder).find((name) => name.endsWith('.orig.tar.gz'));
  if (archive === undefined) throw new Error('the source package has no archive');
  execFileSync('tar', ['xzf', archive], { cwd: folder, stdio: 'pipe' });
  const unpacked = readdirSync(folder).find((name) => /^etcd-\d/.test(name));
  if (unpacked === undefined) throw new Error('the archive has another shape');
  return join(folder, unpacked);
}

/** Lines for `sources.list`: the archives in which this machine finds the package. */
function sourcesOf(name: string): string {
  // A line is `name | version | address suite/component architecture Packages`.
  const found = run('apt-cache', ['madison', name]).matchAll(/\| (\S+) (\S+)\/(\S+) \S+ Packages$/gm);
  const lines = new Set([...found].map(([, address, suite, component]) => `deb-src ${address} ${suite} ${component}\n`));
  if (lines.size === 0) throw new Error(`apt knows no archive with ${name}: run apt-get update`);
  return [...lines].join('');
}

const run = (command: string, args: readonly string[]): string =>
  execFileSync(command, args, { stdio: 'pipe' }).toString();
