/** Finds notes by their words in all months, without loading them. Offline it has the kept ones. */
import { useQuery } from '@oxbow/sdk/queries/react';
import { useLive } from '@oxbow/sdk/react';
import { useEffect, useState } from 'react';
import { TYPED_CHARS_MAX } from '../../model/findings.js';
import { inspectionLink } from '../../model/links.js';
import { useDevice } from '../session/device.js';
import { useMonths } from '../session/months.js';
import { dayName } from './wording.js';

/** A device may ask the server about 1,024 spaces at once. */
const SEARCHED_MAX = 1_000;
const TYPING_MS = 200;

/** Each new text is a question to the server for each month, so wait until the user pauses. */
function useAfterPause(typed: string): string {
  const [text, setText] = useState(typed);
  useEffect(() => {
    const timer = setTimeout(() => setText(typed), TYPING_MS);
    return () => clearTimeout(timer);
  }, [typed]);
  return text;
}

export function Search() {
  const { replica, home } = useDevice();
  const [typed, setTyped] = useState('');
  const text = useAfterPause(typed.trim());
  const { kept, all, isListed } = useMonths();
  const spaces = text === '' ? kept : all.slice(0, SEARCHED_MAX);
  const { value: found = [], missing, loading } =
    useQuery(replica, 'findings', { spaces, args: { text } });
  const sites = useLive(home, (tx) =>
    new Map(tx.mySite.all().map(({ id, name }) => [id, name])), []);
  const isPartial = text !== '' && (!isListed || missing.length > 0 || all.length > spaces.length);
  return (
    <>
      <h1>Findings</h1>
      <input
        type="search" aria-label="Search the notes" placeholder="Search the notes of all months"
        maxLength={TYPED_CHARS_MAX} value={typed} onChange={(event) => setTyped(event.target.value)}
      />
      <ul className="card rows">
        {found.map(({ id, note, inspection }) => (
          <li key={inspectionLink(inspection) + id}>
            <a href={inspectionLink(inspection)}>
              <span>
                <strong className="excerpt">{note}</strong>
                <small>{sites.get(inspection.site)} · {dayName(inspection.due)}</small>
              </span>
            </a>
          </li>
        ))}
      </ul>
      {loading && <p className="empty">Searching …</p>}
      {!loading && isPartial && <p className="empty">Some older months could not be searched.</p>}
      {!loading && !isPartial && found.length === 0 && <p className="empty">No note has these words.</p>}
    </>
  );
}
