/** One month of one site. Its spaces are open while the screen shows, even if they are not kept. */
import type { Space } from '@oxbow/sdk';
import { useHealth, useLive, useRight, useSpace } from '@oxbow/sdk/react';
import type { SubmitEvent } from 'react';
import { v4 as uuid } from 'uuid';
import type { Inspections } from '../../model/app.js';
import { addMonths, dayIn, lastDayOf, monthOf, today } from '../../model/days.js';
import { siteLink } from '../../model/links.js';
import { monthSpace, organisationSpace } from '../../model/spaces.js';
import type { MySite } from '../../model/tables.js';
import { useDevice } from '../session/device.js';
import { monthName } from './wording.js';
import { InspectionList } from './InspectionList.js';
import { Members } from './Members.js';
import { Refusals } from './Refusals.js';

export function Site({ site, month }: { site: MySite; month: string }) {
  const { replica, home } = useDevice();
  const space = useSpace(replica, monthSpace(site.id, month));
  const inspections = useLive(space, (tx) => tx.inspection.index('byDue').reverse().all(), []);
  const { loaded, online } = useHealth(space);
  const mayWrite = useRight(space) === 'rw';
  return (
    <>
      <a className="back" href="#/sites">‹ Sites</a>
      <h1>{site.name}</h1>
      <label className="choice">
        <input
          type="checkbox" checked={site.isKept}
          onChange={(event) => home.mutate.keep({ site: site.id, isKept: event.target.checked })}
        />
        Keep the present month for offline work
      </label>
      <Members site={site} />
      <div className="months">
        <a href={siteLink(site.id, addMonths(month, -1))} aria-label="Previous month">‹</a>
        <h2>{monthName(month)}</h2>
        <a href={siteLink(site.id, addMonths(month, 1))} aria-label="Next month">›</a>
      </div>
      <Refusals of={space} />
      {mayWrite && <Plan key={month} site={site} month={month} space={space} />}
      <InspectionList inspections={inspections} />
      {!loaded && <p className="empty">{online ? 'Loading …' : 'Not on this device.'}</p>}
      {loaded && inspections.length === 0 && <p className="empty">Nothing is planned.</p>}
    </>
  );
}

function Plan({ site, month, space }: { site: MySite; month: string; space: Space<Inspections> }) {
  const organisation = useSpace(useDevice().replica, organisationSpace(site.organisation));
  const checklists = useLive(organisation, (tx) => tx.checklist.all(), []);
  function submit(event: SubmitEvent<HTMLFormElement>) {
    event.preventDefault();
    const form = new FormData(event.currentTarget);
    const checklist = checklists.find(({ id }) => id === form.get('checklist'));
    if (checklist === undefined) return;
    space.mutate.plan({
      id: uuid(), site: site.id, checklist: checklist.id, title: checklist.title,
      questions: checklist.questions.length, due: String(form.get('due')),
    });
    event.currentTarget.closest('details')?.removeAttribute('open');
  }
  const first = dayIn(month, 1);
  return (
    <details className="card">
      <summary>Plan an inspection</summary>
      <form className="form" onSubmit={submit}>
        <label>
          Checklist
          <select name="checklist" required>
            {checklists.map(({ id, title }) => <option key={id} value={id}>{title}</option>)}
          </select>
        </label>
        <label>
          Day
          <input
            name="due" type="date" required min={first} max={lastDayOf(month)}
            defaultValue={monthOf(today()) === month ? today() : first}
          />
        </label>
        <button className="primary">Plan</button>
      </form>
    </details>
  );
}
