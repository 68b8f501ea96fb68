/**
 * Finds updates of this user that a server has lost because it was restored from a backup. The
 * commits after the backup are gone there. The user was told that these updates are done, and
 * nothing would ever tell otherwise (etcd #16028: caches never notice a restore). A restore may be
 * meant to undo them, so they go into the list of conflicts, unless the operator has asked for a
 * recovery.
 */
import { keyText, OUTCOME_TABLE, outcomeIn, type Tables } from '../../model/index.js';
import { awaitedMax } from '../../protocol/data/limits.js';
import { isWithheld } from '../../protocol/data/withheld.js';
import { byReplica, highest, OxbowError, updateKey } from '../../protocol/index.js';
import type { CommitEntry, ReplicaId, UpdateId, VersionVector } from '../../protocol/index.js';
import type { ConflictRecord } from '../outcomes/conflict.js';
import type { Ledger } from '../log/ledger.js';

export interface RolledBack {
  /** One for each lost update that is still known here, in commit order. */
  readonly records: readonly ConflictRecord[];
  /** The lost commits that are sent again instead. */
  readonly returning: ReadonlySet<CommitEntry>;
  /** How many more updates were lost, of which we know only that they existed. */
  readonly forgotten: number;
  /** True if further updates may be lost, because only their numbers suggest that they are kept. */
  readonly mayLackMore: boolean;
  /** True if the rows may include another run of a lost update, whose result may differ. */
  readonly hasOtherRun: boolean;
  /** True if the new history lacks this number, or a copy has used the replica id there. */
  readonly isGone: (id: UpdateId) => boolean;
  /** True if the new history is known to have the update that we know under this id. */
  readonly isKept: (id: UpdateId) => boolean;
}

/** The replica ids whose numbers in the new history prove nothing. */
export interface ComparedIds {
  /** A copy has used these. */
  readonly forked?: readonly ReplicaId[];
  /** A copy may have used these. That is also how an ordinary restore of an old backup looks. */
  readonly unproven?: readonly ReplicaId[];
}

/**
 * Returns the unlisted lost commits up to a csn of the old history (see `Context.lost`).
 * It includes those whose place is no longer known, which can only cause a needless conflict.
 */
export type LostUpTo = (csn: number) => [ReplicaId, number][];

export interface Restored extends ComparedIds {
  /** The recent commits from before the restore, each with its update. */
  readonly kept: readonly CommitEntry[];
  /** For each replica, the number of its last committed update before the restore. */
  readonly before: Ledger;
  /** The same after the restore. */
  readonly after: Ledger;
  /**
   * True if updates of that replica were made here, under the present replica id or a former one.
   */
  readonly isOwn: (replica: ReplicaId) => boolean;
  readonly user: string | null;
  /** The history before the restore. */
  readonly former?: string | undefined;
  /** The rows after the restore. */
  readonly tables?: Tables;
  /** Set in a recovery: true if the update is sent again. */
  readonly returns?: ((entry: CommitEntry) => boolean) | undefined;
  readonly lostUpTo?: LostUpTo | undefined;
}

export function rolledBack(restored: Restored): RolledBack {
  const { kept, before, after, isOwn, user, tables, returns } = restored;
  const { forked = [], unproven = [] } = restored;
  const isUsed = ({ replica, seq }: UpdateId): boolean => seq <= after.seqOf(replica);
  const isGone = (id: UpdateId): boolean => !isUsed(id) || forked.includes(id.replica);
  const isKept = (id: UpdateId): boolean => !isGone(id) && !unproven.includes(id.replica);
  const isThere = isThereAfter(restored);
  // Imported rows may come without a record of the updates that have made them (import-mark.ts).
  const unknownUntil = Number(tables?.row('.import', keyText('import'))?.['unknownUntil'] ?? -1);
  const returning = new Set<CommitEntry>();
  let forgotten = 0;
  // Stays positive if an own update is not listed, and nothing proves that its number means it.
  let doubtful = 0;
  let hasOtherRun = false;
  for (const { replica, seq } of before.lines()) {
    if (!isOwn(replica)) continue;
    const used = Math.min(seq, after.seqOf(replica));
    forgotten += seq - used;
    if (!isKept({ replica, seq: used })) doubtful += used;
  }
  const records: ConflictRecord[] = [];
  for (const entry of kept) {
    const { id, body } = entry;
    if (!isOwnCommit(entry, isOwn, user)) continue;
    const record = recordOf(entry, restored.lostUpTo);
    if (!isGone(id)) {
      if (!isKept(id)) doubtful++;
      // A file, a peer or a copy can bring a lost update back under its old id, so that its number
      // looks kept. The server stores its outcome until a later update under this replica id shows
      // that it was seen. If a copy has made that update, the id is forked or unproven.
      const stored = tables && outcomeIn(tables, id);
      if (stored === undefined) continue;
      // A commit that cannot return has no place.
      const shownIn = body?.context.was?.history ?? restored.former;
      if (stored.outcome.kind === 'rejected') {
        if (record) records.push(record);
      } else if (stored.history && stored.history !== shownIn) hasOtherRun = true;
      else if (record && stored.madeAt === record.askedAt) {
        // Two runs can have the same csn, so an equal one is not enough to spare the author.
        hasOtherRun ||= isOwn(id.replica) || stored.csn !== entry.csn;
      }
      continue;
    }
    if (isOwn(id.replica)) {
      if (isUsed(id)) doubtful--;
      else forgotten--;
    }
    if (record === undefined) {
      // A copy may have had an update applied that was rejected for us.
      hasOtherRun ||= isUsed(id) && body?.context.csn === 0;
      continue;
    }
    const isBack = isThere(body?.formerly ?? id, record.askedAt);
    if (isBack) hasOtherRun = true;
    else if (isUsed(id) || entry.at <= unknownUntil) records.push(inDoubt(record));
    else if (returns?.(entry)) returning.add(entry);
    else records.push(isBack === undefined ? inDoubt(record) : record);
  }
  return { records, returning, forgotten, mayLackMore: doubtful > 0, hasOtherRun, isGone, isKept };
}

export const inDoubt = (record: ConflictRecord): ConflictRecord =>
  ({ ...record, outcome: { kind: 'unknown' } });

/**
 * Returns a test of whether new rows include an update that looks lost. A peer may have brought it
 * under its first id, or it was committed under yet another one (the server's first-ids.ts).
 * The test returns undefined if the number is used, but perhaps by the update of a copy.
 */
export function isThereAfter(
  { before, after, tables, user }: Pick<Restored, 'before' | 'after' | 'tables' | 'user'>,
): (first: UpdateId, madeAt: number) => boolean | undefined {
  const reissued = new Set<string>();
  for (const [, row] of tables?.rows(OUTCOME_TABLE) ?? []) {
    if (!row['first'] || row['user'] !== user || (row['kind'] ?? 'rejected') === 'rejected') continue;
    // reason: the server writes an id into this field.
    reissued.add(`${updateKey(row['first'] as UpdateId)} ${String(row['madeAt'])}`);
  }
  return (first, madeAt) => {
    const { replica, seq } = first;
    const isNew = before.seqOf(replica) < seq && seq <= after.seqOf(replica);
    if (reissued.has(`${updateKey(first)} ${madeAt}`)) return true;
    if (!isNew || (tables && outcomeIn(tables, first))?.outcome.kind === 'rejected') return false;
    const last = after.markOf(replica);
    return last?.seq === seq ? last.madeAt === madeAt : undefined;
  };
}

/**
 * True also if a copy of this replica has had the update committed under a new id, or if `user` has
 * imported it from a file, because the device that made it may be gone. False if a peer or a bundle
 * has brought the commit without arguments that a copy had, because we could not repeat it.
 */
export function isOwnCommit(
  { id, body, outcome, user: author }: CommitEntry, isOwn: Restored['isOwn'], user: string | null,
): boolean {
  if (isWithheld(body) && outcome.kind !== 'rejected') return false;
  return isOwn(id.replica) || (body?.formerly !== undefined && isOwn(body.formerly.replica))
    || (body?.rescued === true && author === user);
}

/** Refused updates have changed nothing, so nobody misses them. */
function recordOf(
  { id, csn, at, outcome, effects, body }: CommitEntry, lostUpTo?: LostUpTo,
): ConflictRecord | undefined {
  if (body === undefined || outcome.kind === 'rejected') return undefined;
  const { name, version, args, at: askedAt, needs, formerly: firstId = id, context } = body;
  const lost = [...lostUpTo?.(csn) ?? [], ...byReplica(context.lost ?? {})];
  return {
    id, csn: 0, at, name, version, args, askedAt,
    attempt: effects.filter(({ table }) => table[0] !== '.'),
    outcome: { kind: 'rolled-back', was: outcome }, effects: [],
    obstacles: [], refused: [], undoes: needs?.undoes, undone: needs?.undone,
    retries: needs?.retries, firstId,
    ...(body.app && { app: body.app }),
    repeated: { aheadMs: context.aheadMs, lostResult: context.was?.rows },
    ...(lost.length > 0 && { lost: boundedLost(lost) }),
    ...(context.seen && { seen: context.seen }),
  };
}

/** What fits into `Context.lost`. A list that was cut is full, which `isFull` detects. */
export const boundedLost = (all: readonly (readonly [ReplicaId, number])[]): VersionVector =>
  highest(byReplica(highest(all)).slice(0, awaitedMax));

export const isFull = (lost: VersionVector = {}): boolean => byReplica(lost).length >= awaitedMax;

export const tooManyLostError = (): OxbowError => new OxbowError(
  'updates-rolled-back',
  'A restored server has lost the updates of so many devices that some may overwrite yours without a conflict. Check your data.',
);

/** A `count` of 0 means that no further update is known to be lost, but some may be. */
export const forgottenError = (count: number): OxbowError => new OxbowError(
  'updates-rolled-back',
  `A restored server ${count > 0 ? `has lost ${count}` : 'may have lost some'} of your updates that are not listed as conflicts. Check your data.`,
);

export const unverifiedError = (space: string): OxbowError => new OxbowError(
  'recovery-unverified',
  `Your lost updates in '${space}' are back, but their rows could not be compared with the old ones. Check your data.`,
);

export const spaceDeletedError = (space: string): OxbowError => new OxbowError(
  'space-deleted',
  `Space '${space}' was deleted. Any unsent updates are in its \`conflicts\`.`,
);
