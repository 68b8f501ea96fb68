/** What processes use together with all that they have started. Linux only. */
import { readdirSync, readFileSync } from 'node:fs';

const US_PER_TICK = 10_000;

/** Undefined: the process has just ended. */
function read(pid: number | string, file: string): string | undefined {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ESRCH') return undefined;
    throw error;
  }
}

/** The fields after the name: the state is the first, and the parent the second. */
const statOf = (pid: number): readonly number[] =>
  (read(pid, 'stat') ?? '').replace(/^.*\) /s, '').split(' ').map(Number);

function treeOf(roots: readonly number[]): readonly number[] {
  const all = readdirSync('/proc').map(Number).filter((pid) => pid > 0);
  const parents = all.map((pid) => [pid, statOf(pid)[1]] as const);
  const tree = new Set(roots);
  for (const member of tree) for (const [pid, parent] of parents) if (parent === member) tree.add(pid);
  return [...tree];
}

export function killTree(root: number): void {
  for (const pid of treeOf([root])) {
    try {
      process.kill(pid, 'SIGKILL');
    } catch (error) {
      // A child may end by itself when its parent has ended.
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  }
}

const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0);

/** It includes children that have ended, such as PostgreSQL's process for a connection. */
export const processorUs = (roots: readonly number[]): number =>
  sum(treeOf(roots).flatMap((pid) => statOf(pid).slice(11, 15))) * US_PER_TICK;

/** Shared pages count once: this is the proportional set size. */
export const memoryMib = (roots: readonly number[]): number =>
  sum(treeOf(roots).map((pid) =>
    Number(/^Pss:\s+(\d+)/m.exec(read(pid, 'smaps_rollup') ?? '')?.[1] ?? 0))) / 1_024;
