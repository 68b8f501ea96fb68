/**
 * Each backend keeps a live report over all spaces, and now and then runs a single one, also of an
 * earlier moment. Each result must show the commits up to its timestamp. That is checked at the end
 * of the run, because a commit with an earlier timestamp may still be on its way.
 */
import { OxbowError, type CommitEntry } from '@oxbow/sdk/internal';
import { Reporter, type RoundResult } from '../../../../packages/sdk/src/features/backend/reports/reporter.js';
import { rowsAfter, Violation, type Truth } from '../checks/checkers.js';
import { truthOf } from '../setting.js';
import { ALL_SPACES, WEIGHED, weightOf } from './app.js';
import { HIDDEN } from './draw.js';
import type { Role, RoleParts } from './role.js';
import type { SimBackend } from './sim-backend.js';

const EXACT = 'a report shows the rows of its moment';
const SINGLE_EVERY_MS = 1_500;
/** An erasure has no timestamp that the oracle knows. After this time it is surely in the past. */
const ERASED_MS = 1_000;
/** The time of simulated servers goes back only from a wrong date, and then by more than this. */
const WRONG_DATE_US = 2_000_000;
const FRESH_MS = 1_000;

interface Seen extends RoundResult {
  readonly by: string;
  /** When a report of the present began, in virtual time. */
  readonly beganMs: number;
}

const weightAfter = (entries: readonly CommitEntry[]): number => {
  const rows = rowsAfter(entries);
  return WEIGHED.flatMap((table) => rows[table] ?? []).reduce((sum, [, row]) => sum + weightOf(row), 0);
};

export class ReportsRole implements Role {
  readonly #parts: RoleParts;
  readonly #everyMs: number;
  readonly #seen: Seen[] = [];
  readonly #live = new Map<SimBackend, RoundResult>();
  readonly #running = new Set<Reporter>();
  #latestUs = 0;
  #hasTimeGoneBack = false;
  #last: 'due' | 'running' | 'done' = 'due';

  constructor(parts: RoleParts) {
    const { random, turmoil, backends } = parts;
    this.#parts = parts;
    this.#everyMs = random.pick([10, 100, 500]);
    for (const backend of backends) {
      turmoil.every(SINGLE_EVERY_MS, () => {
        const isPast = this.#seen.length > 0 && random.chance(0.5);
        this.#single(backend, isPast ? random.pick(this.#seen).atUs : undefined, random.pick([200, 3_000]));
      });
    }
  }

  #reporter({ host, process }: SimBackend, changed?: () => void): Reporter | undefined {
    if (host === undefined) return undefined;
    const parts = { app: host.machine.app, clock: process.clock, host: () => host };
    // In some runs, the backends may not read every space.
    const call = { report: 'weights', spaces: '*', args: undefined, readableOnly: true };
    const reporter = new Reporter(parts, call, changed);
    this.#running.add(reporter);
    return reporter;
  }

  started(backend: SimBackend): void {
    const { setting: { world } } = this.#parts;
    const { clock } = backend.process;
    let isWaiting = false;
    const maybeRound = (): void => {
      if (!isWaiting || reporter?.isBehind !== true) return;
      isWaiting = false;
      round();
    };
    const reporter = this.#reporter(backend, maybeRound);
    const round = (): void => {
      const beganMs = world.now;
      if (reporter === undefined || !this.#running.has(reporter)) return;
      reporter.round({
        done: (result) => {
          // A caller would begin again.
          if (this.#isRefused(result)) return void clock.after(this.#everyMs, round);
          this.#note(backend, result, beganMs);
          this.#live.set(backend, result);
          clock.after(this.#everyMs, () => {
            isWaiting = true;
            maybeRound();
          });
        },
      });
    };
    round();
  }

  #single(backend: SimBackend, atUs: number | undefined, timeoutMs?: number, done?: () => void): void {
    const reporter = backend.process.isPaused ? undefined : this.#reporter(backend);
    const beganMs = atUs === undefined ? this.#parts.setting.world.now : -Infinity;
    reporter?.round({
      atUs, timeoutMs,
      done: (result) => {
        reporter.stop();
        this.#running.delete(reporter);
        const isExpected = result instanceof OxbowError &&
          (result.code === 'report-unavailable' || (result.code === 'history-missing' && atUs !== undefined));
        if (!isExpected && !this.#isRefused(result)) this.#note(backend, result, beganMs);
        done?.();
      },
    });
  }

  /** Wrong clocks can put the time of the servers ahead. Any other error is a violation. */
  #isRefused(result: RoundResult | OxbowError): result is OxbowError {
    if (!(result instanceof OxbowError)) return false;
    if (result.code === 'date-wrong') return true;
    throw new Violation('a report does not fail', `${result.code}: ${result.message}`);
  }

  #note({ name }: SimBackend, result: RoundResult, beganMs: number): void {
    const { atUs, values, mapped } = result;
    this.#parts.setting.world.trace(`${name} reports ${JSON.stringify([...values])} at ${atUs}, mapped ${mapped}`);
    this.#seen.push({ ...result, by: name, beganMs });
    this.#noteTime(atUs, beganMs >= this.#parts.setting.world.now - FRESH_MS);
  }

  chosen(_space: string, { timestampUs }: CommitEntry): void {
    if (timestampUs !== undefined) this.#noteTime(timestampUs, true);
  }

  /** When the time has gone back, a timestamp no longer names one moment. */
  #noteTime(timestampUs: number, isFresh: boolean): void {
    const { world, swarm: { servers, database } } = this.#parts.setting;
    // A single server takes its date when it starts. Its downtime may hide how far it went back.
    const isAlone = servers.count === 1 && database === undefined;
    const us = timestampUs - (isAlone ? world.now * 1_000 : 0);
    this.#hasTimeGoneBack ||= isFresh && us < this.#latestUs - WRONG_DATE_US;
    this.#latestUs = Math.max(this.#latestUs, us);
  }

  /** The backends whose live reports lack the newest commits. */
  get #behind(): readonly SimBackend[] {
    const { setting, backends } = this.#parts;
    return backends.filter((backend) => setting.swarm.spaces.some((space) =>
      (this.#live.get(backend)?.values.get(space) ?? 0) !== weightAfter(truthOf(setting, space).entries)));
  }

  isServed(): boolean {
    const [first] = this.#parts.backends;
    if (this.#last === 'due' && first?.host !== undefined && !first.process.isPaused) {
      this.#last = 'running';
      this.#single(first, undefined, undefined, () => { this.#last = 'done'; });
    }
    return this.#last === 'done' && this.#behind.length === 0;
  }

  stop(): void {
    for (const reporter of this.#running) reporter.stop();
    this.#running.clear();
  }

  check(): void {
    const { setting } = this.#parts;
    const histories = Math.max(...[...setting.truths.values()].map(({ formers }) => formers.length + 1));
    for (const seen of this.#seen) {
      // A restored server has lost commits that a report may have shown.
      const faults = Array.from({ length: histories }, (_, back) => this.#faultOf(seen, back));
      if (faults.includes(undefined)) continue;
      throw new Violation(EXACT, `${seen.by} at ${seen.atUs}: ${faults.join('; ')}`);
    }
  }

  /** `back`: how many restores ago. */
  #faultOf(seen: Seen, back: number): string | undefined {
    let sum = 0;
    for (const [space, present] of this.#parts.setting.truths) {
      const truth = back === 0 ? present : present.formers[back - 1]?.truth ?? present;
      const shown = Number(seen.values.get(space) ?? 0);
      const [least, most] = space === HIDDEN ? [0, 0] : this.#csnsAt(truth, seen);
      let csn = least;
      while (csn <= most && weightAfter(truth.entries.slice(0, csn)) !== shown) csn += 1;
      if (csn > most) return `${space} weighs ${shown}, which it did not from commit ${least} to ${most}`;
      sum += shown;
    }
    const total = seen.values.get(ALL_SPACES) ?? 0;
    return total === sum ? undefined : `the spaces weigh ${sum}, but the total is ${String(total)}`;
  }

  /** The last commit up to the moment. It is a range if some commits have no timestamps. */
  #csnsAt({ entries, deletions }: Truth, { atUs, beganMs }: Seen): readonly [number, number] {
    if (this.#hasTimeGoneBack || !this.#parts.setting.timestamps.areAllBound) return [0, entries.length];
    const stamped = entries.findLast(({ timestampUs = Infinity }) => timestampUs <= atUs)?.csn ?? 0;
    const deleted = deletions.findLast(({ chosenMs }) => chosenMs < beganMs - ERASED_MS)?.csn ?? 0;
    const later = entries.find(({ timestampUs = 0 }) => timestampUs > atUs)?.csn ?? entries.length + 1;
    return [Math.max(stamped, deleted), later - 1];
  }

  get state(): string {
    return `the last report is ${this.#last}, the live ones of [${this.#behind.map(({ name }) => name).join(', ')}] are behind`;
  }
}
