/**
 * The first step of an update on the server: is it the next one of its replica, and may that
 * replica write here at all? This needs no rows and runs no mutation.
 */
import {
  calledAt, canRunFaithfully, isNewer, limits as protocolLimits, type AppDefinition, type ReplicaId,
  type SpaceId, type Update,
} from '@oxbow/sdk/internal';
import type { Author } from './ledger/author.js';
import type { CallKey } from './ledger/call-keys.js';
import { historyKnownBy, isMadeBefore, SPACE_DELETED, type Deletion } from './store/erasure.js';
import type { Ledger } from './ledger/ledger.js';
import type { AppCode } from './running/app-code.js';
import { SERVER_REPLICA } from './running/migrate.js';
import { LEDGER_LINE_BYTES, type SizeBounds } from './store/space-size.js';

/** Why an update gets no commit now. */
export type Objection =
  /** The update was executed before, or a call with the same idempotency key. */
  | { readonly kind: 'duplicate' }
  /**
   * An earlier update is missing here. It is from the same replica, or from another one whose
   * update the author had already seen.
   */
  | { readonly kind: 'gap' }
  | {
      readonly kind: 'refused'; readonly code: string; readonly message: string;
      /** How long the author should wait before the next attempt. Default: some minutes. */
      readonly retryMs?: number | undefined;
    };

export interface AdmissionBounds extends Pick<SizeBounds, 'spaceBytesMax'> {
  readonly replicasPerUserMax: number;
}

export interface AdmissionParts {
  readonly space: SpaceId;
  readonly app: AppDefinition;
  readonly code: AppCode;
  readonly limits: AdmissionBounds;
  readonly ledger: Ledger;
  readonly deleted: () => Deletion | undefined;
  readonly history: string;
  /** True if the update had a commit before the space's history was last erased. */
  readonly isErased: (update: Update) => boolean;
  /** True if a restore without a recovery has taken the update's last commit back. */
  readonly isUndone: (update: Update, user: string | null) => boolean;
  readonly knowsKey: (key: CallKey) => boolean;
  /** The numbers of the last commit that was executed, and of the last that clients may know. */
  readonly headCsn: () => number;
  readonly chosenCsn: () => number;
}

const DUPLICATE: Objection = { kind: 'duplicate' };
const GAP: Objection = { kind: 'gap' };

export class Admission {
  readonly #parts: AdmissionParts;
  readonly #ledger: Ledger;

  constructor(parts: AdmissionParts) {
    this.#parts = parts;
    this.#ledger = parts.ledger;
  }

  /** Why the update is not executed now. */
  objection(update: Update, author: Author): Objection | undefined {
    const { replica, seq } = update.id;
    // All tabs of a browser profile belong to the same user.
    if (this.#ledger.isAnothers(replica, author.user) ||
      (replica !== author.replica && this.#ledger.isAnothers(author.replica, author.user))) {
      return refused('replica-not-yours', `Replica '${replica}' has written here for another user. Write under a fresh replica id.`);
    }
    if (replica === SERVER_REPLICA) {
      return refused('replica-not-yours', `Nobody writes as '${SERVER_REPLICA}'.`);
    }
    if (author.isCertified !== true && this.#ledger.isRival(update)) {
      return refused(REPLICA_CLONED, CLONED);
    }
    const executed = this.#ledger.executedSeq(replica);
    if (seq <= executed) return DUPLICATE;
    if (seq > executed + 1) return GAP;
    return this.#objectionToCall(author) ?? this.#obstacle(update, author);
  }

  /** The key comes after the right, and before the quota: a repeat writes nothing. */
  #objectionToCall({ call, mayWrite }: Author): Objection | undefined {
    if (call === undefined) return undefined;
    if (!mayWrite) return readOnly(this.#parts.space);
    return call.key !== undefined && this.#parts.knowsKey(call.key) ? DUPLICATE : undefined;
  }

  #obstacle(update: Update, author: Author): Objection | undefined {
    const { context, lamport, id } = update;
    if (context.isExpendable !== true && this.needsNewerApp(update, author)) {
      return refused('update-newer', `'${update.name}' needs a newer version of the app than the server runs, and later changes in '${this.#parts.space}' wait behind it. Update the server, or discard it.`);
    }
    if (context.csn > this.#parts.chosenCsn()) {
      return refused('context-ahead', `The update's author knew ${context.csn} commits, here are ${this.#parts.chosenCsn()}: the server was set back. Its operator must run \`oxbow accept\`.`);
    }
    for (const replica in context.vector) {
      if (!Object.hasOwn(context.vector, replica)) continue;
      // reason: `for…in` gives the keys as plain texts, without their type.
      const other = replica as ReplicaId;
      if (other !== id.replica && (context.vector[other] ?? 0) > this.#ledger.executedSeq(other)) {
        return GAP;
      }
    }
    if (lamport > protocolLimits.lamportMaxAt(this.#parts.headCsn())) {
      return refused('lamport-jump', 'The Lamport counter of an update is out of all proportion.');
    }
    if (author.hasUsedQuota?.() === true) return refused('user-quota-used', QUOTA_USED);
    const isKnown = this.#ledger.has(id.replica) || author.isCertified === true;
    return isKnown ? undefined : this.#newcomerObstacle(id.replica, author);
  }

  /** True if a newer version of the app has made the update, and this one cannot run it. */
  needsNewerApp(update: Update, { user }: Author): boolean {
    const { app, code, space } = this.#parts;
    if (!isNewer(update, app)) return false;
    const { name, id } = update;
    const call = { what: 'mutation', space, user, name, id } as const;
    const ran = code.run(call, () => canRunFaithfully(app, update));
    return ran.kind === 'stopped' || !ran.result;
  }

  /**
   * Returns why a replica may not write to this space for the first time. If a user has lost the
   * right to write, updates of their known browser profiles are not refused here, but get a
   * rejection that is stored. A user who never had the right must not make the server store
   * anything.
   */
  #newcomerObstacle(replica: ReplicaId, author: Author): Objection | undefined {
    if (!author.mayWrite && !this.#ledger.knowsProfile(replica)) {
      return readOnly(this.#parts.space);
    }
    if (this.#ledger.size >= this.replicasMax) {
      return refused('too-many-replicas', `${this.#ledger.size} replicas have written to '${this.#parts.space}', and the server has no memory for more. Write from one replica whose store is kept.`);
    }
    const { replicasPerUserMax } = this.#parts.limits;
    const own = this.#ledger.activeCountOf(author.user);
    // The limit for one user does not apply to users without a name, because they may be many
    // people.
    if (author.user === null || own < replicasPerUserMax) return undefined;
    return refused('too-many-replicas', `${own} replicas of yours have written to '${this.#parts.space}', of ${replicasPerUserMax} at most. Keep their stores.`);
  }

  /**
   * How many replicas may ever write to the space. The server remembers each of them. This may take
   * half of the memory that a space may take.
   */
  get replicasMax(): number {
    return this.#parts.limits.spaceBytesMax / 2 / LEDGER_LINE_BYTES;
  }

  /**
   * Returns the code with which the update is rejected without running it. Undefined: it must run.
   */
  rejectionOf(update: Update, { afterAt, user }: Author, now: number): string | undefined {
    if (this.#isForDeleted(update, now)) return SPACE_DELETED;
    if (update.context.was && this.#parts.isErased(update)) return 'history-forgotten';
    if (update.context.was && this.#parts.isUndone(update, user)) return 'undone-by-restore';
    const last = this.#ledger.newestOf(update.id.replica);
    const followsRival = afterAt !== undefined && last !== undefined && last.madeAt !== afterAt;
    return followsRival || this.#ledger.isRival(update) ? REPLICA_CLONED : undefined;
  }

  /**
   * Returns true if the author did not know that the data of this space was deleted. The update
   * must then be rejected.
   *
   * If the author has never received a commit, the update may have been made before or after the
   * deletion. It counts as made before, if its replica wrote to the space then and has not since,
   * or if the author's clock says so. An update that is sent again under a new id says which commit
   * its author had at first. One that was stored without `dates` doesn't, so its time counts, too.
   */
  #isForDeleted(update: Update, now: number): boolean {
    const { space, history } = this.#parts;
    const deleted = this.#parts.deleted();
    if (deleted === undefined) return false;
    const { id, context, formerly } = update;
    const at = calledAt(update);
    const first = { csn: context.spaces?.[space] ?? Infinity, at, knownAt: context.dates?.[space] };
    const knownIn = historyKnownBy(context, space);
    if (isMadeBefore(deleted, { ...first, knownIn }, now, history)) return true;
    if (context.csn >= deleted.csn) return formerly !== undefined && at < deleted.at;
    return context.csn > 0 || this.#ledger.isFromBeforeDeletion(id.replica)
      || isMadeBefore(deleted, { at }, now, history);
  }

  /**
   * Returns true if a user may send an update that another browser profile has written, for example
   * after importing it from a file. That profile must belong to the same user, or be unknown here.
   * The update keeps its id, so it is executed only once, even if both send it.
   */
  mayCarry(update: Update, { user }: Author): boolean {
    return !this.#ledger.isAnothers(update.id.replica, user) && !this.#ledger.isRival(update);
  }

  /** Returns true if the replica has written here for another user. */
  isAnothers({ replica, user }: Pick<Author, 'replica' | 'user'>): boolean {
    return this.#ledger.isAnothers(replica, user);
  }

  /**
   * Returns true if an update that another replica brings must go back to its author. A refusal
   * would also stop the updates of the replica that brings it.
   */
  cannotSettle(update: Update, author: Author): boolean {
    const { replica } = update.id;
    if (this.isAnothers(author) || this.needsNewerApp(update, author)) return true;
    return !this.#ledger.has(replica)
      && this.#newcomerObstacle(replica, { ...author, mayWrite: true }) !== undefined;
  }

  /** Returns true if the replica has written here for this user. */
  hasWritten(replica: ReplicaId, user: string | null): boolean {
    return this.#ledger.ownerOf(replica) === user;
  }
}

export const REPLICA_CLONED = 'replica-cloned';
const CLONED =
  'Another copy of this replica has written here under the same numbers. Write under a fresh replica id.';

const QUOTA_USED =
  'You have written as much as this server takes from one user in an hour. What you write is kept here and sent a little later.';

const readOnly = (space: SpaceId): Objection =>
  refused('forbidden', `You may read '${space}' but not write to it. Ask for the right.`);

export const refused = (code: string, message: string, retryMs?: number): Objection =>
  ({ kind: 'refused', code, message, retryMs });
