/**
 * Decides which files stay on this device, and which ones the device must send. Only the leader tab
 * acts on it. The `.file` row of a file says whether the server has it:
 *
 * | row | the file | what happens |
 * | --- | --- | --- |
 * | `stored` | was added, and the row is marked or may be outdated | it is unsent |
 * | `stored` | is kept or pinned, or an update or a conflict names it | it stays |
 * | `stored` | any other | it stays within the budget; the least recently used go first |
 * | other | is unsent | it is sent, and goes if nothing names it for a week |
 * | other | is named by an update or a committed row | it is unsent |
 * | other | is kept, or a conflict names it | it stays |
 * | other | was added, and nothing has named it yet | it stays for a week |
 * | other | any other | the server has deleted it, so it goes |
 *
 * A file whose upload was cancelled is unsent only while a row of the tentative view names it.
 */
import { sizeOfFile } from '../../../protocol/files/file-id.js';
import { isDroppedHistory, type FileId, type SpaceId } from '../../../protocol/index.js';
import type { ReplicaMachine } from '../../../replica/machine.js';
import type { View } from '../../../replica/space/live.js';
import type { OpenSpace } from '../../../replica/space/open-space.js';
import type { SpaceReplica } from '../../../replica/space/space.js';
import { fileName, isWhole, type Copies, type NamedCopy } from './copies.js';
import { isCurrent, rowOnServer, stateOnServer } from './file-server.js';
import type { NamedFiles } from './named-files.js';
import type { Copy, FileOutputs } from './outputs.js';
import { attempt, call, type Task } from './task.js';

export const DAY_MS = 86_400_000;
export const UNNAMED_MS = 7 * DAY_MS;
/** A deletion leaves out one number, so its commit is never the first. */
const BEFORE_ANY_DELETION = 1;

export interface CacheParts {
  readonly machine: ReplicaMachine;
  readonly out: FileOutputs;
  readonly copies: Copies;
  readonly named: NamedFiles;
  /** What all tabs keep. Undefined if none has used `keep` in this space. */
  kept(space: SpaceId): ReadonlySet<FileId> | undefined;
  /** See `Uploads.isConfirmed`. */
  isConfirmed(place: string): boolean;
}

/** Which files were stored at one commit of a space. */
interface Stored {
  readonly history: string;
  readonly csn: number;
  readonly byId: Map<FileId, boolean>;
}

/** What is the same for all copies of a space in one call of `judge`. */
interface Round {
  readonly open: OpenSpace;
  readonly kept: ReadonlySet<FileId> | undefined;
  /** The history of the space was dropped, so no rows will be loaded. */
  readonly hasEnded: boolean;
  readonly now: number;
}

type Verdict =
  | 'unchanged'
  /** The file was unsent, but it has arrived or its space was deleted. */
  | 'no-longer-unsent'
  | 'stored'
  /** Something names the file, and the server lacks it. */
  | 'unsent'
  /** The file is still needed after a week of being unsent, so it gets another week. */
  | 'renewed'
  /** The file stays, but no row gives a reason to send it. */
  | 'unnamed'
  | 'unneeded';

export class Cache {
  readonly #parts: CacheParts;
  readonly #named: NamedFiles;
  /** `isUndone` asks about every copy, in each turn in which a space waits to be closed. */
  readonly #stored = new WeakMap<SpaceReplica, Stored>();

  constructor(parts: CacheParts) {
    this.#parts = parts;
    this.#named = parts.named;
  }

  get bytes(): number {
    let sum = 0;
    for (const { bytes } of this.#parts.copies.all.values()) sum += bytes;
    return sum;
  }

  /**
   * True if this device must bring the file to the server. It does not wait for `judge`: a file
   * that the server lacks is unsent until a search has shown that nothing names it.
   */
  isUnsent(copy: NamedCopy): boolean {
    const open = this.#parts.machine.spaces.get(copy.space);
    if (open === undefined) return copy.isUnsent === true;
    if (copy.isUnsent === true) return !this.#hasArrived(open, copy);
    return this.#canSupply(open, copy)
      && (copy.isUnnamed !== true || this.#isAnnounced(open.replica, copy));
  }

  /**
   * True if the copy's note agrees with the file's row, as it usually does after `judge`. Then
   * `isUnsent` stays the same until one of the two changes, or the space is opened or closed.
   */
  isSettled({ space, id, isUnsent = false }: NamedCopy): boolean {
    const replica = this.#parts.machine.space(space);
    return replica === undefined || isUnsent !== this.#isStored(replica, id);
  }

  /** True if a file of the space is unsent, or if the next search may show that. */
  isUndone(open: OpenSpace): boolean {
    return [...this.#parts.copies.all.values()].some((copy) =>
      copy.space === open.space && isWhole(copy) && (this.isUnsent(copy)
        || (this.#canSupply(open, copy) && !this.#named.isSearched(open.replica, viewOf(copy)))));
  }

  /** Call this in each turn, because an update may be committed before `judge` has seen it. */
  noteUpdates({ space, replica }: OpenSpace): void {
    const { copies } = this.#parts;
    for (const id of this.#named.inNewUpdates(replica)) {
      const copy = copies.of(space, id);
      if (copy?.isFresh === true || copy?.isUnnamed === true) {
        copies.change(copy.place, { isFresh: false, isUnnamed: false });
      }
    }
    for (const [deleted, id] of this.#named.takeErased(replica)) {
      for (const copy of [...copies.all.values()]) {
        if (copy.space !== deleted || copy.id !== id) continue;
        copies.change(copy.place, { csn: BEFORE_ANY_DELETION, isUnsent: false, isFresh: false });
      }
    }
  }

  /** Returns false, and changes nothing, if a row of the tentative view names the file. */
  cancel(open: OpenSpace, id: FileId): boolean {
    const { copies } = this.#parts;
    if (this.#named.search(open.replica, 'tentative').has(id)) return false;
    // An update from before this call must not count as new afterwards.
    this.noteUpdates(open);
    for (const copy of [...copies.all.values()]) {
      if (copy.space !== open.space || copy.id !== id) continue;
      copies.change(
        copy.place, { isCancelled: true, isUnsent: false, isFresh: false, isUnnamed: true });
    }
    return true;
  }

  /** Pins the files that committed rows name, and no others. Returns those that can be fetched. */
  pin({ space, replica }: OpenSpace): FileId[] {
    const { copies } = this.#parts;
    const named = this.#inRowsNow(replica, 'committed');
    for (const { place, space: of, id, isPinned = false } of [...copies.all.values()]) {
      if (of !== space || id === undefined || named.has(id) === isPinned) continue;
      copies.change(place, { isPinned: !isPinned });
    }
    return [...named].filter((id) => this.#isStored(replica, id) && !this.#isHere(space, id));
  }

  #isHere(space: SpaceId, id: FileId): boolean {
    // An empty file needs no copy.
    return (this.#parts.copies.of(space, id)?.bytes ?? 0) >= sizeOfFile(id);
  }

  /** Applies the table above to copies of this space, except for the budget. */
  judge(open: OpenSpace, ofSpace: readonly NamedCopy[]): void {
    const { space, replica } = open;
    const { out, copies } = this.#parts;
    const hasEnded = isDroppedHistory(replica.head.history);
    const kept = hasEnded ? new Set<FileId>() : this.#parts.kept(space);
    const round: Round = { open, kept, hasEnded, now: out.wallNow() };
    for (const copy of ofSpace) {
      const { place, id, isKept = false } = copy;
      if (kept !== undefined && kept.has(id) !== isKept) copies.change(place, { isKept: !isKept });
      this.#apply(this.#verdictOn(copy, round), copy, round);
    }
  }

  /** Tries the cases that need no search of the rows first. */
  #verdictOn(copy: NamedCopy, round: Round): Verdict {
    const { open } = round;
    const { replica } = open;
    const { id, isUnsent = false } = copy;
    if (isUnsent && (this.#hasArrived(open, copy) || this.#isErased(replica, copy))) {
      return 'no-longer-unsent';
    }
    if (this.#isStored(replica, id)) return 'stored';
    const canSupply = this.#canSupply(open, copy);
    if (!isUnsent && canSupply && this.#isAnnounced(replica, copy)) return 'unsent';
    return this.#verdictByRows(copy, canSupply, round);
  }

  /** For a file that the server lacks. Nothing changes until the rows have been searched. */
  #verdictByRows(copy: NamedCopy, canSupply: boolean, round: Round): Verdict {
    const { open: { replica }, kept, hasEnded, now } = round;
    const { id, isUnsent = false, isCancelled = false } = copy;
    const isOld = now - copy.usedAt > UNNAMED_MS;
    const isDue = isCancelled || (isUnsent ? isOld : replica.isLoaded || hasEnded);
    const isInRows = isDue ? this.#named.inRows(replica, viewOf(copy))?.has(id) : undefined;
    if (isInRows === undefined) return 'unchanged';
    const stillUnsent = isOld ? 'renewed' : 'unchanged';
    if (isInRows) {
      if (isUnsent) return stillUnsent;
      return canSupply ? 'unsent' : 'unchanged';
    }

    const isAwaitingName = copy.isFresh === true && !isOld && !this.#isErased(replica, copy);
    const isHeld = isAwaitingName || kept?.has(id) === true || this.#named.isAwaited(replica, id);
    if (!isHeld) return 'unneeded';
    if (isUnsent) return isCancelled ? 'unnamed' : stillUnsent;
    return canSupply && copy.isUnnamed !== true ? 'unnamed' : 'unchanged';
  }

  #apply(verdict: Verdict, { place, isUnnamed }: NamedCopy, { open, now }: Round): void {
    const { copies } = this.#parts;
    switch (verdict) {
      case 'unchanged':
        return;
      case 'no-longer-unsent':
        return copies.change(place, { isUnsent: false });
      case 'stored':
        if (isUnnamed === true) copies.change(place, { isUnnamed: false });
        return;
      case 'unsent':
        return copies.change(place, {
          isUnsent: true, isFresh: false, isUnnamed: false, usedAt: now, csn: open.replica.csn,
        });
      case 'renewed':
        return copies.change(place, { usedAt: now });
      case 'unnamed':
        return copies.change(place, { isUnsent: false, isUnnamed: true });
      case 'unneeded':
        return copies.remove(place);
    }
  }

  /**
   * The unsent files that may be sent now. A waiting update, of any space, may yet show that a file
   * is older than its space's deletion. The commit at which the file was added does not tell that
   * if there was none, or if the server was restored since.
   */
  sendable(unsent: readonly NamedCopy[]): NamedCopy[] {
    if (unsent.length === 0) return [];
    const { machine } = this.#parts;
    const undecided = this.#named.inUndecidedUpdates();
    // Spaces with waiting updates are still being opened.
    const isHeld = machine.joint?.order.isHeld === true;
    return unsent.filter(({ space, id, csn }) => {
      const replica = machine.space(space);
      // Rows that have not arrived may say that a file is stored, or that its space was deleted.
      if (replica === undefined || !isCurrent(machine, space)) return false;
      if (csn > 0 && replica.insides.state.deletedCsn === 0) return true;
      if (!isHeld && undecided.get(space)?.has(id) !== true) return true;
      // The update may wait for long, and must not hold back a file that others need already.
      return this.#named.inRows(replica, 'committed')?.has(id) === true;
    });
  }

  /** Like `sendable`, for a file whose upload has begun. It does not wait for `judge`. */
  maySend(copy: NamedCopy): boolean {
    const replica = this.#parts.machine.space(copy.space);
    return replica !== undefined && !this.#isErased(replica, copy)
      && this.sendable([copy]).length > 0;
  }

  /** True if `sendable` holds the file back until a pending update has its outcome. */
  waitsForUpdate(copy: NamedCopy): boolean {
    const { machine } = this.#parts;
    const replica = machine.space(copy.space);
    return replica !== undefined && isCurrent(machine, copy.space)
      && this.#named.isPending(copy.id) && this.sendable([copy]).length === 0
      && !this.#inRowsNow(replica, 'committed').has(copy.id);
  }

  /** Like `isUnsent`, but also true while the rows here may be from before a restore. */
  mayBeUnsent(copy: NamedCopy): boolean {
    const { spaces, syncLinks } = this.#parts.machine;
    const open = spaces.get(copy.space);
    if (this.isUnsent(copy)) return true;
    if (open === undefined || open.right.value === 'r' || syncLinks.size === 0) return false;
    if (![...syncLinks.values()].some((peer) => peer.hasAll(copy.space))) return true;
    // A row may have named the file since `judge` last looked.
    return this.#canSupply(open, copy) && this.#inRowsNow(open.replica, viewOf(copy)).has(copy.id);
  }

  #inRowsNow(replica: SpaceReplica, view: View): ReadonlySet<FileId> {
    return this.#named.inRows(replica, view) ?? this.#named.search(replica, view);
  }

  /** The app has forgotten the space, or the user's right to it has ended. */
  dropSpace({ space, replica }: OpenSpace): void {
    const { copies } = this.#parts;
    for (const { place, id, space: of, isUnsent } of [...copies.all.values()]) {
      if (of !== space || id === undefined || isUnsent) continue;
      if (!this.#named.isAwaitedIn(replica, id)) copies.remove(place);
    }
  }

  /** Only its space tells whether a file may go, so closed spaces are loaded for a moment. */
  *shrink(bytesMax: number): Task<void> {
    const { machine, out, copies } = this.#parts;
    const moving = copies.moving();
    const mayGo = (copy: Copy | undefined): copy is NamedCopy =>
      copy?.id !== undefined && !copy.isUnsent && !copy.isKept && !copy.isPinned
      && !moving.has(fileName(copy.space, copy.id));
    let excess = this.bytes - bytesMax;
    if (excess <= 0) return;
    const oldestFirst = [...copies.all.values()].filter(mayGo).sort((a, b) => a.usedAt - b.usedAt);
    for (const { place, space, id, bytes } of oldestFirst) {
      if (excess <= 0) return;
      if (!machine.spaces.has(space)) yield* attempt(call((done) => out.want(space, done)));
      const open = machine.spaces.get(space);
      const found = copies.all.get(place);
      if (open === undefined || !out.isLeaderTab() || !mayGo(found)) continue;
      this.judge(open, [found]);
      const { replica } = open;
      const copy = copies.all.get(place);
      const isElsewhere = stateOnServer(replica, id) === 'stored' || !replica.isLoaded;
      const isSpare = mayGo(copy) && (isElsewhere || !isWhole(found));
      if (isSpare && !this.#named.isAwaited(replica, id)) copies.remove(place);
      if (!copies.all.has(place)) excess -= bytes;
    }
  }

  /**
   * A row from before `add` proves little: the server may have deleted the file since. A marked
   * file may go at any moment, so it is offered again, which clears the mark.
   */
  #hasArrived({ space, replica, right }: OpenSpace, { place, id, csn }: NamedCopy): boolean {
    const { machine, out, isConfirmed } = this.#parts;
    const row = rowOnServer(replica, id);
    if (row?.state !== 'stored') return false;
    if (isConfirmed(place) || right.value === 'r') return true;
    return row.unnamedAt === undefined
      && (replica.csn > csn || (out.isLeaderTab() && isCurrent(machine, space)));
  }

  /** True if the server lacks the file, and this device could send it. */
  #canSupply({ replica, right }: OpenSpace, copy: NamedCopy): boolean {
    // Without the rows nobody knows what the server has. But it never got a cancelled file.
    const isKnown = replica.isLoaded
      || (copy.isCancelled === true && !isDroppedHistory(replica.head.history));
    return isKnown && right.value !== 'r' && !this.#isStored(replica, copy.id) && isWhole(copy);
  }

  /** True if a pending update is a reason to send the file. */
  #isAnnounced(replica: SpaceReplica, copy: NamedCopy): boolean {
    return copy.isCancelled !== true && !this.#isErased(replica, copy)
      && this.#named.inUpdates(replica).has(copy.id);
  }

  /**
   * Like an update, a file from before the deletion of its space must not come back. If the device
   * had no commit when it added the file, the verdict on the file's update decides.
   */
  #isErased(replica: SpaceReplica, { csn, id }: NamedCopy): boolean {
    return csn < replica.insides.state.deletedCsn && (csn > 0 || this.#named.isInErasedUpdate(id));
  }

  #isStored(replica: SpaceReplica, id: FileId): boolean {
    const { history, csn } = replica.insides.state;
    let known = this.#stored.get(replica);
    if (known?.csn !== csn || known.history !== history) {
      this.#stored.set(replica, known = { history, csn, byId: new Map() });
    }
    const isStored = known.byId.get(id) ?? stateOnServer(replica, id) === 'stored';
    known.byId.set(id, isStored);
    return isStored;
  }
}

const viewOf = ({ isCancelled }: Copy): View => (isCancelled === true ? 'tentative' : 'committed');
