/**
 * The programs of the month. Each has a process of its own, so that a heap is that of one program.
 * The arguments are the role and its settings, and messages call the role's functions.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { file, memory, openReplica, server, type Space, type Storage } from '@oxbow/sdk/node';
import { createServer, silentLogger } from '@oxbow/server';
import { app, taskOf } from './app.js';
import { newSpaces, reconnect, SPACES_AT_ONCE, until, type Device } from './device.js';

const BATCH = 250;
const ROWS = 500;

const [, , role = '', folder = '', url = ''] = process.argv;

const connect = (user: string, storage: Storage) => openReplica({
  app, user, storage, dev: false, sync: [server(url, { token: `dev:${user}` })],
});

async function serve() {
  // A space leaves the memory a second after its last client, instead of five minutes.
  const node = createServer({
    app, data: folder, host: '127.0.0.1', port: 0, auth: { devAuth: true }, dev: false,
    logger: silentLogger, limits: { idleMs: 1_000 },
  });
  const listening = await node.listen();
  return { url: () => listening.url };
}

async function teammate() {
  const team = await (await connect('bob', memory())).open('team');
  let rank = 0;
  /** Most updates edit the same rows, and the others add and remove rows. */
  const write = () => {
    rank += 1;
    if (rank % 5 === 1) return team.mutate.remove(`new-${rank - ROWS - 1}`);
    return team.mutate.put(taskOf(rank % 5 === 0 ? `new-${rank}` : `old-${rank % ROWS}`, rank));
  };
  return {
    /** Returns the highest rank. */
    async commit(count: number): Promise<number> {
      for (let left = count; left > 0; left -= BATCH) {
        await Array.from({ length: BATCH }, write).at(-1)?.until('decided');
      }
      return rank;
    },
  };
}

function show(space: Space<typeof app>) {
  const list = space.live((tx) => tx.task.index('byRank').reverse().limit(20).all());
  list.subscribe(() => list.get());
  space.health.subscribe(() => undefined);
  space.presence.subscribe(() => undefined);
  space.presence.set({ isHere: true });
  return list;
}

async function device(): Promise<Device> {
  const replica = await connect('ann', file(folder));
  const list = show(await replica.open('team'));
  const visit = async (name: string): Promise<void> => {
    const space = await replica.open(name);
    show(space).get();
    await space.mutate.put(taskOf('first', 1)).until('decided');
    space.close();
  };
  return {
    async visit(count) {
      for (let left = count; left > 0; left -= SPACES_AT_ONCE) await Promise.all(newSpaces(left).map(visit));
    },
    reconnect: (count) => reconnect(replica, count),
    shows: (rank) => until(() => list.get()[0]?.rank === rank),
  };
}

async function heapBytes(): Promise<number> {
  // Finalizers run between the collections.
  for (let round = 0; round < 3; round++) {
    await sleep(50);
    globalThis.gc?.();
  }
  return process.memoryUsage().heapUsed;
}

const ROLES = { server: serve, teammate, device };
export type Roles = { [R in keyof typeof ROLES]: Awaited<ReturnType<typeof ROLES[R]>> & { heapBytes: typeof heapBytes } };

const functions = { ...await Reflect.get(ROLES, role)(), heapBytes };
process.on('message', async ([name, argument]: [string, unknown]) => {
  process.send?.([await functions[name](argument)]);
});
process.on('disconnect', () => process.exit());
process.send?.([]);
