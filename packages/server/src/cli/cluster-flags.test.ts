import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { resolveAdminToken } from '../admin/admin-http.js';
import { resolveCluster } from '../engine/embedded/cluster-options.js';
import type { MemberId } from '../paxos/data/ballot.js';
import { clusterOf, togetherOf } from './cluster-flags.js';
import type { ClusterFlags } from './flags/serve-flags.js';

const SECRET = 'x'.repeat(40);
let folder = '';
let secretFile = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'oxbow-flags-'));
  secretFile = join(folder, 'secret');
  writeFileSync(secretFile, `${SECRET}\n`);
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

test('without flags, a node belongs to no cluster and keeps the name that is stored in its data', () => {
  expect(clusterOf({})).toBeUndefined();
  expect(resolveCluster(undefined, undefined)).toMatchObject({ node: 'a', door: undefined });
  const note = { kind: 'fresh', id: 'web.abcdefgh' as MemberId } as const;
  expect(resolveCluster(undefined, note).node).toBe('web');
  const options = { node: 'b', nodes: 'b=h:1', secret: SECRET };
  expect(() => resolveCluster(options, note)).toThrow(/belongs to node 'web': give --node web/);
});

test('a configuration file means the same as flags, and a flag overrides it', () => {
  const config = join(folder, 'cluster.json');
  writeFileSync(config, JSON.stringify({
    node: 'a', secretFile,
    nodes: { a: { peer: '127.0.0.1:1', client: 'wss://a.example/sync' }, b: { peer: 'h:2' } },
  }));
  const fromFile = clusterOf({ config });
  expect(fromFile).toEqual({
    node: 'a', secret: SECRET,
    nodes: { a: { peer: '127.0.0.1:1', client: 'wss://a.example/sync' }, b: { peer: 'h:2' } },
  });
  expect(resolveCluster(fromFile, undefined)).toMatchObject({
    node: 'a', clientUrl: 'wss://a.example/sync', door: { host: '127.0.0.1', port: 1 },
  });
  const second = clusterOf({ config, node: 'b', clusterSecretFile: secretFile });
  expect(resolveCluster(second, undefined)).toMatchObject({
    node: 'b', clientUrl: undefined, door: { host: undefined, port: 2 },
  });
  expect(resolveCluster(second, undefined)).toMatchObject({ quorumReads: false, strictTime: false });
  const asking = clusterOf({ config, quorumReads: true });
  expect(resolveCluster(asking, undefined).quorumReads).toBe(true);
  const tls = { clusterTlsCa: 'ca', clusterTlsCert: 'cert', clusterTlsKey: 'key' };
  expect(clusterOf({ config, ...tls })).toMatchObject({ tls: { ca: 'ca', cert: 'cert', key: 'key' } });
  expect(clusterOf({ config, ...tls })).not.toHaveProperty('secret');
});

test('a preferred zone comes from the file or a flag, and needs a node that knows its own zone', () => {
  const config = join(folder, 'cluster.json');
  const nodes = { a: { peer: 'h:1', labels: { zone: 'north' } }, b: { peer: 'h:2' } };
  writeFileSync(config, JSON.stringify({ nodes, secretFile, node: 'a', preferZone: 'south' }));
  const zoneOf = (flags: object): unknown => resolveCluster(clusterOf({ config, ...flags }), undefined).preferZone;
  expect([zoneOf({}), zoneOf({ preferZone: 'north' })]).toEqual(['south', 'north']);
  expect(() => zoneOf({ node: 'b' })).toThrow(/does not know its own zone/);
  expect(() => zoneOf({ preferZone: 'two words' })).toThrow(/zone=…/);
  expect(() => clusterOf({ preferZone: 'north' })).toThrow(/--prefer-zone needs --cluster/);
});

test('a node takes its own labels from the list, and flags override them', () => {
  const config = join(folder, 'cluster.json');
  const nodes = { a: { peer: 'h:1', labels: { machine: 'm1', zone: 'north' } }, b: { peer: 'h:2', labels: { machine: 'm2' } } };
  writeFileSync(config, JSON.stringify({ nodes, secretFile }));
  expect(resolveCluster(clusterOf({ config, node: 'b' }), undefined).labels).toEqual({ machine: 'm2' });
  expect(resolveCluster(clusterOf({ config, node: 'a', label: ['machine=m9'] }), undefined).labels)
    .toEqual({ machine: 'm9', zone: 'north' });
});

test('paths in the configuration file are relative to its folder', () => {
  const config = join(folder, 'cluster.json');
  const nodes = { a: { peer: 'h:1' } };
  writeFileSync(config, JSON.stringify({ nodes, secretFile: 'secret' }));
  expect(clusterOf({ config, node: 'a' })).toMatchObject({ secret: SECRET });
  writeFileSync(config, JSON.stringify({ nodes, tls: { ca: 'ca.pem', cert: '/etc/a.pem', key: './a.key' } }));
  expect(clusterOf({ config, node: 'a' })).toMatchObject({
    tls: { ca: join(folder, 'ca.pem'), cert: '/etc/a.pem', key: join(folder, 'a.key') },
  });
});

test('a node may start alone and accept others later', () => {
  const options = clusterOf({ node: 'a', peer: '127.0.0.1:7', clusterSecretFile: secretFile });
  expect([...resolveCluster(options, undefined).list.keys()]).toEqual(['a']);
});

test('the admin token is read from a file, or derived from the secret without revealing it', () => {
  const cluster = { node: 'a', nodes: 'a=h:1', secret: SECRET };
  expect(resolveAdminToken(undefined, undefined)).toBeUndefined();
  expect(resolveAdminToken('y'.repeat(32), cluster)).toBe('y'.repeat(32));
  expect(resolveAdminToken(undefined, cluster)).toMatch(/^[0-9a-f]{64}$/);
  expect(() => resolveAdminToken('short', undefined)).toThrow(expect.objectContaining({ code: 'config-invalid' }));
});

const flaws: [flags: ClusterFlags, why: RegExp][] = [
  [{ cluster: 'a=h:1' }, /--node/],
  [{ node: 'a' }, /--node a needs --cluster/],
  [{ peer: 'h:1' }, /--peer needs --node\. For sync between devices, see --peers/],
  [{ cluster: 'a=h:1', node: 'a', peer: 'h:1' }, /--peer is for a node that starts alone/],
  [{ cluster: 'a=h:1', node: 'a', clusterTlsCa: 'x' }, /belong together/],
  [{ clusterSecretFile: 'x' }, /--cluster-secret-file needs --cluster/],
  [{ clientUrl: 'ws://x' }, /--client-url needs --cluster/],
  [{ config: '/nowhere' }, /Cannot read the configuration file/],
  [{ label: ['machine=m1'] }, /--label needs --cluster/],
  [{ cluster: 'a=h:1', node: 'a', label: ['rack=r1'] }, /a label is machine=… or zone=…/],
  [{ cluster: 'a=h:1', node: 'a', label: ['machine'] }, /a label is machine=… or zone=…/],
  [{ cluster: 'a=h:1', node: 'a', label: ['zone=a', 'zone=b'] }, /one machine and one zone/],
];
for (const [flags, why] of flaws) {
  test(`the command refuses this set of flags: ${Object.entries(flags).flat().join(' ')}`, () => {
    expect(() => clusterOf(flags)).toThrow(expect.objectContaining({ code: 'config-invalid' }));
    expect(() => clusterOf(flags)).toThrow(why);
  });
}

test('a cluster without a secret or certificates is refused, even on loopback', () => {
  const open = { node: 'a', nodes: 'a=127.0.0.1:1' };
  for (const options of [open, { ...open, secret: SECRET, tls: { ca: 'a', cert: 'b', key: 'c' } }]) {
    expect(() => resolveCluster(options, undefined)).toThrow(/exactly one of a cluster secret/);
  }
});

test('with --processes, the server makes its cluster itself, so only --together can be given', () => {
  expect(togetherOf({ partitions: true, together: ['home/*'] })).toEqual(['home/*']);
  expect(togetherOf({})).toEqual([]);
  expect(() => togetherOf({ cluster: 'a=h:1', node: 'a' })).toThrow(/Cannot use --cluster with --processes/);
});
