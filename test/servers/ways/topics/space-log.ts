/** `oxbow space log` tells support who has changed a row. */
import { expect, it } from 'vitest';
import { endsOf, PATIENT, put, type Site } from '../site.js';

export function spaceLog(site: Site): void {
  it('names the authors of a row, also from other spaces, until their commits are erased', async () => {
    const [team, home] = [site.own('team'), site.own('home')];
    const [ann, bob] = [await site.device('ann'), await site.device('bob')];
    const title = 'a\u001b[2J\u202e\u2028\nb';
    await put(ann, team, 'a/1', title);
    await put(ann, team, 'other');
    const receipts = [(await bob.open(home)).mutate.send({ id: 'a/1', title: 'wrong', to: team })];
    expect(await endsOf(receipts)).toEqual(['applied']);
    const { mutate } = await ann.open(team);
    expect(await endsOf([mutate.remove({ id: 'a/1' }), mutate.rename({ id: 'a/1', title })])).toEqual(['applied', 'no-card']);

    const log = (...flags: string[]) => site.must('space', 'log', team, ...flags);
    const commits = async (...flags: string[]) => (await log('--json', ...flags)).split('\n')
      .filter((line) => line.startsWith('{')).map((line) => JSON.parse(line));
    const history = [
      { user: site.own('ann'), mutation: 'put', rows: [{ table: 'card', key: 'a/1', row: { title } }] },
      { user: site.own('bob'), mutation: 'send', from: { space: home }, rows: [{ row: { title: 'wrong' } }] },
      { user: site.own('ann'), mutation: 'remove', rows: [{ row: null }] },
    ];
    const doors = [...site.nodes.numbers.map((node) => site.door(node)), ...(site.engine ? [['--engine', site.engine]] : [])];
    for (const door of doors) await expect.poll(() => commits('--row', 'card/a/1', ...door), PATIENT).toMatchObject(history);
    expect(await commits('--user', site.own('bob'), ...site.door())).toMatchObject([history[1]]);
    await expect.poll(() => log(...site.door()), PATIENT).toContain('rejected: no-card');
    const text = await log('--row', 'card/a/1', ...site.door());
    expect(text).toContain('That is its whole history.');
    expect(text).toContain(String.raw`"title":"a\u001b[2J\u202e\u2028\nb"`);

    await site.must('space', 'delete', home, '--yes', ...site.door());
    expect(await site.oxbow('space', 'log', home, ...site.door())).toMatchObject({ code: 1, out: expect.stringContaining('space-unknown') });
    const withoutBob = await log(...site.door());
    expect(withoutBob).toContain('For 1 of the commits, the author is unknown');
    expect(withoutBob).not.toContain(site.own('bob'));

    await site.must('space', 'forget-history', team, '--yes', ...site.door());
    expect(await log('--row', 'card', ...site.door())).toContain('Earlier commits were erased.');
    expect(await commits(...site.door())).toMatchObject([{ mutation: '.erase', user: null, rows: [] }]);

    if (site.engine !== undefined) return;
    await put(ann, team, 'last');
    await site.agree();
    await site.stop();
    expect(await commits('--row', 'card/last', '--data', site.nodes.data(0))).toMatchObject([{ user: site.own('ann') }]);
  });
}
