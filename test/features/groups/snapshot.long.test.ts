import { expect, it } from 'vitest';
import { eventually, newWorld } from './world.js';

it('a snapshot names the new primary after a take-over, and misses nobody', async () => {
  const world = newWorld();
  const [ann, bob, cleo] = await world.groupOf('ann', 'bob', 'cleo');
  await ann.group.nameDeputy('bob');
  await world.link(bob, cleo);
  await ann.book('blue');
  const look = async () => {
    const { devices, missing } = await cleo.replica.peers.snapshot({ spaces: ['team'] });
    return [devices.map(({ user, role }) => `${user} ${role ?? 'member'}`).sort(), missing];
  };
  await eventually(look).toEqual([['ann primary', 'bob deputy', 'cleo member'], []]);
  await world.close(ann);
  await eventually(() => bob.group.takeOver().then(() => true)).toBe(true);
  expect(await cleo.book('red')).toBe('applied');
  await eventually(look).toEqual([['bob primary', 'cleo member'], []]);
}, 240_000);
