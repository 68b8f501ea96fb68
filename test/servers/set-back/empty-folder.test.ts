/** A volume that isn't mounted must not cost the devices their rows because NODE_ENV is not set. */
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { describe, expect, onTestFinished, test } from 'vitest';
import { PATIENT, Stage } from '../../shared/stage/stage.js';
import { add, app, notesIn, untilStalled } from './app.js';

describe('a server in development mode that starts on an empty folder', () => {
  test.each([
    ['real authentication', {}],
    ['`devAuth: false` beside real authentication', { devAuth: false }],
  ])('leaves the devices their rows if it has %s', async (_what, spare) => {
    const auth = { authorize: (user = '') => ({ user, spaces: ['*'] }), ...spare };
    const stage = await Stage.start(app, { server: { dev: true, auth } });
    const team = await (await stage.device('ann')).open('team');
    await add(team, 'a');

    await stage.restartOn(stage.path('empty'));
    await untilStalled(team);
    expect(notesIn(team)).toEqual(['a']);
  });

  test('resets the devices if it has `devAuth`', async () => {
    const stage = await Stage.start(app, { server: { dev: true, auth: { devAuth: true } } });
    const sync = [server(stage.url, { token: 'dev:ann' })];
    const ann = await openReplica({ app, storage: memory(), sync, onReport: () => undefined });
    onTestFinished(() => ann.close({ discard: true }));
    const team = await ann.open('team');
    await add(team, 'a');

    await stage.restartOn(stage.path('empty'));
    await expect.poll(() => notesIn(team), PATIENT).toEqual([]);
  });
});
