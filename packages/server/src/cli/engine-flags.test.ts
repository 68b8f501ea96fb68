import { expect, test } from 'vitest';
import { isNodeName } from '../cluster/node-name.js';
import { app } from '../drivers/testing/test-app.js';
import { newNodeName, parsePeer, resolveEngine } from '../engine/postgres/operating/options.js';
import { createServer } from '../host/create-server.js';
import { engineOf, ignoredOnDatabase, type EngineFlags } from './engine-flags.js';

const engine = 'postgres://ann@127.0.0.1:1/rooms';

test.each<[string, EngineFlags]>([
  ['--data', { data: './data' }], ['--cluster', { cluster: 'a=x:1' }], ['--config', { config: 'x.json' }],
  ['--partitions', { partitions: true }], ['--label', { label: ['zone=a'] }],
  ['--quorum-reads', { quorumReads: true }], ['--strict-time', { strictTime: true }],
  ['--reset-time', { resetTime: true }],
])('%s is refused beside --engine', (flag, flags) => {
  expect(() => engineOf({ engine, ...flags })).toThrow(`Leave out ${flag}. With --engine, `);
});

test.each<EngineFlags>([{ engineSchema: 'x' }, { enginePasswordFile: 'x' }, { engineSynchronous: true }])(
  '%o is refused without --engine', (flags) => {
    expect(() => engineOf(flags)).toThrow('without a database');
  });

test('the flags of a node reach the engine', () => {
  const given = engineOf({
    engine, engineSchema: 'rooms', engineSynchronous: true, node: 'a', peer: '[::1]:8701',
    together: ['home/*'], clusterTlsCa: 'ca', clusterTlsCert: 'cert', clusterTlsKey: 'key',
  });
  expect(resolveEngine(given ?? '')).toMatchObject({
    url: { schema: 'rooms' }, synchronous: true, node: 'a', peer: { host: '::1', port: 8701 },
    together: ['home/*'], trust: { kind: 'tls', owner: 'a' },
  });
});

test('createServer takes either a folder or a database, and checks the URL at once', () => {
  const options = { app, auth: { devAuth: true } } as const;
  expect(() => createServer(options)).toThrow('Pass `data`');
  expect(() => createServer({ ...options, engine, data: './data' })).toThrow('Cannot use `data`');
  expect(() => createServer({ ...options, engine: 'mysql://x' })).toThrow('postgres://');
  expect(() => createServer({ ...options, engine: { url: engine, schema: 'x'.repeat(64) } })).toThrow('63 bytes');
});

test.each(['', 'host', '8701', 'host:70000', '0.0.0.0:8701', '[::]:1', 'key@host:1', 'a b:1', '::1:1'])(
  'the peer address "%s" is refused', (text) => {
    expect(() => parsePeer(text)).toThrow(expect.objectContaining({ code: 'config-invalid' }));
  });

test.each(['', '---', 'Büro_PC.example.org', 'rooms-oxbow-server-7d9f8b6c5d-x2x7q', `${'a'.repeat(9)}-${'b'.repeat(21)}`])(
  'on the machine "%s", default names are valid and differ', (machine) => {
    const name = newNodeName(machine);
    expect([isNodeName(name), isNodeName(`${name}-128`)]).toEqual([true, true]);
    expect(newNodeName(machine)).not.toBe(name);
  });

test('a node on a database starts with --prefer-zone, and says that the flag has no effect', () => {
  const flags = { engine: 'postgres://host/db', preferZone: 'north' };
  expect(engineOf(flags)).not.toHaveProperty('preferZone');
  expect(ignoredOnDatabase(flags)).toEqual([expect.stringMatching(/^--prefer-zone has no effect/)]);
  expect(ignoredOnDatabase({ preferZone: 'north' })).toEqual([]);
});
