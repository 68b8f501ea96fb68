/**
 * What docs/operate/deploy.md says about hosting services, as far as a local server can show it.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { SignJWT } from 'jose';
import { expect, onTestFinished, test } from 'vitest';
import { startServer } from '../../../packages/server/src/cli/testing/server-process.js';
import { app } from '../../../packages/server/src/drivers/testing/test-app.js';

const [JWT_SECRET, ADMIN_TOKEN] = ['j'.repeat(32), 'a'.repeat(32)];
const printed = Object.fromEntries([...readFileSync('docs/operate/deploy.md', 'utf8').matchAll(/^(OXBOW_\w+)=(.*)$/gm)].map(([, name, value]) => [name, value]));

test('a server takes its secrets from the environment, and shows strangers only its health', async () => {
  const data = mkdtempSync(join(tmpdir(), 'oxbow-hosted-'));
  onTestFinished(() => rmSync(data, { recursive: true }));
  await expect(startServer(data, [], { env: { ...printed, JWT_SECRET: '' } })).rejects.toThrow('JWT_SECRET is empty or missing');
  const { url, end } = await startServer(data, [], { env: { ...printed, JWT_SECRET, ADMIN_TOKEN } });
  onTestFinished(async () => void await end('SIGTERM'));
  const token = await new SignJWT({ sub: 'ann', spaces: ['home'] }).setProtectedHeader({ alg: 'HS256' })
    .setExpirationTime('1h').sign(Buffer.from(JWT_SECRET));
  const ann = await openReplica({ app, user: 'ann', storage: memory(), sync: [server(url, { token })] });
  onTestFinished(() => ann.close({ discard: true }));
  expect(await (await ann.open('home')).mutate.put({ id: 'a', text: '' }).until('committed')).toEqual({ kind: 'applied' });

  const statusesFor = (bearer: string) => Promise.all(['/livez', '/metrics', '/cluster/status'].map(async (path) =>
    (await fetch(new URL(path, url.replace('ws', 'http')), { headers: { authorization: `Bearer ${bearer}` } })).status));
  expect(await statusesFor(token)).toEqual([200, 401, 401]);
  expect(await statusesFor(ADMIN_TOKEN)).toEqual([200, 200, 200]);
});

test.each(['deploy', 'packages/create-oxbow/template'])('the Dockerfile in %s declares no volume, which Railway would refuse', (folder) => {
  expect(readFileSync(join(folder, 'Dockerfile'), 'utf8')).not.toMatch(/^\s*VOLUME\s/im);
});
