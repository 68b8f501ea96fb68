/** Backends that keep running while their server starts on an old copy of its data. */
import { feed, work } from '@oxbow/sdk/backend';
import { expect, test } from 'vitest';
import { PATIENT, Stage } from '../../shared/stage/stage.js';
import { app } from './rooms-app.js';

test('a feed and a worker report `history-ahead`, and the feed goes on once the data is accepted', async () => {
  const stage = await Stage.start(app, { rightsOf: () => ({ '*': 'all' }) });
  const snapshot = await stage.copyData();
  const backend = await stage.device('backend');
  const stop = new AbortController();
  const { signal } = stop;
  let rounds = 0;
  const jobs = await backend.open('jobs');
  const running = Promise.all([
    feed(backend, { name: 'copy', spaces: 'team/*', signal, onRestore: () => rounds++ }, () => undefined),
    work(jobs, { book: () => undefined }, { signal }),
  ]);
  await expect.poll(() => rounds, PATIENT).toBe(1);
  await expect.poll(() => jobs.read((tx) => tx.oxbowTicket.all()), PATIENT).toHaveLength(1);

  await stage.restartOn(snapshot);
  const stalledSpaces = () => stage.reports
    .filter(({ error }) => error.code === 'history-ahead')
    .map(({ error }) => /'(.*?)'/.exec(error.message)?.[1]);
  await expect.poll(() => stalledSpaces().toSorted(), PATIENT).toEqual(['feeds/copy', 'jobs']);

  await stage.accept();
  await expect.poll(() => rounds, PATIENT).toBeGreaterThan(1);
  stop.abort();
  await running;
});
