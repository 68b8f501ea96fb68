import type { Receipt } from '@oxbow/sdk';
import { acceptInvitation, createInvitation } from '@oxbow/sdk/workspaces';
import { testServer } from '@oxbow/server/testing';
import { expect, onTestFinished, test, vi } from 'vitest';
import { MAIL_JOBS, rightsOf } from '../model/spaces.js';
import { buildPage } from './build-page.js';
import { withRules } from './rules.js';

const [SITE, MONTH] = ['{site-1}', '{site-1}/2026-12'];
const outcomeOf = async (receipt: Receipt) => await receipt.until('decided');

/** A site with a manager, an inspector and a finished inspection. */
async function serveSite() {
  const server = await testServer({ app: withRules, rights: rightsOf, claims: () => ({ name: 'A name that the user has chosen' }) });
  onTestFinished(server.close);
  await (await server.backend()).transact([SITE, MONTH], { id: 'site' }, (tx) => {
    tx.in(SITE).site.put({ id: 'site-1', name: 'Depot', organisation: 'org-1' });
    for (const role of ['manager', 'inspector'] as const) tx.in(SITE).member.put({ user: role, name: `The ${role}`, role });
    tx.in(MONTH).inspection.put({
      id: 'first', site: 'site-1', checklist: 'fire', title: 'Fire safety', due: '2026-12-01',
      questions: 1, state: 'finished', approval: null,
    });
  });
  return server;
}

test('only a manager approves, and the server notes who and when', async () => {
  const server = await serveSite();
  const refused = (await (await server.device('inspector')).open(MONTH)).mutate.approve({ inspection: 'first' });
  expect(await outcomeOf(refused)).toMatchObject({ kind: 'rejected', code: 'managers-only' });

  // The manager's device is 90 days behind.
  const manager = await server.device('manager');
  const month = await manager.open(MONTH);
  const before = Date.now();
  const clock = vi.spyOn(Date, 'now').mockReturnValue(before - 90 * 86_400_000);
  const approved = month.mutate.approve({ inspection: 'first' });
  clock.mockRestore();
  expect(await outcomeOf(approved)).toEqual({ kind: 'applied' });
  const approval = month.query((tx) => tx.inspection.get('first')?.approval);
  expect(approval?.by).toBe('The manager');
  expect(approval?.at).toBeGreaterThan(before - 86_400_000);
});

test('the job for a failed inspection holds no note, which would outlast its month', async () => {
  const server = await serveSite();
  const backend = await server.backend();
  await backend.transact([MONTH], { id: 'open' }, (tx) => tx.in(MONTH).inspection.update('first', { state: 'open' }));
  const { mutate } = await (await server.device('inspector')).open(MONTH);
  mutate.answer({ inspection: 'first', question: 0, isOk: false, note: 'About a person' });
  await outcomeOf(mutate.finish({ inspection: 'first' }));
  const jobs = await backend.read([MAIL_JOBS], (tx) => tx.in(MAIL_JOBS).oxbowJobArgs.all());
  expect(jobs.map(({ args }) => args)).toEqual([{ user: 'manager', space: MONTH, inspection: 'first' }]);
});

test('an inspector cannot change members, and a manager cannot leave', async () => {
  const server = await serveSite();
  const { mutate } = await (await server.device('inspector')).open(SITE);
  const site = 'site-1';
  expect(await outcomeOf(mutate.invite({ site, user: 'guest', name: 'Guest', role: 'manager' }))).toMatchObject({ code: 'managers-only' });
  expect(await outcomeOf(mutate.remove({ site, user: 'manager' }))).toMatchObject({ code: 'managers-only' });
  const own = await (await server.device('manager')).open(SITE);
  expect(await outcomeOf(own.mutate.remove({ site, user: 'manager' }))).toMatchObject({ code: 'own-membership' });
});

test('a link lets one colleague join, never as a manager, and gives no right before that', async () => {
  const server = await serveSite();
  const site = await (await server.device('manager')).open(SITE);
  await server.settle();
  const [link, tooHigh] = [createInvitation(site, 'inspector'), createInvitation(site, 'manager')];
  await server.settle();
  const join = async (user: string, code: string) =>
    outcomeOf(acceptInvitation(await (await server.device(user)).open(`home/${user}`), { code, memberName: user }).receipt);

  const stranger = await (await server.device('stranger')).open(SITE);
  stranger.mutate.invite({ site: 'site-1', user: 'stranger', name: 'Me', role: 'manager' });
  expect(await join('stranger', tooHigh.code)).toMatchObject({ code: 'forbidden' });
  expect(await join('guest', link.code)).toEqual({ kind: 'applied' });
  expect(await join('late', link.code)).toMatchObject({ code: 'forbidden' });
  const month = await (await server.device('guest')).open(MONTH);
  await server.settle();
  expect(site.query((tx) => tx.member.all().map(({ user }) => user))).toEqual(['guest', 'inspector', 'manager']);
  expect(month.query((tx) => tx.inspection.all())).toHaveLength(1);
  expect(stranger.query((tx) => tx.site.all())).toEqual([]);
});

test.each(['removed', 'demoted'])('a manager who is %s cannot use an old link', async (how) => {
  const server = await serveSite();
  const site = await (await server.device('manager')).open(SITE);
  const second = { site: 'site-1', user: 'second', name: 'Second' };
  await outcomeOf(site.mutate.invite({ ...second, role: 'manager' }));
  const theirs = await (await server.device('second')).open(SITE);
  await server.settle();
  const { code, receipt } = createInvitation(theirs, 'inspector');
  expect(await outcomeOf(receipt)).toEqual({ kind: 'applied' });
  await outcomeOf(how === 'removed' ? site.mutate.remove(second) : site.mutate.invite({ ...second, role: 'viewer' }));
  const home = await (await server.device('friend')).open('home/friend');
  expect(await outcomeOf(acceptInvitation(home, { code, memberName: 'Friend' }).receipt)).toMatchObject({ code: 'forbidden' });
});

test('the files of the page have the shared rules, and neither those of the server nor a demo account', async () => {
  const files = await buildPage('ws://127.0.0.1:1/sync');
  const text = [...files.values()].map((content) => Buffer.from(content).toString()).join('\n');
  const has = (code: string) => text.includes(code);
  expect(has('@inspections.example')).toBe(false);
  expect(['wrong-month', 'own-membership'].filter(has)).toEqual(['wrong-month']);
});
