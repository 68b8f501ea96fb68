import { expect, it } from 'vitest';
import { eventually, newWorld } from './world.js';

it('after export() the primary commits nothing, also after a reload, until resume()', async () => {
  const world = newWorld();
  const [first, bob] = await world.groupOf('ann', 'bob');
  await bob.book('blue');
  await expect(bob.group.export()).rejects.toMatchObject({ code: 'group-not-primary' });
  first.disks.replica.isFull = true;
  await expect(first.group.export()).rejects.toMatchObject({ code: 'store-full' });
  first.disks.replica.isFull = false;
  expect(await first.book('red')).toBe('applied');

  first.disks.primary.isFull = true;
  const text = await first.group.export();
  first.disks.primary.isFull = false;
  expect(text.match(/"space":"[^"]*"/g)).toEqual(['"space":"team"']);
  expect(text).toMatch(/^.*"app":"rooms"/);
  expect(text).toContain('{"room":"blue","by":"bob"}');
  await first.team.mutate.book({ room: 'green' }).until('saved');

  const ann = await world.reload(first);
  expect(ann.group.state).toMatchObject({ role: 'primary', isExported: true, isReached: false });
  await expect(ann.group.invite({ user: 'eve', spaces: { '*': 'r' } })).rejects.toMatchObject({ code: 'group-exported' });
  expect(await ann.group.export()).toBe(text);
  await ann.group.resume();
  await eventually(() => ann.bookings()).toEqual(['blue: bob', 'green: ann', 'red: ann']);
  expect([ann.group.state.isExported, ann.team.conflicts]).toEqual([false, []]);
});
