/**
 * The replica ids under which a profile writes, and has written, in one space. All tabs share the
 * profile's id, and each derives an id of its own from it (protocol/data/tab-ids.ts).
 */
import { byReplica, highest, isTabOf, tabId, updateKey } from '../../protocol/index.js';
import type { ReplicaId, UpdateId, VersionVector } from '../../protocol/index.js';
import { formerIdsMax } from '../../protocol/data/limits.js';
import type { IdentityLoss, SpaceHead } from '../disk/changes.js';
import type { LogEntry } from '../log/log.js';

// reason: no replica has an empty id.
const NOBODY = '' as ReplicaId;

export class OwnIds {
  profile: ReplicaId;
  /** The profile's earlier ids, the newest last. Their committed updates are own updates, too. */
  former: readonly ReplicaId[];
  /**
   * For each former id: its updates up to this number were reissued. Other tabs may not know that
   * yet.
   */
  anew: VersionVector;
  /**
   * The leader tab has given the profile this new id. Own updates get it when everything that was
   * made under the old id is known here.
   */
  nextProfile: ReplicaId | undefined;
  /** The number of this tab. Undefined: it has none yet, and makes no updates. */
  tabNumber: number | undefined;
  /** Set while own updates must not be sent, and says why. */
  lost: IdentityLoss | undefined;
  /** For own updates that were reissued: the present id, by the first id. */
  readonly reissued = new Map<string, UpdateId>();
  /**
   * The new ids that a copy or another tab has given to own updates, by the ids that they had in
   * the log. The remaining updates may need them, and get these ids when they are reissued.
   */
  readonly moved: Map<string, UpdateId>;

  constructor(
    head: Pick<SpaceHead, 'replica' | 'former' | 'anew' | 'moved' | 'lost'>, tabNumber?: number,
  ) {
    this.profile = head.replica;
    this.former = head.former ?? [];
    this.anew = head.anew ?? {};
    this.moved = new Map(head.moved);
    this.lost = head.lost;
    this.tabNumber = tabNumber;
  }

  /** The id under which this tab makes updates. Without a number, an id that nobody uses. */
  get replica(): ReplicaId {
    return this.tabNumber === undefined ? NOBODY : tabId(this.profile, this.tabNumber);
  }

  /** True if the id belongs to the profile: to this program or to another tab. */
  isOurs(replica: ReplicaId): boolean {
    if (isTabOf(this.profile, replica)) return true;
    return this.nextProfile !== undefined && isTabOf(this.nextProfile, replica);
  }

  /** Like `isOurs`, and also true for ids that the profile had before. */
  wasOurs(replica: ReplicaId): boolean {
    return this.isOurs(replica) || this.former.some((profile) => isTabOf(profile, replica));
  }

  noteFormer(profiles: readonly ReplicaId[]): void {
    const others = this.former.filter((profile) => !profiles.includes(profile));
    this.former = [...others, ...profiles].slice(-formerIdsMax);
  }

  /** Remembers for former ids up to which sequence number their updates were given new ids. */
  noteAnew(reached: Iterable<readonly [ReplicaId, number]>): void {
    const all = [...byReplica(this.anew), ...reached];
    this.anew = highest(all.filter(([replica]) => !this.isOurs(replica) && this.wasOurs(replica)));
  }

  /** Only a move to another profile is noted, because no reissue follows any other. */
  noteMoved(from: UpdateId, to: UpdateId): void {
    if (!isTabOf(this.profile, to.replica)) this.moved.set(updateKey(from), to);
  }

  /** Remembers the new id of an own update, so that receipts with its earlier ids still find it. */
  noteReissued({ own, firstId, update: { id } }: LogEntry, lastId = firstId): void {
    if (!own) return;
    for (const earlier of [firstId, lastId]) {
      if (!this.isOurs(earlier.replica)) this.reissued.set(updateKey(earlier), id);
    }
  }
}
