/** The starter's share links on a real server. together.ts opens one in a browser. */
import { randomUUID } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import { acceptInvitation, createInvitation, foundWorkspace, homeSpace, workspaceSpace } from '@oxbow/sdk/workspaces';
import { expect, test } from 'vitest';
import { endAllLinks } from '../../../packages/create-oxbow/template/server/share-links.js';
import { visitorOf } from '../../../packages/create-oxbow/template/src/sharing/visitor.js';
import app from '../../../packages/create-oxbow/template/src/app/app.js';
import { rightsOf, teamSpace } from '../../../packages/create-oxbow/template/src/app/base.js';
import { visitorId } from '../../../packages/create-oxbow/template/src/sharing/code.js';
import { restoreData } from '../../../packages/server/src/backup/backup-data.js';
import { EmptiedTables } from '../../../packages/server/src/backup/emptied-tables.js';
import { giveThrough, importFile, type Give } from '../../../packages/server/src/cli/import/import-file.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';

/** Ann and Ben are the admins of a workspace with one job. */
async function start() {
  const visitors = new Map<string, Record<string, 'ask'>>();
  const stage = await Stage.start(app, {
    rightsOf: (user) => (user === 'backend' ? { '*': 'all' } : visitors.get(user) ?? rightsOf(user)),
  });
  const ann = await stage.device('ann');
  const home = await ann.open(homeSpace('ann'));
  const { id } = foundWorkspace(home, { name: 'Party', memberName: 'Ann' });
  const people = await ann.open(workspaceSpace(id));
  (await ann.open(teamSpace(id))).mutate.add({ id: 'hall', title: 'Book the hall' });
  const invitation = createInvitation(people, 'admin');
  await invitation.receipt.until('decided');
  const ben = await stage.device('ben');
  const joined = acceptInvitation(await ben.open(homeSpace('ben')), { code: invitation.code, memberName: 'Ben' });
  await joined.receipt.until('decided');
  const bens = await ben.open(workspaceSpace(id));

  async function share(by = people) {
    const secret = randomUUID();
    await by.mutate.createShareLink({ id: visitorId(secret) }).until('decided');
    return secret;
  }

  async function visit(secret: string) {
    const { user, spaces } = visitorOf(`link:${id}.${secret}`) ?? expect.unreachable();
    visitors.set(user, spaces);
    const replica = await stage.device(user);
    const team = await replica.open(teamSpace(id));
    const members = await replica.open(workspaceSpace(id));
    const seen = () => [team.query((tx) => tx.job.all().length), members.query((tx) => tx.member.all().length)];
    return {
      team,
      mustSee: () => expect.poll(seen, PATIENT).toEqual([1, 2]),
      mustBeOut: () => expect.poll(() => [team.health.stalled?.code, seen()], PATIENT).toEqual(['access-ended', [0, 0]]),
    };
  }
  return { stage, id, ann, ben, home, people, bens, share, visit };
}

test('a visitor reads while an invitation is open, writes nothing, and is out once their link is revoked', async () => {
  const { people, share, visit } = await start();
  const secret = await share();
  await createInvitation(people, 'member').receipt.until('decided');
  const vic = await visit(secret);
  const other = await visit(await share());
  await other.mustSee();
  await vic.mustSee();
  await (await visit(randomUUID())).mustBeOut();

  await people.mutate.revokeShareLink({ id: visitorId(secret) }).until('decided');
  await vic.mustBeOut();
  await other.mustSee();
  other.team.mutate.remove({ id: 'hall' });
  await expect.poll(() => other.team.health.stalled?.code, PATIENT).toBe('forbidden');
});

test('a link ends with the role of its maker, and with its workspace', async () => {
  const { id, home, people, bens, share, visit } = await start();
  const ofBen = await visit(await share(bens));
  const ofAnn = await visit(await share());
  await ofBen.mustSee();
  await people.mutate.setRole({ user: 'ben', role: 'member' }).until('decided');
  await ofBen.mustBeOut();
  const refused = bens.mutate.createShareLink({ id: visitorId(randomUUID()) });
  expect(await refused.until('decided')).toMatchObject({ code: 'managers-only' });

  await ofAnn.mustSee();
  home.mutate.deleteWorkspace({ workspace: id });
  await ofAnn.mustBeOut();
});

test('a link outlives a new history, until endAllLinks, and a recovery brings none back', async () => {
  const { stage, ann, ben, people, share, visit } = await start();
  const inBackup = await share();
  const backup = await stage.backUp();
  const later = await share();
  ann.goOffline();
  ben.goOffline();
  await stage.restore(backup, '--recover');
  const vic = await visit(inBackup);
  await vic.mustSee();

  expect(await endAllLinks({ url: stage.url, token: 'backend' })).toBe(1);
  await vic.mustBeOut();
  ann.goOnline();
  await expect.poll(() => people.conflicts, PATIENT).toMatchObject([{ outcome: { code: 'link-ended' } }]);
  await (await visit(later)).mustBeOut();
  await (await visit(await share())).mustSee();
});

test('the links in restored data end before its server starts, and the lost work still comes back', async () => {
  const { stage, id, ann, ben, share, visit } = await start();
  const inBackup = await share();
  const backup = await stage.backUp();
  await (await ann.open(teamSpace(id))).mutate.add({ id: 'cake', title: 'Bake a cake' }).until('decided');
  ann.goOffline();
  ben.goOffline();
  await stage.stop();
  rmSync(stage.data, { recursive: true });

  const emptied = await EmptiedTables.in(backup, ['shareLink']);
  expect(emptied.rows).toBe(1);
  await restoreData(backup, stage.data, undefined, { mode: 'recover', emptied });
  await stage.restart();
  await (await visit(inBackup)).mustBeOut();
  ann.goOnline();
  const team = await (await stage.device('ben')).open(teamSpace(id));
  await expect.poll(() => team.query((tx) => tx.job.has('cake')), PATIENT).toBe(true);
});

test('endAllLinks names a space that an import keeps closed, and ends the links of the others', async () => {
  const { stage, share, visit } = await start();
  const vic = await visit(await share());
  await vic.mustSee();
  const file = `${stage.data}.jsonl`;
  writeFileSync(file, JSON.stringify({ space: '{0}', table: 'workspace', row: { id: '0', name: 'Half' } }));
  const give = giveThrough({ url: stage.url, adminTokenFile: stage.accessFlags.at(-1) });
  const stopping: Give = (space, command) =>
    (command.step === 'end' ? Promise.reject(new Error('killed')) : give(space, command));
  await expect(importFile(file, {}, stopping)).rejects.toThrow('killed');

  await expect(endAllLinks({ url: stage.url, token: 'backend' })).rejects.toThrow('{0} (space-importing)');
  await vic.mustBeOut();
});

test('a token that is no whole link is left to the accounts', () => {
  const secret = randomUUID();
  for (const token of ['', `a.${secret}`, 'link:a', `link:*.${secret}`, `link:a.${secret.slice(1)}`]) {
    expect(visitorOf(token)).toBe(undefined);
  }
});
