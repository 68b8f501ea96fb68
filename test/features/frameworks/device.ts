/** A real server, and a simulated browser whose tabs each have a client. */
import 'fake-indexeddb/auto';
import { defineClient, indexedDb, type ClientOptions } from '@oxbow/sdk';
import { onTestFinished, vi } from 'vitest';
import { WebSocket } from 'ws';
import { FakeBrowser } from '../../../packages/sdk/src/drivers/testing/fake-browser.js';
import { Stage, type StageOptions } from '../../shared/stage/stage.js';
import { app, type Todos } from './todo-app.js';

const browser = new FakeBrowser();
const { document } = globalThis;
browser.open();
vi.stubGlobal('WebSocket', WebSocket);
if (document !== undefined) vi.stubGlobal('document', document);

let count = 0;

export async function newDevice(options?: StageOptions) {
  const stage = await Stage.start(app, options);
  const prefix = `device-${count++}-`;
  const storage = (user: string) => indexedDb(prefix + user);
  const reports: string[] = [];
  function newTab(more: Partial<ClientOptions<Todos>> = {}) {
    const client = defineClient<Todos>({
      app, name: `tab-${count++}`, url: stage.url, token: (user) => user, storage,
      onReport: ({ code }) => reports.push(code), ...more,
    });
    onTestFinished(async () => {
      for (const user of ['ann', 'ben']) await client.replicaOf(user)?.close({ discard: true });
    });
    return client;
  }
  /** Each open replica holds one of these locks. */
  const openReplicas = (): number => browser.held.filter((name) => name.includes(prefix) && name.includes(':seat:')).length;
  /** Adds a todo from another device. */
  async function addElsewhere(space: string, id: string): Promise<void> {
    await (await (await stage.device('cy')).open(space)).mutate.add(id).until('decided');
  }
  return { stage, storage, reports, newTab, openReplicas, addElsewhere };
}
