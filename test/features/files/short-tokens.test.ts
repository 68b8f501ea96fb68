/** Files while tokens end. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { files } from '@oxbow/sdk/files';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { createServer } from '@oxbow/server';
import { SignJWT } from 'jose';
import { expect, onTestFinished, test, vi } from 'vitest';
import { album as app } from './album-app.js';

const secret = 's'.repeat(40);

/** Each token lasts half an hour. The answers in `queued` come first. */
async function signedIn() {
  const data = mkdtempSync(join(tmpdir(), 'oxbow-short-tokens-'));
  const node = createServer({ app, data, port: 0, auth: { secret }, logger: { log: () => undefined } });
  const { url } = await node.listen();
  const queued: Promise<string>[] = [];
  const token = (): Promise<string> => queued.shift() ?? new SignJWT({ spaces: ['team'] })
    .setProtectedHeader({ alg: 'HS256' }).setSubject('ann').setExpirationTime('30m').sign(Buffer.from(secret));
  const replica = await openReplica({ app, user: 'ann', storage: memory(), sync: [server(url, { token })] });
  onTestFinished(async () => {
    await replica.close({ discard: true });
    await node.close();
    rmSync(data, { recursive: true, force: true, maxRetries: 5 });
    vi.restoreAllMocks();
  });
  return { node, replica, queued, token, team: await replica.open('team') };
}

test('the end of a token cuts no chunk, however long the next token takes', async () => {
  const { node, replica, queued, token, team } = await signedIn();
  const realFetch = fetch;
  const cuts: unknown[] = [];
  vi.spyOn(globalThis, 'fetch').mockImplementation(async (url, init) => {
    const answer = await realFetch(url, init);
    if (!String(url).includes('/0?')) return answer;
    let give = (_token: Promise<string>): void => undefined;
    // After a renewal that fails, the server ends the link with `token-expired`.
    queued.push(Promise.resolve('no token'), new Promise((done) => { give = done; }));
    await node.reauthorize('ann');
    await vi.waitUntil(() => !replica.health.online, { timeout: 30_000, interval: 10 });
    cuts.push(init?.signal?.aborted);
    give(token());
    return answer;
  });
  await files(team).stored(await files(team).add(new Uint8Array(10)));
  expect(cuts).toEqual([false]);
});

test('an address of the server tells that it ends with the token', async () => {
  const { team } = await signedIn();
  const photos = files(team, { cacheBytes: 0 });
  const video = await photos.add(new Uint8Array(16 * 2 ** 20 + 1));
  await photos.stored(video);
  await expect.poll(() => photos.state(video).hereBytes).toBe(0);
  const { url, endsAt = 0 } = await photos.url(video);
  const [, , , grantedUntil] = JSON.parse(new URL(url).searchParams.get('grant') ?? '') as number[];
  // The device counts from the arrival of the ticket, so its end is a little later.
  expect(Math.abs(endsAt - Number(grantedUntil))).toBeLessThan(600_000);
});
