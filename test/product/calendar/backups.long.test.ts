/** The calendar's operate.mjs, as production.md describes it. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { TEAM } from '../../../packages/examples/calendar/src/rights.js';
import { root } from '../install/programs.js';
import { startOffice } from './office.js';

const SECRETS = ['session-key', 'office-token', 'admin-token', 'peers.json'];

test('one command backs up the calendar with its secrets, and one restores it on an empty machine', async () => {
  const office = await startOffice();
  const home = mkdtempSync(join(tmpdir(), 'oxbow-calendar-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  writeFileSync(join(home, '.env'), `DATA=${office.data}\nBACKUPS=backups\nBACKUPS_KEPT=1\n`);
  async function operate(args: string[], variables = {}): Promise<string> {
    const program = join(root, 'packages/examples/calendar/operate.mjs');
    const options = { cwd: home, env: { ...process.env, ...variables } };
    return (await promisify(execFile)(process.execPath, [program, ...args], options)).stdout;
  }
  const ann = await office.arrive('ann');
  const members = ann.team.query((tx) => tx.member.all());

  await operate(['backup']);
  expect(await operate(['backup'])).toContain('Saved ');
  expect(readdirSync(join(home, 'backups'))).toHaveLength(2);
  await expect(operate(['restore'])).rejects.toThrow('The app is running');

  const elsewhere = { DATA: join(home, 'new') };
  expect(await operate(['restore'], elsewhere)).toContain('Restored ');
  for (const name of SECRETS) {
    expect(readFileSync(join(elsewhere.DATA, name))).toEqual(readFileSync(join(office.data, name)));
  }
  await office.restart(elsewhere);
  // Ann's session still counts, because its key is back.
  const laptop = await office.connect(ann.visitor.token, ann.visitor.user);
  const team = await laptop.open(TEAM);
  expect(await team.read((tx) => tx.member.all())).toEqual(members);
  expect(await operate(['admin', 'recovery', 'status'], elsewhere)).toMatch(/The waiting period ends .* `operate.mjs admin recovery end`/);
  await office.restart();
}, 120_000);
