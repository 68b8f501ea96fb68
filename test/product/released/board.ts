/**
 * What tests and `npm run fixtures` share for the data of board-app.ts. Never change the names,
 * because stored data has them.
 */
import { join } from 'node:path';
import { file, keysFile, openReplica, server, type Replica } from '@oxbow/sdk/node';
import { peers } from '@oxbow/sdk/peers';
import { Wires } from '../../features/groups/wires.js';
import { board } from './board-app.js';
import { startNode, type Servers } from './servers.js';

/** If two peers write from each of these, that is more than an update of 0.10 can follow. */
export const DESKS = Array.from({ length: 129 }, (_, index) => `desk/${index}`);

export interface Boards extends Servers {
  device(user: string): Promise<Replica<typeof board>>;
}

export async function startBoards(folder: string): Promise<Boards> {
  const node = await startNode(join(folder, 'node'), {}, { file: join(folder, 'peers.json') }, { app: board });
  const wires = new Wires();
  return {
    ...node,
    device: (user) => openReplica({
      app: board, user, dev: false, storage: file(join(folder, user)), fallbackToMemory: false,
      sync: [
        server(node.urls, { token: `dev:${user}` }),
        peers({ keys: keysFile(join(folder, `${user}.keys`)), connection: () => wires.connection(user) }),
      ],
      // The server is away for most of the story.
      onReport() {},
    }),
  };
}
