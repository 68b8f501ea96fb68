/**
 * A real OpenID Connect provider on this machine, at which anybody signs in by typing an address.
 * It has its own pages, because those of the library load a font from the internet.
 */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { exportJWK, generateKeyPair } from 'jose';
import Provider from 'oidc-provider';

const LOGIN_PAGE = '<!doctype html><title>Provider</title><form method="post"><input name="login" aria-label="Account"><button>Continue</button></form>';
/** The calendar's server may have a pinned date, which is far from ours. */
const LIFETIME_S = 30 * 365 * 86_400;

export interface TestProvider {
  /** The settings with which a calendar uses this provider. */
  readonly env: Readonly<Record<string, string>>;
  /** Claims that replace the usual ones of an account: a verified address and a name. */
  readonly claims: Map<string, object>;
  close(): Promise<void>;
}

/** Leads this process's requests for `issuer` to `home`, and lets none leave the machine. */
function impersonate(issuer: string, home: string): () => void {
  const realFetch = globalThis.fetch;
  globalThis.fetch = (address, init) => {
    const url = new URL(String(address));
    if (url.hostname === '127.0.0.1') return realFetch(address, init);
    if (url.origin !== issuer) return Promise.reject(new Error(`No test may reach ${url.origin}.`));
    const headers = new Headers(init?.headers);
    headers.set('x-forwarded-host', url.host);
    headers.set('x-forwarded-proto', 'https');
    return realFetch(home + url.pathname + url.search, { ...init, headers });
  };
  return () => void (globalThis.fetch = realFetch);
}

/** With `posesAs`, the provider answers under that issuer, but only within this process. */
export async function startProvider(calendarOrigin: string, posesAs?: string): Promise<TestProvider> {
  const web = createServer().listen(0, '127.0.0.1');
  await once(web, 'listening');
  const home = `http://127.0.0.1:${(web.address() as AddressInfo).port}`;
  const issuer = posesAs ?? home;
  const stopPosing = posesAs === undefined ? undefined : impersonate(posesAs, home);
  const client = { client_id: 'calendar', client_secret: 'a secret: with+odd/signs' };
  const claims = new Map<string, object>();
  const { privateKey } = await generateKeyPair('ES256', { extractable: true });
  const provider = new Provider(issuer, {
    clients: [{ ...client, redirect_uris: [`${calendarOrigin}/auth/callback`], id_token_signed_response_alg: 'ES256' }],
    jwks: { keys: [await exportJWK(privateKey)] },
    cookies: { keys: ['only for tests'] },
    claims: { openid: ['sub', 'hd'], email: ['email', 'email_verified', 'xms_edov'], profile: ['name'] },
    features: { devInteractions: { enabled: false } },
    pkce: { required: () => true },
    ttl: { IdToken: LIFETIME_S, AccessToken: 600, Interaction: 600, Session: 3_600, Grant: 3_600 },
    renderError: (context, details) => void (context.body = JSON.stringify(details)),
    findAccount: (_, sub) => ({
      accountId: sub,
      claims: () => {
        const name = sub.replace(/@.*/, '').replace(/^./, (letter) => letter.toUpperCase());
        return { sub, name, email: sub, email_verified: true, ...claims.get(sub) };
      },
    }),
  });

  async function interact(request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (request.method !== 'POST') return void response.setHeader('content-type', 'text/html').end(LOGIN_PAGE);
    const accountId = new URLSearchParams(await text(request)).get('login') ?? '';
    if (accountId === '') return provider.interactionFinished(request, response, { error: 'access_denied' });
    const grant = new provider.Grant({ accountId, clientId: client.client_id });
    grant.addOIDCScope('openid email profile');
    const consent = { grantId: await grant.save() };
    await provider.interactionFinished(request, response, { login: { accountId }, consent });
  }

  provider.proxy = posesAs !== undefined;
  const serve = provider.callback();
  web.on('request', (request, response) =>
    void (request.url?.startsWith('/interaction/') ? interact(request, response) : serve(request, response)));
  return {
    env: { OIDC_ISSUER: issuer, OIDC_CLIENT_ID: client.client_id, OIDC_CLIENT_SECRET: client.client_secret },
    claims,
    async close() {
      web.close().closeAllConnections();
      await once(web, 'close');
      stopPosing?.();
    },
  };
}
