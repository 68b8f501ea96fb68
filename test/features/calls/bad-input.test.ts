/** What the routes for calls refuse. Each refusal has a code and a message, and changes nothing. */
import { once } from 'node:events';
import type { Server } from 'node:http';
import { connect, type AddressInfo, type Socket } from 'node:net';
import { defineApp, mutation, unchecked } from '@oxbow/sdk/internal';
import { createServer } from '@oxbow/server';
import express from 'express';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import * as z from 'zod';
import { callLimits } from '../../../packages/server/src/calls/limits.js';
import { app } from './shop-app.js';
import { post, Shop, tokenOf } from './shop.js';

const shop = new Shop({ origins: ['https://shop.example'], calls: { issuer: 'https://login.example', scope: 'shop email' } });
let ann = '';
beforeAll(async () => {
  await shop.start();
  ann = await tokenOf('ann');
});
afterAll(() => shop.close());

const GOOD = JSON.stringify({ space: 'notes', args: { value: 1 } });
const withValue = (json: string): string => `{"space":"notes","args":{"value":${json}}}`;

interface Request {
  readonly path?: string;
  readonly method?: string;
  readonly body?: string | Uint8Array | ReadableStream | null;
  readonly headers?: Readonly<Record<string, string | undefined>>;
}

function send({ path = 'call/note', method = 'POST', body = GOOD, headers }: Request): Promise<Response> {
  const all = Object.entries({ authorization: `Bearer ${ann}`, 'content-type': 'application/json', ...headers });
  const given = all.filter(([, value]) => value !== undefined);
  return fetch(`${shop.http}/sync/${path}`, { method, body, headers: given, duplex: 'half' } as RequestInit);
}

/** Sends the headers and the beginning of a body. */
function stalled(token: string, more = ''): Socket {
  const socket = connect(Number(new URL(shop.http).port), '127.0.0.1');
  onTestFinished(() => void socket.destroy());
  socket.write(`POST /sync/call/note HTTP/1.1\r\nHost: shop\r\nAuthorization: Bearer ${token}\r\n${more}` +
    'Content-Type: application/json\r\nContent-Length: 100\r\n\r\n{"space":');
  return socket;
}

describe('a bad request', () => {
  const large = withValue(`"${'x'.repeat(callLimits.bodyBytesMax)}"`);
  it.each<readonly [string, Request, number, string]>([
    ['malformed JSON', { body: '{"space":' }, 400, 'bad-request'],
    ['no body', { body: null }, 400, 'bad-request'],
    ['a list', { body: '[]' }, 400, 'bad-request'],
    ['bytes that are not UTF-8', { body: Buffer.from(withValue('"\xff"'), 'latin1') }, 400, 'bad-request'],
    ['a key in the body', { body: '{"space":"notes","args":{"value":1},"key":"k"}' }, 400, 'bad-request'],
    ['no space', { body: '{"args":{"value":1}}' }, 400, 'bad-request'],
    ['a space with a blank', { body: '{"space":"a b","args":{"value":1}}' }, 400, 'bad-request'],
    ['a pattern as its space', { body: '{"space":"s*","args":{"value":1}}' }, 400, 'bad-request'],
    ['a number that would be rounded', { body: withValue('["\\"", 9007199254740993]') }, 400, 'bad-request'],
    ['a number beyond all others', { body: withValue('1e999') }, 400, 'bad-request'],
    ['a later version', { body: '{"space":"notes","args":{"value":1},"version":3}' }, 400, 'bad-request'],
    ['a field __proto__', { body: withValue('{"__proto__":{"admin":true}}') }, 400, 'bad-request'],
    ['100 levels', { body: withValue('['.repeat(100) + ']'.repeat(100)) }, 400, 'bad-request'],
    ['2,000 levels', { body: withValue('['.repeat(2_000) + ']'.repeat(2_000)) }, 400, 'bad-request'],
    ['a million open brackets', { body: '['.repeat(1_000_000) }, 400, 'bad-request'],
    ['an empty key', { headers: { 'idempotency-key': '' } }, 400, 'bad-request'],
    ['a long key', { headers: { 'idempotency-key': 'k'.repeat(256) } }, 400, 'bad-request'],
    ['arguments against the schema', { path: 'call/pick' }, 400, 'args-invalid'],
    ['arguments for a mutation without any', { path: 'call/leave' }, 400, 'args-invalid'],
    ['no token', { headers: { authorization: undefined } }, 401, 'token-missing'],
    ['a wrong token', { headers: { authorization: 'Bearer wrong' } }, 401, 'token-invalid'],
    ['another scheme', { headers: { authorization: 'Basic YTpi' } }, 401, 'token-invalid'],
    ['no token for the document', { path: 'openapi.json', method: 'GET', body: null, headers: { authorization: undefined } }, 401, 'token-missing'],
    ['no token for MCP', { path: 'mcp', headers: { authorization: undefined } }, 401, 'token-missing'],
    ['a foreign origin', { headers: { origin: 'https://other.example' } }, 403, 'origin-refused'],
    ['a mutation without a description', { path: 'call/hidden' }, 404, 'mutation-unknown'],
    ['the name constructor', { path: 'call/constructor' }, 404, 'mutation-unknown'],
    ['a mutation as a query', { path: 'query/note' }, 404, 'query-unknown'],
    ['a query without a description', { path: 'query/secret' }, 404, 'query-unknown'],
    ['a query without spaces', { path: 'query/total', body: '{}' }, 400, 'bad-request'],
    ['a list that was encoded twice', { path: 'query/total', body: JSON.stringify({ spaces: '["a"]' }) }, 400, 'bad-request'],
    ['a key in a header of MCP', { path: 'mcp', headers: { 'idempotency-key': 'k' } }, 400, 'bad-request'],
    ['a star within a name', { path: 'query/total', body: '{"spaces":["a/*/b"]}' }, 400, 'bad-request'],
    ['a moment in the future', { path: 'query/total', body: '{"spaces":["a"],"at":8000000000000}' }, 400, 'bad-request'],
    ['a moment as text', { path: 'query/total', body: '{"spaces":["a"],"at":"5"}' }, 400, 'bad-request'],
    ['a moment on a server without a past', { path: 'query/total', body: '{"spaces":["a"],"at":5}' }, 400, 'history-off'],
    ['a query against its schema', { path: 'query/low', body: '{"spaces":["a"],"args":{}}' }, 400, 'args-invalid'],
    ['too many spaces', { path: 'query/total', body: JSON.stringify({ spaces: Array(1_025).fill('a') }) }, 400, 'too-many-spaces'],
    ['GET', { method: 'GET', body: null }, 405, 'method-not-allowed'],
    ['too large a body', { body: large }, 413, 'body-too-large'],
    ['too large a body in chunks', { body: new Blob([large]).stream() }, 413, 'body-too-large'],
    ['numbers that grow when they are written', { body: withValue(`[${'1e20,'.repeat(100_000)}1]`) }, 413, 'body-too-large'],
    ['a form', { headers: { 'content-type': 'application/x-www-form-urlencoded' } }, 415, 'content-type-unsupported'],
    ['another charset', { headers: { 'content-type': 'application/json; charset=latin1' } }, 415, 'content-type-unsupported'],
    ['a compressed body', { headers: { 'content-encoding': 'gzip' } }, 415, 'content-type-unsupported'],
  ])('with %s is refused', async (_, request, status, code) => {
    const response = await send(request);
    expect([response.status, await response.json()]).toEqual([status, { code, message: expect.stringMatching(/\w \w/) as string }]);
    expect(await shop.metric('entries_committed_total')).toBe(0);
  });

  it('with two keys is refused', async () => {
    const [answer] = await once(stalled(ann, 'Idempotency-Key: a\r\nIdempotency-Key: b\r\n'), 'data') as [Buffer];
    expect(answer.toString()).toMatch(/^HTTP\/1.1 400 .*only one/s);
  });

  it('with the token in a cookie or in the URL has no token', async () => {
    const headers = { authorization: undefined, cookie: `token=${ann}; authorization=Bearer ${ann}` };
    expect((await send({ path: `call/note?access_token=${ann}`, headers })).status).toBe(401);
  });

  it('of any shape gets an answer of the route, and no failure of the server', async () => {
    const field = fc.constantFrom('space', 'args', 'version', 'step', 'steps', 'due', 'entries', 'kind', 'at', 'pair', 'byName');
    const { value } = fc.letrec((tie) => ({
      value: fc.oneof({ maxDepth: 4 }, fc.jsonValue({ maxDepth: 1 }), fc.constantFrom('date', '2030-01-31T09:00:00Z'),
        fc.array(tie('value'), { maxLength: 3 }), fc.dictionary(field, tie('value'), { maxKeys: 3 })),
    }));
    await fc.assert(fc.asyncProperty(fc.oneof(value, value.map((args) => ({ space: 'fuzz', args }))), async (body) => {
      expect([200, 400]).toContain((await shop.call(ann, 'plan', body)).status);
    }));
  });
});

it('slow senders use up only the share of their own user, and are told so in the end', async () => {
  const token = await tokenOf('slow');
  const answers = Array.from({ length: callLimits.requestsPerUserMax + 1 }, async () => {
    const [answer] = await once(stalled(token), 'data') as [Buffer];
    return /"code":"(.*?)"/.exec(answer.toString())?.[1];
  });
  expect(await Promise.race(answers)).toBe('too-many-calls');
  expect((await send({})).status).toBe(200);
  expect((await Promise.all(answers)).filter((code) => code === 'body-too-slow')).toHaveLength(callLimits.requestsPerUserMax);
  expect((await send({ headers: { authorization: `Bearer ${token}` } })).status).toBe(200);
});

it('a page of an allowed origin passes the preflight, and may send no cookies', async () => {
  const { status, headers } = await send({ method: 'OPTIONS', body: null, headers: { origin: 'https://shop.example', authorization: undefined } });
  expect([status, headers.get('access-control-allow-origin'), headers.get('access-control-allow-credentials')])
    .toEqual([204, 'https://shop.example', null]);
  expect(headers.get('access-control-allow-headers')).toMatch(/Authorization.*Idempotency-Key/);
});

it('a caller without a token is pointed to the OAuth server of the app', async () => {
  const { headers } = await send({ path: 'mcp', headers: { authorization: undefined } });
  const [, named = ''] = /^Bearer resource_metadata="(.*)", scope="shop email"$/.exec(headers.get('www-authenticate') ?? '') ?? [];
  for (const url of [named, `${shop.http}/.well-known/oauth-protected-resource/sync/mcp`]) {
    expect(await (await fetch(url)).json()).toMatchObject({
      resource: `${shop.http}/sync/mcp`, authorization_servers: ['https://login.example'], scopes_supported: ['shop', 'email'],
    });
  }
});

it('a caller with an expired token is told to get another', async () => {
  const { headers } = await send({ headers: { authorization: `Bearer ${await tokenOf('ann', undefined, { exp: 1 })}` } });
  expect(headers.get('www-authenticate')).toMatch(/, error="invalid_token"$/);
});

it.each([{ scope: 'shop' }, { issuer: 'https://login.example', scope: '"shop"' }])('a server does not start with the calls %j', (calls) => {
  expect(() => createServer({ app, data: 'unused', auth: { devAuth: true }, calls })).toThrow(/scope for calls/);
});

it.each(['openapi.json', 'oauth-protected-resource'])('%s answers HEAD as it answers GET, and refuses POST', async (path) => {
  const [head, get] = [await send({ path, method: 'HEAD', body: null }), await send({ path, method: 'GET', body: null })];
  expect([head.status, Number(head.headers.get('content-length'))]).toEqual([200, (await get.arrayBuffer()).byteLength]);
  expect((await send({ path })).headers.get('allow')).toBe('GET, HEAD');
});

it('a server without the option answers none of the routes', async () => {
  const plain = await new Shop({ calls: false }).start();
  onTestFinished(() => plain.close());
  for (const path of ['call/note', 'query/total', 'mcp', 'openapi.json', 'oauth-protected-resource']) {
    const request = /openapi|oauth/.test(path) ? {} : { method: 'POST', body: GOOD };
    const headers = { authorization: `Bearer ${ann}`, 'content-type': 'application/json' };
    expect((await fetch(`${plain.http}/sync/${path}`, { ...request, headers })).status).toBe(404);
  }
});

it('a server behind a body parser says what is wrong, and does not wait for the body', async () => {
  const web: Server = express().use(express.json())
    .use((request, response, next) => shop.server.handleRequest(request, response) || next()).listen(0, '127.0.0.1');
  onTestFinished(() => void web.close());
  await once(web, 'listening');
  expect(await post(`http://127.0.0.1:${(web.address() as AddressInfo).port}/sync/call/note`, ann, JSON.parse(GOOD)))
    .toMatchObject({ status: 500, body: { code: 'body-already-read' } });
});

it.each([
  ['unchecked()', unchecked<string>()], ['a map', z.map(z.string(), z.string())],
  ['a set', z.object({ tags: z.set(z.string()) })], ['a bigint', z.array(z.bigint().optional())],
  ['a class', z.instanceof(URL)],
])('a server does not start with calls if an offered mutation takes %s', (_, args) => {
  const odd = mutation({ description: 'Odd.', args: args as z.ZodType, apply: () => undefined });
  const options = { app: defineApp({ name: 'odd', version: 1, tables: {}, mutations: { odd } }), data: 'unused', auth: { devAuth: true } } as const;
  expect(() => createServer({ ...options, calls: true }))
    .toThrow(expect.objectContaining({ code: 'bad-app', message: expect.stringContaining("'odd'") as string }) as Error);
  expect(() => createServer(options)).not.toThrow();
});
