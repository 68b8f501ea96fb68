/** Which months of the user's sites have data. Only the server knows those that are not kept. */
import type { Replica } from '@oxbow/sdk';
import { useHealth, useLive } from '@oxbow/sdk/react';
import { useEffect, useMemo, useState } from 'react';
import type { Inspections } from '../../model/app.js';
import { membersSpaceOf, monthSpace, SITES, siteSpace } from '../../model/spaces.js';
import { useDevice } from './device.js';

export interface Months {
  /** The present month of each kept site. These spaces are open. */
  readonly kept: readonly string[];
  /** These and all others that the server has named, the newest first. */
  readonly all: readonly string[];
  /** False until the server has named them. */
  readonly isListed: boolean;
}

const monthIn = (space: string): string => space.split('/')[1] ?? '';

async function listSpaces(replica: Replica<Inspections>, signal: AbortSignal): Promise<string[]> {
  const names: string[] = [];
  let after: string | undefined;
  do {
    const page = await replica.spaces(SITES, { after, signal, limit: 500 });
    names.push(...page.names);
    after = page.next;
  } while (after !== undefined);
  return names;
}

export function useMonths(): Months {
  const { replica, home, month } = useDevice();
  const sites = useLive(home, (tx) =>
    tx.mySite.all().map(({ id, isKept }) => ({ id, isKept })), []);
  const isOnline = useHealth(replica, (health) => health.online);
  const [listed, setListed] = useState<readonly string[]>();
  useEffect(() => {
    if (!isOnline) return undefined;
    const leaving = new AbortController();
    // Without the list, the screen says that older months could not be searched.
    listSpaces(replica, leaving.signal).then(setListed, () => {
      if (!leaving.signal.aborted) setListed(undefined);
    });
    return () => leaving.abort();
  }, [replica, isOnline, sites]);
  return useMemo(() => {
    const own = new Set(sites.map(({ id }) => siteSpace(id)));
    const kept = sites.filter(({ isKept }) => isKept).map(({ id }) => monthSpace(id, month));
    const others = (listed ?? [])
      .filter((name) => /^\d{4}-\d\d$/.test(monthIn(name)) && own.has(membersSpaceOf(name)))
      .toSorted((a, b) => monthIn(b).localeCompare(monthIn(a)));
    return { kept, all: [...new Set([...kept, ...others])], isListed: listed !== undefined };
  }, [sites, listed, month]);
}
