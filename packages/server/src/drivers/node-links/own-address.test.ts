import type { NetworkInterfaceInfo } from 'node:os';
import { expect, test } from 'vitest';
import { addressTowards, ownAddress } from './own-address.js';

const card = (address: string, internal = false): NetworkInterfaceInfo => ({
  address, internal, family: address.includes(':') ? 'IPv6' : 'IPv4', netmask: '', mac: '', cidr: null, scopeid: 0,
});
const lo = [card('127.0.0.1', true)];
const all = { lo, eth0: [card('fe80::1'), card('169.254.0.9'), card('fd00::5'), card('10.0.0.5')] };

test.each([
  ['the network of the common service', '10.1.0.7', '127.0.0.1', all, '10.1.0.7'],
  ['loopback if all is on one machine', '127.0.0.1', '127.0.0.1', all, '127.0.0.1'],
  ['the interface for clients behind a local pooler', undefined, '192.168.0.2', all, '192.168.0.2'],
  ['a routable address if it listens everywhere', '127.0.0.1', '0.0.0.0', all, '10.0.0.5'],
  ['IPv6 if there is nothing else', undefined, '::', { lo, eth0: [card('fd00::5')] }, 'fd00::5'],
  ['loopback without a network', undefined, '0.0.0.0', { lo }, '127.0.0.1'],
])('a node advertises %s', (_, routed, listening, interfaces, expected) => {
  expect(ownAddress({ routed, listening }, interfaces)).toBe(expected);
});

test('the routing table tells from which address a host is reached', async () => {
  expect(await addressTowards('127.0.0.1', 1)).toBe('127.0.0.1');
});
