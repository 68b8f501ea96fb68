/**
 * Recognizes updates that arrive again under a different id, so that they are not executed twice. A
 * client gives its unsent updates a new id if the old ids are no longer safe, because its browser
 * profile was copied or the server was restored from a backup. Two users can also send the same
 * update if one of them has imported it from a file.
 *
 * Each such update also contains the id that it had first. So the server recognizes it, reports the
 * result of the first one, and changes nothing. It does the same if two tabs undo the same update,
 * or retry the same conflict, because neither knew of the other.
 */
import {
  decodeEntry, encodeEntry, updateKey, type CommitEntry, type Outcome, type ReplicaId, type Update,
  type UpdateId,
} from '@oxbow/sdk/internal';
import { fits, identitiesOf, verdictsOf, type Identity } from './follow-ups.js';

/** How many updates are remembered. Older ones are left to first-ids.ts. */
const SETTLED_MAX = 10_000;
/**
 * How many different updates with the same first id are remembered. Copies of a browser profile may
 * use the same id for different updates.
 */
const RIVALS_MAX = 8;
/** If the text of a rejection is longer than this, only its error code is remembered. */
const REJECTION_CHARS_MAX = 512;

interface Settled {
  readonly id: UpdateId;
  readonly user: string | null;
  readonly name: string | undefined;
  readonly at: number | undefined;
  /**
   * The result of the update. A rejection with details is kept as text. The object would keep all
   * arguments of the update in memory.
   */
  readonly outcome: Outcome | string;
  /** See `Identity.mark`. */
  readonly mark: string | undefined;
}

export interface ReissuedConfig {
  /** The commits that were read from disk. Ordinary ones may be left out. */
  readonly stored: readonly CommitEntry[];
  /** Returns the commits that are in memory now. Some of them may not be on disk yet. */
  readonly present: () => Iterable<CommitEntry>;
  readonly executedSeq: (replica: ReplicaId) => number;
}

export class Reissued {
  readonly #config: Omit<ReissuedConfig, 'stored'>;
  /**
   * Committed updates that may arrive again, by the id that each had first. An undo or a retry is
   * also listed under the update that it follows up.
   */
  readonly #settled = new SettledById();
  /**
   * Committed updates that never had another id, and the others under `newIdKey`. Few spaces need
   * this list, so it is made when it is first needed.
   */
  #originals: SettledById | undefined;

  constructor({ stored, ...config }: ReissuedConfig) {
    this.#config = config;
    for (const entry of stored) this.note(entry);
  }

  note(entry: CommitEntry): void {
    const { id, body } = entry;
    if (body === undefined) return;
    const { formerly, rescued } = body;
    // An update that was imported from a file is listed, too. Its author may have sent it again
    // under a new id.
    const first = formerly ?? (rescued === true ? id : undefined);
    if (first !== undefined) this.#settled.put(updateKey(first), entry);
    else this.#originals?.put(updateKey(id), entry);
    if (formerly !== undefined) this.#originals?.put(newIdKey(id), entry);
    for (const { identity, outcome } of verdictsOf(entry)) {
      this.#settled.put(followUpKey(identity), entry, outcome, identity.mark);
    }
  }

  /**
   * Returns true if the update with this first id is committed, under any id. `at`: its time, if it
   * is known. A later tab may have used the same id for another update.
   */
  has(first: UpdateId, at?: number): boolean {
    return this.#settled.of(updateKey(first)).some((one) => at === undefined || one.at === at);
  }

  /** Like `has`, but only if the update is committed under this new id. */
  hasUnder(id: UpdateId, first: UpdateId, at: number): boolean {
    return this.#settled.of(updateKey(first))
      .some((one) => one.at === at && updateKey(one.id) === updateKey(id));
  }

  /** Like `has`, for an update that is committed under its first id. */
  hasOriginal(id: UpdateId, at: number): boolean {
    return this.#originalsOf(id).some((one) => one.at === at);
  }

  /** True if some update is known to have this id, as its first one or as a new one. */
  knowsAnyWith(id: UpdateId): boolean {
    return this.has(id) || this.#originalsOf(id).length > 0
      || (this.#originals?.of(newIdKey(id)).length ?? 0) > 0;
  }

  /** The results of all updates with this first id whose users count. `at` is as in `has`. */
  outcomesOf(first: UpdateId, counts: (user: string | null) => boolean, at?: number): Outcome[] {
    return this.#settled.of(updateKey(first))
      .filter((one) => counts(one.user) && (at === undefined || one.at === at)).map(told);
  }

  /** Returns true if another user has committed the update with this first id. */
  isAnothers(first: UpdateId, user: string | null): boolean {
    return this.#settled.of(updateKey(first)).some((one) => one.user !== user);
  }

  /**
   * If the same update was committed before, returns its result. Name and time must be the same,
   * too, because a client may use an id again after a server was restored from a backup.
   */
  outcomeOf(update: Update, user: string | null): Outcome | undefined {
    const { id, formerly, name, at, needs } = update;
    if (this.#settled.isEmpty && formerly === undefined) return undefined;
    const isSame = (one: Settled): boolean =>
      one.user === user && one.name === name && one.at === at;
    const settled = this.#settled.of(updateKey(formerly ?? id)).find(isSame)
      ?? (formerly && this.#originalsOf(formerly).find(isSame));
    if (settled !== undefined) return told(settled);
    const earlier = identitiesOf(needs).flatMap((identity) =>
      this.#settled.of(followUpKey(identity)).filter(({ mark }) => fits(identity, mark)));
    const first = earlier.find((one) => one.user === user);
    return first && told(first);
  }

  /** True if this user has committed a follow-up with this identity, which was not rejected. */
  hasFollowUp(identity: Identity, user: string | null): boolean {
    if (this.#settled.isEmpty) return false;
    return this.#settled.of(followUpKey(identity)).some((one) => one.user === user);
  }

  #originalsOf(id: UpdateId): readonly Settled[] {
    if (id.seq > this.#config.executedSeq(id.replica)) return [];
    if (this.#originals === undefined) {
      this.#originals = new SettledById();
      for (const entry of this.#config.present()) {
        const { id: committedAs, body } = entry;
        if (body === undefined) continue;
        this.#originals.put(body.formerly ? newIdKey(committedAs) : updateKey(committedAs), entry);
      }
    }
    return this.#originals.of(updateKey(id));
  }
}

class SettledById {
  /** Committed updates for each id. The oldest one comes first. */
  readonly #byKey = new Map<string, readonly Settled[]>();

  get isEmpty(): boolean {
    return this.#byKey.size === 0;
  }

  of(key: string): readonly Settled[] {
    return this.#byKey.get(key) ?? [];
  }

  put(key: string, entry: CommitEntry, outcome = entry.outcome, mark?: string): void {
    this.#byKey.set(key, [...this.of(key), settledBy(entry, outcome, mark)].slice(-RIVALS_MAX));
    if (this.#byKey.size <= SETTLED_MAX) return;
    const [oldest] = this.#byKey.keys();
    if (oldest !== undefined) this.#byKey.delete(oldest);
  }
}

function settledBy(
  { csn, at, id, lamport, user, body }: CommitEntry, outcome: Outcome, mark: string | undefined,
): Settled {
  const settled = { id, user, name: body?.name, at: body?.at, outcome, mark };
  if (outcome.kind !== 'rejected' || outcome.detail === undefined) return settled;
  const text = encodeEntry({ csn, at, id, lamport, user, outcome, effects: [] });
  const { kind, code } = outcome;
  return { ...settled, outcome: text.length > REJECTION_CHARS_MAX ? { kind, code } : text };
}

const told = ({ outcome }: Settled): Outcome =>
  typeof outcome === 'string' ? decodeEntry(outcome).outcome : outcome;

const newIdKey = (id: UpdateId): string => `${updateKey(id)} as a new id`;

const followUpKey = ({ first, at, name }: Identity): string => `${updateKey(first)} ${at} ${name}`;
