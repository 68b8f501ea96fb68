/**
 * The server's work of costs.ts: ten clients write to a space each, and wait for each commit
 * before they write again. They run in a worker, because only the main thread's time counts.
 */
import { once } from 'node:events';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { defineApp, memory, mutation, openReplica, server, table, unchecked } from '@oxbow/sdk';
import { createServer, silentLogger } from '@oxbow/server';
import { variedEventOf, type Event } from '../client/document.js';

const CLIENTS = 10;
const WRITES = 40;

const app = defineApp({
  name: 'costs', version: 1,
  tables: { event: table<Event>()({ key: 'id', indexes: { byStart: ['start'] } }) },
  mutations: {
    insert_us: mutation({ args: unchecked<Event>(), apply: (tx, event) => tx.event.insert(event) }),
    update_us: mutation({
      args: unchecked<Pick<Event, 'id' | 'title'>>(),
      apply: (tx, { id, title }) => tx.event.update(id, { title }),
    }),
    put_us: mutation({ args: unchecked<Event>(), apply: (tx, event) => tx.event.put(event) }),
  },
});

/** Updates need the rows of a run of inserts. */
export type Commit = 'insert_us' | 'update_us' | 'put_us';

async function serve(data: string): Promise<void> {
  const node = createServer({ app, data, port: 0, auth: { devAuth: true }, dev: false, logger: silentLogger });
  const started = node.listen().then(({ url }) => new Worker(new URL(import.meta.url), { workerData: url }));
  process.on('message', async (commit: Commit) => {
    const clients = await started;
    const before = process.threadCpuUsage();
    clients.postMessage(commit);
    await once(clients, 'message');
    const { user, system } = process.threadCpuUsage(before);
    process.send?.((user + system) / (CLIENTS * WRITES));
  });
}

async function write(url: string): Promise<void> {
  const spaces = await Promise.all(Array.from({ length: CLIENTS }, async (_, n) => {
    const user = `u${n}`;
    const replica = await openReplica({ app, user, storage: memory(), dev: false, sync: [server(url, { token: `dev:${user}` })] });
    return replica.open(user);
  }));
  let written = 0;
  parentPort?.on('message', async (commit: Commit) => {
    await Promise.all(spaces.map(async ({ mutate }) => {
      for (let n = written; n < written + WRITES; n++) {
        const receipt = commit === 'update_us'
          ? mutate.update_us({ id: variedEventOf(n % WRITES).id, title: `Title ${n}` })
          : mutate[commit](variedEventOf(n));
        await receipt.until('committed');
        if (receipt.outcome.kind !== 'applied') throw new Error(`The server has refused ${commit}.`);
      }
    }));
    written += WRITES;
    parentPort?.postMessage('done');
  });
}

await (isMainThread ? serve(process.argv[2] ?? '') : write(String(workerData)));
