/**
 * Adds up the files of each space for `health`, which is read after every step of every upload. To
 * look at all files each time would take quadratic time, so a file is counted again only if its
 * copies, its progress or its `.file` row have changed.
 */
import { keyValue } from '../../../model/index.js';
import { FILE_TABLE } from '../../../model/rows/file-row.js';
import { isFileId } from '../../../protocol/files/file-id.js';
import type { FileId, SpaceId } from '../../../protocol/index.js';
import type { ReplicaMachine } from '../../../replica/machine.js';
import type { SpaceReplica } from '../../../replica/space/space.js';
import type { Cache } from './cache.js';
import { hasId, type Copies } from './copies.js';
import type { Copy } from './outputs.js';

interface Sums {
  unsynced: number;
  unsyncedBytes: number;
  hereBytes: number;
}

interface SpaceTotals {
  readonly sums: Sums;
  /** What each file has added to the sums. */
  readonly shares: Map<FileId, Sums>;
  /** The files that must be counted again. */
  readonly due: Set<FileId>;
  /** The rows at the last count. Undefined if the space was closed. */
  counted?: (Pick<SpaceReplica, 'base' | 'csn'> & { readonly history: string }) | undefined;
}

export interface TotalsParts {
  readonly machine: ReplicaMachine;
  readonly copies: Copies;
  readonly cache: Cache;
  sentBytes(place: string): number;
}

export class Totals {
  readonly #parts: TotalsParts;
  readonly #spaces = new Map<SpaceId, SpaceTotals>();

  constructor(parts: TotalsParts) {
    this.#parts = parts;
  }

  /** Of one space, or of all. */
  of(only: SpaceId | undefined): Sums {
    const sums = noFiles();
    for (const space of only === undefined ? this.#spaces.keys() : [only]) {
      const totals = this.#spaces.get(space);
      if (totals === undefined) continue;
      this.#noteCommits(totals, this.#parts.machine.space(space));
      for (const id of totals.due) this.#count(totals, space, id);
      add(sums, totals.sums);
      if (totals.shares.size === 0) this.#spaces.delete(space);
    }
    return sums;
  }

  /** A copy without an id has no bytes yet. */
  onChanged({ space, id }: Copy): void {
    if (id === undefined) return;
    const totals = this.#spaces.get(space)
      ?? { sums: noFiles(), shares: new Map(), due: new Set() };
    this.#spaces.set(space, totals);
    totals.due.add(id);
  }

  /** Call this when all copies have been replaced. */
  reset(): void {
    this.#spaces.clear();
    for (const copy of this.#parts.copies.all.values()) this.onChanged(copy);
  }

  /** Lets go of the space's rows. */
  onClosed(space: SpaceId): void {
    const totals = this.#spaces.get(space);
    if (totals !== undefined) this.#noteCommits(totals, undefined);
  }

  #noteCommits(totals: SpaceTotals, replica: SpaceReplica | undefined): void {
    const { counted, shares, due } = totals;
    if (replica === undefined && counted === undefined) return;
    const changed = counted && replica && filesChangedSince(counted, replica);
    for (const id of changed ?? shares.keys()) due.add(id);
    totals.counted = replica
      && { base: replica.base, csn: replica.csn, history: replica.insides.state.history };
  }

  #count({ sums, shares, due }: SpaceTotals, space: SpaceId, id: FileId): void {
    const { copies, cache, sentBytes } = this.#parts;
    add(sums, shares.get(id) ?? noFiles(), -1);
    const copy = copies.of(space, id);
    if (copy === undefined || !hasId(copy)) {
      shares.delete(id);
      due.delete(id);
      return;
    }
    const isUnsent = cache.isUnsent(copy);
    const share = {
      unsynced: Number(isUnsent),
      unsyncedBytes: isUnsent ? copy.bytes - sentBytes(copy.place) : 0,
      hereBytes: copies.bytesOf(space, id),
    };
    shares.set(id, share);
    add(sums, share);
    if (cache.isSettled(copy)) due.delete(id);
  }
}

/** Undefined if the commits in between don't tell. */
function filesChangedSince(
  { base, csn, history }: NonNullable<SpaceTotals['counted']>, replica: SpaceReplica,
): readonly FileId[] | undefined {
  const { state } = replica.insides;
  if (base !== replica.base || history !== state.history || csn > state.csn) return undefined;
  const commits = state.kept.after(csn, Infinity, state.csn);
  if (commits === 'trimmed') return undefined;
  return commits.flatMap(({ effects }) => effects)
    .filter(({ table }) => table === FILE_TABLE)
    .map(({ key }) => keyValue(key))
    .filter(isFileId);
}

const noFiles = (): Sums => ({ unsynced: 0, unsyncedBytes: 0, hereBytes: 0 });

function add(sums: Sums, share: Sums, sign = 1): void {
  sums.unsynced += sign * share.unsynced;
  sums.unsyncedBytes += sign * share.unsyncedBytes;
  sums.hereBytes += sign * share.hereBytes;
}
