/** The app around the dialog from the guide. guide.ts puts the two together. */
import { indexedDb, openReplica, server, tabs, type Space } from '@oxbow/sdk';
import { peers } from '@oxbow/sdk/peers';
import { notes } from '../notes-app.js';

const user = localStorage.getItem('user') ?? '';
const reports: string[] = [];
const spaces = new Map<string, Space<typeof notes>>();

export const replica = await openReplica({
  app: notes, storage: indexedDb('notes'), user, onReport: ({ code }) => reports.push(code),
  sync: [server(localStorage.getItem('server') ?? '/sync', { token: `dev:${user}` }), tabs(), peers()],
});

async function opened(id: string): Promise<Space<typeof notes>> {
  const space = spaces.get(id) ?? await replica.open(id, { wait: false });
  spaces.set(id, space);
  return space;
}
await opened('team');

export const crew = {
  replica,
  reports,
  async write(space: string, id: string, stage: 'saved' | 'committed'): Promise<void> {
    await (await opened(space)).mutate.write({ id, text: user }).until(stage);
  },
  /** How often each note has been written. */
  async counts(space: string, view: 'tentative' | 'committed'): Promise<Record<string, number>> {
    const rows = (await opened(space)).query((tx) => tx.count.all(), { view });
    return Object.fromEntries(rows.map(({ id, value }) => [id, value]));
  },
};

declare global {
  interface Window { crew: typeof crew }
}
