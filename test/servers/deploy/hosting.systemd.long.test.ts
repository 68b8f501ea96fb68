/**
 * Follows docs/operate/hosting.md on a Debian with real systemd, with people in browsers. The app
 * is installed once. To add a scene, write a function that takes a `Site`, and list it here.
 */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { freePort, printed } from '../../product/e2e/processes.js';
import { INSTALL_MS } from '../../product/install/programs.js';
import { testBackupFaults } from './backup-faults.js';
import { HostMachine, replaceIn } from './host-machine.js';
import { lockAccounts, loseMailServer, signOutAroundRestore } from './hosting/accounts.js';
import { changeDomain, upgrade } from './hosting/changes.js';
import { bringBackWorkspace } from './hosting/deleted-workspace.js';
import { loseMachine } from './hosting/lost-machine.js';
import { superviseApp } from './hosting/services.js';
import { Site } from './hosting/site.js';

const machine = new HostMachine();
beforeAll(() => machine.install(), INSTALL_MS);
afterAll(() => machine.close());

function scene(name: string, play: (site: Site) => Promise<void>): void {
  test(name, async () => play(await Site.open(machine)), INSTALL_MS);
}

scene('systemd waits for the app, restarts it after a crash, backs it up, and reports a failed start', superviseApp);
scene('accounts, photos and unsent work come back after the machine is lost, also for a user who is newer than the backup', loseMachine);
scene('a deleted workspace comes back with its text and photo while another team writes, but not for a removed member', bringBackWorkspace);
scene('signing out during or after a restore asks before it deletes the only copy of some work', signOutAroundRestore);
scene('users are told that no email will come while the mail server is down', loseMailServer);
scene('accounts are saved again after another program has held the lock on their file for too long', lockAccounts);
scene('visitors get the old version during an upgrade, and the new one after the restart', upgrade);
scene('after a change of domain, devices at the old one still sign in and send their work', changeDomain);

describe('when something goes wrong', () => testBackupFaults(() => machine));

// This test comes last, because it changes the machine's app.
test('an app whose share links were removed as the manual says still backs up and restores', async () => {
  const app = machine.local('/srv/my-app/app');
  const run = (command: string) => machine.bench.run(app, 'sh', '-ec', `export DATA=../plain BACKUPS=../plain-backups; ${command}`);
  await run('rm -r src/sharing server/share-links.ts');
  replaceIn(join(app, 'src/app/base.ts'), /import \{ withShareLinks .*\n/, '');
  replaceIn(join(app, 'src/app/base.ts'), 'withShareLinks(', '(');
  await expect(run('npm run build')).rejects.toThrow(/server\/accounts\.ts/);
  replaceIn(join(app, 'server/accounts.ts'), /.*(visitorOf|return visitor).*\n/g, '');
  await run('npx vite build --ssr');

  const server = machine.bench.start(app, ['npm', 'start'], { DATA: '../plain', PORT: String(await freePort()) });
  onTestFinished(server.stop);
  await printed(server.child, /The app runs at/);
  await run('npm run backup');
  await server.stop();
  const restored = await run('npm run restore');
  expect(restored).toContain('Restored ');
  expect(restored).not.toContain('shareLink');
}, INSTALL_MS);
