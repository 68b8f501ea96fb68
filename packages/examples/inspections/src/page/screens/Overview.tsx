/** The manager's chart over all sites. A backend has counted, and written into the user's home. */
import { useLive } from '@oxbow/sdk/react';
import { siteLink } from '../../model/links.js';
import type { Counts, MySite } from '../../model/tables.js';
import { merged } from '../../model/tally.js';
import { useDevice } from '../session/device.js';
import { monthName } from './wording.js';

const RESULTS = ['passed', 'failed', 'open'] as const;
const MONTHS_SHOWN = 12;
const SITES_SHOWN = 5;

const totalOf = ({ passed, failed, open }: Counts): number => passed + failed + open;

export function Overview() {
  const { home, month } = useDevice();
  const sites = useLive(home, (tx) => tx.mySite.all().filter(({ tally }) => tally), []);
  const all = sites.reduce((sum, { tally = {} }) => merged(sum, tally), {});
  const months = Object.entries<Counts>(all).toReversed().slice(0, MONTHS_SHOWN);
  const longest = Math.max(...months.map(([, counts]) => totalOf(counts)));
  const failedAt = ({ tally }: MySite): number => tally?.[month]?.failed ?? 0;
  const worst = sites.filter(failedAt).toSorted((a, b) => failedAt(b) - failedAt(a));
  return (
    <>
      <h1>Overview</h1>
      <p className="quiet">
        Inspections at {sites.length} {sites.length === 1 ? 'site' : 'sites'} that you manage
      </p>
      <ul className="card rows">
        {months.map(([name, counts]) => (
          <li key={name}><Bar month={name} counts={counts} longest={longest} /></li>
        ))}
      </ul>
      {worst.length > 0 && (
        <section>
          <h2>Most failures this month</h2>
          <ul className="card rows">
            {worst.slice(0, SITES_SHOWN).map((site) => (
              <li key={site.id}>
                <a href={siteLink(site.id, month)}>
                  <strong>{site.name}</strong>
                  <span className="badge bad">{failedAt(site)} failed</span>
                </a>
              </li>
            ))}
          </ul>
        </section>
      )}
    </>
  );
}

function Bar({ month, counts, longest }: { month: string; counts: Counts; longest: number }) {
  return (
    <figure className="chart" aria-label={monthName(month)}>
      <strong>{monthName(month)}</strong>
      <span className="bar">
        {RESULTS.map((result) => (
          <i key={result} className={result} style={{ width: `${100 * counts[result] / longest}%` }} />
        ))}
      </span>
      <figcaption>
        {RESULTS.filter((result) => counts[result] > 0).map((result) => (
          <span key={result}>
            <i className={result} /> {counts[result].toLocaleString('en-GB')} {result}
          </span>
        ))}
      </figcaption>
    </figure>
  );
}
