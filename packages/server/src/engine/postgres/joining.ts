/**
 * Begins a term. Before that, it checks whether the database is still the one in which the history
 * was written. A failover may have lost commits whose writer has died, too. Then nobody but the
 * lineage can tell.
 */
import { OxbowError } from '@oxbow/sdk/internal';
import { datedHistory, undoingBefore, withRecovery, type RecoveryMode } from '../../space/ledger/history-ids.js';
import { pauseMs, type Calls } from './calls.js';
import type { Database, Lineage, Member, Meta, Settings } from './database.js';

export interface JoiningParts {
  readonly database: Pick<Database, 'meta' | 'endTerms' | 'join'>;
  readonly calls: Calls;
  readonly randomText: () => string;
  readonly member: Omit<Member, 'term'>;
  /** What this node's flags say. */
  readonly settings: Settings;
  /**
   * True if the operator has said that no past is kept. Otherwise a node without `historyMs` leaves
   * the stored one alone, so that a forgotten flag does not delete the past for all nodes.
   */
  readonly endsPast?: boolean | undefined;
  /** True: the operator promises that failovers lose nothing. */
  readonly isSynchronous: boolean;
  /** How devices bring back what the database has lost. Undefined: they don't. */
  readonly failover?: RecoveryMode | undefined;
  readonly clock: { now(): number };
  /**
   * True at the start of the process: its settings replace the stored ones. Later terms follow the
   * database, so that nodes with different flags do not end each other's terms for ever.
   */
  readonly isFirstTerm: boolean;
  /** A history of which this node knows that the database has lost commits. */
  readonly lostHistory: string | undefined;
  /** This node has tried to end all terms, and to store `next`. */
  readonly changed: (before: Meta, next: Meta) => void;
}

export interface Joined {
  readonly member: Member;
  readonly history: string;
  readonly lineage: Lineage;
  readonly settings: Settings;
}

/** Errors, through `Calls`: `data-other-app`. */
export function join(parts: JoiningParts, then: (joined: Joined) => void, failures = 0): void {
  const { database, calls, randomText } = parts;
  const again = (): void =>
    void calls.after(pauseMs(failures), () => join(parts, then, failures + 1));
  calls.once<{ readonly meta: Meta; readonly present: Lineage }>(
    (done) => database.meta(done), ({ meta, present }) => {
      const next = nextMeta(meta, present, parts);
      if (next !== undefined) {
        return calls.once<void>((done) => database.endTerms(next, done), () => {
          parts.changed(meta, next);
          again();
        }, again);
      }
      const { history, epoch, settings = parts.settings } = meta;
      const member = { ...parts.member, term: randomText() };
      calls.once<boolean>((done) => database.join(member, epoch, done), (hasJoined) => {
        if (hasJoined) then({ member, history, settings, lineage: present });
        else again();
      }, again);
    }, again);
}

/** Undefined: nothing has to change. */
function nextMeta(meta: Meta, present: Lineage, parts: JoiningParts): Meta | undefined {
  const { settings: own, isSynchronous, isFirstTerm, lostHistory } = parts;
  const { lineage, settings: stored } = meta;
  if (stored !== undefined && stored.app !== own.app) throw otherApp(stored.app, own.app);
  const keptMs = own.historyMs > 0 || parts.endsPast === true ? undefined : stored?.historyMs;
  const settings = isFirstTerm
    ? { ...stored, ...own, historyMs: keptMs ?? own.historyMs } : stored ?? own;
  const isCopy = present.origin !== lineage.origin;
  const isNewTimeline = present.timeline !== undefined && present.timeline !== lineage.timeline;
  const mayHaveLost = isNewTimeline && lineage.timeline !== undefined && !isSynchronous;
  const isLost = isCopy || mayHaveLost || meta.history === lostHistory;
  if (!isLost && !isNewTimeline && areEqual(settings, stored)) return undefined;
  const history = isLost ? newHistory(parts, meta.history) : meta.history;
  return { ...meta, settings, lineage: present, history };
}

/** A recovery's id has a date, from which all nodes count its waiting period. */
function newHistory({ failover, clock, randomText }: JoiningParts, previous: string): string {
  if (!failover) return undoingBefore(randomText(), clock.now());
  return withRecovery(datedHistory(clock.now(), randomText()), failover, previous);
}

export const areEqual = (a: Settings, b: Settings | undefined): boolean =>
  a.historyMs === b?.historyMs &&
  [...a.together].sort().join('\n') === [...b.together].sort().join('\n');

const otherApp = (stored: string, own: string): OxbowError => new OxbowError(
  'data-other-app',
  `This schema of the database has the data of the app '${stored}', not of '${own}'. Give each app its own --engine-schema.`,
);
