/** Users sign in at oidc-provider: through the official MCP client, and as a page would. */
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import {
  Client, StreamableHTTPClientTransport, UnauthorizedError,
  type OAuthClientProvider, type StoredOAuthClientInformation, type StoredOAuthTokens,
} from '@modelcontextprotocol/client';
import { deleteSpace, work } from '@oxbow/sdk/backend';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import Provider, { type Configuration } from 'oidc-provider';
import { expect, it, onTestFinished } from 'vitest';
import { startServer } from '../../../packages/server/src/cli/testing/server-process.js';
import { freePort } from '../../shared/bench/free-ports.js';
import { newProject } from '../../product/dev/project.js';
import { Shop } from './shop.js';

const SCOPE = 'shop';

async function startIssuer(more: Configuration = {}): Promise<string> {
  const port = await freePort();
  const issuer = `http://127.0.0.1:${port}`;
  const web = new Provider(issuer, {
    jwks: { keys: [generateKeyPairSync('rsa', { modulusLength: 2_048 }).privateKey.export({ format: 'jwk' })] },
    scopes: ['openid', 'offline_access', SCOPE],
    features: {
      registration: { enabled: true },
      resourceIndicators: { getResourceServerInfo: (_, audience) => ({ scope: SCOPE, audience, accessTokenFormat: 'jwt' }) },
    },
    extraTokenClaims: (_, token) => ('accountId' in token ? { spaces: { [`home/${token.accountId}`]: 'rw' } } : undefined),
    ...more,
  }).listen(port, '127.0.0.1');
  onTestFinished(() => void web.close());
  await once(web, 'listening');
  return issuer;
}

/** What an agent stores between two connections. */
class Agent implements OAuthClientProvider {
  signInUrl: URL | undefined;
  #client: StoredOAuthClientInformation | undefined;
  #tokens: StoredOAuthTokens | undefined;
  #verifier = '';

  constructor(readonly redirectUrl: string) {}

  get clientMetadata() {
    return { redirect_uris: [this.redirectUrl], token_endpoint_auth_method: 'none', grant_types: ['authorization_code', 'refresh_token'] };
  }

  clientInformation = () => this.#client;
  saveClientInformation = (client: StoredOAuthClientInformation) => void (this.#client = client);
  tokens = () => this.#tokens;
  saveTokens = (tokens: StoredOAuthTokens) => void (this.#tokens = tokens);
  codeVerifier = () => this.#verifier;
  saveCodeVerifier = (verifier: string) => void (this.#verifier = verifier);
  redirectToAuthorization = (url: URL) => void (this.signInUrl = url);
}

/** Follows the redirects and submits the forms for login and consent, as a browser would. */
async function signIn({ signInUrl, redirectUrl }: Pick<Agent, 'signInUrl' | 'redirectUrl'>, login: string): Promise<URLSearchParams> {
  const cookies = new Map<string, string>();
  let url = signInUrl ?? expect.fail('The agent has not asked its user to sign in.');
  let form: RequestInit = {};
  while (!url.href.startsWith(redirectUrl)) {
    const response = await fetch(url, { ...form, redirect: 'manual', headers: { cookie: [...cookies.values()].join('; ') } });
    for (const cookie of response.headers.getSetCookie()) cookies.set(cookie.replace(/=.*/, ''), cookie.replace(/;.*/, ''));
    const [page, location] = [await response.text(), response.headers.get('location')];
    if (location !== null) [url, form] = [new URL(location, url), {}];
    else {
      const prompt = /name="prompt" value="(\w+)"/.exec(page)?.[1] ?? expect.fail(page);
      form = { method: 'POST', body: new URLSearchParams({ prompt, login, password: 'any' }) };
    }
  }
  return url.searchParams;
}

it.each([
  ['2025-11-25', 'legacy'], ['2026-07-28', 'auto'],
] as const)('a client of %s signs in, has the rights of its user, and renews a refused token', async (revision, mode) => {
  const [issuer, port] = [await startIssuer(), await freePort()];
  const url = new URL(`http://127.0.0.1:${port}/sync/mcp`);
  const shop = await new Shop({ port, auth: { jwks: `${issuer}/jwks`, issuer, audience: url.href }, calls: { issuer, scope: SCOPE } }).start();
  onTestFinished(() => shop.close());
  const agent = new Agent(`${issuer}/back-to-the-agent`);
  const newClient = () => new Client({ name: 'agent', version: '1' }, { versionNegotiation: { mode } });
  const newTransport = () => new StreamableHTTPClientTransport(url, { authProvider: agent });

  await expect(newClient().connect(newTransport())).rejects.toThrow(UnauthorizedError);
  // After the redirect, a new transport has not seen the 401, so it needs the well-known path.
  await newTransport().finishAuth(await signIn(agent, 'ann'));
  const client = newClient();
  await client.connect(newTransport());
  onTestFinished(() => client.close());
  expect(client.getNegotiatedProtocolVersion()).toBe(revision);
  const stock = (space: string) => client.callTool({ name: 'stock', arguments: { space, args: { id: 'nail', stock: 1 } } });
  expect(await stock('home/ann')).toMatchObject({ isError: false });
  expect(await stock('home/bob')).toMatchObject({ structuredContent: { code: 'forbidden' } });

  agent.saveTokens({ ...agent.tokens() ?? expect.fail(), access_token: 'no-longer-valid' });
  expect(await stock('home/ann')).toMatchObject({ isError: false });
});

const TEAM_APP = `import { defineApp, mutation, table, unchecked } from '@oxbow/sdk';
import { coordination, enqueue } from '@oxbow/sdk/backend';

export default defineApp({
  name: 'team', version: 1,
  tables: { ...coordination.tables, note: table()({ key: 'id' }) },
  mutations: {
    ...coordination.mutations,
    add: mutation({ args: unchecked(), apply: (tx, id) => tx.note.put({ id, by: tx.user }) }),
    order: mutation({ args: unchecked(), apply() {}, server: { after: (tx, id) => void enqueue(tx, 'deliver', id) } }),
  },
});`;

it('with flags alone, an organisation shares its space, outsiders are refused, and a backend runs a job there', async () => {
  const [resource, redirectUrl] = ['https://sync.example', 'http://127.0.0.1/back'];
  const client = { client_id: 'page', client_secret: 'of the test' };
  const orgs: Record<string, object> = { ann: { id: 'acme' }, bob: { id: 'acme' }, cy: { id: 'other' }, dee: { id: '*' } };
  const issuer = await startIssuer({
    extraTokenClaims: (_, token) => ('accountId' in token ? { o: orgs[token.accountId] } : undefined),
    clients: [{ ...client, redirect_uris: [redirectUrl], token_endpoint_auth_method: 'client_secret_post' }],
  });
  async function tokenOf(user: string): Promise<string> {
    const asked = { client_id: 'page', redirect_uri: redirectUrl, resource };
    const signInUrl = new URL(`${issuer}/auth?${new URLSearchParams({ ...asked, response_type: 'code', scope: SCOPE })}`);
    const code = (await signIn({ signInUrl, redirectUrl }, user)).get('code') ?? '';
    const body = new URLSearchParams({ ...asked, ...client, code, grant_type: 'authorization_code' });
    return Object(await (await fetch(`${issuer}/token`, { method: 'POST', body })).json()).access_token;
  }

  const { root, save } = newProject();
  const [secret, nextSecret] = [randomUUID(), randomUUID()];
  save('team.mjs', TEAM_APP);
  save('backend-token', `\uFEFF${secret}\r\n`);
  const node = await startServer(`${root}/data`, [
    '--app', `${root}/team.mjs`, '--default-spaces', 'home/{sub}=rw', 'org/{o.id}=rw', '--backend-token-file', `${root}/backend-token`,
    '--jwks', `${issuer}/jwks`, '--issuer', issuer, '--audience', resource,
  ]);
  onTestFinished(async () => void await node.end('SIGTERM'));
  const { default: app } = await import(`${root}/team.mjs`);
  async function open(user: string, space: string, given?: string) {
    const sync = [server(node.url, { token: given ?? await tokenOf(user) })];
    const replica = await openReplica({ app, user, storage: memory(), sync, onReport: () => undefined });
    onTestFinished(() => replica.close({ discard: true }));
    return Object(await replica.open(space));
  }

  const [anns, bobs, backends] = [await open('ann', 'org/acme'), await open('bob', 'org/acme'), await open('backend', 'org/acme', secret)];
  anns.mutate.add('milk');
  bobs.mutate.order('tea');
  const stop = new AbortController();
  const working = work(backends, { deliver: (id: string) => backends.mutate.add(id).until('decided') }, { signal: stop.signal });
  for (const space of [anns, bobs]) {
    await expect.poll(() => space.read((tx: object) => Object(tx).note.all())).toEqual([{ id: 'milk', by: 'ann' }, { id: 'tea', by: 'backend' }]);
  }
  stop.abort();
  await working;

  for (const [user, space] of [['cy', 'org/acme'], ['dee', 'org/acme'], ['eve', 'org/acme'], ['eve', 'org/{o.id}'], ['ann', 'home/bob']] as const) {
    const { health } = await open(user, space);
    await expect.poll(() => health.stalled?.code).toBe('forbidden');
  }
  expect(await (await open('eve', 'home/eve')).mutate.add('jam').until('committed')).toEqual({ kind: 'applied' });

  save('backend-token', nextSecret);
  node.signal('SIGHUP');
  await expect.poll(() => node.logged.map(({ event }) => event)).toContain('secrets-read');
  const { health } = await open('backend', 'org/acme', secret);
  await expect.poll(() => health.stalled?.code).toBe('token-invalid');
  await expect(deleteSpace({ url: node.url, token: secret }, 'home/eve')).rejects.toMatchObject({ code: 'admin-unauthorized' });
  await deleteSpace({ url: node.url, token: nextSecret }, 'home/eve');
});
