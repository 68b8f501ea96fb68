/**
 * Checks the files with which docs/operate/hosting.md runs the starter. No test here starts a
 * server.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { composeProject, offline, ROOT } from './tools.js';

const { copyTemplate, STARTER } = await import(join(ROOT, 'packages/create-oxbow/src/template.js'));
const home = mkdtempSync(join(tmpdir(), 'oxbow-hosting-'));
const folder = join(home, 'my-app');
copyTemplate(STARTER, folder, 'npm');
writeFileSync(join(folder, '.env'), 'ORIGIN=https://app.example\nDATA=/srv/my-app/data\n');
afterAll(() => rmSync(home, { recursive: true }));

test('Compose publishes only Caddy, and gives the app and its backup the same folders', async () => {
  const { services } = await composeProject(join(folder, 'compose.yaml'));
  expect(Object.keys(services).filter((name) => services[name]?.ports !== undefined)).toEqual(['caddy']);
  for (const name of ['app', 'backup']) {
    expect(services[name]).toMatchObject({
      environment: { ORIGIN: 'https://app.example', DATA: '/data', BACKUPS: '/backups' },
      volumes: [{ source: join(home, 'data'), target: '/data' }, { source: join(home, 'backups'), target: '/backups' }],
    });
  }
});

test('Compose gives its network IPv6, without which Caddy would not see the addresses of those users', async () => {
  const { networks } = await composeProject(join(folder, 'compose.yaml'));
  expect(Object.values(networks)).toMatchObject([{ enable_ipv6: true }]);
});

test('systemd accepts the units, which are named after the app', async () => {
  const units = readdirSync(join(folder, 'deploy')).filter((name) => name !== 'Caddyfile').sort();
  expect(units).toEqual(['my-app-backup.service', 'my-app-backup.timer', 'my-app.service']);
  const paths = units.map((name) => join(folder, 'deploy', name));
  // systemd checks that the programs exist, and Node may be outside the folders that it searches.
  for (const path of paths) writeFileSync(path, readFileSync(path, 'utf8').replace('ExecStart=node', `ExecStart="${process.execPath}"`));
  // An unknown setting is only a warning.
  expect(await offline('systemd-analyze', ['verify', ...paths])).toEqual({ stdout: '', stderr: '' });
});
