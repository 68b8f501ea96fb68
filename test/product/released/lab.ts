/**
 * What tests and `npm run fixtures` share for the data of lab-app.ts. Never change the names,
 * because stored data has them.
 */
import { join } from 'node:path';
import * as sdk from '@oxbow/sdk/node';
import { peers } from '@oxbow/sdk/peers';
import type { Wires } from '../../features/groups/wires.js';
import { lab } from './lab-app.js';
import { startNode, type Servers } from './servers.js';

/** The parts of today's SDK that the `client.mjs` of a released build has, too. */
export const today = { ...sdk, peers, lab };

export const SAMPLES = 700;

export interface Device {
  readonly replica: sdk.Replica<typeof lab>;
  readonly bench: sdk.Space<typeof lab>;
  /** The codes that `onReport` has received. */
  readonly reports: readonly string[];
  journal(view?: 'committed'): string[];
  close(): Promise<void>;
}

export interface DeviceOptions {
  readonly of?: typeof today;
  readonly offline?: boolean;
  /** Gives the device `peers()`, with these connections. */
  readonly wires?: Wires;
}

/** The server keeps few commits, so that a new device downloads rows instead. */
export const startLab = (folder: string, { withPeers = false } = {}): Promise<Servers> =>
  startNode(join(folder, 'node'), { keptEntriesMax: 12 }, withPeers ? { file: join(folder, 'peers.json') } : undefined, {
    app: lab, auth: { authorize: (user = '') => ({ user, spaces: { '*': 'rw' } as const }) },
  });

/** Opens the store that has the user's name in `folder`, and the space `bench`. */
export async function openDevice(
  folder: string, urls: readonly string[], user: string, { of = today, offline = false, wires }: DeviceOptions = {},
): Promise<Device> {
  const reports: string[] = [];
  const nearby = wires && of.peers({ keys: of.keysFile(join(folder, `${user}.keys`)), connection: () => wires.connection(user) });
  const replica = await of.openReplica({
    app: of.lab, user, offline, dev: false, storage: of.file(join(folder, user)), fallbackToMemory: false,
    sync: [of.server(urls, { token: user }), ...(nearby ? [nearby] : [])],
    onReport: ({ code }) => reports.push(code),
  });
  const bench = await replica.open('bench');
  return {
    replica, bench, reports,
    journal: (view) => bench.query((tx) => tx.line.all().map(({ text }) => text), view && { view }),
    close: () => replica.close({ discard: true }),
  };
}
