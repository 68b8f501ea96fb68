/**
 * Starts the demo: two people side by side, who are led through four acts (acts.ts). It finds its
 * servers as the calendar does, by `?server=` or by the setting of serve.mjs.
 */
import { createRoot } from 'react-dom/client';
import { actDayAfter, fillWeeks } from '../sample/week.js';
import { serverUrls } from '../session/server-urls.js';
import { deviceZone } from '../stores/shown-zone.js';
import '../styles.css';
import { Clock } from '../time/clock.js';
import { Boundary } from '../view/Boundary.js';
import './demo.css';
import { Demo } from './Demo.js';
import { spaceOf, userOf } from './device/device.js';
import { Stage, type Shown } from './stage.js';
import { Story } from './story.js';
import { beginVisit, deleteEndedVisits, forgetVisit, keepVisit } from './visit.js';

const host = document.getElementById('root');
if (host === null) throw new Error('The page has no element #root.');
const named = document.querySelector<HTMLMetaElement>('meta[name="sync-servers"]')?.content;
const urls = serverUrls(new URL(location.href), named);
const clock = new Clock(deviceZone());
const day = actDayAfter(Date.now(), clock);
const visit = await beginVisit(day);
const filled = !visit.isNew ? Promise.resolve() : fillWeeks({
  space: spaceOf(visit.id), urls, days: [{ day, clock }], userOf: (who) => userOf(visit.id, who),
});
const stage = new Stage({ day, clock }, filled.then(() => keepVisit(visit, day)));

function addressOf(who: Shown): string {
  const query = { visit: visit.id, who, day: String(day), server: urls.join() };
  return `demo-device.html?${new URLSearchParams(query).toString()}`;
}

function startOver(): void {
  forgetVisit();
  // After a reload, some browsers put the former addresses back into the frames.
  location.replace(location.pathname + location.search);
}

createRoot(host).render(
  <Boundary>
    <Demo
      {...{ stage, addressOf }}
      story={new Story(stage)}
      plain={`./${location.search}`}
      onStartOver={startOver}
    />
  </Boundary>,
);
deleteEndedVisits().catch(reportError);
