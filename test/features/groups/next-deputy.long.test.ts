/** The group must be able to lose its primary at any moment while a new deputy is being named. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { World, type Device } from './world.js';

const has = (device: Device, state: Partial<Device['group']['state']>): Promise<void> =>
  vi.waitFor(() => expect(device.group.state, device.name).toMatchObject(state), 180_000);

/** Bob is the deputy, and has heard that Ann has named Cat, whom the key doesn't reach. */
async function whileNaming() {
  const world = new World();
  onTestFinished(() => world.end());
  const [ann, bob, cat] = await world.groupOf('ann', 'bob', 'cat');
  await ann.book('red');
  await ann.group.nameDeputy('bob');
  world.wires.tap = (_from, to, text) => (to === 'cat' && text.includes('{"kind":"key"') ? undefined : text);
  const naming = ann.group.nameDeputy('cat').then(() => 'named', () => 'failed');
  await has(bob, { view: 3 });
  return { world, ann, bob, cat, naming };
}

describe('while the next deputy lacks the key, the old one', { timeout: 480_000 }, () => {
  it('can take over', async () => {
    const { world, ann, bob, cat, naming } = await whileNaming();
    expect(bob.group.state).toMatchObject({ role: 'deputy', deputy: 'bob' });
    await world.close(ann);
    expect(await naming).toBe('failed');

    await bob.group.takeOver();
    await has(cat, { primary: 'bob', role: 'member', split: [] });
    expect(await bob.book('red')).toBe('rejected');
  });

  it('keeps its role across a restart of the primary, and loses it once the key arrives', async () => {
    const { world, ann, bob, cat } = await whileNaming();
    const again = await world.reload(ann);
    await has(again, { role: 'primary', deputy: 'bob' });

    world.wires.tap = (_from, _to, text) => text;
    await world.link(again, cat);
    await world.link(again, bob);
    await has(cat, { role: 'deputy', deputy: 'cat' });
    await has(bob, { role: 'member', deputy: 'cat' });
  });
});
