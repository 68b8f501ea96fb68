/** A device keeps the files of its own updates when a restore has also taken back its right. */
import { expect, test } from 'vitest';
import { bytesOf, content, deviceWorld, until } from './device-world.js';

test('a file reaches the server again when its author is invited again and repeats the update', async ({ onTestFinished }) => {
  const invite = async (world: Awaited<ReturnType<typeof deviceWorld>>) => {
    const bob = await world.device({ user: 'bob' });
    await bob.team.mutate.put({ id: 'member guest' }).until('decided');
    return bob;
  };
  const before = await deviceWorld({ onTestFinished });
  await (await invite(before)).replica.close({ discard: true });
  const guest = await before.device({ user: 'guest' });
  const bytes = content(150);
  const photo = await guest.photos.add(bytes);
  await guest.team.mutate.put({ id: 'door', photo }).until('decided');
  await guest.photos.stored(photo);
  guest.replica.goOffline();
  await before.node.close();

  // A server without any data has another history, as a restored one does.
  const after = await deviceWorld({ onTestFinished }, { port: Number(new URL(before.url).port), resetsDevices: true });
  guest.replica.goOnline();
  await until(() => expect(guest.team.health.stalled?.code).toBe('access-ended'));
  expect(guest.team.query((tx) => tx.page.all())).toEqual([]);
  const bob = await invite(after);
  await until(() => expect(guest.team.conflicts).toMatchObject([{ outcome: { kind: 'rolled-back' } }]));
  guest.team.conflicts[0]?.retry();
  await bob.photos.stored(photo);
  expect(await bytesOf(bob.photos.blob(photo))).toEqual(bytes);
});
