/** The busy customer's device. It has its own process, so that its work delays no measurement. */
import { randomBytes } from 'node:crypto';
import { runReport } from '@oxbow/sdk/backend';
import { files } from '@oxbow/sdk/files';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { fetchQuery } from '@oxbow/sdk/queries';
import { app } from './app.js';

const [url = '', name = '', ms = '', rows = ''] = process.argv.slice(2);
const replica = await openReplica({
  app, dev: false, storage: memory(), sync: [server(url, { token: 'dev:neighbour' })],
});
const space = await replica.open(`neighbour/${name}`);
/** 90,000 characters, with 1,500 different words. */
const LONG_TEXT = Array.from({ length: 9_000 }, (_, n) => `Слово${1_000 + n % 1_500}`).join(' ');

const ARCHIVE = Array.from({ length: 200 }, (_, n) => `archive/${n}`);

const WORK: Readonly<Record<string, (round: number) => Promise<unknown>>> = {
  async search(round) {
    const receipts = Array.from({ length: 8 }, (_, n) =>
      space.mutate.propose({ id: `${round % 5}-${n}`, v: LONG_TEXT, title: `слово1 номер${n}` }));
    for (const receipt of receipts) {
      const outcome = await receipt.until('decided');
      if (outcome.kind !== 'applied') throw new Error(JSON.stringify(outcome));
    }
  },
  // Other arguments each time, so that no result is known already.
  report: (round) => runReport(replica, 'lengths', { spaces: 'large/*', args: round + 2 }),
  async archive() {
    for (const name of ARCHIVE) {
      const month = await replica.open(name);
      await month.mutate.archive(Number(rows) / ARCHIVE.length).until('decided');
      month.close();
    }
  },
  async cold() {
    const { parts } = await fetchQuery(replica, 'search', { spaces: ARCHIVE, args: '1', timeoutMs: 60_000 });
    if ([...parts.values()].some(({ length }) => length === 0)) throw new Error('A space has found nothing.');
  },
  upload: async () => files(space).stored(await files(space).add(randomBytes(16 * 2 ** 20))),
};

const work = WORK[name];
if (work === undefined) throw new Error(`no such work: ${name}`);
const endMs = performance.now() + Number(ms);
for (let round = 0; round === 0 || performance.now() < endMs; round++) await work(round);
await replica.close({ discard: true });
