/** The starter's `npm run admin person`, `restore-workspace` and `recovery`, on its real server. */
import { randomBytes, randomUUID } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from 'node:path';
import type { Replica } from '@oxbow/sdk';
import { openText } from '@oxbow/sdk/text';
import { acceptInvitation, createInvitation, workspaceSpace } from '@oxbow/sdk/workspaces';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type app from '../../../packages/create-oxbow/template/src/app/app.js';
import { teamSpace } from '../../../packages/create-oxbow/template/src/app/base.js';
import { visitorId } from '../../../packages/create-oxbow/template/src/sharing/code.js';
import { INSTALL_MS } from '../../product/install/programs.js';
import {
  addJob, addMember, buildStarterServer, failure, found, newSite, PATIENT, readJob, success, workspacesOf,
  type Device,
} from './starter-site.js';

const TEST_MS = 300_000;
let built: string;
beforeAll(async () => {
  built = await buildStarterServer();
}, INSTALL_MS);
afterAll(() => fs.rmSync(built, { recursive: true }));

async function copyOf(admin: Device): Promise<string> {
  const find = () => workspacesOf(admin).find(({ name }) => name.endsWith(' (restored)'));
  await expect.poll(find, PATIENT).toBeDefined();
  return find()?.id ?? '';
}

async function mustBeOut(replica: Replica<typeof app>, workspace: string): Promise<void> {
  const team = await replica.open(teamSpace(workspace));
  await expect.poll(() => team.health.stalled?.code, PATIENT).toMatch(/^(forbidden|access-ended)$/);
  expect(team.query((tx) => tx.job.all())).toEqual([]);
}

test('a deleted workspace comes back with its text and photo for one admin, while another team keeps writing', async () => {
  const site = await newSite(built);
  await site.start();
  const ann = await site.signUp('Ann');
  const ben = await site.signUp('Ben');
  const eve = await site.signUp('Eve');
  const olga = await site.signUp('Olga');
  const { id, people, team } = await found(ann, 'Archive');
  const job = { text: 'Bring the ladder.', photo: randomBytes(1_500_000) };
  await addJob(ann, id, job);
  await team.mutate.addShift({ id: 'early', job: 'roof', hours: 2, days: ['Mon'] }).until('decided');
  await addMember(ann, id, ben, 'member');
  await addMember(ann, id, eve, 'admin');
  const invitation = createInvitation(people, 'admin');
  const linkSecret = randomUUID();
  await people.mutate.createShareLink({ id: visitorId(linkSecret) }).until('decided');
  const other = await found(olga, 'Shop');
  await site.run('npm run backup');
  const [backup = ''] = site.saved();
  await people.mutate.removeMember({ user: eve.id }).until('decided');
  await ann.home.mutate.deleteWorkspace({ workspace: id }).until('decided');
  await expect.poll(() => workspacesOf(ben), PATIENT).toEqual([]);
  await site.run('npm run backup');

  expect(await site.run('npm run admin person ANN@example.com'))
    .toEqual(success(`${id}  "Archive" is deleted. Last backup: ${backup}, role there: admin.`));
  expect(await site.run('npm run admin person olga@example.com')).toEqual(success(`${other.id}  "Shop", role: admin.`));
  expect(await site.run('npm run admin person eve@example.com')).toEqual(success('They were removed from it.'));
  expect(await site.run('npm run admin person nobody@example.com')).toEqual(failure('There is no account'));
  const restoreFor = (name: string, from = backup) => site.run(`npm run admin restore-workspace ${from} ${id} ${name}@example.com`);
  expect(await restoreFor('ann', 'yesterday')).toEqual(failure(backup));
  expect(await restoreFor('ann', site.saved()[1])).toEqual(failure('has no workspace'));
  expect(await restoreFor('ben')).toEqual(failure('was not its admin'));
  expect(await restoreFor('eve')).toEqual(failure('has since stopped being its admin'));

  const restore = { isRunning: true };
  const restored = restoreFor('ann').finally(() => { restore.isRunning = false; });
  let written = 0;
  while (restore.isRunning) {
    const outcome = await other.team.mutate.add({ id: `job-${written}`, title: 'Sell' }).until('decided');
    expect(outcome.kind).toBe('applied');
    written += 1;
  }
  expect(await restored).toEqual(success('Only "Ann" <ann@example.com> can open it'));
  expect(other.team.query((tx) => tx.job.all())).toHaveLength(written);
  expect(fs.existsSync(join(site.data, 'restoring-workspace'))).toBe(false);

  // The devices that had the photo could otherwise supply it.
  const copy = await copyOf(ann);
  await ann.replica.close({ discard: true });
  const phone = await site.device(ann);
  expect(await readJob(phone, copy)).toEqual(job);
  const members = await phone.replica.open(workspaceSpace(copy));
  const rights = await members.read((tx) => [...tx.member.all(), ...tx.invitation.all(), ...tx.shareLink.all()]);
  expect(rights).toEqual([{ user: ann.id, name: 'Ann', role: 'admin' }]);
  await mustBeOut(eve.replica, copy);
  await mustBeOut(ben.replica, copy);
  await mustBeOut(await site.connect(visitorId(linkSecret), async () => `link:${copy}.${linkSecret}`), copy);
  const guest = acceptInvitation(olga.home, { code: invitation.code.replace(id, copy), memberName: 'Olga' });
  expect(await guest.receipt.until('decided')).toMatchObject({ kind: 'rejected' });

  const copied = await phone.replica.open(teamSpace(copy));
  expect(copied.query((tx) => tx.shift.has('early'))).toBe(true);
  const text = openText(copied, 'describe', 'roof');
  text.splice('Bring the '.length, 0, 'long ');
  text.flush();
  text.close();
  await addMember(phone, copy, ben, 'member');
  expect(await restoreFor('ann')).toEqual(success(`was made before. "Archive (restored)" has the ID ${copy}`));
  expect(await readJob(await site.device(ben), copy)).toEqual({ ...job, text: 'Bring the long ladder.' });

  await phone.home.mutate.deleteWorkspace({ workspace: copy }).until('decided');
  expect(await restoreFor('ann')).toEqual(success('can open it'));
  expect(await readJob(phone, await copyOf(phone))).toEqual(job);
}, TEST_MS);

test('an admin gets no copy after losing their role or their account, and the original stays as it is', async () => {
  const site = await newSite(built);
  expect(await site.run('npm run admin person ann@example.com')).toEqual(failure('There are no accounts in'));
  await site.start();
  const ann = await site.signUp('Ann');
  const ben = await site.signUp('Ben');
  const cid = await site.signUp('Cid');
  const { id, people, team } = await found(ann, 'Archive');
  await addJob(ann, id, { text: 'Bring the ladder.', photo: randomBytes(100) });
  await addMember(ann, id, ben, 'admin');
  await addMember(ann, id, cid, 'admin');
  await site.run('npm run backup');
  const [backup] = site.saved();
  const restoreFor = (name: string) => site.run(`npm run admin restore-workspace ${backup} ${id} ${name}@example.com`);

  await people.mutate.setRole({ user: ben.id, role: 'member' }).until('decided');
  expect(await restoreFor('ben')).toEqual(failure('has since stopped being its admin'));
  expect((await site.deleteAccount(cid)).status).toBe(200);
  expect(await restoreFor('cid')).toEqual(failure('There is no account'));
  await site.signUp('Cid');
  expect(await restoreFor('cid')).toEqual(failure('was not its admin'));

  await team.mutate.remove({ id: 'roof' }).until('decided');
  await site.run('npm run backup');
  fs.rmSync(join(site.backups, 'files'), { recursive: true });
  expect(await restoreFor('ann')).toEqual({ status: 2, output: expect.stringContaining('the copy lacks what is named above') });
  const copied = await ann.replica.open(teamSpace(await copyOf(ann)));
  expect(await copied.read((tx) => tx.job.all().map(({ isRemoved }) => isRemoved))).toEqual([undefined]);
  expect(await team.read((tx) => tx.job.get('roof')?.isRemoved)).toBe(true);

  // Now only the newer backup knows that Ben has lost his role.
  await ann.home.mutate.deleteWorkspace({ workspace: id }).until('decided');
  expect(await restoreFor('ben')).toEqual(failure('has since stopped being its admin'));
  const newer = site.saved()[1] ?? '';
  fs.truncateSync(join(site.backups, newer, 'rows.backup.gz'), 100);
  expect(await restoreFor('ben')).toEqual(failure(`last members in ${newer}. If it is damaged, move its folder`));
}, TEST_MS);

test('a removal waits behind an absent teammate, whom the status names, unless the admin repeats it as the page says', async () => {
  const site = await newSite(built);
  const running = await site.start();
  const ann = await site.signUp('Ann');
  const ben = await site.signUp('Ben');
  const eve = await site.signUp('Eve');
  const { id, people, team } = await found(ann, 'Shop');
  await addMember(ann, id, ben, 'member');
  await addMember(ann, id, eve, 'member');
  await site.run('npm run backup');
  const bensTeam = await ben.replica.open(teamSpace(id));
  await bensTeam.mutate.add({ id: 'till', title: 'Count the till' }).until('decided');
  await expect.poll(() => team.query((tx) => tx.job.has('till')), PATIENT).toBe(true);
  await team.mutate.add({ id: 'stock', title: 'Order stock' }).until('decided');
  await people.mutate.removeMember({ user: eve.id }).until('decided');
  for (const { replica } of [ann, ben, eve]) replica.goOffline();
  await running.stop();
  expect(await site.run('npm run restore')).toEqual(success("even if the admin's device has connected"));

  await site.start();
  ann.replica.goOnline();
  const status = async () => (await site.run('npm run admin recovery status')).output;
  await expect.poll(status, PATIENT).toContain(`"Ben" <ben@example.com> in ${teamSpace(id)}`);
  expect(await status()).toContain('or with `npm run admin recovery end`');
  const privateWindow = await site.signIn('Ann');
  const members = await privateWindow.replica.open(workspaceSpace(id));
  expect(await members.read((tx) => tx.member.has(eve.id))).toBe(true);
  await members.mutate.removeMember({ user: eve.id }).until('decided');
  const newTeam = await privateWindow.replica.open(teamSpace(id));
  await newTeam.mutate.add({ id: 'pay', title: 'New salaries' }).until('decided');
  await mustBeOut((await site.device(eve)).replica, id);

  ben.replica.goOnline();
  await expect.poll(() => newTeam.query((tx) => tx.job.all().length), PATIENT).toBe(3);
  expect(await site.run('npm run admin recovery end')).toEqual(success('The waiting period ended'));
  await mustBeOut((await site.device(eve)).replica, id);
}, TEST_MS);
