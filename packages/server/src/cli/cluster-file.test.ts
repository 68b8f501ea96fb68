import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { readClusterFile } from './cluster-file.js';

const folder = mkdtempSync(join(tmpdir(), 'oxbow-config-'));
afterAll(() => rmSync(folder, { recursive: true }));

function read(text: string) {
  writeFileSync(join(folder, 'cluster.json'), text);
  return readClusterFile(join(folder, 'cluster.json'));
}

test('the configuration file of a cluster has the same meaning as the flags', () => {
  const file = read(JSON.stringify({
    nodes: { b: { peer: 'h:2' }, a: { peer: 'h:1', client: 'wss://a.example/sync' } },
    node: 'a', tls: { ca: 'ca.pem', cert: 'a.pem', key: 'a.key' },
  }));
  expect([...(file.nodes ?? [])]).toEqual([
    ['a', { peerAddress: 'h:1', clientUrl: 'wss://a.example/sync' }], ['b', { peerAddress: 'h:2' }],
  ]);
  expect(file).toMatchObject({ node: 'a', tls: { ca: join(folder, 'ca.pem'), key: join(folder, 'a.key') } });
});

test('the configuration file may begin with a byte order mark', () => {
  expect(read('\uFEFF{\r\n"secretFile": "s", "strictTime": false\r\n}\r\n'))
    .toEqual({ secretFile: join(folder, 's'), strictTime: false });
});

test.each([
  ['{', /line 1: this is not JSON/],
  ['[]', /the file is not an object/],
  ['{\n"nods":{}}', /line 2: 'nods' in the file is unknown \(known are nodes, node, /],
  ['{"nodes":{"a":"h:1"}}', /`nodes.a` is not an object/],
  ['{"nodes":{"a":{"peer":"h:1","clients":"x"}}}', /'clients' in `nodes.a` is unknown/],
  ['{"nodes":{"a":{"peer":1}}}', /`nodes.a.peer` is not a text/],
  ['{"nodes":{"a":{"peer":"h:1","client":"http://x"}}}', /not ws:/],
  ['{"nodes":{\n"a":{"peer":"h:1"},\n"a":{"peer":"h:2"}}}', /line 3: 'a' is given twice, first in line 2/],
  ['{"nodes":{\n"a":{"peer":"h:1"},\n"b":{"peer":"h:1"}}}', /line 3: .*'a' and 'b' have the same address/],
  ['{"nodes":{"a":{"peer":"h:1",\n"labels":{"rack":"r"}}}}', /line 2: .*a label is machine=/],
  ['{"tls":{"ca":"x","cert":"y"}}', /`tls.key` is missing/],
  ['{"secretFile":"C:\\oxbow\\secret"}', /write a backslash as \\\\/],
  ['{"secretFile":"C:\\temp\\new"}', /Write a backslash as \\\\/],
  ['{"secretFile":"secret "}', /`secretFile` begins or ends with a blank/],
  ['{"quorumReads":"no"}', /`quorumReads` is neither true nor false/],
  ['{"strictTime":1}', /`strictTime` is neither true nor false/],
])('this configuration file is refused: %j', (text, why) => {
  expect(() => read(text)).toThrow(expect.objectContaining({ code: 'config-invalid' }));
  expect(() => read(text)).toThrow(why);
});
