/** The frame around all screens: the state of the connection, and the tabs. */
import { useAcross, useHealth, useLive } from '@oxbow/sdk/react';
import { Suspense } from 'react';
import { signOut, useDevice, workOffline, type Kept } from '../session/device.js';
import { unsentOf } from '../session/tidying.js';
import { useRoute } from './route.js';
import { Due } from './Due.js';
import { InspectionScreen } from './Inspection.js';
import { Join } from './Links.js';
import { Overview } from './Overview.js';
import { KeptPhotos } from './Photos.js';
import { RefusedWork } from './RefusedWork.js';
import { Search } from './Search.js';
import { Site } from './Site.js';
import { Sites } from './Sites.js';

const TABS = [
  { id: 'due', label: 'Due', icon: 'M5 4h14v17H5zM9 2v4M15 2v4M9 13l2.5 2.5L15 11' },
  { id: 'search', label: 'Findings', icon: 'M4 11a7 7 0 1 0 14 0 7 7 0 1 0-14 0M16 16l5 5' },
  { id: 'sites', label: 'Sites', icon: 'M3 21V9l6 3V9l6 3V4h6v17zM8 17h1M13 17h1' },
];
const TABS_OF_MANAGERS = [
  ...TABS, { id: 'overview', label: 'Overview', icon: 'M5 21V11M12 21V4M19 21v-7' },
];

export function Shell() {
  const { replica, home, keptNames } = useDevice();
  // Open on every screen, so that all kept spaces are up to date when the network goes.
  const kept = useAcross(replica, keptNames);
  const route = useRoute();
  const isManager = useLive(home, (tx) => tx.mySite.all().some(({ tally }) => tally), []);
  const tabs = isManager ? TABS_OF_MANAGERS : TABS;
  const tab = route[0] === 'join' ? 'join' : tabs.find(({ id }) => id === route[0])?.id ?? 'due';
  return (
    <>
      <TopBar />
      <KeptPhotos />
      <main>
        <RefusedWork />
        <Suspense fallback={<p className="empty">Opening …</p>}>
          {tab === 'due' && <Due kept={kept} />}
          {tab === 'search' && <Search />}
          {tab === 'sites' && <SitesTab kept={kept} route={route.slice(1)} />}
          {tab === 'join' && <Join key={route[1]} code={route[1] ?? ''} />}
          {tab === 'overview' && <Overview />}
        </Suspense>
      </main>
      <nav aria-label="Screens">
        <strong>Inspections</strong>
        {tabs.map(({ id, label, icon }) => (
          <a key={id} href={`#/${id}`} aria-current={id === tab ? 'page' : undefined}>
            <svg viewBox="0 0 24 24" aria-hidden="true"><path d={icon} /></svg>
            {label}
          </a>
        ))}
      </nav>
    </>
  );
}

function SitesTab({ kept, route }: { kept: Kept; route: string[] }) {
  const [id, month = '', inspection] = route;
  const { home } = useDevice();
  const site = useLive(home, (tx) => id === undefined ? undefined : tx.mySite.get(id), [id]);
  if (id === undefined || !/^\d{4}-(0[1-9]|1[0-2])$/.test(month)) return <Sites kept={kept} />;
  if (site === undefined) return <h1>You are not a member of this site</h1>;
  if (inspection === undefined) return <Site key={id} site={site} month={month} />;
  return <InspectionScreen key={inspection} site={site} month={month} id={inspection} />;
}

function TopBar() {
  const device = useDevice();
  const isOnline = useHealth(device.replica, (health) => health.online);
  const unsynced = useHealth(device.replica, unsentOf);
  const isSwitchedOff = useHealth(device.replica, () => device.replica.offline);
  function leave() {
    if (unsynced > 0 && !confirm('Changes that were not sent will be lost. Sign out?')) return;
    signOut(device).catch((error: Error) => alert(`Cannot sign out: ${error.message}`));
  }
  return (
    <header>
      <span role="status" className={isOnline ? 'link online' : 'link'}>
        {isOnline ? 'Online' : 'Offline'}{unsynced > 0 && ` · ${unsynced} to send`}
      </span>
      <label className="choice">
        <input
          type="checkbox" role="switch" checked={isSwitchedOff}
          onChange={({ target }) => workOffline(device, target.checked)}
        />
        Work offline
      </label>
      <span className="quiet who">{device.account.name}</span>
      <button className="plain" onClick={leave}>Sign out</button>
    </header>
  );
}
