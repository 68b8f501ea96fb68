/** Reads how much processor time another process has used. Linux only. */
import { readFileSync } from 'node:fs';

export interface ProcessorTime {
  /** The main thread runs all JavaScript but that of workers, so it limits a server. */
  readonly mainUs: number;
  /** All threads. It is counted in steps of 10 ms. */
  readonly allUs: number;
}

const US_PER_TICK = 10_000;

/** The time since the start of the process. */
export function processorTime(pid: number): ProcessorTime {
  const [mainNs] = readFileSync(`/proc/${pid}/schedstat`, 'utf8').split(' ');
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  const [user, system] = stat.slice(stat.lastIndexOf(')') + 2).split(' ').slice(11);
  return { mainUs: Number(mainNs) / 1_000, allUs: (Number(user) + Number(system)) * US_PER_TICK };
}

/** The result returns the time since this call. */
export function startClock(pid: number): () => ProcessorTime {
  const before = processorTime(pid);
  return () => {
    const { mainUs, allUs } = processorTime(pid);
    return { mainUs: mainUs - before.mainUs, allUs: allUs - before.allUs };
  };
}

/** The processor time of this process, with all its threads. */
export function ownMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

/** The bytes of this process's heap that are in use. */
export function heapBytes(): number {
  for (let round = 0; round < 2; round++) globalThis.gc?.();
  return process.memoryUsage().heapUsed;
}
