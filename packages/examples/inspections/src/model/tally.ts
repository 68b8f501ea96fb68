/**
 * How the inspections of a site have ended, by month. The report counts them on the server, so no
 * backend and no browser has to load the rows of all sites.
 */
import { report } from '@oxbow/sdk/backend';
import { monthOf } from './days.js';
import type { Counts, Tables, Tally } from './tables.js';

export const NONE: Counts = { passed: 0, failed: 0, open: 0 };

export const sum = (a: Counts = NONE, b: Counts = NONE): Counts =>
  ({ passed: a.passed + b.passed, failed: a.failed + b.failed, open: a.open + b.open });

export function merged(a: Tally, b: Tally): Tally {
  const months = [...new Set([...Object.keys(a), ...Object.keys(b)])].sort();
  return Object.fromEntries(months.map((month) => [month, sum(a[month], b[month])]));
}

export interface SiteReport {
  readonly managers: readonly string[];
  /** An invitation resets the manager's figures, so it must count as a change of the report. */
  readonly invitedAt: readonly number[];
  readonly tally: Tally;
}

/** One value for each site. Its own space gives the managers, and each of its months the counts. */
export const bySite = report<Tables>()({
  map: (tx, _args, emit) => {
    for (const { id } of tx.site.all()) {
      const managers = tx.member.all().filter(({ role }) => role === 'manager');
      const invitedAt = managers.flatMap((manager) => manager.invitedAt ?? []);
      emit(id, { managers: managers.map(({ user }) => user), invitedAt, tally: {} });
    }
    const faults = tx.answer.all().filter(({ isOk }) => !isOk);
    const faulty = new Set(faults.map(({ inspection }) => inspection));
    for (const { id, site, due, state } of tx.inspection.all()) {
      const result = state === 'open' ? 'open' : faulty.has(id) ? 'failed' : 'passed';
      const tally = { [monthOf(due)]: { ...NONE, [result]: 1 } };
      emit(site, { managers: [], invitedAt: [], tally });
    }
  },
  reduce: (a: SiteReport, b: SiteReport) => ({
    managers: [...a.managers, ...b.managers].sort(),
    invitedAt: [...a.invitedAt, ...b.invitedAt].sort((x, y) => x - y),
    tally: merged(a.tally, b.tally),
  }),
});

/** For each manager, the tallies of that manager's sites. */
export function byManager(sites: ReadonlyMap<string, SiteReport>): Map<string, Map<string, Tally>> {
  const result = new Map<string, Map<string, Tally>>();
  for (const [site, { managers, tally }] of sites) {
    for (const user of managers) {
      result.set(user, (result.get(user) ?? new Map<string, Tally>()).set(site, tally));
    }
  }
  return result;
}
