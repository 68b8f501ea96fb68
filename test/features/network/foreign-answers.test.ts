/** Requests that hang, and answers that come from a firewall or a gateway instead of the server. */
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { httpQuery } from '@oxbow/sdk/calls';
import { files } from '@oxbow/sdk/files';
import { defineApp, memory, openReplica, server, table } from '@oxbow/sdk/node';
import { query } from '@oxbow/sdk/queries';
import { expect, onTestFinished, test, vi } from 'vitest';
import { fetchToken } from '../../../packages/sdk/src/drivers/transport/token-route.js';
import { tokenTimeoutMs } from '../../../packages/sdk/src/protocol/data/limits.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';

const app = defineApp({
  name: 'notes', version: 1, files: {}, tables: { note: table<{ id: string }>()({ key: 'id' }) }, mutations: {},
  queries: { count: query({ description: 'Counts the notes.', run: (tx) => tx.note.all().length }) },
});

async function listening(answer: RequestListener) {
  const web = createServer(answer);
  await once(web.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => web.close().closeAllConnections());
  return { web, origin: `http://127.0.0.1:${(web.address() as AddressInfo).port}` };
}

const FORBIDDEN = '{"code":"forbidden","message":"Blocked by policy"}';

test.each([
  [200, '<h1>Request rejected</h1>'], [200, '{"have":5}'], [202, ''], [204, ''], [403, FORBIDDEN], [400, '{"code":"file-too-large"}'],
  [413, '<h1>Too large</h1>'],
])('an upload that a firewall answers with %i %s says that it does not get through', async (status, body) => {
  const stage = await Stage.start(app);
  const { web, origin } = await listening((request, response) => {
    if (/\/\d+\?/.test(request.url ?? '')) request.resume().on('end', () => response.writeHead(status).end(body));
    else stage.server.handleRequest(request, response);
  });
  web.on('upgrade', (...handshake) => stage.server.handleUpgrade(...handshake));
  const replica = await openReplica({ app, storage: memory(), onReport: () => undefined, sync: [server(`${origin}/sync`, { token: 'ann' })] });
  onTestFinished(() => replica.close({ discard: true }));
  const attachments = files(await replica.open('team'));
  const id = await attachments.add(new Uint8Array(5_000));
  await expect.poll(() => attachments.state(id).error?.code, PATIENT).toBe('files-unavailable');
  if (status === 413) expect(attachments.state(id).error?.message).toMatch(/status 413.*limit for request bodies/);
});

test("httpQuery does not take a gateway's refusal for the server's", async () => {
  const { origin } = await listening((_request, response) => response.writeHead(403, { 'content-type': 'application/json' }).end(FORBIDDEN));
  await expect(httpQuery(app, 'count', { origin, token: 'ann', spaces: ['team'] }))
    .rejects.toMatchObject({ code: 'query-unavailable', message: expect.stringContaining('Blocked by policy') });
});

test('a request for a token is ended when the session gives it up', async () => {
  const { web, origin } = await listening(() => undefined);
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const failed = fetchToken(origin).catch((error: Error) => error.name);
  const [, response] = await once(web, 'request');
  vi.advanceTimersByTime(tokenTimeoutMs);
  await once(response, 'close');
  expect(await failed).toBe('AbortError');
});
