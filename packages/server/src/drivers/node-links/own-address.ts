/** Finds an address of this machine at which other nodes can probably reach it. */
import { createSocket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { networkInterfaces } from 'node:os';

export const isLoopback = (host: string): boolean =>
  host === 'localhost' || host === '::1' || host.startsWith('127.');

export interface AddressHints {
  /** The address from which this machine reaches a service that all nodes use. */
  readonly routed: string | undefined;
  /** The interface on which the node listens for clients. */
  readonly listening: string;
}

/**
 * The network of a common service is the best guess. If the service is on this machine, it may be a
 * proxy for one elsewhere, so the interface for clients decides.
 */
export function ownAddress(
  { routed, listening }: AddressHints, interfaces = networkInterfaces(),
): string {
  if (routed !== undefined && !isLoopback(routed)) return routed;
  if (listening !== '0.0.0.0' && listening !== '::') return listening;
  const outer = Object.values(interfaces).flatMap((list = []) => list)
    // Link-local addresses work only together with the name of an interface.
    .filter(({ internal, address }) => !internal && !/^(169\.254\.|fe80:)/i.test(address));
  return (outer.find(({ family }) => family === 'IPv4') ?? outer[0])?.address ?? '127.0.0.1';
}

/**
 * Asks the routing table from which address it would reach `host`. Connecting a UDP socket sends
 * nothing. Undefined: the host has no address or no route.
 */
export async function addressTowards(host: string, port: number): Promise<string | undefined> {
  const found = await lookup(host).catch(() => undefined);
  if (found === undefined) return undefined;
  const socket = createSocket(found.family === 6 ? 'udp6' : 'udp4');
  return new Promise<string | undefined>((resolve) => {
    socket.once('error', () => resolve(undefined));
    socket.once('connect', () => resolve(socket.address().address));
    socket.connect(port, found.address);
  }).finally(() => socket.close());
}
