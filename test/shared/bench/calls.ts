/**
 * Compares a call over HTTP with the commit of a device, in a space of 20,000 rows. They take turns
 * on one server, so that other work on the machine slows both. Each waits for its answer before it
 * sends the next, and each call has an idempotency key.
 */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { Agent, request, type IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { memory, openReplica, server, type Space } from '@oxbow/sdk/node';
import { overheard } from '../../features/spaces/overheard.js';
import { app } from './calls-app.js';
import { withServer, type OwnServer } from './own-server.js';
import { startClock } from './processor-time.js';
import { median } from './statistics.js';

const ROWS = 20_000;
const ROWS_AT_ONCE = 2_500;
const ROUNDS = 10;

export const measureCalls = ({ isQuick }: { readonly isQuick: boolean }): Promise<Record<string, number>> =>
  withServer(new URL('calls-app.ts', import.meta.url), (own) => measure(own, isQuick ? 50 : 1_000));

async function measure({ url, pid }: OwnServer, perRound: number): Promise<Record<string, number>> {
  const writers = new Set<string>();
  const noteWriters = (frame: string): void => {
    for (const [, id = ''] of frame.matchAll(/"replica":"([^"]+)","seq":\d+\},"lamport":\d+,"user":"hook"/g)) writers.add(id);
  };
  const sync = [overheard(server(url, { token: 'dev:ann' }), noteWriters)];
  const replica = await openReplica({ app, storage: memory(), sync });
  let shop: Space<typeof app> = await replica.open('shop');
  for (let from = 0; from < ROWS; from += ROWS_AT_ONCE) await shop.mutate.fill({ from, count: ROWS_AT_ONCE }).until('decided');

  const agent = new Agent({ keepAlive: true });
  const sockets = new Set<Socket>();
  let picks = 0;
  const nextArgs = () => ({ id: `a${picks++ % ROWS}`, count: 1 });
  const call = async (): Promise<void> => {
    const headers = { 'Authorization': 'Bearer dev:hook', 'Content-Type': 'application/json', 'Idempotency-Key': randomUUID() };
    const sent = request(`${url.replace('ws:', 'http:')}/call/pick`, { method: 'POST', agent, headers });
    const [response] = await once(sent.end(JSON.stringify({ space: 'shop', args: nextArgs() })), 'response') as [IncomingMessage];
    sockets.add(response.socket);
    const body = await text(response);
    if (response.statusCode !== 200) throw new Error(body);
  };
  const usOf = async (one: () => Promise<unknown>): Promise<number> => {
    const used = startClock(pid);
    for (let i = 0; i < perRound; i++) await one();
    return used().allUs / perRound;
  };

  const [ofDevice, ofCall]: [number[], number[]] = [[], []];
  for (let round = 0; round < ROUNDS; round++) {
    ofDevice.push(await usOf(() => shop.mutate.pick(nextArgs()).until('decided')));
    // Neither side has a reader, whose frames would count as well.
    shop.close();
    ofCall.push(await usOf(call));
    shop = await replica.open('shop');
    await shop.read(() => 0);
  }
  const bytes = [...sockets].reduce((sum, { bytesRead, bytesWritten }) => sum + bytesRead + bytesWritten, 0);
  agent.destroy();
  await replica.close({ discard: true });
  return {
    'calls': ROUNDS * perRound,
    'call.bytes': bytes / (ROUNDS * perRound),
    'call.ledger_lines': writers.size,
    'device.cpu_us': median(ofDevice),
    'call.cpu_us': median(ofCall),
    'call.cpu_to_device': median(ofCall.map((us, round) => us / (ofDevice[round] ?? NaN))),
  };
}
