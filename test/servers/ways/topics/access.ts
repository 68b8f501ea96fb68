/** Rights from rows. In the cards app, the members of a site also decide about its months. */
import { expect, it } from 'vitest';
import { endsOf, PATIENT, put, titlesIn, type Device, type Site } from '../site.js';

/** With several sites, some are in another partition or on another node than the homes. */
const SITES = ['north', 'east', 'south', 'west'];

export function access(site: Site): void {
  async function scene() {
    const frames: string[] = [];
    const [annsHome, bossHome] = [site.own('home/ann'), site.own('home/boss')];
    const boss = await site.device('boss');
    const ann = await site.device('ann', {
      rights: { '{*': 'ask', [annsHome]: 'rw' }, onFrame: (frame) => void frames.push(frame),
    });
    const setAnn = async (to: string, right: string): Promise<void> => {
      const home = await boss.open(bossHome);
      expect(await endsOf([home.mutate.grant({ to, id: site.own('ann'), title: right })])).toEqual(['applied']);
    };
    const sites = SITES.map((name) => `{${site.own(name)}}`);
    return { frames, boss, ann, annsHome, setAnn, sites };
  }

  const stallOf = async (device: Device, space: string): Promise<string | undefined> =>
    (await device.open(space)).health.stalled?.code;

  it('sends nothing over a connection that is committed after its right has ended', async () => {
    const { frames, boss, ann, setAnn, sites } = await scene();
    for (const name of sites) {
      const month = `${name}/may`;
      await setAnn(name, 'r');
      await put(boss, month, 'open', `public in ${name}`);
      await Promise.all([ann.open(name), ann.open(month)]);
      await expect.poll(() => frames.join(), PATIENT).toContain(`public in ${name}`);
      await setAnn(name, 'none');
      await Promise.all([put(boss, month, 'secret'), put(boss, name, 'secret')]);
      for (const space of [name, month]) {
        await expect.poll(() => stallOf(ann, space), PATIENT).toBe('access-ended');
      }
    }
    const months = sites.map((name) => `${name}/may`);
    for (const when of [{}, { at: new Date() }]) {
      await expect(ann.read(months, () => 0, { ...when, timeoutMs: 100 }))
        .rejects.toMatchObject({ code: 'access-ended' });
    }
    expect(frames.filter((frame) => frame.includes('secret'))).toEqual([]);
    expect(frames.filter((frame) => frame.startsWith('{"kind":"welcome"'))).toHaveLength(1);
  });

  it('lets an invited user in, and sends the waiting update, without a new connection', async () => {
    const { frames, boss, ann, setAnn, sites: [name = ''] } = await scene();
    const month = await ann.open(`${name}/may`);
    await put(boss, `${name}/may`, 'by boss');
    const waiting = month.mutate.put({ id: 'by Ann', title: 'by Ann' });
    await expect.poll(() => month.health.stalled?.code, PATIENT).toBe('access-ended');
    await setAnn(name, 'rw');
    expect(await endsOf([waiting])).toEqual(['applied']);
    expect(await titlesIn(ann, `${name}/may`)).toEqual(['by Ann', 'by boss']);
    await setAnn(name, 'r');
    expect(await endsOf([month.mutate.remove({ id: 'by boss' })])).toEqual(['forbidden']);
    expect(frames.filter((frame) => frame.startsWith('{"kind":"welcome"'))).toHaveLength(1);
  });

  it('asks the rule about the other spaces of an update', async () => {
    const { boss, ann, annsHome, setAnn, sites } = await scene();
    const home = await ann.open(annsHome);
    for (const name of sites) {
      const to = `${name}/may`;
      const ends: string[] = [];
      for (const right of ['r', 'w', 'none']) {
        await setAnn(name, right);
        ends.push(...await endsOf([home.mutate.send({ to, id: right, title: right })]));
      }
      expect([ends, await titlesIn(boss, to)]).toEqual([['forbidden', 'applied', 'forbidden'], ['w']]);
    }
  });

  it('lets only a backend change rights with a mutation that has no `server.authorize`', async () => {
    const { boss, ann, annsHome, setAnn, sites } = await scene();
    const home = await ann.open(annsHome);
    for (const from of sites) {
      await setAnn(from, 'rw');
      const id = site.own('ann');
      const own = await ann.open(from);
      for (const space of [home, own]) {
        expect(await space.mutate.expel({ id, from }).until('decided'))
          .toMatchObject({ code: 'mutation-failed', detail: { code: 'authorize-missing' } });
      }
      expect(await endsOf([(await boss.open(site.own('home/boss'))).mutate.expel({ id, from })])).toEqual(['applied']);
      await expect.poll(() => stallOf(ann, from), PATIENT).toBe('access-ended');
    }
  });

  // The replica decides this, after some seconds. So one way is enough.
  if (!site.way.flags.includes('--partitions')) return;
  it('commits the later updates of a former member in the spaces that are left', async () => {
    const { ann, annsHome, setAnn, sites: [name = ''] } = await scene();
    const [home, own] = [await ann.open(annsHome), await ann.open(name)];
    await setAnn(name, 'none');
    own.mutate.send({ to: annsHome, id: 'card', title: 'older' });
    expect(await endsOf([home.mutate.put({ id: 'card', title: 'newer' })])).toEqual(['applied']);
    expect(await titlesIn(ann, annsHome)).toEqual(['newer']);
  });
}
