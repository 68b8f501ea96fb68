import { createHmac, generateKeyPairSync, type KeyObject } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { exportJWK, jwtVerify, SignJWT } from 'jose';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { OxbowError, type ReplicaId } from '@oxbow/sdk/internal';
import type { Claims, Refusal } from '../../clients/outputs.js';
import { createVerifier, type AuthOptions } from './auth.js';

const SECRET = 'a secret of more than thirty-two bytes, for tests';
const replica = 'r' as ReplicaId;
const nowS = (): number => Math.floor(Date.now() / 1_000);

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'oxbow-auth-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

describe('a shared secret for tokens', () => {
  test('accepts a valid token, and reads its user, rights and time of expiry', async () => {
    const exp = nowS() + 60;
    const token = await signed({ sub: 'ann', spaces: ['team-42', 'cal/*'], exp });
    expect(await verify({ secret: SECRET }, token)).toEqual({
      user: 'ann', spaces: { 'team-42': 'rw', 'cal/*': 'rw' }, expiresAtMs: exp * 1_000,
      payload: JSON.stringify({ exp, sub: 'ann' }),
    });
  });

  test('accepts a separate right for each space', async () => {
    const spaces = { 'team-42': 'r', 'cal/*': 'rw' };
    expect(await verify({ secret: SECRET }, await signed({ sub: 'ann', spaces })))
      .toEqual(expect.objectContaining({ user: 'ann', spaces }));
  });

  test.each([
    ['has no `exp`', undefined],
    ['has its `exp` in milliseconds', Date.now() + 60_000],
  ])('refuses a token that never expires because it %s', async (_why, exp) => {
    const token = await signed({ sub: 'ann', spaces: ['*'], exp });
    expect(await verify({ secret: SECRET }, token))
      .toEqual({ code: 'token-invalid', user: 'ann', message: expect.stringContaining('`exp`') });
  });

  test('reports whether a token is missing, expired or invalid', async () => {
    const good = { sub: 'ann', spaces: ['*'] };
    const cases: [string | undefined, string][] = [
      [undefined, 'token-missing'],
      ['', 'token-missing'],
      [await signed({ ...good, exp: nowS() - 60 }), 'token-expired'],
      [await signed({ ...good, nbf: nowS() + 60 }), 'token-invalid'],
      [await signed(good, 'another secret of more than thirty-two bytes!!'), 'token-invalid'],
      ['no token at all', 'token-invalid'],
      ['a.b.c', 'token-invalid'],
      ['x'.repeat(100_000), 'token-invalid'],
    ];
    for (const [token, code] of cases) {
      expect(await verify({ secret: SECRET }, token)).toMatchObject({ code });
    }
  });

  test('refuses an unsigned token, and one that was changed after signing', async () => {
    const claims = { sub: 'ann', spaces: ['*'] };
    const none = `${part({ alg: 'none' })}.${part(claims)}.`;
    expect(await verify({ secret: SECRET }, none)).toMatchObject({ code: 'token-invalid' });
    const [head, , signature] = (await signed(claims)).split('.');
    const forged = `${head ?? ''}.${part({ ...claims, sub: 'bob' })}.${signature ?? ''}`;
    expect(await verify({ secret: SECRET }, forged)).toMatchObject({ code: 'token-invalid' });
  });

  test('refuses a correctly signed token without usable claims', async () => {
    const odd: Record<string, unknown>[] = [
      { spaces: ['*'] },
      { sub: '', spaces: ['*'] },
      { sub: 'x'.repeat(10_000), spaces: ['*'] },
      { sub: 'ann' },
      { sub: 'ann', spaces: 'team-42' },
      { sub: 'ann', spaces: [7] },
      { sub: 'ann', spaces: { 'team-42': 'admin' } },
      { sub: 'ann', spaces: ['x'.repeat(5_000)] },
      { sub: 'ann', spaces: Array.from({ length: 2_000 }, (_, index) => `team-${index}`) },
    ];
    for (const claims of odd) {
      expect(await verify({ secret: SECRET }, await signed(claims))).toMatchObject({ code: 'token-invalid' });
    }
  });

  test('checks issuer, audience and clock tolerance', async () => {
    const options = { secret: SECRET, issuer: 'us', audience: 'oxbow', clockToleranceS: 30 };
    const good = { sub: 'ann', spaces: ['*'], iss: 'us', aud: 'oxbow', exp: nowS() - 10 };
    expect(await verify(options, await signed(good))).toMatchObject({ user: 'ann' });
    for (const change of [{ iss: 'them' }, { aud: 'other' }, { iss: undefined }]) {
      const token = await signed({ ...good, ...change });
      expect(await verify(options, token)).toMatchObject({ code: 'token-invalid' });
    }
  });

  test('never repeats the token in a refusal', async () => {
    const token = await signed({ sub: 'ann', spaces: ['*'] }, 'another secret of more than thirty-two bytes!!');
    const refusal = await verify({ secret: SECRET }, token);
    expect(JSON.stringify(refusal)).not.toContain(token.split('.')[1]);
  });

  test('is refused at the start if it is too short', () => {
    expect(() => createVerifier({ secret: 'short' })).toThrow(
      expect.objectContaining({ code: 'config-invalid' }),
    );
  });
});

describe('a public key for tokens', () => {
  const audience = 'rooms';
  const pairs: [string, string, { publicKey: KeyObject; privateKey: KeyObject }][] = [
    ['RSA', 'RS256', generateKeyPairSync('rsa', { modulusLength: 2048 })],
    ['EC', 'ES256', generateKeyPairSync('ec', { namedCurve: 'P-256' })],
    ['Ed25519', 'EdDSA', generateKeyPairSync('ed25519')],
  ];
  for (const [name, alg, { publicKey, privateKey }] of pairs) {
    const pem = publicKey.export({ type: 'spki', format: 'pem' }).toString();
    const token = (): Promise<string> =>
      new SignJWT({ spaces: ['*'], aud: audience }).setProtectedHeader({ alg }).setSubject('ann')
        .setExpirationTime('1h').sign(privateKey);

    test(`of type ${name} verifies only the tokens that its private key signed`, async () => {
      expect(await verify({ publicKey: pem }, await token())).toMatchObject({ user: 'ann' });
      const forged = hmac({ sub: 'ann', spaces: ['*'] }, pem);
      expect(await verify({ publicKey: pem }, forged)).toMatchObject({ code: 'token-invalid' });
    });

    test(`of type ${name} can come from a key set file or a URL`, async () => {
      const keys = JSON.stringify({ keys: [await exportJWK(publicKey)] });
      const file = join(folder, 'keys.json');
      writeFileSync(file, keys);
      expect(await verify({ jwks: file, audience }, await token())).toMatchObject({ user: 'ann' });
      const web = createServer((_request, response) => response.end(keys));
      await new Promise<void>((done) => web.listen(0, '127.0.0.1', done));
      const address = web.address();
      const port = typeof address === 'object' && address !== null ? address.port : 0;
      expect(await verify({ jwks: `http://127.0.0.1:${port}/keys`, audience }, await token())).toMatchObject({ user: 'ann' });
      web.close();
    });
  }

  test('that cannot be loaded now does not make a token invalid, and clients try again', async () => {
    const { privateKey, publicKey } = generateKeyPairSync('ed25519');
    const token = await new SignJWT({ spaces: ['*'], aud: audience }).setProtectedHeader({ alg: 'EdDSA' })
      .setSubject('ann').setExpirationTime('1h').sign(privateKey);
    const keys = JSON.stringify({ keys: [await exportJWK(publicKey)] });
    let isDown = true;
    const web = createServer((_request, response) => {
      if (isDown) response.writeHead(503).end('down');
      else response.end(keys);
    });
    await new Promise<void>((done) => web.listen(0, '127.0.0.1', done));
    const address = web.address();
    const port = typeof address === 'object' && address !== null ? address.port : 0;
    const verifier = createVerifier({ jwks: `http://127.0.0.1:${port}/keys`, audience });
    const ask = (given: string): Promise<Claims | Refusal> =>
      new Promise((done) => verifier.verify(given, replica, done));
    expect(await ask(token)).toMatchObject({ code: 'auth-unavailable', isPassing: true });
    isDown = false;
    expect(await ask(token)).toMatchObject({ user: 'ann' });
    expect(await ask(hmac({ sub: 'ann', spaces: ['*'] }, keys))).toMatchObject({ code: 'token-invalid' });
    web.close();
    web.closeAllConnections();
    const nobody = { jwks: `http://127.0.0.1:${port}/keys`, audience };
    expect(await verify(nobody, token)).toMatchObject({ code: 'auth-unavailable', isPassing: true });
    expect(await verify(nobody, 'no token at all')).toMatchObject({ code: 'token-invalid' });
  });

  test('that cannot verify any token is refused at the start', async () => {
    const weak = generateKeyPairSync('rsa', { modulusLength: 1024 }).publicKey;
    const bitcoin = generateKeyPairSync('ec', { namedCurve: 'secp256k1' }).publicKey;
    const file = join(folder, 'weak.json');
    writeFileSync(file, JSON.stringify({ keys: [await exportJWK(weak)] }));
    const pem = (key: KeyObject): string => key.export({ type: 'spki', format: 'pem' }).toString();
    const cases: [AuthOptions, string][] = [
      [{ publicKey: pem(weak) }, '1024 bits'], [{ publicKey: pem(bitcoin) }, 'secp256k1'],
      [{ jwks: file, audience }, '1024 bits'],
    ];
    for (const [options, why] of cases) {
      expect(() => createVerifier(options)).toThrow(expect.objectContaining({
        code: 'config-invalid', message: expect.stringContaining(why) as string,
      }));
    }
  });

  test('from a key set is refused at the start unless the app is named, because it may sign tokens of other apps', async () => {
    const file = join(folder, 'keys.json');
    writeFileSync(file, JSON.stringify({ keys: [await exportJWK(generateKeyPairSync('ed25519').publicKey)] }));
    for (const rules of [{}, { audience: '' }, { issuer: 'us' }, { requiredClaims: { role: 'authenticated' } }]) {
      expect(() => createVerifier({ jwks: file, ...rules })).toThrow(expect.objectContaining({
        code: 'config-invalid', message: expect.stringContaining('--audience') as string,
      }));
    }
    expect(createVerifier({ jwks: file, audience }).warnings).toEqual([]);
    expect(createVerifier({ jwks: file, requiredClaims: { azp: 'web' } }).warnings).toEqual([]);
  });

  test('is refused at the start if it is not a public key, and so is a key set over plain http', () => {
    const unusable: AuthOptions[] = [
      { publicKey: 'not a key' },
      { publicKey: generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' }).toString() },
      { jwks: '/nowhere/keys.json', audience },
      { jwks: 'http://example.com/keys', audience },
    ];
    for (const options of unusable) {
      expect(() => createVerifier(options)).toThrow(expect.objectContaining({ code: 'config-invalid' }));
    }
  });
});

test('the log warns that the clock may be wrong if a client\'s newer token has also expired when it arrives', async () => {
  const logged: { event: string; user?: unknown }[] = [];
  const verifier = createVerifier({ secret: SECRET }, {
    log: (_level, event, fields) => logged.push({ event, ...fields }),
  });
  const ask = async (user: string, exp: number): Promise<unknown> => {
    const token = await signed({ sub: user, spaces: ['*'], exp });
    return new Promise((done) => verifier.verify(token, replica, done));
  };
  const old = nowS() - 600;
  // A tab that repeats its old token does not prove that the clock is wrong.
  expect(await ask('bob', old)).toMatchObject({ code: 'token-expired', user: 'bob' });
  await ask('bob', old);
  expect(logged).toEqual([]);
  await ask('ann', old);
  await ask('ann', old + 5);
  await ask('ann', old + 10);
  expect(logged).toMatchObject([{ event: 'clock-suspect', user: 'ann' }]);
});

test('`authorize` may give claims, if they are a small object that JSON can hold', async () => {
  const answering = (claims: unknown) =>
    // reason: programs without types may answer anything.
    verify({ authorize: () => ({ user: 'ann', spaces: ['*'], claims: claims as never }) }, 't');
  expect(await answering({ role: 'manager' })).toMatchObject({ payload: '{"role":"manager"}' });
  expect(await answering(undefined)).not.toHaveProperty('payload');
  for (const bad of ['manager', null, [], { n: 1n }, { long: 'x'.repeat(70_000) }]) {
    expect(await answering(bad)).toMatchObject({ code: 'auth-unavailable' });
  }
});

test('development mode accepts only tokens like dev:ann, gives them every right, and warns', async () => {
  expect(createVerifier({ devAuth: true }).warnings.join()).toContain('DEVELOPMENT');
  expect(await verify({ devAuth: true }, 'dev:ann'))
    .toEqual({ user: 'ann', spaces: { '*': 'all' }, payload: '{"sub":"ann"}' });
  expect(await verify({ devAuth: true }, undefined)).toMatchObject({ code: 'token-missing' });
  for (const token of ['ann', 'dev:', `dev:${'x'.repeat(10_000)}`]) {
    expect(await verify({ devAuth: true }, token)).toMatchObject({ code: 'token-invalid' });
  }
});

describe('an `authorize` function of the operator', () => {
  const claims: Claims = { user: 'ann', spaces: { 'team-42': 'r' }, expiresAtMs: 5 };
  const throwing = (error: Error): AuthOptions => ({ authorize: () => { throw error; } });

  test('replaces tokens, and returns rights in the same forms', async () => {
    expect(await verify({ authorize: () => claims }, 'x')).toEqual(claims);
    expect(await verify({ authorize: () => Promise.resolve(claims) }, undefined)).toEqual(claims);
    const listed = { user: null, spaces: ['team-42', 'cal/*'] };
    expect(await verify({ authorize: () => listed }, 'x'))
      .toMatchObject({ user: null, spaces: { 'team-42': 'rw', 'cal/*': 'rw' } });
  });

  test('is called again within the hour if its answer does not say when it expires', async () => {
    vi.useFakeTimers({ toFake: ['Date'], now: 1_000 });
    try {
      const authorize = () => ({ user: 'ann', spaces: ['team-42'] });
      const ends = await Promise.all(Array.from({ length: 20 }, async () => {
        const claims = await verify({ authorize }, 'x');
        return 'expiresAtMs' in claims ? claims.expiresAtMs ?? Infinity : Infinity;
      }));
      expect(Math.min(...ends)).toBeGreaterThanOrEqual(1_000 + 1_800_000);
      expect(Math.max(...ends)).toBeLessThanOrEqual(1_000 + 3_600_000);
      expect(new Set(ends).size).toBeGreaterThan(1);
    } finally {
      vi.useRealTimers();
    }
  });

  test('refuses a user by returning undefined, with an OxbowError, and with errors of jose', async () => {
    expect(await verify({ authorize: () => undefined }, 'x')).toMatchObject({ code: 'token-invalid' });
    const over = new OxbowError('token-expired', 'Your session is over.');
    expect(await verify(throwing(over), 'x')).toEqual({ code: 'token-expired', message: over.message });
    const key = new TextEncoder().encode(SECRET);
    const checking: AuthOptions = {
      authorize: async (token = '') => {
        const { payload } = await jwtVerify(token, key);
        return { user: payload.sub ?? null, spaces: ['*'] };
      },
    };
    expect(await verify(checking, await signed({ sub: 'ann' }))).toMatchObject({ user: 'ann' });
    expect(await verify(checking, 'no token at all')).toMatchObject({ code: 'token-invalid' });
    expect(await verify(checking, await signed({ exp: 1 }))).toMatchObject({ code: 'token-expired' });
  });

  test('that fails lets clients try again, and only the log gets the cause', async () => {
    const cause = new Error('database password is 1234');
    const refusal = await verify(throwing(cause), 'x');
    expect(refusal).toMatchObject({ code: 'auth-unavailable', isPassing: true, cause });
    expect(JSON.stringify(refusal)).not.toContain('1234');
  });

  test('that returns anything else counts as failed, and the log explains the right form', async () => {
    const odd: unknown[] = [
      { user: 'ann' }, { user: 5, spaces: ['*'] }, { user: 'ann', spaces: { a: 'admin' } }, true,
      { user: 'ann', spaces: ['*'], expiresAtMs: NaN },
    ];
    for (const answer of odd) {
      // reason: the test passes values that the types forbid.
      expect(await verify({ authorize: () => answer as Claims }, 'x')).toMatchObject({
        code: 'auth-unavailable', cause: { code: 'config-invalid' },
      });
    }
  });
});

test('a user name with a star is always refused, because rights made of it would match other users', async () => {
  const user = 'a*';
  const spaces = { [`home/${user}`]: 'rw' } as const;
  const asked: [AuthOptions, string][] = [
    [{ authorize: () => ({ user, spaces }) }, 'x'],
    [{ secret: SECRET }, await signed({ sub: user, spaces })],
    [{ devAuth: true }, `dev:${user}`],
  ];
  for (const [options, token] of asked) {
    expect(await verify(options, token)).toEqual({
      code: 'token-invalid', message: expect.stringContaining("contains '*'"),
    });
  }
});

test('createVerifier needs exactly one way to authenticate, and ignores options that are not set', async () => {
  const unusable: unknown[] = [
    undefined, {}, { secret: undefined }, { devAuth: false }, { secret: SECRET, devAuth: true },
    { authorize: 'ann' },
  ];
  for (const options of unusable) {
    // reason: the test passes values that the types forbid.
    expect(() => createVerifier(options as AuthOptions))
      .toThrow(expect.objectContaining({ code: 'config-invalid' }));
  }
  // reason: the test passes values that the types forbid.
  const spare = { secret: SECRET, devAuth: false, authorize: undefined } as unknown as AuthOptions;
  expect(await verify(spare, 'dev:ann')).toMatchObject({ code: 'token-invalid' });
});

test('`verify` never calls its callback before it has returned', () => {
  let isAnswered = false;
  createVerifier({ devAuth: true }).verify('dev:ann', replica, () => (isAnswered = true));
  expect(isAnswered).toBe(false);
});

function verify(options: AuthOptions, token: string | undefined): Promise<Claims | Refusal> {
  return new Promise((done) => createVerifier(options).verify(token, replica, done));
}

function signed(claims: Record<string, unknown>, secret = SECRET): Promise<string> {
  return new SignJWT({ exp: nowS() + 3_600, ...claims })
    .setProtectedHeader({ alg: 'HS256' }).sign(new TextEncoder().encode(secret));
}

function part(value: unknown): string {
  return Buffer.from(JSON.stringify(value)).toString('base64url');
}

/** A well-known forgery: it uses the public key, which everyone knows, as an HMAC secret. */
function hmac(claims: unknown, secret: string): string {
  const text = `${part({ alg: 'HS256' })}.${part(claims)}`;
  return `${text}.${createHmac('sha256', secret).update(text).digest('base64url')}`;
}
