/**
 * Presence at the leader of a group: a table in memory for each space in which a client listens.
 * Nothing of it is logged or saved. A new leader begins without tables, and the clients send their
 * values again when they have opened their spaces there.
 */
import {
  encodeOthers, hasLargeValue, presenceLimits, PresenceTable, type PresenceFrame,
  type PresenceListener, type ReplicaId, type SpaceId, type TabEntry,
} from '@oxbow/sdk/internal';
import type { Turn } from '../clients/turn.js';
import type { NodeBudgets } from './parts/budgets.js';

const { entryCostChars, framesMax, graceMs, linkCharsMax, repeatMs } = presenceLimits;
/** More orphans than these leave their lists at once. */
const ORPHANS_MAX = 1_024;

/** The entry of a tab that has lost its link, and usually comes back on another one. */
interface Orphan {
  readonly space: SpaceId;
  readonly entry: TabEntry;
  readonly untilMs: number;
}

const keyOf = (space: SpaceId, [replica, tabNumber, user]: TabEntry): string =>
  JSON.stringify([space, replica, tabNumber, user]);

export class PresenceTables {
  readonly #turn: Turn;
  readonly #tables = new Map<SpaceId, PresenceTable>();
  /** The tables that have something to send. */
  readonly #waiting = new Set<PresenceTable>();
  /** The oldest first. */
  readonly #orphans = new Map<string, Orphan>();

  constructor(turn: Turn) {
    this.#turn = turn;
  }

  /** When to call `told`, as a time of day. */
  get dueMs(): number {
    let next = this.#orphans.values().next().value?.untilMs ?? Infinity;
    for (const { dueMs } of this.#waiting) next = Math.min(next, dueMs);
    return this.#turn.now + Math.max(1, Math.ceil(next - this.#turn.elapsedMs));
  }

  change(space: SpaceId, change: (table: PresenceTable) => void): void {
    const table = this.#tables.get(space) ?? new PresenceTable(space);
    change(table);
    if (table.hasListeners) {
      this.#tables.set(space, table);
      if (table.dueMs < Infinity) this.#waiting.add(table);
    } else {
      this.#tables.delete(space);
      this.#waiting.delete(table);
    }
  }

  /** Leaves the entry in its list for a moment. False: there is no room for that. */
  addOrphan(space: SpaceId, entry: TabEntry): boolean {
    if (this.#orphans.size >= ORPHANS_MAX) return false;
    this.adopt(space, entry);
    const untilMs = this.#turn.elapsedMs + graceMs;
    this.#orphans.set(keyOf(space, entry), { space, entry, untilMs });
    return true;
  }

  /** A link speaks for this tab again. */
  adopt(space: SpaceId, entry: TabEntry): void {
    if (this.#orphans.size > 0) this.#orphans.delete(keyOf(space, entry));
  }

  told(): void {
    for (const [key, { space, entry, untilMs }] of this.#orphans) {
      if (untilMs > this.#turn.elapsedMs) break;
      this.#orphans.delete(key);
      this.change(space, (table) => table.delete(entry));
    }
    for (const table of this.#waiting) {
      table.flush(this.#turn.elapsedMs);
      if (table.dueMs === Infinity) this.#waiting.delete(table);
    }
  }
}

export interface ClientPresenceParts {
  readonly tables: PresenceTables;
  readonly turn: Turn;
  readonly budgets: NodeBudgets;
  readonly replica: ReplicaId;
  /** As the token names the user. */
  readonly user: string | null;
  readonly send: (frame: string) => void;
  /** True while a commit is under way that may end the client's right to read the space. */
  readonly isInDoubt: (space: SpaceId) => boolean;
  readonly refused: (space: SpaceId, code: string) => void;
}

/** One client in one space. */
interface Attendance extends PresenceListener {
  entries: readonly TabEntry[];
  /** See `PresenceFrame`. */
  tabNumber?: number | undefined;
  isListening: boolean;
  /** The client's frames since `countedMs`. */
  frames: number;
  countedMs: number;
}

/** The entries of one connection. The caller has checked that the client may read the spaces. */
export class ClientPresence {
  readonly #parts: ClientPresenceParts;
  readonly #spaces = new Map<SpaceId, Attendance>();
  #chars = 0;

  constructor(parts: ClientPresenceParts) {
    this.#parts = parts;
  }

  onFrame({ space, tabs, seat: tabNumber, read, has }: PresenceFrame): void {
    const { tables, budgets, replica, user, turn: { elapsedMs } } = this.#parts;
    const own = this.#attendanceIn(space);
    if (elapsedMs - own.countedMs >= repeatMs) [own.frames, own.countedMs] = [0, elapsedMs];
    own.frames += 1;
    // The client hears of a flood once. Its other frames of this period are dropped.
    if (own.frames === framesMax + 1) this.#refuse(space, own, 'presence-flood');
    if (own.frames > framesMax) return;
    if (tabs === undefined) return this.#withdraw(space, own);
    const entries = tabs.map(([tab, value]): TabEntry => [replica, tab, user, value]);
    const growth = charsOf(entries) - charsOf(own.entries);
    if (hasLargeValue(tabs) || this.#chars + growth > linkCharsMax) {
      return this.#refuse(space, own, 'presence-too-large');
    }
    if (!budgets.presence.mayGrow(user, growth)) {
      return this.#refuse(space, own, 'presence-flood');
    }
    tables.change(space, (table) => {
      this.#replace(table, own, entries);
      table.listen(own, read, has);
    });
    for (const entry of entries) tables.adopt(space, entry);
    own.tabNumber = tabNumber;
    own.isListening = true;
  }

  /** The client's right may be certain again, so that it gets what was held back. */
  resume(space: SpaceId): void {
    const own = this.#spaces.get(space);
    if (own?.isListening === true) this.#parts.tables.change(space, (table) => table.listen(own));
  }

  leave(space: SpaceId): void {
    const own = this.#spaces.get(space);
    if (own !== undefined) this.#withdraw(space, own);
    this.#spaces.delete(space);
  }

  /**
   * The tabs behind the leading one stay listed while one of them takes over. If the token has
   * expired, all tabs stay listed while the client fetches a new one.
   */
  end(isTokenExpired: boolean): void {
    const { tables, budgets, user } = this.#parts;
    for (const [space, own] of this.#spaces) {
      const mayReturn = ([, tabNumber]: TabEntry): boolean =>
        isTokenExpired || (own.tabNumber !== undefined && tabNumber !== own.tabNumber);
      const gone = own.entries.filter((one) => !mayReturn(one) || !tables.addOrphan(space, one));
      budgets.presence.add(user, charsOf(gone) - charsOf(own.entries));
      own.entries = gone;
      this.leave(space);
    }
  }

  #attendanceIn(space: SpaceId): Attendance {
    const { send, isInDoubt, turn } = this.#parts;
    const own = this.#spaces.get(space) ?? {
      send, isPaused: () => isInDoubt(space),
      entries: [], isListening: false, frames: 0, countedMs: turn.elapsedMs,
    };
    this.#spaces.set(space, own);
    return own;
  }

  #refuse(space: SpaceId, own: Attendance, code: string): void {
    this.#withdraw(space, own);
    this.#parts.send(encodeOthers({ space, code }));
    this.#parts.refused(space, code);
  }

  #withdraw(space: SpaceId, own: Attendance): void {
    own.isListening = false;
    this.#parts.tables.change(space, (table) => {
      this.#replace(table, own, []);
      table.forget(own);
    });
  }

  #replace(table: PresenceTable, own: Attendance, entries: readonly TabEntry[]): void {
    const growth = charsOf(entries) - charsOf(own.entries);
    this.#chars += growth;
    this.#parts.budgets.presence.add(this.#parts.user, growth);
    for (const former of own.entries) {
      if (!entries.some(([, tabNumber]) => tabNumber === former[1])) table.delete(former);
    }
    for (const entry of entries) table.put(entry);
    own.entries = entries;
  }
}

const charsOf = (entries: readonly TabEntry[]): number =>
  entries.reduce((sum, [, , , value]) => sum + value.length + entryCostChars, 0);
