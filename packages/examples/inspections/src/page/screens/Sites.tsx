/** The list comes from the user's home. So it shows hundreds of sites, and opens none of them. */
import { useLive } from '@oxbow/sdk/react';
import { useState } from 'react';
import { siteLink } from '../../model/links.js';
import { useDevice, type Kept } from '../session/device.js';

const SHOWN_MAX = 50;

export function Sites({ kept }: { kept: Kept }) {
  const { home, month } = useDevice();
  const [text, setText] = useState('');
  const sites = useLive(home, (tx) => tx.mySite.index('byName').all(), []);
  const organisations = useLive(kept, (tx) => tx.organisation.all(), []);
  const found = sites
    .filter(({ name }) => name.toLowerCase().includes(text.toLowerCase()))
    .toSorted((a, b) => Number(b.isKept) - Number(a.isKept));
  return (
    <>
      <h1>Sites</h1>
      <input
        type="search" aria-label="Search the sites" placeholder="Search by name"
        value={text} onChange={(event) => setText(event.target.value)}
      />
      <ul className="card rows">
        {found.slice(0, SHOWN_MAX).map(({ id, name, organisation, isKept }) => (
          <li key={id}>
            <a href={siteLink(id, month)}>
              <span>
                <strong>{name}</strong>
                <small>{organisations.find((one) => one.id === organisation)?.name}</small>
              </span>
              {isKept && <span className="badge good">Kept</span>}
            </a>
          </li>
        ))}
      </ul>
      {found.length > SHOWN_MAX && <p className="empty">and {found.length - SHOWN_MAX} more</p>}
      {found.length === 0 && <p className="empty">No site was found.</p>}
    </>
  );
}
