/**
 * Sign-in, by better-auth. Its JWT plugin makes the tokens for the sync server, and publishes the
 * keys that check them. The accounts are in memory and are copied to a file, which is enough for a
 * demo. A real app gives better-auth a database.
 */
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { deserialize, serialize } from 'node:v8';
import { betterAuth } from 'better-auth';
import { memoryAdapter, type MemoryDB } from 'better-auth/adapters/memory';
import { toNodeHandler } from 'better-auth/node';
import { jwt } from 'better-auth/plugins/jwt';
import { rightsOf } from '../model/spaces.js';
import type { Role } from '../model/tables.js';

export const AUDIENCE = 'inspections-sync';

export interface Person {
  readonly user: string;
  readonly name: string;
  readonly email: string;
}

export interface Accounts {
  readonly people: Readonly<Record<Role, Person>>;
  /** The password of all demo accounts. */
  readonly password: string;
  /** Answers a request below `/api/auth/`. */
  answer(request: IncomingMessage, response: ServerResponse): Promise<void>;
  /** A token that may write everything. It must never reach a browser. */
  backendToken(): Promise<string>;
  addressOf(user: string): Promise<string | undefined>;
}

interface Saved {
  readonly secret: string;
  readonly password: string;
  readonly tables: MemoryDB;
}

export async function openAccounts(file: string, origin: string): Promise<Accounts> {
  const saved = load(file);
  const { secret, password, tables } = saved;
  const auth = betterAuth({
    baseURL: origin,
    secret,
    database: memoryAdapter(tables),
    emailAndPassword: { enabled: true },
    disabledPaths: ['/sign-up/email'],
    // better-auth counts by the address in `x-forwarded-for`, which `answer` sets.
    rateLimit: { enabled: true, customRules: { '/sign-in/email': { window: 60, max: 10 } } },
    telemetry: { enabled: false },
    plugins: [jwt({
      jwt: {
        audience: AUDIENCE,
        definePayload: ({ user }) => ({ spaces: rightsOf(user.id) }),
      },
    })],
  });

  async function demoAccount(name: string): Promise<Person> {
    const email = `${name.toLowerCase()}@inspections.example`;
    const { internalAdapter } = await auth.$context;
    const { user } = await internalAdapter.findUserByEmail(email)
      ?? await auth.api.signUpEmail({ body: { name, email, password } });
    return { user: user.id, name, email };
  }

  const people = {
    manager: await demoAccount('Manager'),
    inspector: await demoAccount('Inspector'),
    viewer: await demoAccount('Viewer'),
  };
  // The first request for the keys makes them.
  await auth.api.getJwks();
  save(file, saved);

  const handle = toNodeHandler(auth);
  return {
    people,
    password,
    async answer(request, response) {
      // No proxy sets this header, so a client could forge it to evade the rate limit.
      request.headers['x-forwarded-for'] = request.socket.remoteAddress;
      await handle(request, response);
      save(file, saved);
    },
    async backendToken() {
      const payload = { sub: 'backend', spaces: { '*': 'all' } };
      return (await auth.api.signJWT({ body: { payload } })).token;
    },
    async addressOf(user) {
      const { internalAdapter } = await auth.$context;
      return (await internalAdapter.findUserById(user))?.email;
    },
  };
}

function load(file: string): Saved {
  // reason: only `save` writes this file.
  if (existsSync(file)) return deserialize(readFileSync(file)) as Saved;
  return {
    secret: randomBytes(32).toString('base64url'),
    password: randomBytes(8).toString('hex'),
    tables: { user: [], account: [], session: [], verification: [], jwks: [] },
  };
}

/** Not JSON, because the rows have dates. The rename keeps a crash from leaving half a file. */
function save(file: string, saved: Saved): void {
  writeFileSync(`${file}.new`, serialize(saved), { mode: 0o600, flush: true });
  renameSync(`${file}.new`, file);
}
