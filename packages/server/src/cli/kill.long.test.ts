import { once } from 'node:events';
import {
  closeSync, existsSync, mkdtempSync, openSync, readdirSync, readFileSync, rmSync, writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { CommitEntry, Summary } from '@oxbow/sdk/internal';
import { bytesFrom, randomFor } from '../../../../test/chance.js';
import { RawClient } from '../drivers/testing/raw-client.js';
import { runCommand, serveInto, startServer, type ServerProcess } from './testing/server-process.js';

const ROUNDS = 12;
const WRITERS = 4;

let data = '';
beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), 'oxbow-kill-'));
});
afterEach(() => rmSync(data, { recursive: true, force: true }));

test(`acknowledged updates survive SIGKILL at ${ROUNDS} random moments, also with garbage at the end of the log`, async () => {
  const history = new History();
  const random = randomFor('kills');
  for (let round = 0; round < ROUNDS; round++) {
    const server = await startServer(data);
    await history.verify(server);
    const writers = await Promise.all(
      Array.from({ length: WRITERS }, (_, index) => write(server, `writer-${round}-${index}`, history)),
    );
    const ended = Promise.all(writers.map((writer) => writer.ended));
    await Promise.race([history.told(WRITERS + random.int(0, 300)), ended]);
    await server.end('SIGKILL');
    await ended;
    if (round % 3 === 2) tearTail(join(data, 'log'), bytesFrom(random, 600));
  }
  const server = await startServer(data);
  await history.verify(server);
  expect(await server.end('SIGTERM')).toBe(0);
});

test('SIGTERM stops the server cleanly with code 0, and until then a second server is refused with code 1', async () => {
  const server = await startServer(data);
  const second = await runCommand(['serve', '--app', 'none.mjs', '--data', data, '--dev-auth']);
  expect(second.code).toBe(1);
  expect(second.err).toContain('code: app-not-found');
  await expect(startServer(data)).rejects.toThrow(`process ${server.pid} is using it`);
  expect(await server.end('SIGTERM')).toBe(0);
  const again = await startServer(data);
  await again.end('SIGTERM');
});

test.runIf(existsSync('/dev/full'))('a server runs and stops normally although its log cannot be written', async () => {
  const full = openSync('/dev/full', 'w');
  const server = await serveInto(full, data);
  closeSync(full);
  try {
    // The server writes the first line of its log before it locks the data directory. So wait for
    // something that it does later.
    await expect.poll(() => existsSync(join(data, 'state')), { timeout: 20_000 }).toBe(true);
    server.kill('SIGTERM');
    expect(await once(server, 'exit')).toEqual([0, null]);
  } finally {
    server.kill('SIGKILL');
  }
});

test('a backup of a killed server\'s data warns that it may lack something, and ends with code 2', async () => {
  const [to, ends] = [join(data, 'backups'), ['SIGTERM', 'SIGKILL'] as const];
  const codes = [];
  for (const signal of ends) {
    await (await startServer(data)).end(signal);
    const { code, out } = await runCommand(['backup', '--data', data, '--to', to]);
    codes.push([code, out.includes('CAREFUL: The server of this data was killed')]);
  }
  expect(codes).toEqual([[0, false], [2, true]]);
});

test('the server understands rejections of an app that has its own copy of the SDK', async () => {
  const server = await startServer(data);
  const ann = await RawClient.connect({ url: server.url, replica: 'replica-a', token: 'dev:ann' });
  await ann.open('team');
  await ann.commit('team', 'add', { id: '1', text: 'x' });
  const second = await ann.commit('team', 'add', { id: '1', text: 'x' });
  expect(second.outcome).toEqual({ kind: 'rejected', code: 'taken', detail: { id: '1' } });
  ann.close();
  await server.end('SIGTERM');
});

test('a mutation that starts a promise and does not wait for it does not end the server', async () => {
  const server = await startServer(data);
  const ann = await RawClient.connect({ url: server.url, replica: 'replica-a', token: 'dev:ann' });
  await ann.open('team');
  for (const id of ['1', '2']) {
    const { outcome, effects } = await ann.commit('team', 'putLater', [{ id, text: 'x' }]);
    expect([outcome.kind, effects]).toEqual(['applied', []]);
  }
  ann.close();
  expect(await server.end('SIGTERM')).toBe(0);
});

test.each(['microtask', 'timer', 'connection', 'request'])(
  'if a mutation starts a %s and does not wait for it, its later failure is logged and does not end the server',
  async (what) => {
    const server = await startServer(data);
    const ann = await RawClient.connect({ url: server.url, replica: 'replica-a', token: 'dev:ann' });
    await ann.open('team');
    expect((await ann.commit('team', 'leave', what)).outcome).toEqual({ kind: 'applied' });
    await expect.poll(() => server.logged).toContainEqual(expect.objectContaining({
      event: what === 'request' ? 'promise-rejected' : 'callback-failed',
      message: expect.stringContaining('Catch it there') as string,
    }));
    expect((await ann.commit('team', 'put', { id: '1', text: 'x' })).csn).toBe(2);
    ann.close();
    expect(await server.end('SIGTERM')).toBe(0);
  },
);

test('the command prints its version, and which flags are missing', async () => {
  expect((await runCommand(['--version'])).out).toMatch(/^\d+\.\d+\.\d+/);
  const noAuth = await runCommand(['serve', '--app', 'a.mjs', '--data', data]);
  expect(noAuth.code).toBe(1);
  expect(noAuth.err).toMatch(/--jwt-secret-file[\s\S]*config-invalid/);
});

/** The commits that clients were told of, to be compared with those that the server has. */
class History {
  acknowledged = 0;
  readonly #told = new Map<number, CommitEntry>();
  readonly #csns = new Map<string, number>();
  #csn = 0;
  #name = '';
  #goal = { acknowledged: Infinity, reached: (): void => undefined };

  tell(entry: CommitEntry): void {
    this.acknowledged += 1;
    this.#told.set(entry.csn, entry);
    if (this.acknowledged >= this.#goal.acknowledged) this.#goal.reached();
  }

  /** The last commit that was compared. */
  get place(): Partial<Summary> {
    return { csn: this.#csn, history: this.#name };
  }

  /** Waits until clients were told of this many further commits. */
  told(more: number): Promise<void> {
    return new Promise((reached) => {
      this.#goal = { acknowledged: this.acknowledged + more, reached };
    });
  }

  /**
   * Reads the commits after the last compared one. There must be no gaps, each update must be there
   * once, and nothing that clients were told may be missing.
   */
  async verify({ url }: ServerProcess): Promise<void> {
    const reader = await RawClient.connect({ url, replica: 'reader', token: 'dev:reader' });
    const { summary } = await reader.open('team', this.place);
    if (this.#name !== '') expect(summary.history).toBe(this.#name);
    this.#name = summary.history;
    const entries = (): CommitEntry[] =>
      reader.received.flatMap((message) => (message.kind === 'commits' ? message.entries : []));
    while ((entries().at(-1)?.csn ?? this.#csn) < summary.csn) await reader.next('commits');
    for (const entry of entries()) this.#take(entry);
    reader.close();
    for (const csn of this.#told.keys()) expect(csn).toBeLessThanOrEqual(this.#csn);
    this.#told.clear();
  }

  #take(entry: CommitEntry): void {
    expect(entry.csn).toBe(this.#csn + 1);
    this.#csn = entry.csn;
    const id = `${entry.id.replica}/${entry.id.seq}`;
    expect(this.#csns.get(id)).toBeUndefined();
    this.#csns.set(id, entry.csn);
    const told = this.#told.get(entry.csn);
    if (told === undefined) return;
    // Only the author gets the detail of a rejection.
    const outcome = { ...told.outcome, detail: undefined };
    expect([entry.id, entry.outcome, entry.effects]).toEqual([told.id, outcome, told.effects]);
  }
}

/**
 * Writes one update after the other until the server is killed. Each run of the server needs a new
 * replica id, because this client forgets which numbers it has given to its updates. If a replica
 * uses a number twice, the server believes that the replica was copied.
 */
async function write(
  { url }: ServerProcess,
  replica: string,
  history: History,
): Promise<{ ended: Promise<void> }> {
  const writer = await RawClient.connect({ url, replica, token: 'dev:ann' });
  // Without `history.place`, the server would send all rows of the space, which this simple client
  // cannot read.
  await writer.open('team', history.place);
  const random = randomFor(replica);
  const run = async (): Promise<void> => {
    for (;;) {
      const args = { id: `${replica}-${random.int(0, 50)}`, text: 'x'.repeat(100) };
      history.tell(await writer.commit('team', random.chance(0.5) ? 'put' : 'add', args));
    }
  };
  const ended = run().catch((error: Error) => {
    if (!error.message.startsWith('link ended: 1006') && !error.message.startsWith('link has ended')) {
      throw error;
    }
  });
  return { ended };
}

/**
 * Writes the garbage after the last record of the log, as a power failure during a write can do.
 */
function tearTail(folder: string, garbage: Buffer): void {
  const path = join(folder, readdirSync(folder).filter((name) => !name.endsWith('.new')).sort().at(-1) ?? '');
  const bytes = readFileSync(path);
  let end = bytes.length;
  while (end > 0 && bytes[end - 1] === 0) end -= 1;
  const offset = Math.ceil((end + 1) / 8) * 8;
  const descriptor = openSync(path, 'r+');
  writeSync(descriptor, garbage, 0, Math.min(garbage.length, bytes.length - offset), offset);
  closeSync(descriptor);
}
