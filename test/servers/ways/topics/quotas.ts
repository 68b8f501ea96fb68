import { expect, it } from 'vitest';
import { endsOf, PATIENT, put, SPACE_QUOTA_MB, USER_QUOTA, type Site } from '../site.js';

export function quotas(site: Site): void {
  it('a full space rejects updates that make it larger, also those from other spaces, until rows are deleted', async () => {
    const ann = await site.device('ann');
    const [full, other] = [await ann.open(site.own('full')), await ann.open(site.own('other'))];
    const title = 'x'.repeat(SPACE_QUOTA_MB * 100_000);
    const ends = await endsOf(Array.from({ length: 12 }, (_, i) => full.mutate.put({ id: `${i}`, title })));
    expect([...new Set(ends)]).toEqual(['applied', 'space-full']);
    expect(await endsOf([other.mutate.send({ to: full.id, id: 'more', title })])).toEqual(['space-full']);
    await put(ann, other.id, 'more', title);

    await endsOf(['0', '1'].map((id) => full.mutate.remove({ id })));
    await put(ann, full.id, 'more', title);
  });

  it('a backend writes more than the quota of a user', async () => {
    const space = await (await site.device('robot')).open(site.own('answers'));
    const sent = Array.from({ length: 1.2 * USER_QUOTA }, (_, i) => space.mutate.put({ id: 'count', title: `${i}` }));
    expect(new Set(await endsOf(sent))).toEqual(new Set(['applied']));
  });

  it('updates beyond the quota of a user wait on the device, while other users go on', async () => {
    const space = await (await site.device('ann', { rights: { '*': 'rw' } })).open(site.own('busy'));
    const sent = Array.from({ length: 2 * USER_QUOTA }, (_, i) => space.mutate.put({ id: 'count', title: `${i}` }));
    await expect.poll(() => space.health.stalled?.code, PATIENT).toBe('user-quota-used');
    await endsOf(sent.slice(0, USER_QUOTA));
    await put(await site.device('bob', { rights: { '*': 'rw' } }), space.id, 'by Bob');
    expect(sent.at(-1)?.stage).not.toBe('committed');
    expect(space.conflicts).toEqual([]);
  });
}
