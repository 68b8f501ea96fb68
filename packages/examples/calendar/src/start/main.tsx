/**
 * Starts the page of the calendar. In its address, `?space=` names the space (default: team-42).
 * Without it, a calendar that nobody has used yet is filled with sample bookings.
 * `?server=` names the sync server, or all nodes of a cluster, separated by commas. Without it, the
 * page uses the servers that serve.mjs was given with --server, or port 8787 of its own host.
 * `?group` leads to the calendars without a server, whose code is loaded only then.
 * A page from production.mjs has real sign-in, and ignores all three.
 * README.md lists the attributes that tests rely on.
 */
import { lazy, Suspense, type ReactNode } from 'react';
import { createRoot } from 'react-dom/client';
import { addressOf } from '../installed/address.js';
import { keepPage } from '../installed/update.js';
import { TEAM } from '../rights.js';
import { fillIfUnused } from '../sample/unused.js';
import { followOtherTabs, signedInUser, tokenOf } from '../session/account.js';
import { openSession } from '../session/open.js';
import { serverUrls } from '../session/server-urls.js';
import type { Session } from '../session/session.js';
import '../styles.css';
import { shownZone } from '../stores/shown-zone.js';
import { Boundary } from '../view/Boundary.js';
import { OfficeRoot } from '../view/OfficeRoot.js';
import { LoadingPage } from '../view/pages.js';
import { Root } from '../view/Root.js';
import { watchPresses } from '../view/basics/second-click.js';

const DEFAULT_HEADING = 'Riverside Studio';

const opened = new URL(location.href);
// A refused sign-in is shown once, and must not return with a reload or the installed app.
const refused = opened.searchParams.get('refused');
if (refused !== null) opened.searchParams.delete('refused');
const address = addressOf(opened, () => localStorage);
// The link for a device nearby is made from the address, and needs the remembered server.
if (address.href !== location.href) history.replaceState(history.state, '', address);
const setting = (name: string): string | undefined =>
  document.querySelector<HTMLMetaElement>(`meta[name="${name}"]`)?.content;

const host = document.getElementById('root');
if (host === null) throw new Error('The page has no element #root.');
const zone = shownZone(() => localStorage);
const update = keepPage();
const GroupRoot = lazy(() => import('../group/GroupRoot.js'));

function withAnyName(): ReactNode {
  const named = address.searchParams.get('space');
  const space = named || TEAM;
  const group = address.searchParams.get('group');
  if (group !== null) return <GroupRoot title={group} space={space} zone={zone} update={update} />;

  const heading = space === TEAM ? DEFAULT_HEADING : space;
  const urls = serverUrls(address, setting('sync-servers'));
  async function open(me: string): Promise<Session> {
    const session = await openSession({ space, me, serverUrls: urls, clock: zone });
    if (!named) fillIfUnused(session, urls, zone.get());
    return session;
  }
  return <Root {...{ heading, open, zone, update }} />;
}

/** Anybody can send a link, so the address must have no say in where the user's token goes. */
function withSignIn(heading: string): ReactNode {
  const urls = serverUrls(new URL(location.origin), '/sync');
  const open = (me: string): Promise<Session> =>
    openSession({ space: TEAM, me, serverUrls: urls, token: () => tokenOf(me), clock: zone });
  followOtherTabs();
  return <OfficeRoot {...{ heading, open, zone, update, refused }} me={signedInUser()} />;
}

watchPresses();
const office = setting('office');
createRoot(host).render(
  <Boundary>
    <Suspense fallback={<LoadingPage />}>
      {office === undefined ? withAnyName() : withSignIn(office)}
    </Suspense>
  </Boundary>,
);
