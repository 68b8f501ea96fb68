/**
 * Updates of others that this replica has carried, and that the server cannot settle. Usually the
 * server was restored from a backup, so their numbers and contexts mean nothing any more.
 *
 * Only their authors can send them again. An author may have lost the device, so the updates are
 * kept here, outside the log, and `exportUnsynced` writes them (signed-file.ts).
 */
import { profileOf, updateKey, type CommitEntry, type ReplicaId } from '../../../../protocol/index.js';
import * as limits from '../../../../protocol/data/limits.js';
import { leftKey, leftPrefix, type Records } from '../../../../replica/disk/store-keys.js';
import type { OpenSpace } from '../../../../replica/space/open-space.js';
import { deleteRecord, putRecord, recordsOf, saveLater } from './records.js';
import type { SignedOne } from './signed-updates.js';

const DAY_MS = 86_400_000;

interface Left extends SignedOne {
  /** The time of the last commit when the update left the log. 0: there was none. */
  readonly sinceAt: number;
}

export class LeftUpdates {
  readonly #open: OpenSpace;
  readonly #left = new Map<string, Left>();
  #chars = 0;
  /** With these two, most commits need no look at all updates. */
  readonly #authors = new Set<ReplicaId>();
  #lookedAt = 0;

  /** `meta`: the stored records of the space. */
  constructor(open: OpenSpace, meta: Records) {
    this.#open = open;
    for (const [key, left] of recordsOf<Left>(meta, leftPrefix(open.space))) this.#add(key, left);
  }

  /** The updates of each replica are in sequence. */
  get all(): readonly SignedOne[] {
    return [...this.#left.values()].sort((a, b) => a.id.seq - b.id.seq);
  }

  keep(updates: readonly SignedOne[]): void {
    const { at: sinceAt } = this.#open.replica.head;
    for (const { id, signed } of updates) {
      const key = leftKey(this.#open.space, id);
      const hasRoom = this.#left.size < limits.foreignPendingMax
        && this.#chars < limits.foreignCharsMax;
      if (hasRoom && !this.#left.has(key)) this.#put(key, { id, signed, sinceAt });
    }
  }

  /** The store was replaced by an empty one. */
  saveAll(): void {
    saveLater(this.#open, [...this.#left].map(([key, left]) => putRecord(key, left)));
  }

  /**
   * Forgets the updates that these commits have settled, and those of authors who send their
   * updates again. A transfer of all rows skips such commits, so the updates also expire.
   */
  committed(entries: () => readonly CommitEntry[]): void {
    if (this.#left.size === 0) return;
    const commits = entries();
    const { at } = this.#open.replica.head;
    const isAbout = ({ id, body }: CommitEntry): boolean =>
      this.#authors.has(profileOf(id.replica)) || body?.formerly !== undefined;
    if (at < this.#lookedAt + DAY_MS && !commits.some(isAbout)) return;
    this.#lookedAt = at;
    const settled = new Set(commits.map(({ id }) => updateKey(id)));
    const formerIds = commits.flatMap(({ body }) => body?.formerly?.replica ?? []);
    const seen = new Set(formerIds.map(profileOf));
    for (const [key, left] of this.#left) {
      const { id, signed, sinceAt } = left;
      if (sinceAt === 0 && at > 0) this.#put(key, { ...left, sinceAt: at });
      const isOld = sinceAt > 0 && at > sinceAt + limits.leftUpdatesMs;
      if (!isOld && !settled.has(updateKey(id)) && !seen.has(profileOf(id.replica))) continue;
      this.#left.delete(key);
      this.#chars -= signed.text.length;
      saveLater(this.#open, [deleteRecord(key)]);
    }
  }

  /** The space was deleted on the server, so nothing of its former data may stay. */
  clear(): void {
    saveLater(this.#open, [...this.#left.keys()].map(deleteRecord));
    this.#left.clear();
    this.#chars = 0;
  }

  #put(key: string, left: Left): void {
    this.#add(key, left);
    saveLater(this.#open, [putRecord(key, left)]);
  }

  #add(key: string, left: Left): void {
    if (!this.#left.has(key)) this.#chars += left.signed.text.length;
    this.#left.set(key, left);
    this.#authors.add(profileOf(left.id.replica));
  }
}
