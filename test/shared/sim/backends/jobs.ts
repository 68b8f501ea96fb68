/**
 * The backends place orders in two shops, some of which are rejected, and work off the jobs of
 * these orders and of a schedule. Some orders get a bill: a second job, which the first one adds by
 * `transact`. While the faults last, handlers also throw and hang.
 */
import { enqueue, failedJobs, type ScheduledRun } from '@oxbow/sdk/backend';
import { OxbowError, type CommitEntry } from '@oxbow/sdk/internal';
import type { BackendSpace } from '../../../../packages/sdk/src/features/backend/backend-space.js';
import { Timetable } from '../../../../packages/sdk/src/features/backend/jobs/timetable.js';
import { Worker, type BegunJob } from '../../../../packages/sdk/src/features/backend/jobs/worker.js';
import { rowsAfter, Violation } from '../checks/checkers.js';
import { spaceId } from '../clients/open-space.js';
import { truthOf } from '../setting.js';
import type { Order } from './app.js';
import { LockChecks } from './lock-checks.js';
import type { Role, RoleParts } from './role.js';
import type { SimBackend } from './sim-backend.js';

const SHOPS = ['shop-a', 'shop-b'];
const ORDER_EVERY_MS = 900;
const SLOTS = 20;
/** The orders whose ids begin like this get a bill. */
const BILLED = /^[0-3]/;
const ONE_KEY = 'a job has one key, which no other job has';

// reason: a row of this table.
const orderIn = ({ effects }: CommitEntry): Order | undefined =>
  effects.find(({ table }) => table === 'order')?.row as Order | undefined;

export class JobsRole implements Role {
  readonly #parts: RoleParts;
  readonly #checks: LockChecks;
  readonly #attempts: number;
  readonly #workers = new Map<SimBackend, { readonly worker: Worker; readonly space: BackendSpace }>();
  /** The orders that were applied, even if a restore has taken them back. */
  readonly #applied = new Set<string>();
  readonly #succeeded = new Set<string>();
  /** The key of each piece of work that has run, and the other way round. */
  readonly #keys = new Map<string, string>();
  readonly #works = new Map<string, string>();
  /** Each attempt that has run, with its key. */
  readonly #begun = new Set<string>();
  /** The jobs that an operator has tried again, and those for which the answer is still missing. */
  readonly #retried = new Set<string>();
  readonly #retrying = new Set<string>();
  #hasTicked = false;

  constructor(parts: RoleParts) {
    const { setting, random, turmoil, backends } = parts;
    this.#parts = parts;
    this.#checks = new LockChecks(setting, 'jobs');
    this.#attempts = random.pick([2, 20]);
    for (const backend of backends) turmoil.every(ORDER_EVERY_MS, () => this.#order(backend));
  }

  /** Both shops get an order in the same ms, and the two updates have the same id. */
  #order(backend: SimBackend): void {
    const { random } = this.#parts;
    for (const shop of SHOPS) {
      const at = random.chance(0.2) ? { at: backend.process.clock.now() + random.int(0, 2_000) } : {};
      backend.mutate(shop, 'order', { id: random.uuid(), slot: random.int(0, SLOTS), ...at });
    }
  }

  started(backend: SimBackend): void {
    const { swarm: { leaseMs } } = this.#parts;
    for (const shop of SHOPS) backend.open(shop, () => undefined);
    backend.open('jobs', (space) => {
      const timetables = [new Timetable('tick', { cron: '*/2 * * * * *', timeZone: 'UTC' })];
      const options = { atOnce: 3, attempts: this.#attempts, pauseMs: 200, timeoutMs: 1_000, leaseMs, timetables };
      const worker = new Worker(space, options, {
        run: (job, done) => {
          this.#run(backend, job, done);
          return () => undefined;
        },
        elected: (lease) => this.#checks.elected(backend.process, lease),
        failed: (error) => { throw new Violation('a backend may work', error.message); },
      });
      this.#workers.set(backend, { worker, space });
    });
  }

  #run(backend: SimBackend, job: BegunJob, done: (error?: OxbowError) => void): void {
    const { name, process } = backend;
    const { setting: { world }, random, turmoil } = this.#parts;
    // reason: the arguments of all kinds of jobs.
    const { id, at } = job.args as Partial<Order & ScheduledRun>;
    const work = job.kind === 'bill' ? `bill ${id}` : id ?? `tick ${at}`;
    world.trace(`${name} runs ${work}, attempt ${job.attempt}`);
    if (id !== undefined && !this.#applied.has(id)) throw new Violation('only an applied update makes a job', id);
    this.#mustKeepKey(work, job.key);
    this.#mustBeCounted(job);
    const fate = turmoil.isOn ? random.pick(['works', 'works', 'works', 'throws', 'hangs']) : 'works';
    if (fate === 'hangs') return;
    const succeed = (): void => {
      this.#succeeded.add(work);
      this.#hasTicked ||= id === undefined && !turmoil.isOn;
      done();
    };
    process.clock.after(random.exponential(turmoil.isOn ? 150 : 10), () => {
      if (fate === 'throws') return done(new OxbowError('job-failed', 'It threw.'));
      if (job.kind !== 'deliver' || !BILLED.test(work)) return succeed();
      return backend.transact('jobs', job.key, (tx) => enqueue(tx, 'bill', { id }),
        (error) => (error === undefined ? succeed() : done(error)));
    });
  }

  #mustKeepKey(work: string, key: string): void {
    const [knownKey = key, knownWork = work] = [this.#keys.get(work), this.#works.get(key)];
    if (knownKey !== key) throw new Violation(ONE_KEY, `${work} has ${knownKey} and ${key}`);
    if (knownWork !== work) throw new Violation(ONE_KEY, `${knownWork} and ${work} have ${key}`);
    this.#keys.set(work, key);
    this.#works.set(key, work);
  }

  #mustBeCounted({ key, attempt }: BegunJob): void {
    const name = `${key} ${attempt}`;
    const mayRepeat = this.#retried.has(key) || this.#parts.setting.swarm.restore !== undefined;
    if (attempt > this.#attempts || (this.#begun.has(name) && !mayRepeat)) {
      throw new Violation('each attempt of a job is counted', `attempt ${attempt} of ${key}`);
    }
    this.#begun.add(name);
  }

  chosen(space: string, entry: CommitEntry): void {
    this.#checks.chosen(space, entry);
    const order = orderIn(entry);
    if (order !== undefined) this.#applied.add(order.id);
  }

  /** The orders whose jobs must still succeed. */
  get #open(): readonly string[] {
    return SHOPS.flatMap((shop) => truthOf(this.#parts.setting, shop).entries)
      .flatMap((entry) => orderIn(entry)?.id ?? [])
      .flatMap((id) => (BILLED.test(id) ? [id, `bill ${id}`] : id)).filter((id) => !this.#succeeded.has(id));
  }

  /** Meanwhile an operator tries the failed jobs again. */
  isServed(): boolean {
    const { backends } = this.#parts;
    const [operator] = backends;
    const space = operator && this.#workers.get(operator)?.space;
    const isReady = operator?.host?.machine.space(spaceId('jobs')) !== undefined && !operator.process.isPaused;
    if (isReady && space !== undefined) this.#retryFailedJobs(space);
    const areOrdersSettled = backends.every(({ host }) =>
      SHOPS.every((shop) => host?.machine.space(spaceId(shop))?.unsettledCount === 0));
    return areOrdersSettled && this.#hasTicked && this.#open.length === 0;
  }

  /**
   * A job that is still listed after the answer has failed again. Its `failedAt` may be the same,
   * because the time of a space stands still while the server's clock is behind its last commit.
   */
  #retryFailedJobs(space: BackendSpace): void {
    for (const { key } of space.query(failedJobs)) {
      if (this.#retrying.has(key)) continue;
      this.#retried.add(key);
      this.#retrying.add(key);
      space.call('oxbowRetryJob', { key }, () => this.#retrying.delete(key));
    }
  }

  stop(): void {
    for (const { worker } of this.#workers.values()) worker.stop(() => undefined);
  }

  check(): void {
    let last: number | null = null;
    this.#checks.check(({ csn, effects }) => {
      // reason: a row of this table.
      const { args } = (effects.find(({ table }) => table === 'oxbowJobArgs')?.row ?? {}) as { args?: Partial<ScheduledRun> };
      if (args?.at === undefined) return;
      if (args.since !== last || args.at <= (last ?? 0)) {
        throw new Violation('a schedule makes one job for each run', `commit ${csn} has ${JSON.stringify(args)} after ${last}`);
      }
      last = args.at;
    });
    const rows = rowsAfter(truthOf(this.#parts.setting, 'jobs').entries);
    if ((rows['oxbowJob']?.length ?? 0) === (rows['oxbowJobArgs']?.length ?? 0)) return;
    throw new Violation('a job leaves nothing behind', JSON.stringify(rows));
  }

  get state(): string {
    return `the jobs of [${this.#open.join(', ')}] have not succeeded, the schedule has ${this.#hasTicked ? '' : 'not '}run`;
  }
}
