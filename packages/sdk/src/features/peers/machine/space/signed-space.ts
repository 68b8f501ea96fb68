/**
 * One open space with everything that peers add to it: the signatures of its updates and commits,
 * the updates that may leave, proofs of rivals, and updates that wait for their authors. This class
 * keeps these parts in step with the log of the space.
 */
import {
  decodeUpdate, encodeUpdate, isForeign, isOfKey, profileOf, realHistory,
  type Certify, type ReplicaId, type SignedUpdate, type Update, type UpdateId,
} from '../../../../protocol/index.js';
import * as limits from '../../../../protocol/data/limits.js';
import { forbiddenKey, keyProofsKey, type Records } from '../../../../replica/disk/store-keys.js';
import type { LogEntry } from '../../../../replica/log/log.js';
import type { OpenSpace } from '../../../../replica/space/open-space.js';
import type { Certificates } from './certificates.js';
import { LeftUpdates } from './left-updates.js';
import { Outbox } from './outbox.js';
import { deleteRecord, putRecord, recordsOf, saveLater } from './records.js';
import { Rivals } from './rivals.js';
import { SignedCommits } from './signed-commits.js';
import { SignedUpdates } from './signed-updates.js';

type State = OpenSpace['replica']['insides']['state'];

/** What the other tabs of a browser need to show the same rows as the tab with the connections. */
export interface SpaceNotes {
  /** The users of replicas that have no commit yet. */
  readonly signers: readonly (readonly [ReplicaId, string])[];
  /** The updates of these replicas are hidden from these numbers on. */
  readonly hidden: readonly UpdateId[];
  /** These updates have left the log without a commit, with the later ones of their replicas. */
  readonly dropped: readonly Pick<Update, 'id' | 'at'>[];
}

export class SignedSpace {
  readonly open: OpenSpace;
  readonly updates: SignedUpdates;
  readonly commits: SignedCommits;
  readonly outbox: Outbox;
  readonly rivals: Rivals;
  readonly left: LeftUpdates;
  /** Proofs from imported files that our user owns the ids of their updates. */
  keyProofs: readonly Certify[];
  readonly #certificates: Certificates;
  #isForbidden: boolean;
  /** The space as it was at the last `keepUp`. A transfer of all rows makes a new ledger. */
  #before: Pick<State, 'history' | 'csn' | 'deletedCsn' | 'ledger'>;
  #stores: number;
  readonly #dropped = new Map<ReplicaId, Pick<Update, 'id' | 'at'>>();
  /** The `notes` may have changed. The machine clears this when it has told the host. */
  hasNewNotes = false;
  /**
   * The rows were replaced, or commits have come without signatures. The machine clears this when
   * it has asked for the last commits.
   */
  mayLackCommits = false;

  /** `meta`: the stored records of the space. `certificates` must have read them. */
  constructor(open: OpenSpace, meta: Records, certificates: Certificates) {
    this.open = open;
    this.#certificates = certificates;
    this.updates = new SignedUpdates(open, meta);
    this.commits = new SignedCommits(open, meta);
    this.outbox = new Outbox(open, this.updates, (entry, version) =>
      this.isSignable(entry, version));
    this.rivals = new Rivals(open, this.updates, meta);
    this.left = new LeftUpdates(open, meta);
    this.keyProofs = recordsOf<Certify[]>(meta, keyProofsKey(open.space))[0]?.[1] ?? [];
    this.#isForbidden = recordsOf(meta, forbiddenKey(open.space)).length > 0;
    this.#before = this.#now;
    this.#stores = open.stores;
    for (const { own, update: { id } } of this.state.layers.log.entries) {
      if (!own && this.updates.of(id) !== undefined) this.noteSigner(id.replica);
    }
  }

  get state(): State {
    return this.open.replica.insides.state;
  }

  /**
   * True from when the server has refused the space until it certifies us again. Our certificate
   * may still be valid, but we do not use the space among peers.
   */
  get isForbidden(): boolean {
    return this.#isForbidden;
  }

  setForbidden(isForbidden: boolean): void {
    if (!isForbidden && !this.#isForbidden) return;
    this.#isForbidden = isForbidden;
    const key = forbiddenKey(this.open.space);
    saveLater(this.open, [isForbidden ? putRecord(key, true) : deleteRecord(key)]);
  }

  get #now(): Pick<State, 'history' | 'csn' | 'deletedCsn' | 'ledger'> {
    const { history, csn, deletedCsn, ledger } = this.state;
    return { history, csn, deletedCsn, ledger };
  }

  /**
   * Call it at the end of each turn. Returns true if the server has decided between rivals, so that
   * later updates of their author must be compared again.
   */
  keepUp(isInGroup: boolean): boolean {
    if (this.#stores !== this.open.stores) this.#saveAll();
    // Updates arrive in other tabs without passing through the code for peers.
    if (!this.state.isLeaderTab) this.rivals.hide();
    this.#dropAgain();
    const { history, csn, deletedCsn, erasedCsn, ledger, kept } = this.state;
    const before = this.#before;
    if (csn === before.csn && history === before.history) return false;
    this.#before = this.#now;
    const isRestored = isForeign(realHistory(history), realHistory(before.history));
    if (isRestored) {
      this.left.keep(this.updates.takeGone().filter(({ id: { replica, seq } }) =>
        seq > before.ledger.seqOf(replica) && seq > ledger.seqOf(replica)));
    } else if (before.csn < deletedCsn) {
      this.updates.takeGone();
      this.commits.forgetBefore(deletedCsn);
      this.left.clear();
    } else if (before.csn > 0 && kept.after(before.csn - 1, 1, csn) === 'trimmed') {
      // The server may have erased the history.
      this.updates.takeGone();
    }
    if (history !== before.history) this.commits.forgetOtherHistory();
    const hasNewRows = ledger !== before.ledger;
    // A server signs only once it has certified us, and its earlier commits may have waited for
    // their parts in other spaces until after that.
    this.mayLackCommits ||= hasNewRows || this.commits.signatureOf(before.csn + 1) === undefined;
    if (hasNewRows) this.commits.forgetBefore(kept.since(0)[0]?.entry.csn ?? csn + 1);
    else if (before.csn < erasedCsn) this.commits.forgetBefore(erasedCsn);
    this.left.committed(() => kept.since(isRestored ? 0 : before.csn).map(({ entry }) => entry));
    this.commits.trim(isInGroup);
    this.updates.tidy();
    this.updates.decideAgain();
    return this.rivals.forgetSettled();
  }

  /** The store was lost, and an empty one has replaced it. */
  #saveAll(): void {
    this.#stores = this.open.stores;
    this.#certificates.saveAll(this.open);
    this.updates.note(this.updates.all);
    this.commits.saveAll();
    this.rivals.saveAll();
    this.left.saveAll();
    this.keepKeyProofs([]);
    this.setForbidden(this.#isForbidden);
  }

  /**
   * This tab has taken over the store, which may lack what the tab knew before. The tab may also
   * have got updates of peers whose signatures were not saved. Peers send these again.
   */
  takeOver(former: SignedSpace): void {
    this.#certificates.saveAll(this.open);
    this.updates.note(former.updates.all.filter(({ id }) => this.updates.of(id) === undefined));
    this.commits.takeOver(former.commits);
    for (const pair of former.rivals.pairs) this.rivals.add(pair);
    this.left.keep(former.left.all);
    this.keepKeyProofs(former.keyProofs);
    this.#drop(this.state.layers.log.entries
      .flatMap(({ isAwaited, update: { id } }) => (isAwaited ? [] : id))
      .filter((id) => isOfKey(id.replica) && this.updates.of(id) === undefined));
    this.updates.decideAgain();
  }

  /** Takes updates of others out of the log, with the updates of others that build on them. */
  #drop(ids: readonly UpdateId[]): void {
    const { state, settler, changed } = this.open.replica.insides;
    if (ids.length === 0) return;
    const before = [...state.layers.log.entries];
    for (const id of ids) {
      if (state.held(id)?.own !== false) continue;
      // Updates from a file may be among them. Only this replica can still send those.
      const orphans = settler.drop(id);
      if (orphans.length > 0 && state.isLeaderTab) this.open.replica.adopt(orphans);
    }
    for (const { removed, update: { id, at } } of before.reverse()) {
      if (removed && state.isLeaderTab) this.#dropped.set(id.replica, { id, at });
    }
    this.hasNewNotes = true;
    changed();
  }

  /**
   * Tabs send each other all updates that they have, without signatures. So a dropped update comes
   * back until each tab has dropped it.
   */
  #dropAgain(): void {
    for (const { id, at } of [...this.#dropped.values()]) {
      const held = this.state.held(id);
      // A peer has sent it again, or the user has imported it from a file.
      const isWanted = held?.isAwaited === true || this.updates.of(id) !== undefined;
      if (this.state.isLeaderTab && isWanted) {
        this.#dropped.delete(id.replica);
        this.hasNewNotes = true;
      } else if (held?.update.at === at && !held.isAwaited) this.#drop([id]);
    }
  }

  keepKeyProofs(proofs: readonly Certify[]): void {
    const byKey = new Map([...this.keyProofs, ...proofs].map((proof) => [proof.key, proof]));
    this.keyProofs = [...byKey.values()].slice(-limits.formerIdsMax);
    if (this.keyProofs.length === 0) return;
    saveLater(this.open, [putRecord(keyProofsKey(this.open.space), this.keyProofs)]);
  }

  /**
   * Lets the updates of a replica run under the user in its certificate, as the server will do.
   * Otherwise only its first commit would tell the user.
   */
  noteSigner(
    replica: ReplicaId,
    user = this.#certificates.authorOf(this.open.space, replica)?.certificate.user,
  ): void {
    const { state, settler, changed } = this.open.replica.insides;
    if (user === undefined || state.userOf(replica) !== null) return;
    state.signers.set(replica, user);
    this.hasNewNotes = true;
    const entries = state.layers.log.of(replica);
    for (const entry of entries) {
      entry.user = user;
      entry.stale = true;
    }
    if (entries.length === 0) return;
    settler.change(() => undefined);
    changed();
  }

  get notes(): SpaceNotes {
    const signers = [...this.state.signers]
      .filter(([replica]) => this.state.settledSeq(replica) === 0);
    const hidden = this.rivals.pairs.map(({ id }) => id);
    return { signers, hidden, dropped: [...this.#dropped.values()] };
  }

  /** For a tab that leaves the connections to another tab. */
  told({ signers, hidden, dropped }: SpaceNotes): void {
    for (const [replica, user] of signers) this.noteSigner(replica, user);
    for (const id of hidden) this.rivals.add({ id, updates: [] });
    this.#dropped.clear();
    for (const one of dropped) this.#dropped.set(one.id.replica, one);
    this.#dropAgain();
  }

  /**
   * `appVersion`: that of the server. It could not settle updates of a newer app, so these stay
   * here until it is updated. 0: the user has no right to write, so no new own updates leave.
   */
  isSignable({ own, update }: LogEntry, appVersion: number): boolean {
    const { rescued, app = 1, formerly } = update;
    // Peers and the server believe `formerly` only with a certificate for that id.
    const isProved = formerly === undefined || !isOfKey(formerly.replica)
      || this.#certificates.authorOf(this.open.space, formerly.replica) !== undefined;
    return own && rescued !== true && app <= appVersion && isProved;
  }

  /**
   * The profiles under whose ids the author has sent the update. The signed text counts, because a
   * false first id was removed from the update in the log.
   */
  profilesOf(update: Update, text = this.updates.of(update.id)?.text): readonly ReplicaId[] {
    const { id, formerly } = text?.includes('"formerly"') === true ? decodeUpdate(text) : update;
    return [id, formerly ?? id].map(({ replica }) => profileOf(replica));
  }

  /** What an own update says, in the form that is signed. */
  signable(update: Update): Omit<SignedUpdate, 'signature'> {
    const { state } = this;
    const { id: { replica, seq }, context } = update;
    const settled = state.settledMark(replica);
    const afterAt = state.held({ replica, seq: seq - 1 })?.update.at
      ?? (settled?.seq === seq - 1 ? settled.madeAt : undefined);
    const history = context.csn === 0 ? '' : realHistory(state.history);
    return { text: encodeUpdate(update), history, afterAt };
  }

  /** Returns how many updates have left the log. */
  dropRefused(): number {
    const refused = this.updates.takeRefused();
    return refused.length === 0 ? 0 : this.#leave(refused);
  }

  /**
   * The server waits in vain for an update on which others build. We may have lost it, for example
   * because it was our own, and has got a new id.
   */
  dropStuck(): void {
    this.#leave(this.updates.findStuck());
  }

  /** Takes these updates out of the log, and keeps them for their authors. */
  #leave(ids: readonly UpdateId[]): number {
    // Discard settled updates first, so that the next `takeGone` returns only the dropped ones.
    this.updates.takeGone();
    this.#drop(ids);
    const gone = this.updates.takeGone();
    this.left.keep(gone);
    this.freeOwnUpdates();
    return gone.length;
  }

  /**
   * An own update may name an update as seen that we cannot bring. The server would wait for that
   * one for ever. Then our updates are sent again under a new id, with a new context. So are those
   * that were imported from a file.
   */
  freeOwnUpdates(): void {
    const { state, withhold } = this.open.replica.insides;
    const stuck = state.layers.log.entries
      .filter(({ isAwaited, update }) => isAwaited && !this.updates.isContextBringable(update));
    this.#drop(stuck.filter(({ own }) => !own).map(({ update: { id } }) => id));
    if (stuck.some(({ own }) => own)) withhold();
  }
}
