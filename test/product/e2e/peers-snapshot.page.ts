/** The page of peers-snapshot.browser.long.test.ts: a member of a group without a server. */
import { indexedDb, openReplica, tabs, type Replica } from '@oxbow/sdk';
import { group } from '@oxbow/sdk/group';
import { showInspector } from '@oxbow/sdk/inspector';
import { peers } from '@oxbow/sdk/peers';
import { notes } from './notes-app.js';

let opened: Replica<typeof notes> | undefined;

const page = {
  group: group('trip', { primary: () => import('@oxbow/server/in-page') }),
  get replica(): Replica<typeof notes> {
    if (opened === undefined) throw new Error('No replica is open on this page');
    return opened;
  },
  async open(): Promise<void> {
    opened = await openReplica({
      app: notes, storage: indexedDb('trip', { persist: false }), sync: [page.group, tabs(), peers()],
      onReport: () => undefined,
    });
  },
  async write(space: string, stage: 'local' | 'saved' | 'shared' | 'committed'): Promise<void> {
    await (await page.replica.open(space, { wait: false })).mutate.write({ id: 'note', text: stage }).until(stage);
  },
  /** For each user that was reached, how many updates only that user's device has. */
  async only(): Promise<Record<string, number>> {
    const { devices } = await page.replica.peers.snapshot({ timeoutMs: 30_000 });
    return Object.fromEntries(devices.map(({ user, onlyCount }) => [String(user), onlyCount]));
  },
  inspect: (): void => void showInspector(page.replica, { space: 'team' }),
};

export type SnapshotPage = typeof page;
Object.assign(globalThis, { trip: page });
