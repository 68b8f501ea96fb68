/**
 * Finds ports on which the processes of one server can listen for each other. Nobody else connects
 * to them.
 */
import { createServer } from 'node:net';
import { OxbowError } from '@oxbow/sdk/internal';

/**
 * No system takes ports from this range for outgoing connections. Otherwise a connection of any
 * program could take the port of a process that is just being started again.
 */
const FIRST = 20_000;
const LAST = 32_000;
export const PRIVATE_HOST = '127.0.0.1';

/** Returns free ports in a random part of the range. Errors: `listen-failed`. */
export async function privatePorts(count: number): Promise<readonly number[]> {
  const ports: number[] = [];
  const size = LAST - FIRST;
  const start = Math.floor(Math.random() * size);
  for (let i = 0; i < size && ports.length < count; i++) {
    const port = FIRST + (start + i) % size;
    if (await isFree(port)) ports.push(port);
  }
  if (ports.length === count) return ports;
  throw new OxbowError('listen-failed', `Cannot start ${count} processes: no ports from ${FIRST} to ${LAST} are free on ${PRIVATE_HOST}.`);
}

function isFree(port: number): Promise<boolean> {
  const server = createServer();
  return new Promise((resolve) => {
    server.once('error', () => resolve(false));
    server.listen(port, PRIVATE_HOST, () => server.close(() => resolve(true)));
  });
}
