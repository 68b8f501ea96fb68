/** What the page remembers of the last two minutes, because a node reports only the present. */
import type { Spread } from '../src/cluster/status/cluster-status.js';
import type { ServerStatus } from '../src/cluster/status/database-status.js';

export const SAMPLES_MAX = 120;

export interface Sample {
  readonly atMs: number;
  readonly slot: number | undefined;
  readonly commits: number;
  readonly slotRate: number | undefined;
  readonly commitRate: number | undefined;
  /** How long a write takes: a sync of the log, or a batch to the database. */
  readonly write: Spread;
  /** Only a node that commits has this. */
  readonly commit: Spread | undefined;
  readonly lags: ReadonlyMap<string, number | undefined>;
}

export const samples: Sample[] = [];
export const leaders: (string | undefined)[] = [];

export function rememberLeader(name: string | undefined): void {
  leaders.push(name);
  if (leaders.length > SAMPLES_MAX) leaders.shift();
}

export function remember(status: ServerStatus, atMs: number): void {
  const previous = samples.at(-1);
  const seconds = previous === undefined ? 0 : (atMs - previous.atMs) / 1_000;
  // A counter falls when its node restarts.
  const rate = (now = NaN, then = NaN): number | undefined =>
    (seconds > 0 && now >= then ? (now - then) / seconds : undefined);
  const cluster = 'database' in status ? undefined : status;
  const slot = cluster?.nodes.find((node) => node.isSelf)?.chosenSlot;
  const isCommitting = cluster?.isLeading ?? true;
  samples.push({
    atMs, slot, commits: status.commits,
    slotRate: rate(slot, previous?.slot),
    commitRate: isCommitting ? rate(status.commits, previous?.commits) : undefined,
    write: 'database' in status ? status.database.roundTrip : status.fsync,
    commit: isCommitting ? status.commit : undefined,
    lags: new Map(cluster?.nodes.map((node) => [node.name, node.lagSlots])),
  });
  if (samples.length > SAMPLES_MAX) samples.shift();
  rememberLeader(cluster?.leader);
}
