/** `oxbow space rewind`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { work } from '@oxbow/sdk/backend';
import { expect, it } from 'vitest';
import { endsOf, grant, PATIENT, put, titlesIn, type Site } from '../site.js';

/** The time of a cluster may differ a little from this machine's clock. */
const APART_MS = 100;

export function rewind(site: Site): void {
  it("sets one customer's spaces back, keeps waiting updates, and can be taken back", async () => {
    const customer = site.own('acme');
    const [one, two, late, other] = [`${customer}/one`, `${customer}/two`, `${customer}/late`, site.own('other')];
    const [ann, bob] = await Promise.all([site.device('ann'), site.device('bob')]);
    for (const space of [one, two, other]) await put(ann, space, 'a', 'good');
    await sleep(APART_MS);
    const good = new Date().toISOString();
    await sleep(APART_MS);
    for (const space of [one, other]) await put(ann, space, 'a', 'bad');
    await put(ann, late, 'b', 'bad');
    await endsOf([(await ann.open(two)).mutate.remove({ id: 'a' })]);
    const away = await bob.open(one);
    await titlesIn(bob, one);
    bob.goOffline();
    const waiting = away.mutate.put({ id: 'c', title: 'offline' });
    const all = () => Promise.all([one, two, late, other].map((space) => titlesIn(ann, space)));
    const door = site.engine === undefined
      ? site.door(site.nodes.numbers.at(-1)) : ['--engine', site.engine, ...site.door().slice(2)];

    const unsure = await site.oxbow('space', 'rewind', `${customer}/*`, '--at', good, ...door);
    expect(unsure).toMatchObject({ code: 1, out: expect.stringContaining('2 rows are written, and 1 deleted') as string });
    expect(await all()).toEqual([['bad'], [], ['bad'], ['bad']]);

    const out = await site.must('space', 'rewind', `${customer}/*`, '--at', good, '--yes', ...door);
    expect(await all()).toEqual([['good'], ['good'], [], ['bad']]);
    bob.goOnline();
    expect(await endsOf([waiting])).toEqual(['applied']);
    await expect.poll(() => away.query((tx) => tx.card.all().map(({ title }) => title)), PATIENT).toEqual(['good', 'offline']);

    const before = /rewind to (\S+)\.\n/.exec(out)?.[1] ?? '';
    await site.must('space', 'rewind', two, late, '--at', before, '--yes', ...door);
    expect(await all()).toEqual([['good', 'offline'], [], ['bad'], ['bad']]);
  });

  it('lets a removed member back in only with --with-rights', async () => {
    const name = `{${site.own('club')}}`;
    const boss = await site.device('boss');
    await grant(boss, name, site.own('ann'), 'r');
    await sleep(APART_MS);
    const before = new Date().toISOString();
    await sleep(APART_MS);
    await grant(boss, name, site.own('ann'), 'none');
    await put(boss, name, 'a', 'bad');
    const listed = async () => {
      const ann = await site.device('ann', { rights: { '{*': 'ask' } });
      return (await ann.spaces(name, { timeoutMs: PATIENT.timeout })).names;
    };

    const command = ['space', 'rewind', name, '--at', before, '--yes', ...site.door()];
    expect(await site.must(...command)).toContain('stay as they are: 1. To rewind them too, pass --with-rights');
    expect([await titlesIn(boss, name), await listed()]).toEqual([[], []]);
    await site.must(...command, '--with-rights');
    expect(await listed()).toEqual([name]);
  });

  it('brings no finished job back', async () => {
    const name = site.own('desk');
    const space = await (await site.device('backend')).open(name);
    expect(await endsOf([space.mutate.order({ id: 'a', title: 'first', queue: name })])).toEqual(['applied']);
    await sleep(APART_MS);
    const waiting = new Date().toISOString();
    await sleep(APART_MS);
    const left = () => space.read((tx) => tx.oxbowJob.scan().count(), { timeoutMs: PATIENT.timeout });
    expect(await left()).toBe(1);
    const stop = new AbortController();
    const working = work(space, { deliver: () => undefined }, { signal: stop.signal });
    await expect.poll(left, PATIENT).toBe(0);
    stop.abort();
    await working;
    await site.must('space', 'rewind', name, '--at', waiting, '--yes', ...site.door());
    expect(await left()).toBe(0);
  });

  it.each([
    ['delete', 'space-unknown'], ['forget-history', 'history-missing'],
  ])('brings nothing back that `space %s` has erased', async (erasure, code) => {
    const name = site.own('erased');
    const ann = await site.device('ann');
    await put(ann, name, 'a', 'secret');
    await sleep(APART_MS);
    const before = new Date().toISOString();
    await sleep(APART_MS);
    await put(ann, name, 'a', 'harmless');
    await site.must('space', erasure, name, '--yes', ...site.door());
    expect(await site.oxbow('space', 'rewind', name, '--at', before, '--yes', ...site.door()))
      .toMatchObject({ code: 1, out: expect.stringContaining(code) as string });
    expect(await titlesIn(await site.device('bob'), name)).not.toContain('secret');
  });
}
