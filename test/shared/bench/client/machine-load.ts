/**
 * Measures how much processor time other programs use during the benchmark. Once a second, it adds
 * up the processor time that all processes have used since the last time, except for our own.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { cpus } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

const TICKS_PER_S = 100;
const EVERY_MS = 1_000;
/** The machine counts as quiet if other programs use less than this part of a processor core. */
const QUIET_CORES = 0.25;
const QUIET_SAMPLES = 3;

interface Sample {
  readonly atMs: number;
  readonly cores: number;
}

export class MachineLoad {
  readonly #samples: Sample[] = [];
  readonly #timer: NodeJS.Timeout;
  #before = new Map<number, number>();
  #beforeMs = 0;

  constructor() {
    this.#timer = setInterval(() => this.#sample(), EVERY_MS);
    this.#timer.unref();
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /**
   * Returns how many processor cores other programs have used on average since `fromMs`. Returns
   * undefined if the operating system has no folder /proc.
   */
  since(fromMs: number): number | undefined {
    const samples = this.#samples.filter(({ atMs }) => atMs >= fromMs);
    if (samples.length === 0) return undefined;
    return samples.reduce((sum, { cores }) => sum + cores, 0) / samples.length;
  }

  /**
   * Resolves when the machine has been quiet for some seconds, and after `patienceMs` at the
   * latest.
   */
  async quiet(patienceMs: number): Promise<void> {
    const deadline = Date.now() + patienceMs;
    while (Date.now() < deadline) {
      const last = this.#samples.slice(-QUIET_SAMPLES);
      if (last.length === QUIET_SAMPLES && last.every(({ cores }) => cores < QUIET_CORES)) return;
      await sleep(EVERY_MS);
    }
  }

  #sample(): void {
    const times = processorTicks('others');
    const now = Date.now();
    if (this.#beforeMs > 0) {
      let ticks = 0;
      // A process that has just started has no earlier value, so its time counts from now on.
      for (const [pid, time] of times) ticks += time - (this.#before.get(pid) ?? time);
      const cores = ticks / TICKS_PER_S / ((now - this.#beforeMs) / 1_000);
      this.#samples.push({ atMs: now, cores: Math.min(cores, cpus().length) });
    }
    this.#before = times;
    this.#beforeMs = now;
  }
}

/**
 * Returns how many ms of processor time this process and the ones that it has started have used.
 * Processes that have ended do not count.
 */
export const ownProcessorMs = (): number =>
  [...processorTicks('own').values()].reduce((sum, ticks) => sum + ticks, 0) * (1_000 / TICKS_PER_S);

/**
 * Returns the processor time of each process. The `own` ones are this process and those that it has
 * started.
 */
function processorTicks(whose: 'own' | 'others'): Map<number, number> {
  const parents = new Map<number, number>();
  const times = new Map<number, number>();
  for (const name of readdirSync('/proc')) {
    const stat = /^\d+$/.test(name) ? statOf(name) : undefined;
    if (stat === undefined) continue;
    parents.set(Number(name), Number(stat[1]));
    times.set(Number(name), Number(stat[11]) + Number(stat[12]));
  }
  for (const pid of times.keys()) if (isOurs(pid, parents) !== (whose === 'own')) times.delete(pid);
  return times;
}

/**
 * Returns the fields of /proc/PID/stat after the name of the program. Returns undefined if the
 * process has ended.
 */
function statOf(pid: string): string[] | undefined {
  try {
    const text = readFileSync(`/proc/${pid}/stat`, 'utf8');
    return text.slice(text.lastIndexOf(')') + 2).split(' ');
  } catch {
    return undefined;
  }
}

function isOurs(pid: number, parents: ReadonlyMap<number, number>): boolean {
  for (let at: number | undefined = pid; at !== undefined && at > 1; at = parents.get(at)) {
    if (at === process.pid) return true;
  }
  return false;
}
