/** What the measured device does during the month, in Node and in a page. */
import type { Replica } from '@oxbow/sdk';
import type { app } from './app.js';

export interface Device {
  /** Opens so many new spaces, and shows, changes and closes each of them. */
  visit(count: number): Promise<void>;
  reconnect(count: number): Promise<void>;
  /** Resolves when the team's list shows the task with this rank first. */
  shows(rank: number): Promise<void>;
}

export const SPACES_AT_ONCE = 25;

export const newSpaces = (count: number): string[] =>
  Array.from({ length: Math.min(count, SPACES_AT_ONCE) }, () => `doc/${crypto.randomUUID()}`);

export async function until(isSo: () => boolean): Promise<void> {
  while (!isSo()) await new Promise((resolve) => setTimeout(resolve, 1));
}

export async function reconnect(replica: Replica<typeof app>, count: number): Promise<void> {
  for (let left = count; left > 0; left--) {
    replica.goOffline();
    await until(() => !replica.health.online);
    replica.goOnline();
    await until(() => replica.health.online);
  }
}
