/** Jobs that updates in other spaces make, and the lock under which they run. */
import { holds, work } from '@oxbow/sdk/backend';
import { reject } from '@oxbow/sdk/node';
import { expect, it } from 'vitest';
import { endsOf, PATIENT, titlesIn, type Site } from '../site.js';

export function jobs(site: Site): void {
  it('two backends run each job of an applied update, and write under their lock', async () => {
    const [queue, done] = [site.own('jobs'), site.own('done')];
    const homes = [0, 1, 2].map((i) => site.own(`desk/${i}`));
    const user = await site.device('user', { rights: { 'desk/*': 'rw', [queue]: 'w' } });
    const receipts = (await Promise.all(homes.map((home) => user.open(home)))).flatMap((home) =>
      ['first', 'rejected'].map((title) => home.mutate.order({ id: home.id, title, queue })));
    expect(await endsOf(receipts)).toEqual(homes.flatMap(() => ['applied', 'check-failed']));

    const stop = new AbortController();
    const working = [0, 1].map(async () => {
      const backend = await site.device('backend');
      await work(await backend.open(queue), {
        deliver: (title: string, { key, lock }) => backend.transact([done, queue], { id: key }, (tx) =>
          (holds(tx.in(queue), lock) ? tx.in(done).card.put({ id: key, title }) : reject('lock-lost'))),
      }, { signal: stop.signal });
    });
    const reader = await site.device('reader');
    const left = () => reader.read([queue], (tx) => tx.in(queue).oxbowJob.scan().count());
    await expect.poll(left, PATIENT).toBe(0);
    stop.abort();
    await Promise.all(working);
    expect(await titlesIn(reader, done)).toEqual(homes.map(() => 'first'));
  }, 120_000);
}
