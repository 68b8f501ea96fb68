/** The open inspections of all kept sites: one live query over their spaces. */
import { useHealth, useLive } from '@oxbow/sdk/react';
import { today } from '../../model/days.js';
import { useDevice, type Kept } from '../session/device.js';
import { dayName, monthName } from './wording.js';
import { InspectionList } from './InspectionList.js';
import { Refusals } from './Refusals.js';

export function Due({ kept }: { kept: Kept }) {
  const { home, month } = useDevice();
  const open = useLive(kept, (tx) => tx.inspection.index('byState').get('open').all(), []);
  const sites = useLive(home, (tx) => tx.mySite.index('byKept').get(true).all(), []);
  const isHomeLoaded = useHealth(home, (health) => health.loaded);
  const isLoading = kept.missing.length > 0 || !isHomeLoaded;
  const siteName = (id: string) => sites.find((site) => site.id === id)?.name;
  const days = [...new Set(open.map(({ due }) => due))];
  const openOn = (day: string) => open.filter(({ due }) => due === day);
  return (
    <>
      <h1>Due</h1>
      <p className="quiet">
        {monthName(month)} · {sites.length} {sites.length === 1 ? 'site' : 'sites'} on this device
      </p>
      <Refusals of={kept} />
      <div className="days">
        {days.map((day) => (
          <section key={day}>
            <h2>{day === today() ? 'Today' : dayName(day)}</h2>
            <InspectionList inspections={openOn(day)} siteName={siteName} />
          </section>
        ))}
      </div>
      {days.length === 0 && <p className="empty">{isLoading ? 'Loading …' : 'Nothing is due.'}</p>}
    </>
  );
}
