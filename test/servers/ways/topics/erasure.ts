/**
 * After `oxbow space delete`, no file and no client may have a byte of the space. Oxbow cannot
 * scrub the files of a database, so there it is enough that no query finds one.
 */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { holds } from '../../cluster/files-with-text.js';
import { nameOf } from '../../cluster/nodes.js';
import { tablesWith } from '../../postgres/tables.js';
import { endsOf, PATIENT, put, titlesIn, type Site } from '../site.js';

export function erasure(site: Site): void {
  /** The nodes whose disks have the text. A database counts as the disk of the first node. */
  async function holders(text: string): Promise<number[]> {
    if (site.engine !== undefined) return (await tablesWith(site.engine, text)).length > 0 ? [0] : [];
    return site.nodes.numbers.filter((node) => holds(site.nodes.data(node), text).length > 0);
  }

  it('a deleted space is gone from all disks and clients, also from those that were down or offline', async () => {
    const { nodes, way } = site;
    const [home, team, secret] = [site.own('home'), site.own('team'), site.own('private')];
    const reports: string[] = [];
    const ann = await site.device('ann', { onReport: ({ code }) => reports.push(code) });
    const bob = await site.device('bob');
    const [annHome, bobHome] = [await ann.open(home), await bob.open(home)];
    const count = (space: typeof annHome): number => space.query((tx) => tx.card.all()).length;
    for (let i = 0; i < 20; i++) {
      await put(ann, home, `${i % 10}`, `${secret}/${i}`);
      await put(ann, team, `${i}`, `shared/${i}`);
    }
    await expect.poll(() => count(bobHome), PATIENT).toBe(10);
    bob.goOffline();
    const late = bobHome.mutate.put({ id: 'late', title: `${secret}/late` });

    expect(await site.must('space', 'list', ...site.door())).toContain(home);
    expect(await site.must('space', 'export', home, ...site.door())).toContain(`${secret}/19`);
    expect(await site.oxbow('space', 'delete', home, ...site.door())).toMatchObject({ code: 1 });
    expect(await holders(secret)).toHaveLength(way.copies);

    const down = way.copies === 1 ? [] : [(await nodes.mustLeader()) === 2 ? 1 : 2];
    for (const node of down) await nodes.signal(node, 'SIGKILL');
    const { code, out } = await site.oxbow('space', 'delete', home, '--yes', ...site.door());
    expect(code, out).toBe(down.length === 0 ? 0 : 2);
    for (const node of down) expect(out).toContain(`${nameOf(node)} is down`);
    expect(await holders(secret)).toEqual(down);
    await site.resume();
    await expect.poll(() => holders(secret), PATIENT).toEqual([]);
    await site.must('space', 'forget-history', team, '--yes', ...site.door());
    const listed = await site.get('/cluster/spaces');
    expect([home, team].filter((space) => listed.includes(`"${space}"`))).toEqual([team]);

    await expect.poll(() => count(annHome), PATIENT).toBe(0);
    expect(reports).toContain('space-deleted');
    bob.goOnline();
    expect(await endsOf([late])).toEqual(['space-deleted']);
    expect(bobHome.conflicts.map(({ args }) => args)).toEqual([{ id: 'late', title: `${secret}/late` }]);
    expect(count(bobHome)).toBe(0);
    const backup = site.path(`${site.own('erased')}.backup`);
    await site.must('backup', '--to', backup, '--without-files', ...site.door());
    expect(readFileSync(backup).includes('shared/19')).toBe(true);
    expect([...holds(site.folder, secret), ...await holders(secret)]).toEqual([]);

    await put(bob, home, 'again');
    await expect.poll(() => count(annHome), PATIENT).toBe(1);
    expect(await titlesIn(ann, team)).toHaveLength(20);
    await site.agree();
  }, 240_000);

  it('nothing of a deleted space stays in the spaces that write to it, and their work is not done again', async () => {
    const [patient, secret] = [site.own('patient'), site.own('private')];
    const [nurse, backend] = [await site.device('nurse'), await site.device('backend')];
    const ward = await nurse.open(site.own('ward'));
    const send = (title: string) => ward.mutate.send({ to: patient, id: title, title });
    const bill = () => backend.transact([patient, ward.id], { id: `${secret}/id`, timeoutMs: PATIENT.timeout }, (tx) => {
      tx.in(ward.id).card.put({ id: `bill-${tx.in(ward.id).card.all().length}`, title: 'paid' });
    });
    expect(await endsOf([send(`${secret}/visit`)])).toEqual(['applied']);
    expect(await bill()).toMatchObject({ kind: 'applied' });
    expect(await holders(secret)).not.toEqual([]);

    nurse.goOffline();
    const late = send(`${secret}/late`);
    await site.must('space', 'delete', patient, '--yes', ...site.door());
    nurse.goOnline();
    expect(await late.until('decided')).toMatchObject({ code: 'space-deleted', detail: { space: patient } });
    expect(await bill()).toMatchObject({ kind: 'repeated' });
    expect([await titlesIn(backend, patient), await titlesIn(backend, ward.id)]).toEqual([[], ['paid']]);
    expect([...holds(site.folder, secret), ...await holders(secret)]).toEqual([]);
    expect(await endsOf([send('new')])).toEqual(['applied']);
  });
}
