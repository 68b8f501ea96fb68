/** Today's code counts the stored conflicts, and must not miss one that 0.11 has dismissed. */
import * as today from '@oxbow/sdk/node';
import { expect, test } from 'vitest';
import { Stage } from '../../shared/stage/stage.js';
import { pathIn } from './builds.js';

const RELEASE_WITHOUT_COUNT = '3917d552';

const appOf = ({ defineApp, mutation, reject, unchecked }: typeof today) => defineApp({
  name: 'notes',
  version: 1,
  tables: {},
  mutations: { write: mutation({ args: unchecked<string>(), apply: () => reject('closed') }) },
});

test('a conflict that 0.11 has dismissed offline is not reported as missing', async () => {
  const stage = await Stage.start(appOf(today));
  const storage = today.memory();
  const first = await stage.device('ann', { storage });
  const { mutate } = await first.open('notes');
  for (const text of ['a', 'b']) await mutate.write(text).until('decided');
  await first.close();

  const released: typeof today = await import(pathIn(RELEASE_WITHOUT_COUNT, 'client.mjs'));
  const reports: string[] = [];
  for (const [sdk, left] of [[released, 2], [today, 1]] as const) {
    const replica = await sdk.openReplica({ app: appOf(sdk), user: 'ann', dev: false, storage, onReport: ({ code }) => reports.push(code) });
    const { conflicts } = await replica.open('notes');
    expect(conflicts).toHaveLength(left);
    conflicts[0]?.dismiss();
    await replica.close();
  }
  expect(reports).toEqual([]);
});
