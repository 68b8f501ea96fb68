// Some tests need programs that npm does not install. The name of such a test file has a key of
// NEEDS before its ending: views.postgres.test.ts, or failover.patroni.long.test.ts. If a program
// is missing, the file is left out, and `npm test` says so.
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const NEEDS = {
  postgres: ['postgres', 'pgbouncer'],
  patroni: ['postgres', 'patroni', 'etcd'],
  promtool: ['promtool'],
  prometheus: ['prometheus', 'promtool', 'postgres'],
  s3: ['weed', 'postgres', 'pgbouncer'],
  deploy: ['docker-compose', 'helm', 'shellcheck', 'systemd-analyze', 'unshare'],
  containers: ['buildah', 'bwrap', 'docker-compose', 'helm', 'ip', 'postgres'],
};

/** Where `.ci/run` installs programs that Debian does not have. */
const INSTALLED = ['programs', 'seaweedfs'].map((name) => fileURLToPath(new URL(`../.tmp/${name}/bin`, import.meta.url)));
const DEBIAN_POSTGRES = '/usr/lib/postgresql';

/** @returns {string | undefined} the path of the program, or undefined if there is none. */
export function findProgram(name) {
  const within = (folders) => folders.map((folder) => join(folder, name)).find((path) => existsSync(path));
  const path = (process.env.PATH ?? '').split(delimiter).filter((folder) => folder !== '');
  return within([...path, '/usr/sbin', ...INSTALLED]) ?? within(postgresFolders());
}

/** Most systems keep the programs of PostgreSQL's server out of the PATH. */
function postgresFolders() {
  const configured = spawnSync('pg_config', ['--bindir'], { encoding: 'utf8' }).stdout?.trim();
  const versions = existsSync(DEBIAN_POSTGRES) ? readdirSync(DEBIAN_POSTGRES).sort((a, b) => b - a) : [];
  return [...(configured ? [configured] : []), ...versions.map((version) => join(DEBIAN_POSTGRES, version, 'bin'))];
}

/** @returns {{ files: string, missing: string[] }[]} patterns of the test files that cannot run here. */
export function testsLeftOut() {
  const absent = [...new Set(Object.values(NEEDS).flat())].filter((name) => findProgram(name) === undefined);
  return Object.entries(NEEDS)
    .map(([key, names]) => ({ files: `**/*.${key}.{test,long.test}.ts`, missing: names.filter((name) => absent.includes(name)) }))
    .filter(({ missing }) => missing.length > 0);
}
