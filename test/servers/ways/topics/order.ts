/** The updates of one device take effect in the order in which they were made, across spaces. */
import { memory } from '@oxbow/sdk/node';
import { expect, it } from 'vitest';
import { endsOf, PATIENT, type Site } from '../site.js';

export function order(site: Site): void {
  const device = (user: string, { storage = memory(), offline = false } = {}) =>
    site.device(user, { storage, offline, rights: { 'own/*': 'rw', 'inbox/*': user === 'ann' ? 'w' : 'rw' } });

  /** Ann is offline. She has written to two spaces, and the third is one that she may not read. */
  async function scene() {
    const storage = memory();
    const ann = await device('ann', { storage });
    const [a, b] = [await ann.open(site.own('own/a')), await ann.open(site.own('own/b'))];
    await endsOf([a, b].map((space) => space.mutate.put({ id: 'roof', title: 'Roof' })));
    ann.goOffline();
    return { ann, a, b, inbox: site.own('inbox/bob'), storage };
  }

  const titleIn = async (space: string, id: string) =>
    (await (await device('bob')).open(space)).read((tx) => tx.card.get(id)?.title, { timeoutMs: PATIENT.timeout });

  it('updates of two homes reach a space that is not open in the order in which they were made', async () => {
    const { ann, a, b, inbox } = await scene();
    const sent = [b, a, b, b, a].map((home, i) => home.mutate.send({ to: inbox, id: 'lunch', title: `${i}` }));
    ann.goOnline();
    await endsOf(sent);
    expect(await titleIn(inbox, 'lunch')).toBe('4');
  });

  it('an update follows those of an earlier start, in spaces that the app does not open again', async () => {
    const { ann, a, b, inbox, storage } = await scene();
    for (const home of [b, await ann.open(site.own('own/y')), await ann.open(site.own('own/z'))]) {
      for (let i = 0; i < 20; i++) home.mutate.send({ to: inbox, id: 'lunch', title: 'at twelve' });
    }
    await ann.close({ discard: true });
    const again = await device('ann', { storage, offline: true });
    const last = (await again.open(a.id)).mutate.send({ to: inbox, id: 'lunch', title: 'make it one' });
    again.goOnline();
    await endsOf([last]);
    await expect.poll(() => again.health.unsynced).toBe(0);
    expect(await titleIn(inbox, 'lunch')).toBe('make it one');
  });

  it('a card that goes to and fro is found each time', async () => {
    const { ann, a, b } = await scene();
    const moves = Array.from({ length: 40 }, (_, i) =>
      (i % 2 === 0 ? a.mutate.move({ id: 'roof', to: b.id }) : b.mutate.move({ id: 'roof', to: a.id })));
    ann.goOnline();
    expect(new Set(await endsOf(moves))).toEqual(new Set(['applied']));
  });

  it('imported updates end as their author saw them', async () => {
    const { ann, a, b } = await scene();
    b.mutate.put({ id: 'door', title: 'Door' });
    b.mutate.move({ id: 'door', to: a.id });
    a.mutate.rename({ id: 'door', title: 'Paint the door' });
    const file = await ann.exportUnsynced();
    const imported = await (await device('ann')).importUnsynced(file, { signedOnly: false });
    expect(await endsOf(Object.values(imported).flat())).toEqual(['applied', 'applied', 'applied']);
    expect(await titleIn(a.id, 'door')).toBe('Paint the door');
  });

  it.each([
    ['is rejected if that one is', true, ['no-card', 'dependency-refused', 'dependency-review']],
    ['is applied if that one is', false, ['applied', 'applied', 'applied']],
  ])('an update that needs one of another space %s', async (_name, isRemoved, expected) => {
    const { ann, a, b } = await scene();
    const third = await ann.open(site.own('own/c'));
    const made = [
      a.mutate.move({ id: 'roof', to: b.id }), b.mutate.comment({ id: 'roof' }),
      third.mutate.quote({ id: 'roof', from: b.id }),
    ];
    if (isRemoved) await endsOf([(await (await device('bob')).open(a.id)).mutate.remove({ id: 'roof' })]);
    ann.goOnline();
    expect(await endsOf(made)).toEqual(expected);
  });
}
