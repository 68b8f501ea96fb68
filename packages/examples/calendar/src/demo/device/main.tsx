/**
 * Starts one device of the demo, inside its frame. The address names the visit, the person, the day
 * of the acts and the servers.
 */
import { createRoot } from 'react-dom/client';
import { PEOPLE } from '../../sample/people.js';
import { openSession } from '../../session/open.js';
import { serverUrls } from '../../session/server-urls.js';
import { rememberNothing } from '../../stores/remembered.js';
import { shownZone } from '../../stores/shown-zone.js';
import '../../styles.css';
import { Boundary } from '../../view/Boundary.js';
import { FailedPage } from '../../view/pages.js';
import { watchPresses } from '../../view/basics/second-click.js';
import { Cable } from './cable.js';
import './device.css';
import { spaceOf, storeOf, userOf } from './device.js';
import { DeviceScreen } from './DeviceScreen.js';

async function start(host: HTMLElement): Promise<void> {
  const address = new URL(location.href);
  const visit = address.searchParams.get('visit') ?? '';
  const who = address.searchParams.get('who') === 'ben' ? 'ben' : 'ann';
  const day = Number(address.searchParams.get('day'));
  // Both devices and the plain calendar have the same localStorage. If Ann's choice to work offline
  // were kept there, it would hold for all three.
  rememberNothing();
  watchPresses();
  const zone = shownZone(() => sessionStorage);
  const cable = new Cable();
  const root = createRoot(host);
  try {
    const session = await openSession({
      space: spaceOf(visit), me: userOf(visit, who), look: PEOPLE[who], store: storeOf(visit, who),
      serverUrls: serverUrls(address, undefined), around: cable.around, clock: zone,
    });
    root.render(<Boundary><DeviceScreen {...{ session, zone, cable, visit, day }} /></Boundary>);
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? String(error.code) : 'unknown';
    const message = error instanceof Error ? error.message : String(error);
    root.render(<FailedPage code={code} message={message} onRetry={() => location.reload()} />);
  }
}

const host = document.getElementById('root');
if (host === null) throw new Error('The page has no element #root.');
if (frameElement === null) location.replace('demo.html');
else await start(host);
