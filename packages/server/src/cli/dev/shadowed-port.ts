/**
 * On macOS and Windows, `localhost` means ::1 before 127.0.0.1. Two programs can each have the same
 * port on one of them without an error, and clients then reach the wrong one.
 */
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';

/** Returns a warning if another program gets the connections to this port of `localhost`. */
export async function shadowOf({ address, port }: AddressInfo): Promise<string | undefined> {
  if (address !== '127.0.0.1' && address !== '0.0.0.0') return undefined;
  const probe = createServer((client) => client.destroy());
  try {
    await once(probe.listen(port, '::1'), 'listening');
    probe.close();
    return undefined;
  } catch (error) {
    // Any other error means that nobody can listen there, as on a machine without IPv6.
    if (Object(error).code !== 'EADDRINUSE') return undefined;
    return `Another program listens on [::1]:${port}, so clients that connect to localhost:${port} ` +
      'may reach it instead. Stop it, choose another port, or connect to 127.0.0.1.';
  }
}
