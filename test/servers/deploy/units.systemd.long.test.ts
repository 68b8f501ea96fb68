/** Follows deploy/systemd/README.md on a Debian with real systemd, including the units' sandbox. */
import { cpSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { INSTALL_MS, Workbench } from '../../product/install/programs.js';
import { Debian } from './hosting/debian.js';
import { codeOf } from './hosting/manual.js';
import { fireTimer } from './hosting/services.js';
import { DEPLOY, ROOT } from './tools.js';

/** Commits a row, and prints the IDs of all committed rows. */
const CLIENT = `
  import { memory, openReplica, server } from '@oxbow/sdk/node';
  import { app } from './app.js';
  const [id, token] = process.argv.slice(2);
  const replica = await openReplica({ app, storage: memory(), sync: [server('ws://127.0.0.1:8787/sync', { token })] });
  const team = await replica.open('team');
  await team.mutate.put({ id, text: '' }).until('committed');
  console.log(team.query((tx) => tx.item.all(), { view: 'committed' }).map((item) => item.id).join());
  await replica.close();`;

const bench = new Workbench();
const debian = new Debian(bench.folder);
const journalOf = (unit: string) => debian.run(`journalctl --unit ${unit}`);
const restarts = async () => Number(await debian.run('systemctl show --value --property NRestarts oxbow'));

async function commit(id: string): Promise<string[]> {
  await expect.poll(() => debian.run('curl --fail --silent http://127.0.0.1:8787/readyz')).toBeDefined();
  const token = '/srv/oxbow/node_modules/.bin/oxbow token --user ann --space team --secret-file /etc/oxbow/jwt-secret';
  return (await debian.run(`timeout 90 node /srv/oxbow/client.js ${id} "$(${token})"`)).trim().split(',');
}

beforeAll(async () => {
  await debian.boot('root');
  await debian.run(codeOf('Install', 'tar -xf'));
  const vendor = debian.local('/srv/oxbow/vendor');
  mkdirSync(vendor, { recursive: true });
  await bench.run(ROOT, 'npm', 'pack', '-w', 'packages/sdk', '-w', 'packages/server', '--pack-destination', vendor);
  debian.write('/srv/oxbow/package.json', '{ "type": "module" }');
  debian.write('/srv/oxbow/client.js', CLIENT);
  await debian.run('cd /srv/oxbow\nnpm install ./vendor/*.tgz');
  await build({
    entryPoints: [join(ROOT, 'packages/server/src/drivers/testing/test-app.ts')], outfile: debian.local('/srv/oxbow/app.js'),
    bundle: true, platform: 'node', format: 'esm', packages: 'external', tsconfigRaw: '{}',
  });
  cpSync(DEPLOY, debian.local('/opt/clone/deploy'), { recursive: true });
  await debian.run('cd /opt/clone');
  await debian.run(codeOf('Run Oxbow with systemd', 'systemctl enable', 'deploy/systemd/README.md'));
}, INSTALL_MS);

afterAll(async () => {
  await debian.close();
  bench.close();
});

test('the server commits, reloads its secrets, and has its rows again after a crash', async () => {
  expect(await commit('a')).toEqual(['a']);
  await debian.run('systemctl reload oxbow');
  await expect.poll(() => journalOf('oxbow')).toContain('secrets-read');
  expect(await restarts()).toBe(0);

  await debian.run('systemctl kill --signal KILL oxbow');
  await expect.poll(restarts).toBe(1);
  expect(await commit('b')).toEqual(['a', 'b']);
});

test('the timer makes a backup, and deletes only old backups', async () => {
  await commit('c');
  await debian.run('install -d -o oxbow /var/lib/oxbow-backups\ncd /var/lib/oxbow-backups');
  await debian.run('touch --date 2000-01-01 notes.txt oxbow-old.backup');
  await fireTimer(debian, 'oxbow-backup.timer');
  await expect.poll(() => journalOf('oxbow-backup')).toContain('Finished oxbow-backup.service');
  expect(readdirSync(debian.local('/var/lib/oxbow-backups')).sort())
    .toEqual(['files', 'notes.txt', expect.stringMatching(/^oxbow-\d.*\.backup\.gz$/)]);
});

test('a server with several processes works in the sandbox, and stops cleanly', async () => {
  await debian.run('systemctl stop oxbow\nrm -r /var/lib/oxbow');
  debian.write('/etc/systemd/system/oxbow.service.d/override.conf', '[Service]\nEnvironment=OXBOW_PROCESSES=2\n');
  await debian.run('systemctl daemon-reload\nsystemctl start oxbow');
  expect(await commit('d')).toEqual(['d']);
  await debian.run('systemctl stop oxbow');
  expect(await debian.run('systemctl show --value --property Result oxbow')).toBe('success\n');
});
