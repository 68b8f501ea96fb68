/**
 * What this device holds. The user's home lists the sites, and a live query turns that list into
 * names of spaces. So an invitation opens the spaces of a site, and a removal closes them.
 */
import {
  destroyStorage, indexedDb, openReplica, server, tabs,
  type Across, type LiveQuery, type ReadTx, type Replica, type Space,
} from '@oxbow/sdk';
import { createContext, use } from 'react';
import { inspections, type Inspections } from '../../model/app.js';
import { monthOf, today } from '../../model/days.js';
import { homeSpace, monthSpace, organisationSpace, siteSpace } from '../../model/spaces.js';
import { endSession, fetchToken, reloadAllTabs, showSignIn, type Account } from './account.js';

declare const SYNC_URL: string;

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

/** Set while the user has chosen to work offline, so that a reload does not connect. */
const OFFLINE_KEY = 'inspections-offline';

const storageOf = ({ user }: Account) => indexedDb(`inspections-${user}`);

export async function openDevice(account: Account): Promise<Device> {
  const replica = await openReplica({
    app: inspections,
    user: account.user,
    storage: storageOf(account),
    sync: [server(SYNC_URL, { token: fetchToken }), tabs()],
    offline: isWorkingOffline(),
  });
  addEventListener('storage', ({ key }) => {
    if (key === OFFLINE_KEY) followSwitch(replica);
  });
  // The first screen appears at once, and says itself that it is loading.
  const home = await replica.open(homeSpace(account.user), { wait: false });
  const month = monthOf(today());
  const keptNames = home.live((tx) => keptSpaces(tx, month));
  return { account, replica, home, month, keptNames };
}

const isWorkingOffline = (): boolean => localStorage.getItem(OFFLINE_KEY) !== null;

const followSwitch = (replica: Replica<Inspections>): void =>
  (isWorkingOffline() ? replica.goOffline() : replica.goOnline());

/** The choice holds for all tabs, because they share one connection. */
export function workOffline({ replica }: Device, isOffline: boolean): void {
  if (isOffline) localStorage.setItem(OFFLINE_KEY, 'yes');
  else localStorage.removeItem(OFFLINE_KEY);
  followSwitch(replica);
}

function keptSpaces(tx: ReadTx<Inspections>, month: string): string[] {
  const sites = tx.mySite.all();
  return [
    ...new Set(sites.map(({ organisation }) => organisationSpace(organisation))),
    ...sites.filter(({ isKept }) => isKept)
      .flatMap(({ id }) => [siteSpace(id), monthSpace(id, month)]),
  ];
}

async function erase({ account, replica }: Device): Promise<void> {
  await replica.close({ discard: true });
  await destroyStorage(storageOf(account));
  localStorage.removeItem(OFFLINE_KEY);
}

export async function signOut(device: Device): Promise<void> {
  await endSession();
  await erase(device);
  showSignIn();
}

/** Deletes everything on this device, also what was not sent, and loads the rest again. */
export async function startAfresh(device: Device): Promise<void> {
  await erase(device);
  reloadAllTabs(device.account);
}

export const DeviceContext = createContext<Device | undefined>(undefined);

export function useDevice(): Device {
  const device = use(DeviceContext);
  if (device === undefined) throw new Error('useDevice needs a DeviceContext around it.');
  return device;
}
