/**
 * Starts the page of the calendar. In its address, `?space=` names the space (default: team-42).
 * `?server=` names the sync server, or all nodes of a cluster, separated by commas. Without it, the
 * page uses the servers that serve.mjs was given with --server, or port 8787 of its own host.
 * `?group` leads to the calendars without a server, whose code is loaded only then.
 * README.md lists the attributes that tests rely on.
 */
import { lazy, Suspense } from 'react';
import { createRoot } from 'react-dom/client';
import { addressOf } from '../installed/address.js';
import { keepPage } from '../installed/update.js';
import { openSession } from '../session/open.js';
import { serverUrls } from '../session/server-urls.js';
import '../styles.css';
import { shownZone } from '../stores/shown-zone.js';
import { Boundary } from '../view/Boundary.js';
import { LoadingPage } from '../view/pages.js';
import { Root } from '../view/Root.js';
import { watchPresses } from '../view/second-click.js';

const address = addressOf(new URL(location.href), () => localStorage);
// The link for a device nearby is made from the address, and needs the remembered server.
if (address.href !== location.href) history.replaceState(history.state, '', address);
const setting = (name: string): string | undefined =>
  document.querySelector<HTMLMetaElement>(`meta[name="${name}"]`)?.content;
const space = address.searchParams.get('space') || 'team-42';

const host = document.getElementById('root');
if (host === null) throw new Error('The page has no element #root.');
const zone = shownZone(() => localStorage);
const urls = serverUrls(address, setting('sync-servers'));
const open = (me: string) => openSession({ space, me, serverUrls: urls, clock: zone });
const update = keepPage();
watchPresses();
const GroupRoot = lazy(() => import('../group/GroupRoot.js'));
const group = address.searchParams.get('group');
createRoot(host).render(
  <Boundary>
    <Suspense fallback={<LoadingPage />}>
      {group === null
        ? <Root space={space} open={open} zone={zone} update={update} />
        : <GroupRoot title={group} space={space} zone={zone} update={update} />}
    </Suspense>
  </Boundary>,
);
