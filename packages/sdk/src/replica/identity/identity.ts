/**
 * The replica id under which this browser or program sends its updates to the server. Normally it
 * stays the same for ever. A space gets a new id if its updates can no longer be sent under the old
 * one: the store was copied or set back, the server was restored from a backup, or the id belongs
 * to someone else. Only that space changes its id. Updates of other spaces may already be known
 * under the old id, and would be done twice under a new one.
 */
import type { OxbowError, ReplicaId } from '../../protocol/index.js';
import * as limits from '../../protocol/data/limits.js';
import type { Change, PersistOp } from '../primitives/outputs.js';
import { otherUser, profileOp, type Profile } from '../disk/profile.js';
import { UpdateTimes } from './update-times.js';

/** A smaller lead over the clock is not stored, because it ends before a program has restarted. */
const RESTART_MS_MIN = 5;

export class Identity {
  readonly #companions: (() => readonly PersistOp[] | undefined) | undefined;
  /** See `saveWith`. */
  readonly #records = new Map<string, PersistOp>();
  readonly #newId: () => string;
  readonly #userByApp: string | null | undefined;
  readonly #times = new UpdateTimes();
  #profile: Profile;
  #isUnsaved: boolean;
  /** The last replica id that was replaced because a server refused it, and when that was. */
  #refused: { readonly id?: ReplicaId; readonly ms: number } = { ms: -Infinity };

  constructor(config: {
    readonly profile: Profile | undefined;
    readonly app: string;
    readonly newId: () => string;
    /** The user as the app names them. */
    readonly user: string | null | undefined;
    /** See `GroupExtension.identityRecords`. Returns undefined if there is no group. */
    readonly companions?: () => readonly PersistOp[] | undefined;
  }) {
    this.#companions = config.companions;
    const { profile, app, newId, user } = config;
    this.#newId = newId;
    this.#userByApp = user;
    this.#isUnsaved = profile?.app === undefined;
    const known = profile ?? { replica: this.#fresh(), user: user ?? null, isVerified: false };
    this.#profile = { ...known, app };
    this.#times.inherited = profile?.usedUntil ?? -1;
    const isOther = user !== undefined && user !== this.#profile.user;
    if (isOther) this.#changeUser(user, false);
  }

  /** The replica id that new spaces write under. */
  get replica(): ReplicaId {
    return this.#profile.replica;
  }

  get user(): string | null {
    return this.#profile.user;
  }

  get hasChanges(): boolean {
    return this.#isUnsaved;
  }

  /** Saves a record that belongs to no space. It is written again if the store is replaced. */
  saveWith(record: PersistOp): void {
    this.#records.set(record.key, record);
    this.#isUnsaved = true;
  }

  /** Returns the record with the identity. It must be written before any changes of spaces. */
  takeChange(): Change {
    this.#isUnsaved = false;
    const profile = profileOp(this.#profile);
    const all = (): PersistOp[] =>
      [profile, ...this.#records.values(), ...this.#companions?.() ?? []];
    // A write that is repeated must not bring back an older state of the companions.
    return { get ops() { return all(); }, saved: undefined };
  }

  /** The time for a new update with this number. Only the leader tab can store anything. */
  timeFor(seq: number, now: number, isLeaderTab: boolean): number {
    const at = this.#times.next(seq, now);
    const usedUntil = this.#times.highest;
    if (isLeaderTab && at - now >= RESTART_MS_MIN) this.#become({ ...this.#profile, usedUntil });
    return at;
  }

  /** Why this store cannot be used by the user whom the server has verified. */
  refusalOf(user: string | null): OxbowError | undefined {
    return otherUser(this.#profile, user);
  }

  /** A server has verified this user. Returns true if it was another user before. */
  verified(user: string | null): boolean {
    if (this.#profile.isVerified && this.#profile.user === user) return false;
    const isOther = this.#profile.user !== user;
    this.#changeUser(user, true);
    return isOther;
  }

  /**
   * The store was lost, and an empty one has replaced it. The lost store may also have had updates
   * of spaces that are not open now. Their numbers must not be used again, so the replica id
   * changes.
   */
  startOver(): void {
    this.#moveToEmptyStore({ ...this.#profile, replica: this.#fresh() });
  }

  /** If the companions were lost with the old store, the user must be verified again. */
  #moveToEmptyStore(profile: Profile): void {
    this.#become(this.#companions?.()?.length === 0 ? { ...profile, isVerified: false } : profile);
  }

  /**
   * Another tab wrote to the store until now, and this tab has taken it over. `profile`: the
   * identity in the store. If there is none, ours will be written. If it has never had a user, the
   * other tab may have failed to save the one that a server verified. That user is written now, or
   * the tabs that know the user would refuse this one.
   */
  adopt(profile: Profile | undefined): void {
    if (profile === undefined) return this.#moveToEmptyStore(this.#profile);
    const { replica, user, isVerified } = this.#profile;
    this.#isUnsaved = false;
    this.#records.clear();
    this.#profile = profile;
    this.#times.inherited = profile.usedUntil ?? -1;
    if (user === null || replica !== profile.replica) return;
    const hasOwner = (profile.user ?? profile.owner) !== undefined;
    if (isVerified && !hasOwner) this.#moveToEmptyStore({ ...profile, user, isVerified });
  }

  /**
   * The tab that writes to the disk has sent the identity in the store. Returns true if it names
   * another user than before.
   */
  told(profile: Profile): boolean {
    const isOther = profile.user !== this.#profile.user;
    this.#profile = profile;
    return isOther;
  }

  get profile(): Profile {
    return this.#profile;
  }

  /**
   * Returns the id that replaces `old`: the present one, or a new one if `old` is the present one.
   */
  after(old: ReplicaId): ReplicaId {
    if (old === this.#profile.replica) this.#become({ ...this.#profile, replica: this.#fresh() });
    return this.#profile.replica;
  }

  /**
   * The server says that this id belongs to someone else. Returns true if the replica may take a
   * new id. It may not if waiting updates of one user would then be sent in the name of another. In
   * that case the former user has to sign in again, or the app has to use another store.
   */
  mayReplace(id: ReplicaId, hasUnsettled: boolean, now: number): boolean {
    // A server that refuses every id must not make us take a new one each second. But if the id
    // that we replaced last is refused again, a failed disk has brought it back, and it may be
    // replaced at once.
    const isSoon = now - this.#refused.ms < limits.refusedRetryMs;
    if (isSoon && id !== this.#refused.id) return false;
    const isSameUser = !this.#profile.isVerified || this.#userByApp === this.#profile.user;
    if (hasUnsettled && !isSameUser) return false;
    this.#refused = { id, ms: now };
    return true;
  }

  /** A store keeps its owner in anonymous use, or the next user would inherit their work. */
  #changeUser(user: string | null, isVerified: boolean): void {
    const owner = user === null ? this.#profile.user ?? this.#profile.owner : undefined;
    this.#become({ ...this.#profile, user, owner, isVerified });
  }

  #become(profile: Profile): void {
    this.#profile = profile;
    this.#isUnsaved = true;
  }

  #fresh(): ReplicaId {
    // reason: this is where replica ids come from.
    return this.#newId() as ReplicaId;
  }
}
