/**
 * Measures how long a client must wait when the leader of a cluster is killed: the time until an
 * update is committed that was made right after the kill. The client is the real SDK. It knows the
 * addresses of all servers, and both sides have their default settings.
 */
import { memory, openReplica, server } from '@oxbow/sdk/node';
import type { Nodes } from '../../servers/cluster/nodes.js';
import app from './bench-app.js';

/** Kills the leader, measures the time in milliseconds, and starts the server again. */
export async function measureFailover(nodes: Nodes): Promise<number> {
  const leader = await nodes.mustLeader();
  const replica = await openReplica({
    app, storage: memory(), sync: [server(nodes.urls, { token: 'dev:bench' })],
  });
  try {
    const space = await replica.open('failover');
    await space.mutate.put({ id: 'k', v: 'before' }).until('decided');
    await nodes.signal(leader, 'SIGKILL');
    const started = performance.now();
    const outcome = await space.mutate.put({ id: 'k', v: 'after' }).until('decided');
    if (outcome.kind !== 'applied') throw new Error(`the update ended as ${outcome.kind}`);
    return performance.now() - started;
  } finally {
    await replica.close({ discard: true });
    nodes.spawn(leader);
    await nodes.ready();
  }
}
