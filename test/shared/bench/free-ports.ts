/**
 * Finds ports for servers whose address must be known before they start. A port from `listen(0)`
 * would not do: until the server has started, and during each restart, the system may give it to
 * any outgoing connection. So these ports lie below the ephemeral range. A UDP socket at another
 * number marks each one as taken for all test processes, until this one ends.
 */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';

/** Browsers refuse some ports up to 10,080. Linux's ephemeral ports begin at 32,768. */
const FIRST = 10_100;
const MARK_OFFSET = 11_000;
/** Some servers also use the ports that follow theirs. */
const STEP = 4;
const COUNT = MARK_OFFSET / STEP;

let next = process.pid * 101;

export async function freePort(): Promise<number> {
  for (let tries = 0; tries < COUNT; tries++) {
    const port = FIRST + STEP * (next++ % COUNT);
    if (await take(port)) return port;
  }
  throw new Error(`No port from ${FIRST} to ${FIRST + MARK_OFFSET} is free.`);
}

export const freePorts = (count: number): Promise<number[]> =>
  Promise.all(Array.from({ length: count }, freePort));

async function take(port: number): Promise<boolean> {
  const mark = createSocket('udp4').unref();
  try {
    await once(mark.bind(port + MARK_OFFSET, '127.0.0.1'), 'listening');
    const probe = createServer().listen(port, '127.0.0.1');
    await once(probe, 'listening');
    await once(probe.close(), 'close');
    return true;
  } catch (error) {
    mark.close();
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return false;
    throw error;
  }
}
