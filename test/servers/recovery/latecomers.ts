/** What happens when lost work meets new work, also in spaces that its device had closed. */
import { expect, test } from 'vitest';
import { PATIENT, Stage, type ServerKind } from '../../shared/stage/stage.js';
import { app, valueIn } from './warehouse.js';

const OFFICES = ['north', 'south', 'east', 'west'];

export function testLatecomers(kind: ServerKind): void {
  test(`on ${kind}, a latecomer is told where it replaces new work, and what could not be compared`, async () => {
    const stage = await Stage.start(app, { kind });
    const backup = await stage.backUp();
    const reports: string[] = [];
    const ann = await stage.device('ann', { onReport: ({ code }) => void reports.push(code) });
    const hers = await ann.open('site');
    for (const id of ['account', 'untouched', 'typed again']) hers.mutate.set({ id, value: 1 });
    for (const space of [...OFFICES, 'archive']) await hers.mutate.setThere({ space, id: 'account', value: 1 }).until('decided');
    ann.goOffline();

    await stage.restore(backup, '--recover');
    const his = await (await stage.device('bob')).open('site');
    his.mutate.set({ id: 'account', value: 2 });
    his.mutate.set({ id: 'typed again', value: 1 });
    for (const space of OFFICES) await his.mutate.setThere({ space, id: 'account', value: 2 }).until('decided');
    await stage.restart();
    ann.goOnline();

    await expect.poll(() => reports, PATIENT).toContain('recovery-unverified');
    const replacing = [{ id: 'account' }, ...OFFICES.map((space) => ({ space }))];
    expect(hers.conflicts).toMatchObject(replacing.map((args) => ({ args, changed: 'order' })));
    expect([await valueIn(his, 'untouched'), his.conflicts]).toEqual([1, []]);
    const status = await stage.oxbow('recovery', 'status', ...stage.accessFlags);
    expect(status).toMatch(/5 came back differently.*\n {2}set by "ann" in site.*changed its order/);
    expect(status).toContain('1 came back, but could not be compared');
  });

  test(`on ${kind}, work that was still pending is told where it replaces new work`, async () => {
    const stage = await Stage.start(app, { kind });
    const ann = await stage.device('ann');
    const hers = await ann.open('site');
    for (const id of ['account', 'untouched']) await hers.mutate.set({ id, value: 0 }).until('decided');
    ann.goOffline();
    for (const id of ['account', 'untouched']) hers.mutate.change({ id, value: 1 });
    for (const space of [...OFFICES, 'archive']) hers.mutate.setThere({ space, id: 'account', value: 1 });

    await stage.restore(await stage.backUp(), '--recover');
    const his = await (await stage.device('bob')).open('site');
    his.mutate.set({ id: 'account', value: 2 });
    for (const space of OFFICES) await his.mutate.setThere({ space, id: 'account', value: 2 }).until('decided');
    ann.goOnline();

    await expect.poll(() => hers.health.pending, PATIENT).toBe(0);
    const replacing = [{ id: 'account' }, ...OFFICES.map((space) => ({ space }))];
    expect(hers.conflicts).toMatchObject(replacing.map((args) => ({ args, changed: 'order' })));
  });

  test(`on ${kind}, a hold whose time has run out stays ended after a restart with a longer one`, async () => {
    const stage = await Stage.start(app, { kind });
    await stage.restore(await stage.backUp(), '--recover', '--hold');
    await stage.restart({ limits: { recoveryWaitMs: 1_500 } });
    await expect.poll(() => stage.log.map(({ event }) => event), PATIENT).toContain('recovery-ended');
    await stage.restart();
    const site = await (await stage.device('ann')).open('site');
    await site.mutate.add(1).until('decided');
    expect(site.health.recovery).toBeUndefined();
  });
}
