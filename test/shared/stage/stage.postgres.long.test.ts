import { files } from '@oxbow/sdk/files';
import { expect, test } from 'vitest';
import { app } from '../../features/spaces/cards-app.js';
import { PATIENT, SERVER_KINDS, Stage } from './stage.js';

test.each(SERVER_KINDS)('a device follows a restart, a restore and an erasure on %s', async (kind) => {
  const stage = await Stage.start(app, { kind });
  const team = await (await stage.device('ann')).open('team');
  const cards = () => team.query((tx) => tx.card.all().map(({ id }) => id));
  const photo = await files(team).add(new Blob(['a photo']));
  await team.mutate.put({ id: 'kept', title: photo }).until('decided');
  await files(team).stored(photo);
  const backup = await stage.backUp();

  await stage.restart();
  await team.mutate.put({ id: 'lost', title: '' }).until('decided');
  expect(cards()).toEqual(['kept', 'lost']);

  await stage.restore(backup);
  await expect.poll(cards, PATIENT).toEqual(['kept']);
  const bobs = await (await stage.device('bob')).open('team');
  expect(await (await files(bobs).blob(photo)).text()).toBe('a photo');

  await stage.deleteSpace('team');
  await expect.poll(cards, PATIENT).toEqual([]);
});
