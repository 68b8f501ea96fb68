/** What systemd does with the starter's units. */
import { expect } from 'vitest';
import { replaceIn } from '../host-machine.js';
import type { Debian } from './debian.js';
import { codeOf } from './manual.js';
import { ORIGIN, PATIENT, type Site } from './site.js';

/** Makes a timer fire now instead of at night. */
export async function fireTimer(debian: Debian, timer: string): Promise<void> {
  debian.write(`/etc/systemd/system/${timer}.d/now.conf`, '[Timer]\nOnActiveSec=1\nRandomizedDelaySec=0\nAccuracySec=1\n');
  await debian.run(`systemctl is-active ${timer}\nsystemctl daemon-reload\nsystemctl restart ${timer}`);
}

export async function superviseApp(site: Site): Promise<void> {
  const { machine } = site;
  const health = () => site.statusOf(`${ORIGIN}/healthz`);
  await machine.run('systemctl restart my-app');
  expect(await health()).toBe(200);

  await machine.run('systemctl kill --signal KILL my-app');
  await expect.poll(() => machine.run('systemctl show --value --property NRestarts my-app'), PATIENT).toBe('1\n');
  await expect.poll(health, PATIENT).toBe(200);

  await fireTimer(machine.debian, 'my-app-backup.timer');
  await expect.poll(() => machine.run('journalctl --unit my-app-backup'), PATIENT).toContain('Saved ');
  await expect.poll(() => machine.run('systemctl show --value --property ActiveState my-app-backup')).toBe('inactive\n');
  await machine.run(`printf '%s\\n' ${codeOf('Back up', 'OPERATOR_EMAIL=')} BACKUPS_KEPT=0 >> .env`);
  await expect(machine.run('systemctl start my-app-backup')).rejects.toThrow('Job for my-app-backup.service failed');
  expect(await site.mailbox.next('you@example.com')).toContain(`The backup of ${ORIGIN} has failed`);

  replaceIn(machine.local('/srv/my-app/app/.env'), 'SMTP_URL=smtp', 'SMTP_URL=http');
  await expect(machine.run('systemctl restart my-app')).rejects.toThrow('Job for my-app.service failed');
  await expect.poll(() => machine.run('journalctl --unit my-app')).toContain('SMTP_URL must begin with');
}
