/**
 * Decides which files stay on this device, and which ones the device must send. Only the keeper tab
 * does. The `.file` row of a file says whether the server has it:
 *
 * | row | the file | what happens |
 * | --- | --- | --- |
 * | `stored` | is kept, or an update or a conflict names it | it stays |
 * | `stored` | any other | it stays within the budget; the least recently used go first |
 * | other | is unsent | it is sent, and goes if nothing names it for a week |
 * | other | is named by a committed row | the server lost it, or a peer gave it: it is unsent |
 * | other | is kept, or an update or a conflict names it | it stays |
 * | other | any other | the server has deleted it, so it goes |
 */
import {
  fileIdsIn, isDroppedHistory, type FileId, type SpaceId,
} from '../../../protocol/index.js';
import { FILE_TABLE } from '../../../model/index.js';
import type { ReplicaMachine } from '../../../replica/machine.js';
import type { OpenSpace } from '../../../replica/space/open-space.js';
import type { SpaceReplica } from '../../../replica/space/space.js';
import { isWhole, type Copies, type NamedCopy } from './copies.js';
import { stateOnServer } from './file-server.js';
import type { Copy, FileOutputs } from './outputs.js';
import { attempt, call, type Task } from './task.js';

export const DAY_MS = 86_400_000;
const UNNAMED_MS = 7 * DAY_MS;
/** A search reads all rows of a space, so it is not repeated for each commit. */
const SEARCH_MS = 5_000;
const OPENING_MS = 200;

export interface CacheParts {
  readonly machine: ReplicaMachine;
  readonly out: FileOutputs;
  readonly copies: Copies;
  /** What all tabs keep. Undefined if none has used `keep` in this space. */
  kept(space: SpaceId): ReadonlySet<FileId> | undefined;
  wake(delayMs: number): void;
}

interface Search {
  readonly revision: number;
  readonly atMs: number;
  readonly ids: ReadonlySet<FileId>;
}

export class Cache {
  readonly #parts: CacheParts;
  readonly #searches = new WeakMap<SpaceReplica, Search>();
  /** The ids in each list of updates or conflicts. A list that changes is replaced. */
  readonly #idsIn = new WeakMap<object, ReadonlySet<FileId>>();

  constructor(parts: CacheParts) {
    this.#parts = parts;
  }

  get bytes(): number {
    let sum = 0;
    for (const { bytes } of this.#parts.copies.all.values()) sum += bytes;
    return sum;
  }

  /**
   * Applies the table above to copies of this space, except for the budget. Returns true if a copy
   * may soon become unsent, because the server lacks it and updates are about to commit.
   */
  judge({ space, replica, right }: OpenSpace, ofSpace: readonly NamedCopy[]): boolean {
    const { out, copies } = this.#parts;
    const hasEnded = isDroppedHistory(replica.head.history);
    const kept = hasEnded ? new Set() : this.#parts.kept(space);
    const { deletedCsn } = replica.insides.state;
    const now = out.wallNow();
    let isUndecided = false;
    for (const copy of ofSpace) {
      const { place, id, isUnsent = false, isKept = false } = copy;
      if (kept !== undefined && kept.has(id) !== isKept) copies.change(place, { isKept: !isKept });
      const isStored = stateOnServer(replica, id) === 'stored';
      // Like an update, a file from before the deletion of its space must not come back.
      if (isUnsent && (isStored || (copy.csn < deletedCsn && isTooOld(replica, copy)))) {
        copies.change(place, { isUnsent: false });
        continue;
      }
      const isDue = isUnsent ? now - copy.usedAt > UNNAMED_MS : replica.isLoaded || hasEnded;
      const inRows = isStored || !isDue ? undefined : this.#namedInRows(replica);
      isUndecided ||= !isUnsent && !isStored && isDue && isWhole(copy)
        && (inRows === undefined || replica.pending().length > 0);
      if (inRows === undefined) continue;
      const isNamed = inRows.has(id) || kept?.has(id) === true || this.#isAwaited(replica, id);
      if (!isNamed) copies.remove(place);
      else if (isUnsent) copies.change(place, { usedAt: now });
      else if (inRows.has(id) && isWhole(copy) && right.value !== 'r') {
        copies.change(place, { isUnsent: true, usedAt: now, csn: replica.csn });
      }
    }
    return isUndecided;
  }

  /** True while waiting updates may yet show that a file is older than its space's deletion. */
  awaitsVerdict(space: SpaceId, addedAtCsn: number): boolean {
    const replica = this.#parts.machine.space(space);
    const deletedCsn = replica?.insides.state.deletedCsn ?? 0;
    return addedAtCsn < deletedCsn && replica?.tentative.some((update) =>
      replica.isToBring(update) && update.context.csn < deletedCsn) === true;
  }

  /** The app has forgotten the space, or the user's right to it has ended. */
  dropSpace({ space, replica }: OpenSpace): void {
    const { copies } = this.#parts;
    for (const { place, id, space: of, isUnsent } of [...copies.all.values()]) {
      if (of !== space || id === undefined || isUnsent) continue;
      if (!this.#isInUpdates(replica, id)) copies.remove(place);
    }
  }

  /** Only its space tells whether a file may go, so closed spaces are loaded for a moment. */
  *shrink(bytesMax: number): Task<void> {
    const { machine, out, copies } = this.#parts;
    const mayGo = (copy: Copy | undefined): copy is NamedCopy =>
      copy?.id !== undefined && !copy.isUnsent && !copy.isKept;
    let excess = this.bytes - bytesMax;
    if (excess <= 0) return;
    const oldestFirst = [...copies.all.values()].filter(mayGo).sort((a, b) => a.usedAt - b.usedAt);
    for (const { place, space, id, bytes } of oldestFirst) {
      if (excess <= 0) return;
      if (!machine.spaces.has(space)) yield* attempt(call((done) => out.want(space, done)));
      const open = machine.spaces.get(space);
      const found = copies.all.get(place);
      if (open === undefined || !out.isKeeper() || !mayGo(found)) continue;
      this.judge(open, [found]);
      const { replica } = open;
      const copy = copies.all.get(place);
      const isElsewhere = stateOnServer(replica, id) === 'stored' || !replica.isLoaded;
      if (mayGo(copy) && (isElsewhere || !isWhole(found)) && !this.#isAwaited(replica, id)) {
        copies.remove(place);
      }
      if (!copies.all.has(place)) excess -= bytes;
    }
  }

  /** An update that writes to several spaces waits only in the one in which it was made. */
  #isAwaited(replica: SpaceReplica, id: FileId): boolean {
    const { joint, spaces } = this.#parts.machine;
    return joint === undefined ? this.#isInUpdates(replica, id)
      : [...spaces.values()].some((open) => this.#isInUpdates(open.replica, id));
  }

  #isInUpdates(replica: SpaceReplica, id: FileId): boolean {
    const isIn = (list: object, values: () => unknown): boolean => {
      const ids = this.#idsIn.get(list) ?? collect(values(), new Set());
      this.#idsIn.set(list, ids);
      return ids.has(id);
    };
    const [pending, conflicts] = [replica.pending(), replica.conflicts()];
    const { doubted } = replica.insides.state;
    if (isIn(doubted, () => doubted.map(({ body, effects }) => [body?.args, effects]))) return true;
    const parts = (): unknown => replica.insides.state.ground.log.entries
      .flatMap(({ execution }) => [...execution.parts?.values() ?? []])
      .map(({ effects }) => effects);
    return isIn(pending, () => [pending.map(({ args, effects }) => [args, effects]), parts()])
      || isIn(conflicts, () => conflicts.map(({ args, attempt: rows }) => [args, rows]));
  }

  /** Undefined: ask again later. */
  #namedInRows(replica: SpaceReplica): ReadonlySet<FileId> | undefined {
    const { machine, out, wake } = this.#parts;
    // An update of a space that is not open yet may write rows here.
    if (machine.joint?.order.isHeld === true) return void wake(OPENING_MS);
    const { revision, base } = replica;
    const last = this.#searches.get(replica);
    if (last?.revision === revision) return last.ids;
    const pauseMs = (last?.atMs ?? -Infinity) + SEARCH_MS - out.now();
    if (pauseMs > 0) return void wake(pauseMs);
    const ids = new Set<FileId>();
    for (const table of base.names()) {
      if (table !== FILE_TABLE) for (const [, row] of base.rows(table)) collect(row, ids);
    }
    this.#searches.set(replica, { revision, atMs: out.now(), ids });
    return ids;
  }
}

/** If the device had no commit when it added the file, the verdict on the file's update decides. */
const isTooOld = (replica: SpaceReplica, { csn, id }: NamedCopy): boolean =>
  csn > 0 || replica.conflicts().some(({ outcome, args, attempt: rows }) =>
    outcome.kind === 'rejected' && outcome.code === 'space-deleted'
    && collect([args, rows], new Set()).has(id));

function collect(value: unknown, ids: Set<FileId>): Set<FileId> {
  if (typeof value === 'string') for (const id of fileIdsIn(value)) ids.add(id);
  if (typeof value !== 'object' || value === null) return ids;
  if (Symbol.iterator in value) {
    // reason: arrays, maps and sets are the only values with an iterator.
    for (const part of value as Iterable<unknown>) collect(part, ids);
  } else collect(Object.entries(value), ids);
  return ids;
}
