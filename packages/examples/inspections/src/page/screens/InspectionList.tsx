import { today } from '../../model/days.js';
import { inspectionLink } from '../../model/links.js';
import type { Inspection } from '../../model/tables.js';
import { dayName } from './wording.js';

interface Props {
  readonly inspections: readonly Inspection[];
  /** Gives the name of a site, for lists that mix sites. */
  readonly siteName?: (site: string) => string | undefined;
}

export function InspectionList({ inspections, siteName }: Props) {
  return (
    <ul className="card rows">
      {inspections.map((inspection) => (
        <li key={inspection.id}>
          <a href={inspectionLink(inspection)}>
            <span>
              <strong>{inspection.title}</strong>
              <small>{siteName?.(inspection.site) ?? dayName(inspection.due)}</small>
            </span>
            <StateBadge inspection={inspection} />
          </a>
        </li>
      ))}
    </ul>
  );
}

export function StateBadge({ inspection: { state, due } }: { inspection: Inspection }) {
  if (state === 'approved') return <span className="badge good">Approved</span>;
  if (state === 'finished') return <span className="badge warn">To approve</span>;
  if (due < today()) return <span className="badge bad">Overdue</span>;
  return <span className="badge">Open</span>;
}
