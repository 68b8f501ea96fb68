/**
 * `npm run bench -- client` compares Oxbow in a browser with Replicache, RxDB, PouchDB, Dexie,
 * TinyBase, Yjs, and IndexedDB itself. `--peers` chooses the libraries, `--metrics` what is
 * measured, and `--runs` how often. `--write-docs` writes docs/reference/benchmarks.md and its
 * chart from the results.
 *
 * The libraries and the stores for cold opens stay in .tmp/bench. `--runs 0` only prepares them,
 * which takes minutes and needs no quiet machine.
 */
import { writeClientDocs } from './client/docs.js';
import { everything, measureClientPeers } from './client/measure.js';
import { USUAL_METRICS } from './client/metrics.js';
import { median } from './statistics.js';

const RUNS = 3;
const QUIET_S = 60;

export interface ClientFlags {
  readonly peers?: string | undefined;
  readonly metrics?: string | undefined;
  readonly runs?: string | undefined;
  readonly quiet?: string | undefined;
  readonly 'write-docs'?: boolean | undefined;
}

export async function measureClient(flags: ClientFlags): Promise<Record<string, number>> {
  const run = await measureClientPeers({
    peers: selected(everything.peers, flags.peers, 'peers'),
    metrics: selected(everything.metrics, flags.metrics ?? USUAL_METRICS.join(), 'metrics'),
    runs: counted(flags.runs, RUNS, 'runs'),
    quietS: counted(flags.quiet, QUIET_S, 'quiet'),
  });
  if (flags['write-docs'] === true) writeClientDocs(run);
  for (const [figure, why] of Object.entries(run.failures)) console.error(`missing ${figure}: ${why}`);
  return Object.fromEntries(
    Object.entries(run.samples).map(([figure, values]) => [figure, median(values)]),
  );
}

function selected<T extends string>(all: readonly T[], flag: string | undefined, what: string): readonly T[] {
  if (flag === undefined) return all;
  const names = flag.split(',');
  const unknown = names.filter((name) => !all.some((known) => known === name));
  if (unknown.length > 0) throw new Error(`no such ${what}: ${unknown.join(', ')}. There are: ${all.join(', ')}`);
  return all.filter((name) => names.includes(name));
}

function counted(flag: string | undefined, otherwise: number, what: string): number {
  const count = Number(flag ?? otherwise);
  if (!Number.isInteger(count) || count < 0) throw new Error(`--${what} takes a whole number`);
  return count;
}
