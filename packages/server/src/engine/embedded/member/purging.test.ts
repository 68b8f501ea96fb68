import { expect, test } from 'vitest';
import { silentLogger } from '../../../drivers/process/log.js';
import { Purging } from './purging.js';

test('while a server copies the data of another one, its note stays, although an earlier deletion is done', () => {
  let isNoted = false;
  const purged: ((error?: Error) => void)[] = [];
  const purging = new Purging({
    note: { isDue: () => isNoted, setDue: (isDue) => (isNoted = isDue) },
    store: { purge: (done) => purged.push(done) },
    purgeLog: (done) => done(),
    clock: { now: () => 0, soon: () => undefined, after: () => () => undefined },
    logger: silentLogger,
  });
  purging.foreseen(5);
  purging.applied(5);
  purging.replacing();
  for (const done of purged) done();
  expect([purging.isDue, isNoted]).toEqual([false, true]);
  purging.replaced(9);
  expect([purging.isDue, isNoted]).toEqual([false, false]);
});
