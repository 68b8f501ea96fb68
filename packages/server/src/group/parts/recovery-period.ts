/** What the groups of a node share during a recovery: its waiting period, and the counts. */
import { begunMs } from '../../space/history-ids.js';

export class RecoveryPeriod {
  readonly history: string;
  /** In milliseconds since 1970. */
  endsAt: number;
  returned = 0;
  rejected = 0;

  /** The id has the beginning, so all nodes agree on the end, and a restart does not move it. */
  constructor(history: string, now: number, waitMs: number) {
    this.history = history;
    this.endsAt = Math.min(begunMs(history) ?? now, now) + waitMs;
  }
}

/** How far a recovery has come. The counts begin at 0 when a node starts. */
export interface RecoveryStatus {
  /** When the waiting period ends, in milliseconds since 1970. Undefined: there is no recovery. */
  readonly endsAt: number | undefined;
  readonly returned: number;
  readonly rejected: number;
  readonly waiting: number;
  /** The spaces in which most updates wait. */
  readonly spaces: readonly (readonly [space: string, waiting: number])[];
}

const SPACES_MAX = 20;

export function totalOf(parts: readonly Partial<RecoveryStatus>[]): RecoveryStatus {
  const sum = (name: 'returned' | 'rejected' | 'waiting'): number =>
    parts.reduce((total, part) => total + (part[name] ?? 0), 0);
  const ends = parts.flatMap(({ endsAt }) => endsAt ?? []);
  const spaces = parts.flatMap((part) => part.spaces ?? []).sort(([, a], [, b]) => b - a);
  return {
    endsAt: ends.length === 0 ? undefined : Math.max(...ends), spaces: spaces.slice(0, SPACES_MAX),
    returned: sum('returned'), rejected: sum('rejected'), waiting: sum('waiting'),
  };
}
