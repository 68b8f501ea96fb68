/**
 * Limits that the groups of a node share. A node of a partitioned cluster has several groups,
 * and any other node has one. Memory and the users' quotas belong to the node as a whole.
 */
import { presenceLimits } from '@oxbow/sdk/internal';
import type { NodeLimits } from '../../clients/limits.js';
import { UserQuotas } from '../../clients/user-quotas.js';
import { SharedPages } from '../../space/shared-pages.js';
import { CacheRoom } from '../../space/store/cache-room.js';
import { DamageList } from './damage-list.js';
import { FailureLog } from './failure-log.js';
import { PresenceRoom } from './presence-room.js';
import { QueryRoom } from './query-room.js';
import { UserTime } from './user-time.js';
import { RecoveryPeriod, type RecoveryEnd } from './recovery-period.js';

/** The spaces that one group has in memory. */
export interface HeldSpaces {
  readonly size: number;
  readonly bytes: number;
  /** The length of the commits that these spaces keep in memory, as of the last tick. */
  readonly keptChars: number;
  /** The most that one of them keeps. */
  readonly longestLogChars: number;
  halveLogsAbove(chars: number): void;
}

/**
 * If a group had no room for a space, the other groups drop idle spaces for this long. The client
 * then tries again.
 */
const SHORT_MS = 1_000;
const CACHE_BYTES_MAX = 64 * 1024 * 1024;

export class NodeBudgets {
  readonly quotas: UserQuotas;
  readonly queries: QueryRoom;
  /** For what the readers of a space share: its older commits, and the pages of its rows. */
  readonly cache: CacheRoom;
  readonly pages: SharedPages;
  readonly time = new UserTime();
  readonly failures = new FailureLog();
  readonly damage = new DamageList();
  /** The length of the updates that clients have sent and that wait to be executed. */
  waitingChars = 0;
  /** The length of the commits that are executed and not chosen yet. */
  charsInFlight = 0;
  /** The length of the rows that a recovery keeps (recovery/earlier-rows.ts). */
  earlierChars = 0;
  readonly presence = new PresenceRoom(presenceLimits.nodeCharsMax);
  /** Apart from `damage`, because any client can fill this list with false claims. */
  setBack = new DamageList();
  /** The problems with releases of the app that were seen in the last hour. */
  readonly releases = new DamageList(3_600_000);
  /** The tables for which `step-relies-on-schema` was logged. */
  readonly tablesLeftToSchema = new Set<string>();
  #history: string | undefined;
  readonly #keptCharsMax: number;
  readonly #recoveryWaitMs: number;
  readonly #recoveryEnd: RecoveryEnd | undefined;
  #recovery: RecoveryPeriod | undefined;
  #groups: readonly HeldSpaces[] = [];
  /** The last group that had no room for a space. */
  #short: { readonly group: HeldSpaces; readonly atMs: number } | undefined;

  constructor(limits: NodeLimits, recoveryEnd?: RecoveryEnd, hasDevAuth = false) {
    this.#recoveryEnd = recoveryEnd;
    this.quotas = new UserQuotas(limits, hasDevAuth);
    this.queries = new QueryRoom(limits.queriesBytesMax);
    this.cache = new CacheRoom(Math.min(CACHE_BYTES_MAX, limits.keptCharsInAllMax / 2));
    this.pages = new SharedPages(this.cache);
    this.#keptCharsMax = limits.keptCharsInAllMax;
    this.#recoveryWaitMs = limits.recoveryWaitMs;
  }

  /** On a database, another history can begin while the node runs. */
  recoveryOf(history: string, now: number): RecoveryPeriod {
    if (this.#recovery?.history === history) return this.#recovery;
    const period = new RecoveryPeriod(history, now, this.#recoveryWaitMs);
    if (this.#recoveryEnd?.history === history) period.endsAt = this.#recoveryEnd.at;
    return this.#recovery = period;
  }

  /** True while a node that has missed `oxbow recovery end` would still wait. */
  wasEndedEarly(history: string, now: number): boolean {
    const period = this.#recovery;
    return period?.history === history && now < period.endsAt + this.#recoveryWaitMs;
  }

  /** On a database, a new history can begin while the node runs. */
  noteHistory(history: string): void {
    if (history !== this.#history) this.setBack = new DamageList();
    this.#history = history;
  }

  /** Call this once for each group. */
  join(group: HeldSpaces): void {
    this.#groups = [...this.#groups, group];
  }

  /** Call this when a group has ended on this node. */
  leave(group: HeldSpaces): void {
    this.#groups = this.#groups.filter((other) => other !== group);
  }

  /** The number of spaces in memory. */
  get spaces(): number {
    return this.#groups.reduce((sum, { size }) => sum + size, 0);
  }

  get spacesBytes(): number {
    return this.#groups.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  get keptChars(): number {
    return this.#groups.reduce((sum, { keptChars }) => sum + keptChars, 0);
  }

  /**
   * If the kept commits of all groups take too much memory, halves the longest logs until they fit.
   * Clients that lack a dropped commit get all rows instead.
   */
  fitLogs(): void {
    if (this.keptChars <= this.#keptCharsMax) return;
    const shareChars = this.#keptCharsMax / this.spaces;
    let longChars = Math.max(...this.#groups.map(({ longestLogChars }) => longestLogChars));
    while (this.keptChars > this.#keptCharsMax && longChars > shareChars) {
      longChars /= 2;
      for (const group of this.#groups) group.halveLogsAbove(longChars);
    }
  }

  /** True if the spaces of no other group take more memory. */
  isFullest({ bytes }: HeldSpaces): boolean {
    return this.#groups.every((group) => group.bytes <= bytes);
  }

  /** The group has no room for a space, and no idle space of its own that it could drop. */
  noteShort(group: HeldSpaces, now: number): void {
    this.#short = { group, atMs: now };
  }

  /** True if the group should drop idle spaces, because another one has no room. */
  mustGiveRoom(group: HeldSpaces, now: number): boolean {
    const short = this.#short;
    return short !== undefined && short.group !== group && Math.abs(now - short.atMs) < SHORT_MS;
  }
}
