/** The MCP endpoint, with the protocol's official client. The server is mounted in Express. */
import { once } from 'node:events';
import type { Server } from 'node:http';
import { connect, createServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { Client, StreamableHTTPClientTransport } from '@modelcontextprotocol/client';
import { AjvJsonSchemaValidator } from '@modelcontextprotocol/client/validators/ajv';
import express from 'express';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { post, Shop, tokenOf } from './shop.js';

const shop = new Shop();
let web: Server;
let [origin, ann] = ['', ''];
beforeAll(async () => {
  await shop.start();
  web = express().use((request, response, next) => shop.server.handleRequest(request, response) || next())
    .use(express.json()).listen(0, '127.0.0.1');
  await once(web, 'listening');
  [origin, ann] = [`http://127.0.0.1:${(web.address() as AddressInfo).port}`, await tokenOf('ann')];
});
afterAll(async () => {
  await shop.close();
  web.close();
});

async function agent(token = ann, options: ConstructorParameters<typeof Client>[1] = {}): Promise<Client> {
  const client = new Client({ name: 'agent', version: '1' }, options);
  const requestInit = { headers: { authorization: `Bearer ${token}` } };
  await client.connect(new StreamableHTTPClientTransport(new URL(`${origin}/sync/mcp`), { requestInit }));
  onTestFinished(() => client.close());
  return client;
}

function rpc(body: unknown, headers: object = {}): Promise<Response> {
  return fetch(`${origin}/sync/mcp`, {
    method: 'POST', body: typeof body === 'string' ? body : JSON.stringify(body),
    headers: { authorization: `Bearer ${ann}`, 'content-type': 'application/json', ...headers },
  });
}

it('an agent gets a tool for each mutation and query with a description', async () => {
  const { tools } = await (await agent()).listTools();
  expect(tools.map(({ name, annotations }) => [name, annotations?.readOnlyHint])).toEqual([
    ...['stock', 'pick', 'note', 'plan', 'leave', 'invite'].map((name) => [name, false]),
    ...['low', 'total', 'filler', 'listSpaces'].map((name) => [name, true]),
  ]);
  expect(tools[1]).toMatchObject({
    description: 'Takes articles out of stock. Rejects with too-few.',
    inputSchema: { required: ['space', 'args'], properties: { args: { properties: { id: { description: 'the article' } } } } },
  });
  expect(JSON.stringify(tools[1])).not.toContain('$');
});

it('the schema of a tool with recursive arguments accepts and refuses what the mutation does', async () => {
  const { tools } = await (await agent()).listTools();
  const check = new AjvJsonSchemaValidator().getValidator(tools.find(({ name }) => name === 'plan')?.inputSchema as object);
  const plan = (due: unknown) => ({ space: 'plans', args: { step: { due: null, steps: [{ due, steps: [] }] } } });
  expect(['2030-01-31T09:00:00Z', 'soon', 5].map((due) => check(plan(due)).valid)).toEqual([true, false, false]);
});

it('a tool shares its keys with the route, and reports what the model can correct as a result', async () => {
  const [client, space] = [await agent(), await shop.withNails(3)];
  const pick = (count: number, key?: string) => client.callTool({ name: 'pick', arguments: { space, args: { id: 'nail', count }, key } });
  const first = await pick(2, 'k');
  expect(first).toMatchObject({ isError: false, structuredContent: { rows: [{ row: { stock: 1 } }] } });
  expect(first.content).toEqual([{ type: 'text', text: JSON.stringify(first.structuredContent) }]);
  expect(await post(`${origin}/sync/call/pick`, ann, { space, args: { id: 'nail', count: 2 } }, 'k'))
    .toMatchObject({ status: 200, body: { repeated: true } });
  expect(await pick(2)).toMatchObject({ isError: true, structuredContent: { outcome: { code: 'too-few', detail: { stock: 1 } } } });
  expect(await pick(0)).toMatchObject({ isError: true, structuredContent: { code: 'args-invalid' } });
  await expect(client.callTool({ name: 'hidden', arguments: { space } })).rejects.toMatchObject({ code: -32602 });
  expect(await shop.nailsIn(space)).toBe(1);
});

it('a tool of a later version requires that version, so an old description is not misread', async () => {
  const client = await agent();
  const { tools } = await client.listTools();
  expect(tools.find(({ name }) => name === 'note')?.inputSchema.required).toContain('version');
  const note = (more: object) => client.callTool({ name: 'note', arguments: { space: 'notes', args: { value: 1 }, ...more } });
  expect(await note({})).toMatchObject({ isError: true, structuredContent: { code: 'bad-request' } });
  expect(await note({ version: 2, key: null })).toMatchObject({ structuredContent: { rows: [{ row: { value: 1 } }] } });
});

it('an agent finds and changes only the spaces of its token', async () => {
  const [own, other] = [await shop.withNails(1), await shop.withNails(1)];
  const client = await agent(await tokenOf('bob', { [own]: 'rw' }));
  expect((await client.callTool({ name: 'listSpaces' })).structuredContent).toEqual({ spaces: [own], hasMore: false });
  expect((await client.callTool({ name: 'total', arguments: { spaces: '*' } })).structuredContent).toEqual({ value: 1 });
  expect(await client.callTool({ name: 'pick', arguments: { space: other, args: { id: 'nail', count: 1 } } }))
    .toMatchObject({ isError: true, structuredContent: { code: 'forbidden' } });
});

it.each(['auto', { pin: '2026-07-28' }] as const)('a client in the mode %j speaks the revision without a handshake', async (mode) => {
  const [client, space] = [await agent(ann, { versionNegotiation: { mode } }), await shop.withNails(3)];
  expect([client.getNegotiatedProtocolVersion(), client.getServerVersion()]).toEqual(['2026-07-28', { name: 'shop', version: '1' }]);
  expect((await client.listTools()).tools).toEqual((await (await agent()).listTools()).tools);
  const pick = () => client.callTool({ name: 'pick', arguments: { space, args: { id: 'nail', count: 2 } } });
  expect([await pick(), await pick()]).toMatchObject([{ structuredContent: { rows: [{ row: { stock: 1 } }] } }, { isError: true }]);
});

it('a request of 2026-07-28 must name its revision, and its headers must agree with its body', async () => {
  const metaOf = (version: string) => ({ 'io.modelcontextprotocol/protocolVersion': version, 'io.modelcontextprotocol/clientCapabilities': {} });
  const answerTo = async (headers: object, method = 'tools/call', _meta: object = metaOf('2026-07-28')) => {
    const response = await rpc({ jsonrpc: '2.0', id: 7, method, params: { name: 'listSpaces', _meta } },
      { 'mcp-protocol-version': '2026-07-28', 'mcp-method': method, 'mcp-name': 'listSpaces', ...headers });
    return [response.status, await response.json() as unknown];
  };
  expect(await answerTo({ 'mcp-name': `=?base64?${btoa('listSpaces')}?=` })).toMatchObject([200, { result: { resultType: 'complete' } }]);
  for (const headers of [{ 'mcp-name': 'total' }, { 'mcp-method': 'tools/list' }, { 'mcp-protocol-version': '2025-11-25' }]) {
    expect(await answerTo(headers)).toMatchObject([400, { id: 7, error: { code: -32020 } }]);
  }
  expect(await answerTo({}, 'tools/list', {})).toMatchObject([400, { error: { code: -32602 } }]);
  for (const method of ['ping', 'initialize', 'subscriptions/listen']) {
    expect(await answerTo({}, method)).toMatchObject([404, { error: { code: -32601 } }]);
  }
  const data = { requested: '2099-01-01', supported: ['2026-07-28', '2025-11-25', '2025-06-18', '2025-03-26'] };
  expect(await answerTo({ 'mcp-protocol-version': data.requested }, 'server/discover', metaOf(data.requested)))
    .toMatchObject([400, { error: { code: -32022, data } }]);
  expect((await rpc([{ jsonrpc: '2.0', id: 1, method: 'tools/list' }], { 'mcp-protocol-version': '2026-07-28' })).status).toBe(400);
});

it('the endpoint follows JSON-RPC and the transport', async () => {
  const request = (id: unknown, method: string, params?: unknown) => ({ jsonrpc: '2.0', id, method, params });
  const answerTo = async (...given: Parameters<typeof rpc>) => {
    const response = await rpc(...given);
    const text = await response.text();
    return [response.status, text && JSON.parse(text) as unknown];
  };
  const notification = request(undefined, 'notifications/initialized');
  expect(await answerTo(notification)).toEqual([202, '']);
  expect(await answerTo(request(0, 'ping'))).toEqual([200, { jsonrpc: '2.0', id: 0, result: {} }]);
  expect(await answerTo([request('a', 'ping'), notification, request('b', 'prompts/list')]))
    .toMatchObject([200, [{ id: 'a', result: {} }, { id: 'b', error: { code: -32601 } }]]);
  expect(await answerTo('{')).toMatchObject([400, { id: null, error: { code: -32700 } }]);
  for (const bad of [[], null, { id: 1, method: 'ping' }, request(null, 'ping'), request({}, 'ping')]) {
    expect(await answerTo(bad)).toMatchObject([400, { error: { code: -32600 } }]);
  }
  expect(await answerTo(request(1, 'tools/call', []))).toMatchObject([200, { error: { code: -32602 } }]);
  expect((await rpc(request(1, 'ping'), { 'mcp-protocol-version': '1999-01-01' })).status).toBe(400);
  for (const [asked, protocolVersion] of [['2025-06-18', '2025-06-18'], ['1999-01-01', '2025-11-25']]) {
    expect(await answerTo(request(1, 'initialize', { protocolVersion: asked }))).toMatchObject([200, { result: { protocolVersion } }]);
  }
  const stream = await fetch(`${origin}/sync/mcp`, { headers: { authorization: `Bearer ${ann}`, accept: 'text/event-stream' } });
  expect([stream.status, stream.headers.get('allow')]).toEqual([405, 'POST']);
});

it('over HTTP/2, the endpoint answers a batch and refuses a large body', async () => {
  const own = createServer((request, response) => shop.server.handleRequest(request, response)).listen(0, '127.0.0.1');
  await once(own, 'listening');
  const session = connect(`http://127.0.0.1:${(own.address() as AddressInfo).port}`);
  onTestFinished(() => {
    session.destroy();
    own.close();
  });
  const headers = { ':method': 'POST', ':path': '/sync/mcp', authorization: `Bearer ${ann}`, 'content-type': 'application/json' };
  const answerTo = (body: unknown) => json(session.request(headers).end(JSON.stringify(body)));
  expect(await answerTo([1, 2].map((id) => ({ jsonrpc: '2.0', id, method: 'tools/list' })))).toMatchObject([{ id: 1 }, { id: 2 }]);
  expect(await answerTo('x'.repeat(2_000_000))).toMatchObject({ code: 'body-too-large' });
});
