import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { exportJWK, SignJWT } from 'jose';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { ReplicaId } from '@oxbow/sdk/internal';
import type { Claims, Refusal } from '../../clients/outputs.js';
import type { Logger } from '../process/log.js';
import { createVerifier } from './auth.js';

let folder = '';
let web: Server | undefined;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'oxbow-keys-'));
});
afterEach(() => {
  vi.restoreAllMocks();
  web?.close();
  rmSync(folder, { recursive: true, force: true });
});

/** Creates a key of the issuer, and a token signed with it. */
async function issued(kid: string): Promise<{ jwk: object; token: string }> {
  const { privateKey, publicKey } = generateKeyPairSync('ed25519');
  const token = await new SignJWT({ spaces: ['*'], aud: 'rooms' })
    .setProtectedHeader({ alg: 'EdDSA', kid }).setSubject('ann').setExpirationTime('1y').sign(privateKey);
  return { jwk: { ...(await exportJWK(publicKey)), kid }, token };
}

function verifierOf(jwks: string): {
  events: string[]; ask: (token: string) => Promise<Claims | Refusal>;
} {
  const events: string[] = [];
  const logger: Logger = { log: (level, event) => events.push(`${level} ${event}`) };
  const verifier = createVerifier({ jwks, audience: 'rooms' }, logger);
  // reason: any text can be a replica id here.
  const replica = 'r' as ReplicaId;
  return { events, ask: (token) => new Promise((done) => verifier.verify(token, replica, done)) };
}

test('a key file is read again when it changes, and an invalid file leaves the old keys in use', async () => {
  const [first, second] = [await issued('one'), await issued('two')];
  const file = join(folder, 'keys.json');
  let changes = 0;
  const write = (text: string): void => {
    writeFileSync(file, text);
    // Otherwise two writes might get the same modification time.
    utimesSync(file, 1_000, 1_000 + ++changes);
  };
  write(JSON.stringify({ keys: [first.jwk] }));
  const { events, ask } = verifierOf(file);
  expect(await ask(second.token)).toMatchObject({ code: 'token-invalid' });
  write(JSON.stringify({ keys: [first.jwk, second.jwk] }));
  expect(await ask(second.token)).toMatchObject({ user: 'ann' });
  write('{');
  expect(await ask(second.token)).toMatchObject({ user: 'ann' });
  // The file is complete only now, but has the same modification time as when it was half-written.
  changes--;
  write(JSON.stringify({ keys: [first.jwk] }));
  expect(await ask(second.token)).toMatchObject({ code: 'token-invalid' });
  rmSync(file);
  expect(await ask(first.token)).toMatchObject({ user: 'ann' });
  expect(events).toEqual([
    'info keys-loaded', 'error keys-unusable', 'info keys-loaded', 'error keys-unusable',
  ]);
});

test('a client whose token has a newer key is told to try again, and old keys stay in use for a day if the issuer is down', async () => {
  const [first, second] = [await issued('one'), await issued('two')];
  let keys: object[] | undefined = [first.jwk];
  web = createServer((_request, response) => {
    if (keys === undefined) response.writeHead(503).end();
    else response.end(JSON.stringify({ keys }));
  });
  await new Promise<void>((done) => web?.listen(0, '127.0.0.1', done));
  // reason: a TCP server that listens has an address with a port.
  const { port } = web.address() as AddressInfo;
  const { events, ask } = verifierOf(`http://127.0.0.1:${port}/keys`);
  expect(await ask(first.token)).toMatchObject({ user: 'ann' });
  keys = [first.jwk, second.jwk];
  expect(await ask(second.token)).toMatchObject({ code: 'auth-unavailable', isPassing: true });
  const [date, time] = [Date.now.bind(Date), performance.now.bind(performance)];
  const later = (ms: number): void => {
    vi.spyOn(Date, 'now').mockImplementation(() => date() + ms);
    vi.spyOn(performance, 'now').mockImplementation(() => time() + ms);
  };
  later(60_000);
  expect(await ask(second.token)).toMatchObject({ user: 'ann' });
  expect(await ask((await issued('three')).token)).toMatchObject({ code: 'auth-unavailable' });
  keys = undefined;
  later(12 * 3_600_000);
  expect(await ask(second.token)).toMatchObject({ user: 'ann' });
  await expect.poll(() => events).toEqual(['warn keys-old']);
  later(25 * 3_600_000);
  expect(await ask(second.token)).toMatchObject({ code: 'auth-unavailable', isPassing: true });
});

test('a key that was withdrawn while the server was idle lets nobody in', async () => {
  const [first, second] = [await issued('one'), await issued('two')];
  let keys = [first.jwk, second.jwk];
  web = createServer((_request, response) => response.end(JSON.stringify({ keys })));
  await new Promise<void>((done) => web?.listen(0, '127.0.0.1', done));
  const { ask } = verifierOf(`http://127.0.0.1:${Object(web.address()).port}/keys`);
  expect(await ask(first.token)).toMatchObject({ user: 'ann' });
  keys = [second.jwk];
  vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 20 * 3_600_000);
  vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 20 * 3_600_000);
  expect(await Promise.all([first, first, second].map(({ token }) => ask(token))))
    .toMatchObject([{ code: 'token-invalid' }, { code: 'token-invalid' }, { user: 'ann' }]);
});
