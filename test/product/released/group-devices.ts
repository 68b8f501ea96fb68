/** Devices of a group without a server, with accounts-app.ts. Their stores are folders. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { group, type Group } from '@oxbow/sdk/group';
import * as sdk from '@oxbow/sdk/node';
import { peers } from '@oxbow/sdk/peers';
import { Wires } from '../../features/groups/wires.js';
import { accounts } from './accounts-app.js';
import type { Bank } from './payments.js';

const today = { ...sdk, group, peers, accounts };

export type Sdk = typeof today;

export interface GroupDevice {
  readonly group: Group;
  readonly bank: Bank;
  close(): Promise<void>;
}

export class GroupDevices {
  readonly #wires = new Wires();
  readonly #folder: string;

  /** `folder` has a folder for each device, under the name of its user. */
  constructor(folder: string) {
    this.#folder = folder;
  }

  /** `of`: the SDK of a released build. It has no server, so this device cannot be the primary. */
  async open(user: string, of = today): Promise<GroupDevice> {
    const path = (name: string): string => join(this.#folder, user, name);
    mkdirSync(path(''), { recursive: true });
    const trip = of.group('trip', { storage: of.file(path('primary')), primary: () => import('@oxbow/server/in-page') });
    const bank = await of.openReplica({
      app: of.accounts, storage: of.file(path('store')), fallbackToMemory: false,
      sync: [trip, of.peers({ keys: of.keysFile(path('keys')), connection: () => this.#wires.connection(user) })],
    });
    return { group: trip, bank, close: () => bank.close({ discard: true }) };
  }
}

export async function admit(primary: GroupDevice, device: GroupDevice, user: string): Promise<void> {
  const invitation = await primary.group.invite({ user, spaces: { '*': 'rw' } });
  await primary.group.admit(await device.group.join(invitation));
}

/** Connects two members by hand, as after a reload. */
export async function connect({ bank: one }: GroupDevice, { bank: other }: GroupDevice): Promise<void> {
  await one.peers.connect(await other.peers.answer(await one.peers.invite()));
}
