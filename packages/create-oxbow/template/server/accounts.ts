/** Sign-in by better-auth. Its JWT plugin turns a session into a token for the sync server. */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { join } from 'node:path';
import type { Authorize } from '@oxbow/server';
import { betterAuth, type BetterAuthOptions } from 'better-auth';
import { getMigrations } from 'better-auth/db/migration';
import { toNodeHandler } from 'better-auth/node';
import { jwt } from 'better-auth/plugins/jwt';
import { createLocalJWKSet, jwtVerify } from 'jose';
import { PostgresDialect, SqliteDialect } from 'kysely';
import Sqlite from 'libsql';
import pg from 'pg';
import { rightsOf } from '../src/base.ts';

type Place = { data: string; engine?: string; secret?: string };
const TOKENS = { issuer: 'oxbow-app', audience: 'oxbow-app-sync' };

export async function openAccounts(baseURL: BetterAuthOptions['baseURL'], place: Place) {
  const options = {
    baseURL,
    ...storeOf(place),
    emailAndPassword: { enabled: true },
    session: { expiresIn: 90 * 86_400 },
    rateLimit: { enabled: true, customRules: { '/sign-*/email': { window: 60, max: 10 } } },
    advanced: { cookiePrefix: 'oxbow-app' },
    telemetry: { enabled: false },
    plugins: [jwt({ jwt: { ...TOKENS, definePayload: () => ({}) } })],
  } satisfies BetterAuthOptions;
  await (await getMigrations(options)).runMigrations();
  const auth = betterAuth(options);
  const handle = toNodeHandler(auth);

  const authorize: Authorize = async (token = '') => {
    const keys = createLocalJWKSet(await auth.api.getJwks());
    const { sub, exp } = (await jwtVerify(token, keys, TOKENS)).payload;
    return sub && exp ? { user: sub, spaces: rightsOf(sub), expiresAtMs: exp * 1000 } : undefined;
  };

  function routes(request: IncomingMessage, response: ServerResponse, next: () => void): void {
    const { url, headers, socket } = request;
    if (!url?.startsWith('/api/auth/')) return next();
    if (headers['transfer-encoding'] || Number(headers['content-length']) > 10_000) return void response.writeHead(413).end();
    // The rate limit counts by this header. Trust only the entry that an HTTPS proxy has added.
    const proxied = typeof baseURL === 'string' && baseURL.startsWith('https:') && headers['x-forwarded-for'];
    headers['x-forwarded-for'] = proxied ? String(proxied).split(',').at(-1) : socket.remoteAddress;
    handle(request, response).catch((error: unknown) => {
      console.error('Sign-in has failed:', error);
      response.destroy();
    });
  }
  return { authorize, routes };
}

/** The secret signs the cookies and encrypts the key of the tokens. */
function storeOf({ data, engine, secret }: Place): Pick<BetterAuthOptions, 'secret' | 'database'> {
  if (engine) {
    if (!secret || secret.length < 32) throw new Error('With ENGINE, set SECRET to at least 32 random characters.');
    const pool = new pg.Pool({ connectionString: engine }).on('error', ({ message }) => console.warn(message));
    const dialect = new PostgresDialect({ pool });
    return { secret, database: { dialect, type: 'postgres', schemaName: 'accounts', transaction: true } };
  }
  mkdirSync(data, { recursive: true, mode: 0o700 });
  const file = join(data, 'secret');
  if (!existsSync(file)) writeFileSync(file, randomBytes(32).toString('hex'), { mode: 0o600, flush: true });
  const dialect = new SqliteDialect({ database: new Sqlite(join(data, 'accounts.sqlite')) });
  return { secret: readFileSync(file, 'utf8'), database: { dialect, type: 'sqlite', transaction: true } };
}
