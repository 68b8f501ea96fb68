/**
 * Every route for clients behind nginx, with the configuration that docs/operate/server.md prints.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { connect } from 'node:tls';
import { Client, StreamableHTTPClientTransport } from '@modelcontextprotocol/client';
import { files } from '@oxbow/sdk/files';
import { defineApp, memory, mutation, openReplica, server, table } from '@oxbow/sdk/node';
import { query } from '@oxbow/sdk/queries';
import { expect, it, onTestFinished } from 'vitest';
import * as z from 'zod';
import { TestAuthority } from '../../../packages/server/src/drivers/testing/test-certificates.js';
import { programPath } from '../../../packages/server/src/engine/postgres/testing/private-folder.js';
import { freePort } from '../../shared/bench/free-ports.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';
import { REFUSALS } from './refusals.js';
import { post } from './shop.js';

const app = defineApp({
  name: 'notes', version: 1, files: {}, tables: { note: table<{ id: string }>()({ key: 'id' }) },
  mutations: { note: mutation({ description: 'Adds a note.', args: z.string(), apply: (tx, id) => tx.note.put({ id }, { overwrite: true }) }) },
  queries: { notes: query({ description: 'Lists the notes.', run: (tx) => tx.note.all() }) },
});

/** nginx also listens without TLS, because `fetch` cannot be given the test's authority. */
async function behindNginx() {
  const stage = await Stage.start(app, {
    server: { calls: { issuer: 'https://login.example' }, behindProxy: true, origins: ['https://shop.example'] },
  });
  const [port, plainPort, authority] = [await freePort(), await freePort(), new TestAuthority()];
  const { cert, key } = authority.issue('sync.example');
  writeFileSync(stage.path('fullchain.pem'), cert);
  writeFileSync(stage.path('privkey.pem'), key);
  const [, printed = ''] = /```nginx\n(.*?)```/s.exec(readFileSync(new URL('../../../docs/operate/server.md', import.meta.url), 'utf8')) ?? [];
  expect(printed.match(/listen .*/g)).toEqual(['listen 443 ssl http2;']);
  const site = printed.replace('listen 443 ssl http2;', `listen 127.0.0.1:${port} ssl http2; listen 127.0.0.1:${plainPort};`)
    .replaceAll('/etc/ssl/sync.example/', '').replaceAll('127.0.0.1:8787', 'oxbow');
  // nginx leaves out a server that has failed only if the upstream has several.
  writeFileSync(stage.path('nginx.conf'), `
    daemon off; master_process off; pid nginx.pid; error_log error.log;
    events {}
    http {
      access_log off;
      ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`).join(' ')}
      upstream oxbow { ${`server 127.0.0.1:${stage.port};`.repeat(2)} }
      ${site}
    }`);
  const nginx = spawn(programPath('nginx'), ['-p', stage.path(''), '-c', 'nginx.conf', '-e', 'stderr'], { stdio: 'inherit' });
  const exited = once(nginx, 'exit');
  onTestFinished(async () => {
    nginx.kill();
    await exited;
  });
  const origin = `http://127.0.0.1:${plainPort}`;
  await expect.poll(async () => (await fetch(`${origin}/sync`)).status, PATIENT).toBe(426);

  async function overTls(line: string, headers: object = {}, body = '') {
    const [method, path] = line.split(' ');
    const sent = request({
      host: '127.0.0.1', port, method, path, ca: authority.ca,
      headers: { host: 'sync.example', authorization: 'Bearer ann', 'content-type': 'application/json', 'content-length': body.length, ...headers },
    }).end(body);
    const [response] = await once(sent, 'response') as [IncomingMessage];
    const answer = { status: response.statusCode, body: await text(response) };
    sent.destroy();
    return answer;
  }
  const upstreamErrors = () => readFileSync(stage.path('error.log'), 'utf8').match(/.*upstream.*/g) ?? [];
  async function protocolForBrowsers() {
    const socket = connect({ host: '127.0.0.1', port, servername: 'sync.example', ca: authority.ca, ALPNProtocols: ['h2', 'http/1.1'] });
    await once(socket, 'secureConnect');
    const { alpnProtocol } = socket;
    socket.destroy();
    return alpnProtocol;
  }
  return { origin, overTls, upstreamErrors, protocolForBrowsers };
}

it('devices, files, calls and agents work through nginx, and the routes for operators stay hidden', async () => {
  const { origin, overTls, upstreamErrors, protocolForBrowsers } = await behindNginx();
  expect(await protocolForBrowsers()).toBe('h2');
  const open = async (token: string) => {
    const replica = await openReplica({ app, storage: memory(), sync: [server(`${origin.replace('http', 'ws')}/sync`, { token })] });
    onTestFinished(() => replica.close({ discard: true }));
    return replica.open('team');
  };
  const [ann, photo] = [await open('ann'), Buffer.alloc(2_500_000, 'photo')];
  const id = await files(ann).add(photo);
  await ann.mutate.note(id).until('decided');
  await files(ann).stored(id);
  const { url } = await files(await open('bob')).url(id);
  expect(photo.equals(Buffer.from(await (await fetch(url)).arrayBuffer()))).toBe(true);

  expect((await overTls('POST /sync/call/note', {}, '{"space":"own","args":"a"}')).status).toBe(200);
  expect((await post(`${origin}/sync/query/notes`, 'bob', { spaces: ['team'] })).body).toEqual({ value: [{ id }] });
  expect((await overTls('GET /sync/openapi.json')).body).toContain('/sync/call/note');
  for (const path of ['/sync/oauth-protected-resource', '/.well-known/oauth-protected-resource/sync/mcp']) {
    expect(JSON.parse((await overTls(`GET ${path}`)).body)).toMatchObject({ resource: 'https://sync.example/sync/mcp' });
  }
  const params = { name: 'notes', arguments: { spaces: ['own'] } };
  const result = { structuredContent: { value: [{ id: 'a' }] } };
  const agent = new Client({ name: 'agent', version: '1' }, { versionNegotiation: { mode: { pin: '2026-07-28' } } });
  await agent.connect(new StreamableHTTPClientTransport(new URL('/sync/mcp', origin), { requestInit: { headers: { authorization: 'Bearer ann' } } }));
  onTestFinished(() => agent.close());
  expect(await agent.callTool(params)).toMatchObject(result);
  const batch = [1, 2].map((at) => ({ jsonrpc: '2.0', id: at, method: 'tools/call', params }));
  expect((await post(`${origin}/sync/mcp`, 'ann', batch)).body).toMatchObject([{ result }, { result }]);
  for (const path of ['/metrics', '/cluster', '/sync/../metrics']) expect((await overTls(`GET ${path}`)).status).toBe(404);
  expect(upstreamErrors()).toEqual([]);
});

it('refused requests get their own status, and cost another user no call', async () => {
  const { origin, overTls, upstreamErrors } = await behindNginx();
  for (const [what, line, headers, status] of REFUSALS) {
    // nginx itself refuses more than 1 MiB for /sync.
    const body = 'x'.repeat(line.endsWith(' /sync') ? 1_000_000 : 2_000_000);
    for (let i = 0; i < 10; i++) expect((await overTls(line, headers, body)).status, what).toBe(status);
    expect((await post(`${origin}/sync/call/note`, 'bob', { space: 'bob', args: what })).status, what).toBe(200);
  }
  expect(upstreamErrors()).toEqual([]);
});
