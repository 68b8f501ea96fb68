import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { testServer } from '@oxbow/server/testing';
import { createTransport } from 'nodemailer';
import { SMTPServer } from 'smtp-server';
import { expect, onTestFinished, test, vi } from 'vitest';
import { monthOf, today } from '../model/days.js';
import { homeSpace, MAIL_JOBS, monthSpace, organisationSpace, rightsOf, siteSpace } from '../model/spaces.js';
import { withRules } from '../server/rules.js';
import { runBackend } from './backend.js';

const month = monthOf(today());
const [SITE, MONTH] = [siteSpace('site-1'), monthSpace('site-1', month)];
const IDS = Array.from({ length: 30 }, (_, index) => `inspection-${index}`);
const NEVER = '0 0 29 2 *';
const headerOf = (mail: string, name: string) => new RegExp(`^${name}: *(.*)$`, 'im').exec(mail.replaceAll(/\r\n +/g, ' '))?.[1];

async function mailServer() {
  const mails: string[] = [];
  const smtp = new SMTPServer({
    authOptional: true, disabledCommands: ['STARTTLS'], disableReverseLookup: true,
    onData: (stream, _session, done) => void text(stream).then((mail) => {
      mails.push(mail);
      done();
    }, done),
  });
  const listening = smtp.listen(0, '127.0.0.1');
  await once(listening, 'listening');
  onTestFinished(() => new Promise<void>((resolve) => smtp.close(resolve)));
  return { mails, transport: createTransport(`smtp://127.0.0.1:${(listening.address() as AddressInfo).port}`) };
}

/** A site with 30 open inspections and two backends. */
async function serveSite(summaryAt: string) {
  const { mails, transport } = await mailServer();
  const server = await testServer({ app: withRules, rights: rightsOf, limits: { historyMs: 3_600_000 } });
  onTestFinished(server.close);
  const admin = await server.backend();
  await admin.transact([SITE, MONTH, homeSpace('manager'), organisationSpace('org-1')], { id: 'site' }, (tx) => {
    tx.in(organisationSpace('org-1')).checklist.put({ id: 'fire', title: 'Fire safety', questions: ['The roof is tight'] });
    const site = { id: 'site-1', name: 'Depot', organisation: 'org-1' };
    tx.in(SITE).site.put(site);
    tx.in(homeSpace('manager')).mySite.put({ ...site, isKept: true });
    for (const role of ['manager', 'inspector'] as const) tx.in(SITE).member.put({ user: role, name: role, role });
    for (const id of IDS) {
      tx.in(MONTH).inspection.put({
        id, site: 'site-1', checklist: 'fire', title: 'Fire safety', due: `${month}-01`, questions: 1, state: 'open', approval: null,
      });
    }
  });
  const senders: string[] = [];
  const errors: unknown[] = [];
  onTestFinished(() => expect(errors).toEqual([]));
  const stops = new Map(['first', 'second'].map((name) => {
    const stop = new AbortController();
    const addressOf = async (user: string) => {
      senders.push(name);
      return `${user}@inspections.example`;
    };
    const ended = runBackend({ name, url: server.url, token: async () => server.backendToken, post: { transport, addressOf, pageUrl: 'https://inspections.example/' }, summaryAt, signal: stop.signal, onError: (error) => errors.push(error) });
    const end = () => {
      stop.abort();
      return ended;
    };
    onTestFinished(end);
    return [name, end];
  }));
  return { server, admin, mails, senders, stops };
}

test('20 failed inspections give 20 mails and reach the chart, with two backends and two inspectors', async () => {
  const { server, admin, mails } = await serveSite(NEVER);
  const devices = await Promise.all([server.device('inspector'), server.device('inspector')]);
  const spaces = await Promise.all(devices.map((device) => device.open(MONTH)));
  for (const space of spaces) await expect.poll(() => space.query((tx) => tx.inspection.all().length)).toBe(30);
  const receipts = spaces.flatMap(({ mutate }) => IDS.slice(0, 25).map((inspection, index) => {
    mutate.answer({ inspection, question: 0, isOk: index >= 20, note: `Leak ${index}` });
    return mutate.finish({ inspection });
  }));
  await Promise.all(receipts.map((receipt) => receipt.until('decided')));

  await expect.poll(() => admin.read([MAIL_JOBS], (tx) => tx.in(MAIL_JOBS).oxbowJob.all())).toEqual([]);
  expect(mails.map((mail) => /1\. The roof is tight\s+Fault: Leak (\d+)/.exec(mail)?.[1]).map(Number).sort((a, b) => a - b))
    .toEqual(IDS.slice(0, 20).map((_, index) => index));
  expect(mails.find((mail) => mail.includes('Leak 7'))).toContain(`https://inspections.example/#/sites/site-1/${month}/inspection-7`);
  expect(new Set(mails.map((mail) => headerOf(mail, 'Message-ID'))).size).toBe(20);
  expect(new Set(mails.map((mail) => `${headerOf(mail, 'To')} ${headerOf(mail, 'Subject')}`)))
    .toEqual(new Set(['manager@inspections.example Failed: Fire safety at Depot']));

  const home = await (await server.device('manager')).open(homeSpace('manager'));
  await expect.poll(() => home.query((tx) => tx.mySite.get('site-1')?.tally))
    .toEqual({ [month]: { passed: 5, failed: 20, open: 5 } });
});

test('one of two backends sends the summary, and the other goes on when it stops', async () => {
  const { mails, senders, stops } = await serveSite('* * * * * *');
  await expect.poll(() => mails.length).toBeGreaterThanOrEqual(2);
  expect(mails[0]).toMatch(/Subject: Summary of \d{4}-\d\d-\d\d[^]*Passed: 0\s+Failed: 0\s+Open: 30/);
  const [leader = '', ...others] = new Set(senders);
  expect(others).toEqual([]);

  await stops.get(leader)?.();
  await expect.poll(() => new Set(senders).size).toBe(2);
  expect(new Set(mails.map((mail) => headerOf(mail, 'Message-ID'))).size).toBe(mails.length);
});

test('a manager who is removed and invited again at once gets the figures again', async () => {
  const { server, admin } = await serveSite(NEVER);
  const site = await (await server.device('manager')).open(SITE);
  await site.read(() => undefined, { timeoutMs: 60_000 });
  const [user, home] = ['deputy', homeSpace('deputy')];
  const invite = () => site.mutate.invite({ site: 'site-1', user, name: user, role: 'manager' }).until('decided');
  const hasFigures = () => expect.poll(() => admin.read([home], (tx) => tx.in(home).mySite.get('site-1')?.tally))
    .toEqual({ [month]: { passed: 0, failed: 0, open: 30 } });
  await invite();
  await hasFigures();
  site.mutate.remove({ site: 'site-1', user });
  expect(await invite()).toMatchObject({ kind: 'applied' });
  await hasFigures();
});

test('a change costs no transaction for the managers of other sites', async () => {
  const { server, admin } = await serveSite(NEVER);
  await admin.transact([siteSpace('site-2'), homeSpace('other')], { id: 'second site' }, (tx) => {
    const site = { id: 'site-2', name: 'Yard', organisation: 'org-2' };
    tx.in(siteSpace('site-2')).site.put(site);
    tx.in(siteSpace('site-2')).member.put({ user: 'other', name: 'Other', role: 'manager' });
    tx.in(homeSpace('other')).mySite.put({ ...site, isKept: true });
  });
  const tallyOf = (user: string) => admin.read([homeSpace(user)], (tx) => tx.in(homeSpace(user)).mySite.all()[0]?.tally);
  await expect.poll(() => tallyOf('other')).toEqual({});

  const transact = vi.spyOn(Object.getPrototypeOf(admin) as typeof admin, 'transact');
  onTestFinished(() => transact.mockRestore());
  const space = await (await server.device('inspector')).open(MONTH);
  for (const [at, inspection] of IDS.slice(0, 2).entries()) {
    space.mutate.answer({ inspection, question: 0, isOk: true, note: '' });
    space.mutate.finish({ inspection });
    await expect.poll(async () => (await tallyOf('manager'))?.[month]?.passed).toBe(at + 1);
  }
  const spaces = transact.mock.calls.flatMap(([names]) => names);
  expect(spaces).toContain(homeSpace('manager'));
  expect(spaces).not.toContain(homeSpace('other'));
});
