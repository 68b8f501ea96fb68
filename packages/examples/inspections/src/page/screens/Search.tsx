/** Finds the notes of all kept sites by their words, also offline. */
import type { ReadTx } from '@oxbow/sdk';
import { useLive } from '@oxbow/sdk/react';
import { useState } from 'react';
import type { Inspections } from '../../model/app.js';
import { inspectionLink } from '../../model/links.js';
import type { Kept } from '../session/device.js';
import { dayName } from './wording.js';

function findings(tx: ReadTx<Inspections>, text: string) {
  return tx.answer.index('byWord').search(text).all()
    .filter(({ note, isOk }) => note !== '' && !isOk)
    .flatMap((answer) => {
      const inspection = tx.inspection.get(answer.inspection);
      if (inspection === undefined) return [];
      return [{ answer, inspection, site: tx.site.get(inspection.site)?.name }];
    })
    .toSorted((a, b) => b.inspection.due.localeCompare(a.inspection.due))
    .slice(0, 50);
}

export function Search({ kept }: { kept: Kept }) {
  const [text, setText] = useState('');
  const found = useLive(kept, (tx) => findings(tx, text), [text]);
  return (
    <>
      <h1>Findings</h1>
      <input
        type="search" aria-label="Search the notes" placeholder="Search this month’s notes"
        value={text} onChange={(event) => setText(event.target.value)}
      />
      <ul className="card rows">
        {found.map(({ answer, inspection, site }) => (
          <li key={answer.id}>
            <a href={inspectionLink(inspection)}>
              <span>
                <strong className="excerpt">{answer.note}</strong>
                <small>{site} · {dayName(inspection.due)}</small>
              </span>
            </a>
          </li>
        ))}
      </ul>
      {found.length === 0 && <p className="empty">No note on this device has these words.</p>}
    </>
  );
}
