/** What happens when lost work meets new work, also in spaces that its device had closed. */
import { expect, test } from 'vitest';
import { PATIENT, Stage, type ServerKind } from '../stage/stage.js';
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
    for (const space of [...OFFICES, 'archive']) await hers.mutate.setThere({ space, id: 'account', value: 1 }).until('committed');
    ann.goOffline();

    await stage.restore(backup, '--recover');
    const his = await (await stage.device('bob')).open('site');
    his.mutate.set({ id: 'account', value: 2 });
    his.mutate.set({ id: 'typed again', value: 1 });
    for (const space of OFFICES) await his.mutate.setThere({ space, id: 'account', value: 2 }).until('committed');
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
}
