/** The memory for answers and bodies, on a real server with callers that do not read. */
import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { post, Shop, tokenOf } from './shop.js';

const PATIENT = { timeout: 60_000, interval: 100 };
const answersBytesMax = 8_000_000;
const shop = new Shop({ limits: { answersBytesMax, bodiesBytesMax: 4_000_000 } });
const responses: IncomingMessage[] = [];
let [ann, bob] = ['', ''];
beforeAll(async () => {
  await shop.start();
  [ann, bob] = [await tokenOf('ann'), await tokenOf('bob')];
});
afterEach(async () => {
  for (const response of responses.splice(0)) response.destroy();
  await expect.poll(() => shop.metric('call_answers_bytes'), PATIENT).toBe(0);
});
afterAll(() => shop.close());

const megabytes = (count: number) => ({ spaces: Array.from({ length: count }, (_, at) => `s${at}`), args: 1_000_000 });
const tool = (id: number, count: number) =>
  ({ jsonrpc: '2.0', id, method: 'tools/call', params: { name: 'filler', arguments: megabytes(count) } });
const ask = (token: string, path: string, body: unknown) => post(`${shop.http}/sync/${path}`, token, body);

/** The answer must be larger than the buffers of the operating system. */
async function unread(body: unknown): Promise<IncomingMessage> {
  const headers = { authorization: `Bearer ${ann}`, 'content-type': 'application/json' };
  const sent = request(`${shop.http}/sync/mcp`, { method: 'POST', headers, agent: false }).end(JSON.stringify(body));
  const [response] = await once(sent, 'response') as [IncomingMessage];
  responses.push(response);
  return response;
}

it('a user who fills the memory is refused, and loses an unread answer when another user needs room', async () => {
  const oldest = await unread([tool(1, 8), tool(2, 8)]);
  await unread(tool(3, 8));
  await expect.poll(() => shop.metric('call_answers_bytes'), PATIENT).toBe(answersBytesMax);

  const runs = await shop.metric('query_runs_total');
  const refused = { status: 429, body: { code: 'too-many-calls' } };
  expect(await ask(ann, 'query/filler', megabytes(1))).toMatchObject(refused);
  expect(await ask(ann, 'query/filler', { ...megabytes(500), args: 10_000 })).toMatchObject(refused);
  expect((await ask(ann, 'mcp', tool(4, 1))).body).toMatchObject({ id: 4, result: { isError: true, structuredContent: refused.body } });
  expect((await fetch(`${shop.http}/sync/openapi.json`, { headers: { authorization: `Bearer ${ann}` } })).status).toBe(429);
  const note = () => shop.call(ann, 'note', { space: 'notes', args: { value: 'x'.repeat(10_000) } }, 'k');
  expect(await note()).toEqual({ status: 200, body: { outcome: { kind: 'applied' }, timestamp: expect.any(Number) as number, truncated: true } });
  expect((await note()).body).toMatchObject({ repeated: true, ids: [{ table: 'note' }] });

  expect((await ask(bob, 'query/filler', megabytes(3))).body['value']).toHaveLength(3);
  await expect(text(oldest)).rejects.toThrow('aborted');
  await expect.poll(() => shop.metric('call_answers_cut_total'), PATIENT).toBe(1);
  expect(await shop.metric('calls_total{route="query",status="429"}')).toBe(2);
  expect(await shop.metric('query_runs_total') - runs).toBeLessThan(50);
});

it('a batch whose answers are together larger than the memory gets them all', async () => {
  const ids = [1, 2, 3, 4, 5];
  expect((await ask(ann, 'mcp', ids.map((id) => tool(id, 1)))).body).toMatchObject(ids.map((id) => ({ id, result: { isError: false } })));
});

it('callers that leave in the middle of a batch give their places back', async () => {
  const batch = Array.from({ length: 16 }, (_, id) => ({ jsonrpc: '2.0', id, method: 'tools/call', params: { name: 'listSpaces' } }));
  for (let i = 0; i < 70; i++) expect((await unread(batch)).destroy().statusCode).toBe(200);
});

const noteOf = (token: string, chars: number) => shop.call(token, 'note', { space: 'notes', args: { value: 'x'.repeat(chars) } });

it('unread batches count with the size of their parsed bodies, and keep out only their own user', async () => {
  const batch = [tool(1, 8), { jsonrpc: '2.0', id: 2, method: 'ping', params: { objects: Array<object>(20_000).fill({}) } }];
  await unread(batch);
  await unread(batch);
  expect(await noteOf(ann, 20_000)).toMatchObject({ status: 429, body: { code: 'too-many-calls' } });
  expect([(await noteOf(ann, 10)).status, (await noteOf(bob, 500_000)).status]).toEqual([200, 200]);
  for (const response of responses) response.destroy();
  await expect.poll(async () => (await noteOf(ann, 20_000)).status, PATIENT).toBe(200);
});

it('bodies that are announced but never sent keep nobody out', async ({ onTestFinished }) => {
  for (const user of ['cat', 'dan', 'eve', 'fay']) {
    const token = await tokenOf(user);
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json', 'content-length': 2 ** 20, expect: '100-continue' };
    await noteOf(token, 1);
    await Promise.all(Array.from({ length: 64 }, () => {
      const sent = request(`${shop.http}/sync/call/note`, { method: 'POST', headers, agent: false });
      // Ending a request without a response is an error to Node.
      onTestFinished(() => void sent.on('error', () => undefined).destroy());
      return once(sent, 'continue');
    }));
  }
  expect((await noteOf(bob, 500_000)).status).toBe(200);
});
