/** How the starter finds the client by which it limits sign-ins. */
import type { IncomingMessage } from 'node:http';
import { expect, test } from 'vitest';
import { behindProxies } from '../../../packages/create-oxbow/template/server/client-address.js';

const from = (forwarded: string | undefined) =>
  ({ headers: { 'x-forwarded-for': forwarded }, socket: { remoteAddress: '10.0.0.1' } }) as unknown as IncomingMessage;

test.each([
  ['one proxy', '192.0.2.1', '192.0.2.1'],
  ['a proxy that adds the port', '192.0.2.1:50001', '192.0.2.1'],
  ['the same with IPv6', '[2001:db8::1]:50001', '2001:db8::1'],
  ['two proxies', '2001:db8::1, 10.0.0.7, ::ffff:172.17.0.1', '2001:db8::1'],
  ['a client that makes entries up', 'nonsense, 198.51.100.9, 192.0.2.1', '192.0.2.1'],
  ['a client in the private network', '192.168.1.5, 10.0.0.7', '192.168.1.5'],
  ['no header', undefined, '10.0.0.1'],
])('the client is found with %s', (_, forwarded, client) => {
  expect(behindProxies()(from(forwarded))).toBe(client);
});

test('proxies with public addresses can be listed, and a wrong list is refused', () => {
  expect(behindProxies(['203.0.113.0/24', ' 10.0.0.7'])(from('192.0.2.1, 203.0.113.8, 10.0.0.7'))).toBe('192.0.2.1');
  expect(() => behindProxies(['proxy.example'])).toThrow('PROXIES');
});
