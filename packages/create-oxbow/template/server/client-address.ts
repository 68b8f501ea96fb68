/** Finds a client's IP address, so that each client gets its own rate limit for signing in. */
import type { IncomingMessage } from 'node:http';
import { BlockList, isIP } from 'node:net';

export type AddressOf = (request: IncomingMessage) => string | undefined;

const PRIVATE_NETWORKS = [
  '127.0.0.0/8',
  '10.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
  '::1',
  'fc00::/7',
];

export const withoutProxy: AddressOf = (request) => request.socket.remoteAddress;

/**
 * Each proxy appends the address from which it got the request to X-Forwarded-For. The client can
 * write anything before that, so its real address is the last one that is not a proxy of ours.
 */
export function behindProxies(networks = PRIVATE_NETWORKS): AddressOf {
  const proxies = new BlockList();
  for (const network of networks) {
    const [address = '', bits] = network.trim().split('/');
    if (!isIP(address)) {
      throw new Error(`PROXIES must list addresses or networks, not '${network}'.`);
    }
    if (bits === undefined) proxies.addAddress(address, familyOf(address));
    else proxies.addSubnet(address, Number(bits), familyOf(address));
  }

  return (request) => {
    const entries = String(request.headers['x-forwarded-for'] ?? '').split(',');
    const addresses = entries.map(withoutPort).filter(isIP);
    const client = addresses.findLast((address) => !proxies.check(address, familyOf(address)));
    return client ?? addresses[0] ?? withoutProxy(request);
  };
}

const familyOf = (address: string) => (isIP(address) === 6 ? 'ipv6' : 'ipv4');

/** Some proxies write `192.0.2.1:50001` or `[2001:db8::1]:50001`. */
function withoutPort(entry: string): string {
  const text = entry.trim();
  if (isIP(text)) return text;
  return text.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1');
}
