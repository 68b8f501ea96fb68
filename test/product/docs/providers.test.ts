/** Tries each provider of docs/operate/tokens.md with a local key set and tokens of its shape. */
import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runInNewContext } from 'node:vm';
import type { ReplicaId, SpaceId } from '@oxbow/sdk/internal';
import { Command } from 'commander';
import * as fc from 'fast-check';
import { SignJWT } from 'jose';
import { afterAll, expect, test } from 'vitest';
import { withFlags } from '../../../packages/server/src/cli/flags/flag-table.js';
import { TOKENS } from '../../../packages/server/src/cli/flags/serve-flags.js';
import { authOf } from '../../../packages/server/src/cli/serve.js';
import { rightTo } from '../../../packages/server/src/clients/rights.js';
import { createVerifier } from '../../../packages/server/src/drivers/tokens/auth.js';
import { DefaultSpaces } from '../../../packages/server/src/drivers/tokens/default-spaces.js';

const UUID = '0b9c6f1e-52a7-4d0c-9a55-3f1d7e8c2b40';
/** The claims of a token, and those that differ in the token of another app. */
const SHAPES: Record<string, [own: Record<string, unknown>, other: object]> = {
  'Auth0': [
    { iss: 'https://DOMAIN/', sub: 'google-oauth2|1084', aud: ['API_IDENTIFIER', 'https://DOMAIN/userinfo'], azp: 'spa' },
    { aud: ['OTHER', 'https://DOMAIN/userinfo'] }],
  'Clerk': [{ iss: 'https://FRONTEND_API', sub: 'user_2aB', azp: 'PAGE_ORIGIN', sid: 'sess_1', v: 2, sts: 'active' }, { azp: 'OTHER' }],
  'Supabase': [
    { iss: 'https://PROJECT.supabase.co/auth/v1', sub: UUID, aud: 'authenticated', role: 'authenticated' },
    { iss: 'https://OTHER.supabase.co/auth/v1' }],
  'Firebase': [{ iss: 'https://securetoken.google.com/PROJECT', sub: 'Xk3fQ9', user_id: 'Xk3fQ9', aud: 'PROJECT' }, { aud: 'OTHER' }],
  'Cognito': [
    { iss: 'https://cognito-idp.REGION.amazonaws.com/POOL', sub: UUID, client_id: 'CLIENT_ID', token_use: 'access' },
    { client_id: 'OTHER' }],
  'Entra ID': [
    { iss: 'https://login.microsoftonline.com/TENANT_ID/v2.0', sub: '-q7_Zk0', oid: UUID, aud: 'CLIENT_ID', ver: '2.0' },
    { aud: 'OTHER' }],
  'Keycloak': [{ iss: 'https://DOMAIN/realms/REALM', sub: `f:${UUID}:ann`, aud: 'account', azp: 'CLIENT_ID', typ: 'Bearer' }, { azp: 'OTHER' }],
  'WorkOS': [
    { iss: 'https://api.workos.com/user_management/CLIENT_ID', sub: 'user_01H', client_id: 'CLIENT_ID', sid: 'session_01H' },
    { client_id: 'OTHER' }],
};

const rows = [...readFileSync('docs/operate/tokens.md', 'utf8').matchAll(/^\| ([\w ]+) \| `https:.*?` \| `(.*?)` \| `(.*?)` \|/gm)]
  .map(([, name = '', issuer, app]) => [name, `--issuer ${issuer} ${app}`] as const);
const keys = { RS256: generateKeyPairSync('rsa', { modulusLength: 2_048 }), ES256: generateKeyPairSync('ec', { namedCurve: 'P-256' }) };
const folder = mkdtempSync(join(tmpdir(), 'oxbow-providers-'));
const jwks = join(folder, 'jwks.json');
writeFileSync(jwks, JSON.stringify({ keys: Object.entries(keys).map(([kid, { publicKey }]) => ({ kid, ...publicKey.export({ format: 'jwk' }) })) }));
afterAll(() => rmSync(folder, { recursive: true }));

function verifierOf(flags: string, alg: keyof typeof keys = 'RS256') {
  const verifier = createVerifier(authOf(withFlags(new Command(), TOKENS).parse(['--jwks', jwks, ...flags.split(' ')], { from: 'user' }).opts()));
  expect(verifier.warnings).toEqual([]);
  return async (claims: object) => {
    const token = await new SignJWT({ ...claims }).setProtectedHeader({ alg, kid: alg }).setExpirationTime('1h').sign(keys[alg].privateKey);
    return new Promise((done) => verifier.verify(token, 'device' as ReplicaId, (result) => done('code' in result ? result.code : result.spaces)));
  };
}

test('the table has each provider', () => expect(rows.map(([name]) => name)).toEqual(Object.keys(SHAPES)));

test.each(rows)("the flags for %s give a user their own space, and refuse another app's tokens", async (name, flags) => {
  const [own, other] = SHAPES[name] ?? expect.fail();
  const rightsOf = verifierOf(`${flags} --default-spaces home/{sub}=rw team/*=ask`, name === 'Supabase' ? 'ES256' : 'RS256');
  expect(await rightsOf(own)).toEqual({ [`home/${own['sub']}`]: 'rw', 'team/*': 'ask' });
  expect(await rightsOf({ ...own, ...other })).toBe('token-invalid');
  expect(await rightsOf({ iss: own['iss'], sub: own['sub'] })).toBe('token-invalid');
});

test('no ID widens the default rights, and a `spaces` claim replaces them', async () => {
  const rightsOf = verifierOf('--require-claim azp=web azp=phone --default-spaces {user-{sub}}/*');
  for (const sub of ['*', 'a*', 'ann/x', 'ann}', '{sub}', 'a b', 'zoë']) expect(await rightsOf({ azp: 'web', sub }), sub).toBe('token-invalid');
  expect(await rightsOf({ azp: 'phone', sub: "$'" })).toEqual({ "{user-$'}/*": 'rw' });
  expect(await rightsOf({ azp: 'web', sub: 'ann', spaces: [] })).toEqual({});
  expect(await rightsOf({ azp: 'web', sub: 'ann', spaces: null })).toBe('token-invalid');
});

test('an unfinished sign-in opens nothing', async () => {
  const flagsOf = (name: string) => `--default-spaces a ${new Map(rows).get(name)}`;
  expect(await verifierOf(flagsOf('Clerk'))({ ...SHAPES['Clerk']?.[0], sts: 'pending' })).toBe('token-invalid');
  const rightsOf = verifierOf(`${flagsOf('Supabase')} --require-claim aal=aal2`);
  expect(await Promise.all(['aal1', 'aal2'].map((aal) => rightsOf({ ...SHAPES['Supabase']?.[0], aal })))).toEqual(['token-invalid', { a: 'rw' }]);
});

test.each([
  ['org/{org_id}', { org_id: 'acme' }, 'org/acme'],
  ['{org-{o.id}}/{sub}/* --require-claim o.rol=admin', { o: { id: 'acme', rol: 'admin' } }, '{org-acme}/ann/*'],
  ['org/{https://app.example/org.id}', { 'https://app.example/org': { id: 'acme' } }, 'org/acme'],
  ['org/{custom:org-id}', { 'custom:org-id': 'acme' }, 'org/acme'],
  ['{site-7}/{sub}', {}, '{site-7}/ann'], ['news/{site-7}', {}, 'news/{site-7}'], ['news/\\{lobby}', { lobby: 'a' }, 'news/{lobby}'],
])('--default-spaces %s with the claims %j opens %s', async (flags, claims, space) => {
  expect(await verifierOf(`--audience a --default-spaces ${flags}`)({ aud: 'a', sub: 'ann', ...claims })).toEqual({ [space]: 'rw' });
});

test('an unusable claim gives nothing, leaves the other rights, and is logged once for each cause', () => {
  const events: string[] = [];
  const defaults = new DefaultSpaces(['home/{sub}', 'org/{o.id}'], { log: (_, event) => events.push(event) });
  const odd = [null, '', 7, true, ['a'], {}, '*', 'a*', 'a/b', 'a}', '{sub}', 'a b', 'a'.repeat(1_000)];
  for (const o of [undefined, null, 'id', Object.create({ id: 'a' }), ...odd.map((id) => ({ id }))]) {
    expect(defaults.claimsOf('ann', { sub: 'ann', o })).toEqual({ user: 'ann', spaces: { 'home/ann': 'rw' } });
  }
  expect(events).toEqual(['claim-unusable', 'claim-unusable']);
});

test("no accepted pattern lets one organisation into another's space", async () => {
  const textOf = (...units: string[]) => fc.string({ unit: fc.constantFrom(...units), maxLength: 3 });
  const around = textOf('a', '/', '{', '}', '*', '-', '{o.id}');
  await fc.assert(fc.property(around, around, textOf('a', '/', '*', '}', '-'), (before, after, other) => {
    let defaults: DefaultSpaces;
    try {
      defaults = new DefaultSpaces([`${before}{o.id}${after}`], { log: () => undefined });
    } catch (error) {
      return void expect(error).toMatchObject({ code: 'config-invalid' });
    }
    const [ours, theirs] = ['aa', other].map((id) => Object(defaults.claimsOf('ann', { o: { id } })));
    const space = Object.keys(ours.spaces)[0]?.replace('*', '') as SpaceId;
    expect(rightTo(space, theirs)).toBe(other === 'aa' ? 'rw' : 'none');
  }), { numRuns: 2_000 });
});

test('the server warns of a tag that may be meant as a claim', () => {
  const { warnings } = createVerifier({ jwks, audience: 'rooms', defaultSpaces: ['{team}/*'] });
  expect(warnings).toEqual([expect.stringContaining('all users share')]);
});

test.each([
  ['login_required', 401], ['invalid_grant', 401], ['missing_refresh_token', 401], ['timeout', undefined],
])("the manual's client for Auth0 gives the error %s the status %s", async (error, status) => {
  const [code = ''] = /const SESSION_ENDED.*?^\}\);/ms.exec(readFileSync('docs/features/providers.md', 'utf8')) ?? [];
  const auth0 = { getTokenSilently: () => Promise.reject(Object.assign(new Error(error), { error })) };
  const thrown = await runInNewContext(`${code} client.token()`, { app: {}, auth0, defineClient: Object }).catch(Object);
  expect([thrown.error, thrown.status]).toEqual([error, status]);
});

test.each([
  ['home/{sub}', 'key set alone'], ['home/{sub}* --audience a', 'longer ID'], ['{sub}/* --audience a', 'shared space'],
  ['org/{org_id --audience a', 'all users'], ['org/{} --audience a', 'all users'], ['org/{o.id}* --audience a', 'longer ID'],
  ['org/{org_id}{sub} --audience a', 'longer ID'], ['{org_id}/* --audience a', 'shared space'], ['{{team}}/* --audience a', 'shared space'],
  ['home/{sub} --require-claim token_use=access', 'identify the app'],
  ['*=all --audience a', 'bypass'], ['home/{sub}=write --audience a', 'the rights are'], ['a --require-claim azp=', 'name=value'],
])('--default-spaces %s is refused at the start', (flags, why) => {
  expect(() => verifierOf(`--default-spaces ${flags}`)).toThrow(why);
});
