/**
 * Starts the page of the calendar. In its address, `?space=` names the space (default: team-42).
 * Without it, a calendar that nobody has used yet is filled with sample bookings.
 * `?server=` names the sync server, or all nodes of a cluster, separated by commas. Without it, the
 * page uses the servers that serve.mjs was given with --server, or port 8787 of its own host.
 * `?group` leads to the calendars without a server, whose code is loaded only then.
 * README.md lists the attributes that tests rely on.
 */
import { lazy, Suspense } from 'react';
import { createRoot } from 'react-dom/client';
import { addressOf } from '../installed/address.js';
import { keepPage } from '../installed/update.js';
import { fillIfUnused } from '../sample/unused.js';
import { openSession } from '../session/open.js';
import { serverUrls } from '../session/server-urls.js';
import type { Session } from '../session/session.js';
import '../styles.css';
import { shownZone } from '../stores/shown-zone.js';
import { Boundary } from '../view/Boundary.js';
import { LoadingPage } from '../view/pages.js';
import { Root } from '../view/Root.js';
import { watchPresses } from '../view/basics/second-click.js';

const DEFAULT_SPACE = 'team-42';
const DEFAULT_HEADING = 'Riverside Studio';

const address = addressOf(new URL(location.href), () => localStorage);
// The link for a device nearby is made from the address, and needs the remembered server.
if (address.href !== location.href) history.replaceState(history.state, '', address);
const setting = (name: string): string | undefined =>
  document.querySelector<HTMLMetaElement>(`meta[name="${name}"]`)?.content;
const named = address.searchParams.get('space');
const space = named || DEFAULT_SPACE;
const heading = space === DEFAULT_SPACE ? DEFAULT_HEADING : space;

const host = document.getElementById('root');
if (host === null) throw new Error('The page has no element #root.');
const zone = shownZone(() => localStorage);
const urls = serverUrls(address, setting('sync-servers'));

async function open(me: string): Promise<Session> {
  const session = await openSession({ space, me, serverUrls: urls, clock: zone });
  if (!named) fillIfUnused(session, urls, zone.get());
  return session;
}

const update = keepPage();
watchPresses();
const GroupRoot = lazy(() => import('../group/GroupRoot.js'));
const group = address.searchParams.get('group');
createRoot(host).render(
  <Boundary>
    <Suspense fallback={<LoadingPage />}>
      {group === null
        ? <Root {...{ heading, open, zone, update }} />
        : <GroupRoot title={group} space={space} zone={zone} update={update} />}
    </Suspense>
  </Boundary>,
);
