import { randomUUID } from 'node:crypto';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { watch } from '@oxbow/sdk/watch';
import { app } from '../bench-app.js';
import type { Connect } from './clients.js';

export const connect: Connect = async (url, team, heard) => {
  const user = randomUUID();
  const sync = [server(url, { token: `dev:${user}` })];
  const space = await (await openReplica({ app, user, storage: memory(), sync, dev: false })).open(team, { wait: false });
  const items = watch(space, 'item');
  const tell = (): void => {
    const news = items.take();
    if (news.kind === 'all') for (const { id } of news.rows) heard(id);
    else for (const { key } of news.changes) heard(key);
  };
  items.subscribe(tell);
  tell();
  return {
    isSynced: () => space.health.online && space.health.behind === 0,
    write: (rows) => void space.mutate.putAll({ items: rows }),
  };
};
