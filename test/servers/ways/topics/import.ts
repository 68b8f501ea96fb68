/** A group without a server moves to this one, a space is copied, and a team brings its rows. */
import { writeFileSync } from 'node:fs';
import { memory } from '@oxbow/sdk';
import { expect, it, onTestFinished } from 'vitest';
import { giveThrough, importFile, type Give } from '../../../../packages/server/src/cli/import/import-file.js';
import { PageSite } from '../../../../packages/server/src/in-page/testing/page-site.js';
import { app } from '../../../features/spaces/cards-app.js';
import { endsOf, PATIENT, put, titlesIn, type Site } from '../site.js';

export function importing(site: Site): void {
  it('the devices of a group go on with the server: nothing is lost, repeated or rolled back', async () => {
    const [home, other, copy] = [site.own('moved'), site.own('also-moved'), site.own('copy')];
    const [storage, file, rows] = [memory(), site.path(site.own('group')), site.path(site.own('rows'))];
    const group = await new PageSite(app).start('group');
    onTestFinished(() => group.end());
    const before = await group.device(site.own('ann'), storage);
    const { mutate } = await before.open(home);
    await put(before, home, 'final');
    await endsOf([mutate.give({ to: other, euros: 1 })]);
    writeFileSync(file, await group.export());
    await mutate.give({ to: other, euros: 10 }).until('saved');
    await before.close({ discard: true });

    const door = site.door(site.nodes.numbers.at(-1));
    expect(await site.must('space', 'import', file, ...door)).toContain(`'${home}': 2 rows imported.`);
    const ann = await site.device('ann', { storage });
    const [space, purse] = [await ann.open(home), await ann.open(other)];
    const given = () => ann.read([home, other], (tx) =>
      (tx.in(purse.id).purse.get('money')?.euros ?? 0) - (tx.in(home).purse.get('money')?.euros ?? 0), { timeoutMs: PATIENT.timeout });
    await expect.poll(given, PATIENT).toBe(2 * 11);
    expect(space.conflicts).toEqual([]);

    writeFileSync(rows, await site.get(`/cluster/space/rows?name=${home}`));
    await site.must('space', 'import', rows, '--space', copy, ...door);
    expect(await titlesIn(ann, copy)).toEqual(['final']);
    await site.agree();
  });

  it('each node names the spaces of an unfinished import, until it starts over', async () => {
    const spaces = ['a', 'b', 'c'].map((name) => site.own(`closed-${name}`));
    const file = site.path(site.own('closed'));
    const write = (title: string) => writeFileSync(file, spaces
      .map((space) => JSON.stringify({ space, table: 'card', row: { id: title, title } })).join('\n'));
    const door = site.door(site.nodes.numbers.at(-1));
    const give = giveThrough({ url: door[1] ?? '', adminTokenFile: door[3] });
    const stopping: Give = (space, command) =>
      (command.step === 'end' ? Promise.reject(new Error('killed')) : give(space, command));
    write('wrong');
    await expect(importFile(file, {}, stopping)).rejects.toThrow('killed');
    const closed = `keeps ${spaces.map((space) => `'${space}'`).join(', ')} closed`;
    for (const command of [['cluster', 'doctor'], ['space', 'list']]) {
      await expect.poll(async () => (await site.oxbow(...command, ...site.door())).out, PATIENT).toContain(closed);
    }
    expect(await site.must('space', 'show', spaces[0] ?? '', ...site.door())).toContain('An import that has not ended');

    write('right');
    await site.must('space', 'import', file, '--start-over', ...door);
    const ann = await site.device('ann');
    for (const space of spaces) expect(await titlesIn(ann, space)).toEqual(['right']);
  });

  it('one file fills many spaces', async () => {
    const spaces = ['a', 'b', 'c', 'd', 'e'].map((name) => site.own(`filled-${name}`));
    const lines = spaces.map((space) => JSON.stringify({ space, table: 'card', row: { id: 'a', title: space } }));
    const file = site.path(site.own('many'));
    writeFileSync(file, lines.join('\n'));
    const door = site.door(site.nodes.numbers.at(-1));
    expect(await site.must('space', 'import', file, '--dry-run', ...door)).toContain('5 rows would be imported');
    expect(await site.must('space', 'import', file, ...door)).toContain('5 rows imported into 5 spaces');
    const ann = await site.device('ann');
    for (const space of spaces) expect(await titlesIn(ann, space)).toEqual([space]);
  });
}
