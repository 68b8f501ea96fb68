/**
 * What this device holds. The user's home lists the sites, and a live query turns that list into
 * names of spaces. So an invitation opens the spaces of a site, and a removal closes them.
 */
import {
  destroyStorage, indexedDb, openReplica, OxbowError, server, tabs,
  type Across, type LiveQuery, type ReadTx, type Replica, type Space,
} from '@oxbow/sdk';
import { createContext, use } from 'react';
import { inspections, type Inspections } from '../../model/app.js';
import { monthOf, today } from '../../model/days.js';
import { homeSpace, monthSpace, organisationSpace, siteSpace } from '../../model/spaces.js';
import { endSession, fetchToken, showSignIn, type Account } from './account.js';

declare const SYNC_URL: string;
const TIDY_EVERY_MS = 5_000;

/** The spaces of `keptNames`, read as one. */
export type Kept = Across<Inspections>;

export interface Device {
  readonly account: Account;
  readonly replica: Replica<Inspections>;
  readonly home: Space<Inspections>;
  /** The month in which the page was loaded. */
  readonly month: string;
  /** The spaces that stay on this device. */
  readonly keptNames: LiveQuery<string[]>;
}

const storageOf = ({ user }: Account) => indexedDb(`inspections-${user}`);

export async function openDevice(account: Account): Promise<Device> {
  const replica = await openReplica({
    app: inspections,
    user: account.user,
    storage: storageOf(account),
    sync: [server(SYNC_URL, { token: fetchToken }), tabs()],
  });
  const home = await replica.open(homeSpace(account.user));
  const month = monthOf(today());
  const keptNames = home.live((tx) => keptSpaces(tx, month));
  const device = { account, replica, home, month, keptNames };
  setInterval(() => void forgetOthers(device), TIDY_EVERY_MS);
  return device;
}

function keptSpaces(tx: ReadTx<Inspections>, month: string): string[] {
  const sites = tx.mySite.all();
  return [
    ...new Set(sites.map(({ organisation }) => organisationSpace(organisation))),
    ...sites.filter(({ isKept }) => isKept)
      .flatMap(({ id }) => [siteSpace(id), monthSpace(id, month)]),
  ];
}

/** A closed space stays in the store. Without this, each month that was ever shown would stay. */
async function forgetOthers({ account, replica, keptNames }: Device): Promise<void> {
  for (const name of await replica.stored()) {
    if (name === homeSpace(account.user) || keptNames.get().includes(name)) continue;
    try {
      await replica.forget(name);
    } catch (error) {
      // A tab shows the space, or updates wait in it. A later round forgets it.
      const isInUse = error instanceof OxbowError &&
        (error.code === 'space-open' || error.code === 'space-unsynced');
      if (!isInUse) throw error;
    }
  }
}

export async function signOut({ account, replica }: Device): Promise<void> {
  await endSession();
  await replica.close();
  await destroyStorage(storageOf(account));
  showSignIn();
}

export const DeviceContext = createContext<Device | undefined>(undefined);

export function useDevice(): Device {
  const device = use(DeviceContext);
  if (device === undefined) throw new Error('useDevice needs a DeviceContext around it.');
  return device;
}
