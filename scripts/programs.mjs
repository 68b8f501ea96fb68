// Some tests need programs that npm does not install. The name of such a test file has a key of
// NEEDS before its ending: views.postgres.test.ts, or failover.patroni.long.test.ts. If a program
// is missing, the file is left out, and `npm test` says so. A single test uses `isLeftOut`. Where CI
// is set, nothing is left out, so such tests fail.
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const NETWORK_NAMESPACES = 'network namespaces (they need root, and ip, bridge and tc in the PATH)';
const USER_NAMESPACES = 'user namespaces (unshare --map-current-user)';

/**
 * What an installed program does not prove, each with a command that succeeds if the system allows
 * it. The commands work in namespaces of their own, so they add no interface to this machine.
 */
const PROBES = {
  [NETWORK_NAMESPACES]: ['unshare', '--net', '--mount', '/bin/sh', '-ec', `
    ip link add br0 type bridge
    ip link add near master br0 type veth peer name far
    bridge link set dev near isolated on
    tc qdisc add dev near root tbf rate 1mbit burst 16kb latency 200ms`],
  [USER_NAMESPACES]: ['unshare', '--map-current-user', '--net', '/bin/sh', '-c', ':'],
};

const NEEDS = {
  postgres: ['postgres'],
  patroni: ['postgres', 'patroni', 'etcd'],
  nginx: ['nginx'],
  systemd: ['debootstrap', 'systemd-nspawn', 'rsync', NETWORK_NAMESPACES],
  squid: ['squid'],
  promtool: ['promtool'],
  actionlint: ['actionlint'],
  prometheus: ['prometheus', 'promtool', 'postgres', 'weed'],
  s3: ['weed', 'postgres'],
  deploy: ['docker-compose', 'helm', 'shellcheck', 'systemd-analyze', USER_NAMESPACES],
  containers: ['buildah', 'bwrap', 'docker-compose', 'helm', 'postgres', NETWORK_NAMESPACES, USER_NAMESPACES],
  netns: [NETWORK_NAMESPACES],
};

/** Where `.ci/run` installs programs that Debian does not have. */
const installed = (path) => fileURLToPath(new URL(`../.tmp/${path}`, import.meta.url));
const INSTALLED = ['programs', 'seaweedfs', 'deno', 'bun/node_modules/@oven/bun-linux-x64'].map((name) => installed(`${name}/bin`));
/** Builds that must not be confused with the program of the same name in the PATH. */
const OTHER_BUILDS = {
  'postgres-18': join(process.env.OXBOW_POSTGRES_18 ?? installed('postgres-18/bin'), 'postgres'),
  'windows-node': installed('windows-node/node.exe'),
};
const DEBIAN_POSTGRES = '/usr/lib/postgresql';

/** @returns {string | undefined} the path of the program, or undefined if there is none. */
export function findProgram(name) {
  const within = (folders) => folders.map((folder) => join(folder, name)).find((path) => existsSync(path));
  if (name in OTHER_BUILDS) return [OTHER_BUILDS[name]].find((path) => existsSync(path));
  const path = (process.env.PATH ?? '').split(delimiter).filter((folder) => folder !== '');
  return within([...path, '/usr/sbin', ...INSTALLED]) ?? within(postgresFolders());
}

/** Most systems keep the programs of PostgreSQL's server out of the PATH. */
function postgresFolders() {
  const configured = spawnSync('pg_config', ['--bindir'], { encoding: 'utf8' }).stdout?.trim();
  const versions = existsSync(DEBIAN_POSTGRES) ? readdirSync(DEBIAN_POSTGRES).sort((a, b) => b - a) : [];
  return [...(configured ? [configured] : []), ...versions.map((version) => join(DEBIAN_POSTGRES, version, 'bin'))];
}

/** @param {string} need a program, or a kind of namespace. */
export function isMissing(need) {
  if (!(need in PROBES)) return findProgram(need) === undefined;
  const [program, ...args] = PROBES[need];
  return spawnSync(program, args, { stdio: 'ignore' }).status !== 0;
}

/** @returns {string[]} what this machine lacks for the test files with this key in their names. */
export function missingFor(key) {
  return NEEDS[key].filter(isMissing);
}

/**
 * @param {readonly string[]} files
 * @returns {string[]} everything that these test files need, according to their names.
 */
export function needsOf(files) {
  const keys = new Set(files.map((file) => /\.(\w+)(?:\.long)?\.test\.ts$/.exec(file)?.[1]));
  return [...new Set(Object.entries(NEEDS).flatMap(([key, needs]) => (keys.has(key) ? needs : [])))];
}

/** For `test.skipIf`, if only some tests of a file need the program. `npm test` names skipped tests. */
export function isLeftOut(program) {
  return !process.env.CI && isMissing(program);
}

/** @returns {{ files: string, missing: string[] }[]} patterns of the test files that cannot run here. */
export function testsLeftOut() {
  const absent = [...new Set(Object.values(NEEDS).flat())].filter(isMissing);
  return Object.entries(NEEDS)
    .map(([key, names]) => ({ files: `**/*.${key}.{test,long.test}.ts`, missing: names.filter((name) => absent.includes(name)) }))
    .filter(({ missing }) => missing.length > 0);
}
