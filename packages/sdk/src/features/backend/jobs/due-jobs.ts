/**
 * Chooses the jobs that a worker begins next: those that have been due for the longest time.
 *
 * A job that crashes its process interrupts all jobs that run beside it, and nobody knows which one
 * it was. If they were tried together again, they would use up their attempts together. So only one
 * of these *suspects* runs at a time, and the last attempt of a suspect runs alone. If all their
 * attempts ran alone, an ordinary crash would hold up all other jobs for long.
 */
import type { CoordinationTx } from '../backend-space.js';
import type { JobRow } from '../rows/jobs.js';

export const PAUSE_MS_MAX = 3_600_000;
export const INTERRUPTED = 'job-interrupted';
/** A query can read only so many rows. Retries behind more suspects wait for those. */
const SUSPECTS_PASSED_MAX = 2_000;

/** What may run beside an attempt. */
export type Company = 'any' | 'no-suspect' | 'none';

export interface Picked {
  readonly job: JobRow;
  readonly company: Company;
}

export interface Workload {
  /** The jobs from their pick until their end is committed. */
  readonly busy: ReadonlyMap<string, Company>;
  /** How many more may begin. */
  readonly room: number;
  readonly now: number;
}

interface Due extends Picked {
  readonly since: number;
}

export class DueJobs {
  readonly #attempts: number;
  /** When this worker first saw the jobs whose dates come from a clock that is ahead. */
  #seenAt = new Map<string, number>();

  constructor(attempts: number) {
    this.#attempts = attempts;
  }

  /** `wakeAt`: when another job is due. */
  pick(tx: CoordinationTx, workload: Workload): { picked: Picked[]; wakeAt: number } {
    const { busy, room } = workload;
    const companies = new Set(busy.values());
    if (companies.has('none')) return { picked: [], wakeAt: Infinity };
    const { due, wakeAt } = this.#due(tx, workload, companies.has('no-suspect'));
    const picked: Picked[] = [];
    for (const next of due.sort((a, b) => a.since - b.since).slice(0, room)) {
      if (next.company === 'none') {
        // Later jobs wait, or the worker might never be idle.
        return { wakeAt, picked: busy.size + picked.length === 0 ? [next] : picked };
      }
      picked.push(next);
    }
    return { picked, wakeAt };
  }

  /** The first due jobs of each state, with one suspect at most. */
  #due(
    tx: CoordinationTx, { busy, room, now }: Workload, hasSuspect: boolean,
  ): { due: Due[]; wakeAt: number } {
    const due: Due[] = [];
    const seenAt = new Map<string, number>();
    let wakeAt = Infinity;
    const take = (jobs: Iterable<JobRow>, until: number): void => {
      let [taken, passed] = [0, 0];
      for (const job of jobs) {
        if (busy.has(job.key)) continue;
        if (job.dueAt > until) wakeAt = Math.min(wakeAt, job.dueAt);
        if (job.dueAt > until || taken === room || passed === SUSPECTS_PASSED_MAX) return;
        const company = this.#companyOf(job);
        if (company !== 'any' && hasSuspect) {
          passed += 1;
          continue;
        }
        hasSuspect ||= company !== 'any';
        const since = Math.min(job.dueAt, this.#seenAt.get(job.key) ?? now);
        if (since < job.dueAt) seenAt.set(job.key, since);
        due.push({ job, company, since });
        taken += 1;
      }
    };
    const byDue = tx.oxbowJob.index('byDue');
    take(byDue.get('planned'), now);
    take(byDue.get('tried'), now);
    // No pause is that long, so a worker with a wrong date has written these.
    take(byDue.get('tried').from(['tried', now + 2 * PAUSE_MS_MAX]), Infinity);
    // A job that is ready is due whatever its date says.
    take(byDue.get('ready').before(['ready', now]), Infinity);
    take(byDue.get('ready').from(['ready', now]), Infinity);
    this.#seenAt = seenAt;
    return { due, wakeAt };
  }

  #companyOf({ state, attempts, error }: JobRow): Company {
    const isSuspect = state === 'tried' && (error === null || error.code === INTERRUPTED);
    // A job without a further attempt is only given up.
    if (!isSuspect || attempts >= this.#attempts) return 'any';
    return attempts + 1 === this.#attempts ? 'none' : 'no-suspect';
  }
}
