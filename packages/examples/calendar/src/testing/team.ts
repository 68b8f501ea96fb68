/** People who use one calendar through a real server, without a page. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { createServer, silentLogger } from '@oxbow/server';
import { afterAll, beforeAll, onTestFinished } from 'vitest';
import { calendar } from '../app.js';
import { sessionOn } from '../session/open.js';
import type { Session } from '../session/session.js';
import type { BookInput } from '../shapes.js';
import { STARTER_ROOMS } from '../starter.js';
import { Clock, HOUR_MS } from '../time/clock.js';

export const clock = new Clock('UTC');

export const bookingAt = (id: string, hour: number, by: string): BookInput => {
  const start = Date.UTC(2031, 4, 14) + hour * HOUR_MS;
  return { id, title: id.slice(0, 20), by, notes: '', room: 'room-harbour', start, end: start + HOUR_MS };
};

/** The people go online one after the other, so their updates are committed in this order. */
export async function settle(...people: readonly Session[]): Promise<void> {
  for (const { replica, team } of people) {
    replica.goOnline();
    await team.pending().at(-1)?.receipt?.until('decided');
  }
  for (const { team } of people) await team.read(() => undefined, { timeoutMs: 60_000 });
}

/**
 * Starts a server for the tests of a file. Each call of the result opens a new calendar, in
 * which `open` adds another person or another device.
 */
export function useTeams() {
  let [url, teams] = ['', 0];
  let stop = (): Promise<void> => Promise.resolve();
  beforeAll(async () => {
    const data = mkdtempSync(join(tmpdir(), 'oxbow-calendar-'));
    const node =
      createServer({ app: calendar, data, port: 0, auth: { devAuth: true }, logger: silentLogger });
    ({ url } = await node.listen());
    stop = () => node.close().then(() => rmSync(data, { recursive: true }));
  });
  afterAll(() => stop());
  return async () => {
    const space = `team-${++teams}`;
    const open = async (name: string): Promise<Session> => {
      // A personal calendar belongs to its user in all teams.
      const me = `${name}-${teams}`;
      const sync = [server(url, { token: `dev:${me}` })];
      const replica = await openReplica({ app: calendar, storage: memory(), user: me, sync });
      onTestFinished(() => replica.close({ discard: true }));
      const zone = { get: () => clock, subscribe: () => () => undefined };
      return sessionOn(replica, 'server', { space, me, look: { name, colour: '#2f74b5' }, clock: zone });
    };
    const [ann, ben] = [await open('Ann'), await open('Ben')];
    for (const room of STARTER_ROOMS) ann.addRoom(room);
    await settle(ann, ben);
    return { ann, ben, open };
  };
}
