/**
 * Counts what the checks with exceptions have examined, and what they have excused. A check that
 * excuses too much passes without showing anything, and nobody would notice that from the verdicts
 * alone. So a sweep prints these numbers, and a test fails if they are poor.
 */

/** Each check, and what it counts. */
const UNITS = {
  'no request is applied twice': 'requests',
  'an update is undone once': 'undos',
  'a retried conflict takes effect once': 'retries',
  'strict serializability': 'updates and reads over several spaces',
  'linearizable reads': 'reads',
  'a confirmed result stays': 'confirmed updates',
  'an update follows what its author saw': 'updates',
  'an update follows what its author saw in other homes': 'pairs of updates with a common row',
} as const;

export type CountedCheck = keyof typeof UNITS;
// reason: these are the keys of the literal above.
export const COUNTED_CHECKS = Object.keys(UNITS) as readonly CountedCheck[];

/** These need a busy mesh, or a rejection whose cause goes away. */
const RARE_CHECKS: readonly CountedCheck[] = ['an update follows what its author saw in other homes', 'a retried conflict takes effect once'];
/** The checks that find work in any run with many features. */
export const USUAL_CHECKS = COUNTED_CHECKS.filter((check) => !RARE_CHECKS.includes(check));

/** What one check has done. It is plain data, so that a worker thread can send it. */
export interface Tally {
  examined: number;
  /** How many items each fault has excused. */
  readonly excused: Record<string, number>;
}

export type Coverage = Readonly<Record<CountedCheck, Tally>>;

export const emptyCoverage = (): Coverage =>
  // reason: there is an entry for each check.
  Object.fromEntries(COUNTED_CHECKS.map((check) => [check, { examined: 0, excused: {} }])) as Coverage;

/** Counts one item. `excuse` names the fault that has hit it, if it could not be examined. */
export function count(tally: Tally, excuse?: string): void {
  if (excuse === undefined) tally.examined += 1;
  else tally.excused[excuse] = (tally.excused[excuse] ?? 0) + 1;
}

export function addCoverage(sum: Coverage, more: Coverage): void {
  for (const check of COUNTED_CHECKS) {
    const { excused } = sum[check];
    sum[check].examined += more[check].examined;
    for (const [excuse, items] of Object.entries(more[check].excused)) excused[excuse] = (excused[excuse] ?? 0) + items;
  }
}

export const totalOf = ({ examined, excused }: Tally): number =>
  Object.values(excused).reduce((sum, items) => sum + items, examined);

export function describeTally(check: CountedCheck, tally: Tally): string {
  const total = totalOf(tally);
  if (total === 0) return `${check}: there were no ${UNITS[check]}`;
  const percent = Math.floor(1_000 * tally.examined / total) / 10;
  const excuses = Object.entries(tally.excused).map(([excuse, items]) => `\n  ${items} excused: ${excuse}`);
  return `${check}: examined ${tally.examined} of ${total} ${UNITS[check]} (${percent} %)${excuses.join('')}`;
}
