/** Checks each file of deploy/ with the linter of its kind. No test here starts a server. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { SERVER_VERSION } from '../../../packages/server/src/host/version.js';
import {
  ALL_OPTIONS, CHART, composeProject, DEPLOY, offline, rendered, ROOT, run, valuesOf, type Engine,
} from './tools.js';

const folder = mkdtempSync(join(tmpdir(), 'oxbow-deploy-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test.each(['one-server', 'three-nodes', 'postgres'])('%s.yaml is valid, names its volumes and publishes only on loopback', async (name) => {
  const services = Object.values((await composeProject(join(DEPLOY, `compose/${name}.yaml`))).services);
  // Compose takes `a:/data` for a path on a Windows drive, and makes an anonymous volume of it.
  expect(services.flatMap(({ volumes }) => volumes).filter(({ source }) => source === undefined)).toEqual([]);
  expect(new Set(services.flatMap(({ ports = [] }) => ports.map((port) => port.host_ip)))).toEqual(new Set(['127.0.0.1']));
});

test.each(['embedded', 'postgres'] as const)('Helm finds no fault in the chart for the engine %s', async (engine) => {
  await offline('helm', ['lint', '--strict', CHART, ...valuesOf(engine, ALL_OPTIONS)]);
});

test('the chart has the version of the server', () => {
  expect(readFileSync(join(CHART, 'Chart.yaml'), 'utf8')).toContain(`appVersion: ${SERVER_VERSION.split('+')[0]}\n`);
});

test('the chart refuses values with which the pods would not start, or would show a password', async () => {
  const cases: [Engine, string, RegExp][] = [
    ['embedded', 'replica=3', /replica.*not allowed/],
    ['embedded', 'replicas=65', /at most 64 nodes/],
    ['embedded', 'flags.port=80', /sets --port itself/],
    ['embedded', 'flags.jwks="keys.json"', /exactly one way to check tokens/],
    ['embedded', 'postgres.url="postgres://database"', /Set engine=postgres/],
    ['postgres', 'postgres.url=""', /either postgres.url or/],
    ['postgres', 'postgres.url="postgres://ann:hunter2@database"', /contains a password/],
  ];
  await Promise.all([
    ...cases.map(([engine, value, message]) => expect(rendered(engine, [value])).rejects
      .toHaveProperty('stderr', expect.stringMatching(message))),
    expect(rendered('embedded', [], 'x'.repeat(24))).rejects.toThrow(/at most 23 characters/),
  ]);
});

test('the chart passes numbers, lists and special characters on as they were meant', async () => {
  const text = await rendered('embedded', ['flags={"user-quota":1000000,"origin":["a","b"],"issuer":"$(X): \\"y\\""}']);
  for (const value of ['"1000000"', '"a b"', '"$$(X): \\"y\\""']) expect(text).toContain(`value: ${value}\n`);
});

test('the chart takes the flags for S3, and its ingress forwards the routes of files', async () => {
  const text = await rendered('postgres', [...ALL_OPTIONS, 'flags.s3-region="r"', 'secretFiles.s3-secret-file={"name":"a","key":"b"}']);
  expect(text).toMatch(/OXBOW_S3_REGION.*OXBOW_S3_SECRET_FILE/s);
  expect(text).toMatch(/path: \/sync\s+pathType: Prefix/);
});

test('the ingress of the chart forwards the path at which MCP clients look for the sign-in', async () => {
  expect(await rendered('postgres', [...ALL_OPTIONS, 'flags.calls=true', 'flags.calls-issuer="https://login.example"']))
    .toContain('path: /.well-known/oauth-protected-resource/sync/mcp');
});

test('the chart passes on an account, labels and annotations, and keeps the labels of its selector', async () => {
  const text = await rendered('postgres', [
    'serviceAccount={"create":true,"annotations":{"role":"files"}}', 'service.annotations={"scheme":"internal"}',
    'podLabels={"team":"true","app.kubernetes.io/name":"other"}',
  ]);
  expect(text).toMatch(/kind: ServiceAccount\n.*?name: "oxbow".*?annotations: \{"role":"files"\}/s);
  for (const part of ['serviceAccountName: "oxbow"', 'team: "true"', 'annotations: {"scheme":"internal"}']) expect(text).toContain(part);
  expect(text).not.toContain('name: other');
  const borrowed = await rendered('embedded', ['serviceAccount.name="ours"']);
  expect([borrowed.includes('serviceAccountName: "ours"'), borrowed.includes('kind: ServiceAccount')]).toEqual([true, false]);
});

test.each([undefined, 'cluster.conf', 'postgres.conf'])('systemd accepts the units, with the drop-in %s', async (dropIn) => {
  const units = mkdtempSync(join(folder, 'units-'));
  const names = readdirSync(join(DEPLOY, 'systemd')).filter((name) => /\.(service|timer)$/.test(name));
  // systemd checks that the programs exist.
  const read = (name: string): string => readFileSync(join(DEPLOY, 'systemd', name), 'utf8')
    .replaceAll('/srv/oxbow/node_modules/.bin/oxbow', join(ROOT, 'packages/server/bin/oxbow.js'));
  for (const name of names) writeFileSync(join(units, name), read(name));
  mkdirSync(join(units, 'oxbow.service.d'));
  if (dropIn !== undefined) writeFileSync(join(units, 'oxbow.service.d', dropIn), read(dropIn));
  // An unknown setting is only a warning.
  expect(await offline('systemd-analyze', ['verify', ...names.map((name) => join(units, name))]))
    .toEqual({ stdout: '', stderr: '' });
});

test.each(['oxbow', 'oxbow-backup'])('systemd rates the exposure of %s.service at 2 of 10 at most', async (name) => {
  await offline('systemd-analyze', ['security', '--offline=true', '--threshold=20', join(DEPLOY, `systemd/${name}.service`)]);
});

test('make-secrets.sh makes different secrets in a private folder, and keeps those that exist', async () => {
  const [script, secrets] = [join(DEPLOY, 'make-secrets.sh'), join(folder, 'my secrets')];
  await offline('shellcheck', [script]);
  const made = async (): Promise<string[]> => {
    await run(script, [secrets]);
    return readdirSync(secrets).map((name) => readFileSync(join(secrets, name), 'utf8'));
  };
  const first = await made();
  expect(new Set(first.filter((secret) => /^[0-9a-f]{64}$/.test(secret))).size).toBe(5);
  expect(statSync(secrets).mode & 0o777).toBe(0o700);
  expect(await made()).toEqual(first);
});

test('the chart routes the requests of a link over HTTP to one pod', async () => {
  const text = await rendered('postgres', ['ingress={"enabled":true,"host":"a.example","annotations":{"a":"b"}}', 'service.type="LoadBalancer"']);
  expect(text).toMatch(/"a":"b","nginx.ingress.kubernetes.io\/upstream-hash-by":"\$arg_poll/);
  expect(text).toContain('sessionAffinity: ClientIP');
  expect(await rendered('postgres', [])).not.toContain('sessionAffinity');
});
