/** A space that is larger than the server's memory must not disturb the users of other spaces. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { openLmdbStore } from '../store/lmdb/state-file.js';
import { RawClient } from '../drivers/testing/raw-client.js';
import { apply, close, entry, opened, put, space } from '../space/testing/store-calls.js';
import { startServer, type ServerProcess } from './testing/server-process.js';

let data = '';
let server: ServerProcess | undefined;
beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), 'oxbow-memory-'));
});
afterEach(async () => {
  if (server?.hasEnded() === false) await server.end('SIGKILL');
  rmSync(data, { recursive: true, force: true });
});

const MB = 1_000_000;
const ROW_CHARS = 100_000;
const ROUNDS = 20;
const SMALL_HEAP = { env: { NODE_OPTIONS: '--max-old-space-size=100' } };

/** Fills the data directory with one space, whose rows have `chars` characters in total. */
async function fill(name: string, chars: number): Promise<void> {
  const store = openLmdbStore({ path: join(data, 'state'), keptEntriesMax: 1 });
  await opened(store);
  const slots = Array.from({ length: chars / MB }, (_, index) => {
    const slot = index + 1;
    const effects = Array.from({ length: MB / ROW_CHARS }, (_row, n) => {
      const id = `${slot}-${n}`;
      return put(id, { id, text: id.padEnd(ROW_CHARS, '.') });
    });
    return apply(store, slot, [{ space: space(name), entries: [entry(slot, { effects })] }]);
  });
  await Promise.all(slots);
  await close(store);
}

const connect = (url: string, name: string): Promise<RawClient> =>
  RawClient.connect({ url, replica: `of-${name}`, token: `dev:${name}` });

test('a server with 100 MB of heap serves others while a client opens a space of 150 MB again and again', async () => {
  await fill('huge', 150 * MB);
  server = await startServer(data, undefined, SMALL_HEAP);
  const ann = await connect(server.url, 'ann');
  await ann.open('team');
  for (let round = 0; round < ROUNDS; round++) {
    const eve = await connect(server.url, 'eve');
    const refused = eve.next('fail');
    eve.ask('huge');
    expect(await refused).toMatchObject({ space: 'huge', code: 'space-too-large' });
    eve.close();
    const { outcome } = await ann.commit('team', 'put', { id: `round ${round}`, text: 'x' });
    expect(outcome).toEqual({ kind: 'applied' });
  }
  expect(server.logged.filter(({ event }) => event === 'space-too-large')).toHaveLength(1);
});

test('quotas that are given as flags limit a space and a user', async () => {
  server = await startServer(data, ['--dev-auth', '--space-quota', '1', '--user-quota', '3']);
  const ann = await connect(server.url, 'ann');
  await ann.open('team');
  const outcomes = [];
  for (const [id, chars] of [['a', 600_000], ['b', 600_000], ['a', 10]] as const) {
    outcomes.push((await ann.commit('team', 'put', { id, text: 'x'.repeat(chars) })).outcome);
  }
  expect(outcomes).toMatchObject([{ kind: 'applied' }, { code: 'space-full' }, { kind: 'applied' }]);
  const refused = ann.next('fail');
  void ann.commit('team', 'put', { id: 'c', text: '' }).catch(() => undefined);
  expect(await refused).toMatchObject({ code: 'user-quota-used', sendingOnly: true });
});
