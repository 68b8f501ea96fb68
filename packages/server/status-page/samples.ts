/** What the page remembers of the last two minutes, because a node reports only the present. */
import type { ClusterStatus, Spread } from '../src/cluster/status/cluster-status.js';
import type { ServerStatus } from '../src/cluster/status/database-status.js';
import { chosenSince, logTotals, newestSlots } from '../src/cluster/status/log-totals.js';

export const SAMPLES_MAX = 120;

export interface Sample {
  readonly atMs: number;
  /** The newest committed slot of each group. */
  readonly slots: ReadonlyMap<number, number>;
  readonly commits: number;
  readonly slotRate: number | undefined;
  readonly commitRate: number | undefined;
  /** How long a write takes: a sync of the log, or a batch to the database. */
  readonly write: Spread;
  /** Only a node that commits has this. */
  readonly commit: Spread | undefined;
  readonly lags: ReadonlyMap<string, number | undefined>;
}

/** A node, and the fraction of all partitions that it leads. */
interface Lead {
  readonly name: string;
  readonly share: number;
}

export const samples: Sample[] = [];
export const leaders: (readonly Lead[])[] = [];

export function rememberLeaders(leads: readonly Lead[]): void {
  leaders.push(leads);
  if (leaders.length > SAMPLES_MAX) leaders.shift();
}

function leadsOf({ leader, partitions }: ClusterStatus): Lead[] {
  const { moves, count = 0 } = partitions ?? {};
  if (moves === undefined) return leader === undefined ? [] : [{ name: leader, share: 1 }];
  return moves.nodes.map(({ name, leads }) => ({ name, share: leads / count }));
}

export function remember(status: ServerStatus, atMs: number): void {
  const previous = samples.at(-1);
  const seconds = previous === undefined ? 0 : (atMs - previous.atMs) / 1_000;
  // A counter falls when its node restarts.
  const rate = (now = NaN, then = NaN): number | undefined =>
    (seconds > 0 && now >= then ? (now - then) / seconds : undefined);
  const cluster = 'database' in status ? undefined : status;
  const slots = cluster === undefined ? new Map<number, number>() : newestSlots(cluster);
  const totals = cluster === undefined ? [] : [...logTotals(cluster)];
  const isCommitting = (cluster?.isLeading ?? true) || (cluster?.partitions?.led ?? 0) > 0;
  samples.push({
    atMs, slots, commits: status.commits,
    slotRate: previous && rate(chosenSince(previous.slots, slots), 0),
    commitRate: isCommitting ? rate(status.commits, previous?.commits) : undefined,
    write: 'database' in status ? status.database.roundTrip : status.fsync,
    commit: isCommitting ? status.commit : undefined,
    lags: new Map(totals.map(([name, { behind }]) => [name, behind])),
  });
  if (samples.length > SAMPLES_MAX) samples.shift();
  rememberLeaders(cluster === undefined ? [] : leadsOf(cluster));
}
