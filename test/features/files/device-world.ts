/** A real server with small chunks, and devices whose requests for files a test can disturb. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { files, type Files } from '@oxbow/sdk/files';
import {
  memory, openReplica, server, type Replica, type Space, type Storage, type Tabs,
} from '@oxbow/sdk/node';
import { vi, type TestContext } from 'vitest';
import { createNode } from '../../../packages/server/src/host/create-server.js';
import type { ServerOptions } from '../../../packages/server/src/host/server-options.js';
import { bytesFrom, randomFor } from '../../chance.js';
import { album, type Album } from './album-app.js';

const random = randomFor('device world');

export const CHUNK = 100;

export const content = (size: number): Uint8Array<ArrayBuffer> => new Uint8Array(bytesFrom(random, size));
export const bytesOf = async (blob: Blob | Promise<Blob>): Promise<Uint8Array> =>
  new Uint8Array(await (await blob).arrayBuffer());
export const until = (check: () => unknown): Promise<unknown> =>
  vi.waitFor(check, { timeout: 30_000, interval: 10 });

export interface Device {
  readonly replica: Replica<Album>;
  readonly team: Space<Album>;
  readonly photos: Files<Album>;
  /** The codes of all reports. */
  readonly reports: string[];
}

interface DeviceOptions {
  readonly user?: string;
  readonly storage?: Storage;
  readonly tabs?: Tabs;
  readonly offline?: boolean;
  readonly cacheBytes?: number;
}

/** `what`: the method and the piece, such as `POST 3`. */
type Meddler = (what: string, pass: () => Promise<Response>) => Promise<Response>;

/**
 * Tests run at the same time, so each server has its own entry. Other test files share this
 * process, and their requests must pass unchanged.
 */
const meddlers = new Map<string, Meddler>();
const realFetch = globalThis.fetch;
globalThis.fetch = (input, init) => {
  const { port, pathname } = new URL(input instanceof Request ? input.url : input);
  const pass = (): Promise<Response> => realFetch(input, init);
  return meddlers.get(port)?.(`${init?.method} ${pathname.split('/').at(-1)}`, pass) ?? pass();
};

export async function deviceWorld(
  { onTestFinished }: Pick<TestContext, 'onTestFinished'>, options: Partial<ServerOptions> = {},
) {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-device-'));
  const app: Album = { ...album, files: { bytesMax: 5_000, chunkBytes: CHUNK } };
  const rights = (user: string): 'ask' | 'r' | 'rw' =>
    (user === 'guest' ? 'ask' : user === 'reader' ? 'r' : 'rw');
  const node = createNode({
    app, data: join(folder, 'server'), port: 0, logger: { log: () => undefined }, ...options,
    auth: { authorize: (user = '') => ({ user, spaces: { '*': rights(user) } }) },
  });
  const replicas: Replica<Album>[] = [];
  onTestFinished(async () => {
    await Promise.allSettled(replicas.map((replica) => replica.close({ discard: true })));
    await node.close();
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  });
  const { url } = await node.listen();
  const world = {
    node, folder, url,
    /** All requests for files, as a `Meddler` gets them. */
    requests: [] as string[],
    meddle: undefined as Meddler | undefined,

    async replica({ user = 'ann', storage = memory(), tabs, offline = false }: DeviceOptions = {}) {
      const reports: string[] = [];
      const replica = await openReplica({
        app, storage, offline, user, onReport: ({ code }) => reports.push(code),
        sync: [server(url, { token: user }), ...tabs ? [tabs] : []],
      });
      replicas.push(replica);
      return { replica, reports };
    },

    async device(of: DeviceOptions = {}): Promise<Device> {
      const { replica, reports } = await world.replica(of);
      const team = await replica.open('team');
      const { cacheBytes } = of;
      const photos = files(team, cacheBytes === undefined ? {} : { cacheBytes });
      await until(() => { if (replica.health.files === undefined) throw new Error('not loaded'); });
      return { replica, team, photos, reports };
    },

    /** Another device stores files of these sizes, and names them in the pages 0, 1 and so on. */
    async filled(...sizes: number[]): Promise<{ ids: string[]; contents: Uint8Array[] } & Device> {
      const device = await world.device({ user: 'bob' });
      const contents = sizes.map(content);
      const ids = await Promise.all(contents.map((bytes) => device.photos.add(bytes)));
      await Promise.all(ids.flatMap((photo, at) => [
        device.team.mutate.put({ id: String(at), photo }).until('decided'),
        device.photos.stored(photo),
      ]));
      return { ...device, ids, contents };
    },
  };
  meddlers.set(new URL(url).port, (what, pass) => {
    world.requests.push(what);
    return world.meddle?.(what, pass) ?? pass();
  });
  return world;
}
