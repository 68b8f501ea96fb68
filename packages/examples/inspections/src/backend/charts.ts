/**
 * Keeps the figures of each manager's chart up to date. A live report counts again only in spaces
 * that have changed, and only the managers of those sites get new figures. These go into the
 * manager's home, so the chart also works offline.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { holds, lead, liveReport, type Lock } from '@oxbow/sdk/backend';
import { reject, type Replica } from '@oxbow/sdk/node';
import type { Inspections } from '../model/app.js';
import { homeSpace, LOCKS, SITES } from '../model/spaces.js';
import { byManager, type SiteReport } from '../model/tally.js';

const RETRY_MS = 5_000;

export async function keepCharts(
  replica: Replica<Inspections>, label: string, signal: AbortSignal,
  onError: (error: unknown) => void,
): Promise<void> {
  const locks = await replica.open(LOCKS);
  for (let pauseMs = 0; ; pauseMs = RETRY_MS) {
    try {
      await sleep(pauseMs, undefined, { signal });
      await lead(locks, 'charts', { label, signal }, (lock) => follow(replica, lock));
    } catch (error) {
      if (signal.aborted) return;
      onError(error);
    }
  }
}

async function follow(replica: Replica<Inspections>, lock: Lock): Promise<void> {
  const { signal } = lock;
  let written: ReadonlyMap<string, SiteReport> = new Map();
  for await (const { at, values } of liveReport(replica, 'bySite', { spaces: SITES, signal })) {
    const changed = [...values].filter(([site, now]) => !isDeepStrictEqual(written.get(site), now));
    for (const [manager, tallies] of byManager(new Map(changed))) {
      const home = homeSpace(manager);
      await replica.transact([home, LOCKS], { id: `chart ${manager} ${at}`, signal }, (tx) => {
        // A backend that was frozen must not overwrite the figures of its successor.
        if (!holds(tx.in(LOCKS), lock)) return reject('lock-lost');
        const { mySite } = tx.in(home);
        for (const [site, tally] of tallies) {
          const row = mySite.get(site);
          if (row && !isDeepStrictEqual(row.tally, tally)) mySite.put({ ...row, tally });
        }
        return undefined;
      });
    }
    written = new Map(values);
  }
}
