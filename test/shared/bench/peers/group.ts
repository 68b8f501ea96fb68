/** A device of a group without a server, as docs/previews/groups.md describes it. */
import { indexedDb, openReplica } from '@oxbow/sdk';
import { group } from '@oxbow/sdk/group';
import { peers } from '@oxbow/sdk/peers';
import { app } from '../bench-app.js';

const devices = group('bench', { primary: () => import('@oxbow/server/in-page') });
const replica = await openReplica({ app, storage: indexedDb('bench'), sync: [devices, peers()] });
const team = await replica.open('team');

const device = {
  group: devices,
  /** Returns how many ms each update took, until this page knew that it is committed. */
  async commit(name: string, count: number): Promise<number[]> {
    const times: number[] = [];
    for (let i = 0; i < count; i++) {
      const startMs = performance.now();
      await team.mutate.put({ id: `${name} ${i}`, v: 'Are you there?' }).until('decided');
      times.push(performance.now() - startMs);
    }
    return times;
  },
};

declare global {
  var inGroup: typeof device;
}
globalThis.inGroup = device;
