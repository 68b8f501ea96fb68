/**
 * The recipe for tokens of an outside issuer, as docs/features/providers.md prints it, with the
 * template's rights. made-app.ts tests the template's own sign-in.
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer as createWebServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { defineApp, memory, openReplica, server } from '@oxbow/sdk/node';
import { foundWorkspace, homeSpace } from '@oxbow/sdk/workspaces';
import { createServer, silentLogger } from '@oxbow/server';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { expect, onTestFinished, test } from 'vitest';
import { base, OUTBOX, rightsOf } from '../../../packages/create-oxbow/template/src/app/base.js';
import { newProject } from '../dev/project.js';

const app = defineApp({ ...base, version: 1 });
const BACKEND_TOKEN = 'b'.repeat(32);

async function serve() {
  const { root, save } = newProject();
  const page = readFileSync(new URL('../../../docs/features/providers.md', import.meta.url), 'utf8');
  save('issuer.ts', /```ts\n(\/\/ issuer\.ts.*?)```/s.exec(page)?.[1] ?? '');
  const { trust, userOf } = await import(join(root, 'issuer.ts'));

  const { publicKey, privateKey } = await generateKeyPair('ES256');
  const keys = JSON.stringify({ keys: [await exportJWK(publicKey)] });
  const provider = createWebServer((_request, response) => response.end(keys));
  await once(provider.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void provider.close());
  const issuer = `http://127.0.0.1:${(provider.address() as AddressInfo).port}`;
  const authorize = trust({ jwks: `${issuer}/keys`, issuer, audience: 'jobs' }, rightsOf);
  const sync = createServer({ app, data: join(root, 'data'), port: 0, auth: { authorize }, backendToken: BACKEND_TOKEN, logger: silentLogger });
  const { url } = await sync.listen();
  onTestFinished(() => sync.close());

  const sign = (claims: object, key = privateKey) =>
    new SignJWT({ iss: issuer, aud: 'jobs', sub: 'provider|Zoë *', exp: Date.now() / 1_000 + 600, ...claims })
      .setProtectedHeader({ alg: 'ES256' }).sign(key);
  async function device(token: string, user: string = userOf('provider|Zoë *')) {
    const reports: string[] = [];
    const replica = await openReplica({ app, user, storage: memory(), sync: [server(url, { token })], onReport: ({ code }) => reports.push(code) });
    onTestFinished(() => replica.close({ discard: true }));
    return { replica, reports, home: await replica.open(homeSpace(user)) };
  }
  return { sign, device };
}

test('a user of an outside issuer founds a workspace, and the backend has a token of its own', async () => {
  const { sign, device } = await serve();
  const { home } = await device(await sign({}));
  expect(await foundWorkspace(home, { name: 'Party', memberName: 'Zoë' }).receipt.until('committed')).toEqual({ kind: 'applied' });
  const { replica } = await device(BACKEND_TOKEN, 'backend');
  const read = await replica.transact([home.id, OUTBOX], { id: 'read', timeoutMs: 60_000 }, (tx) => tx.in(home.id).workspace.all());
  expect(read).toMatchObject({ kind: 'applied', result: [{ name: 'Party' }] });
});

test('tokens for another app, of another issuer or key, and without an end are refused', async () => {
  const { sign, device } = await serve();
  const tokens = await Promise.all([
    sign({ aud: 'mail' }), sign({ iss: 'another' }), sign({ exp: undefined }),
    sign({}, (await generateKeyPair('ES256')).privateKey), `${BACKEND_TOKEN}b`,
  ]);
  for (const { reports } of await Promise.all(tokens.map((token) => device(token)))) {
    await expect.poll(() => reports).toContain('token-invalid');
  }
});

test('a short token for backends is refused at the start', () => {
  expect(() => createServer({ app, data: 'unused', auth: { devAuth: true }, backendToken: '' })).toThrow('at least 32 characters');
});
