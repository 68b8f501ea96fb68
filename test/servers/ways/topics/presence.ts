/** Presence through any node, before and after the servers were replaced. */
import { expect, it } from 'vitest';
import { holds } from '../../cluster/files-with-text.js';
import { PATIENT, put, type Site } from '../site.js';

export function presence(site: Site): void {
  it('shows who arrives, moves and leaves, also at a new leader, and stores no value', async () => {
    const [name, { urls }] = [site.own('team'), site.nodes];
    const ann = await site.device('ann');
    const bob = await site.device('bob', { rights: { [name]: 'r' }, urls: urls.toReversed() });
    const [{ presence: ofAnn }, team] = [await ann.open(name), await bob.open(name)];
    const seen = () => [ofAnn, team.presence].map(({ others }) => others.map(({ user, value }) => `${user} ${value}`));
    const [asAnn, asBob] = [`${site.own('ann')} fleeting`, `${site.own('bob')} fleeting`];
    ofAnn.set('fleeting a1');
    team.presence.set('fleeting b1');
    await expect.poll(seen, PATIENT).toEqual([[`${asBob} b1`], [`${asAnn} a1`]]);

    await site.stop();
    team.presence.set('fleeting b2');
    await site.resume();
    for (const device of [ann, bob]) device.wake();
    await expect.poll(seen, PATIENT).toEqual([[`${asBob} b2`], [`${asAnn} a1`]]);
    await put(ann, name, 'lasting card');
    await bob.close({ discard: true });
    await expect.poll(() => ofAnn.total, PATIENT).toBe(0);
    expect(holds(site.folder, 'fleeting')).toEqual([]);
    if (site.engine === undefined) expect(holds(site.folder, 'lasting card')).not.toEqual([]);
  });
}
