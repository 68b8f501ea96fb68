/**
 * An update can move a row from one space to another, but the feed gives the two spaces in any
 * order. If the deletion came first, it would cascade to the team's rows, and lose the team's
 * columns. So a deletion that may be a move only leaves a *tombstone*, and its space goes on.
 *
 * 1. A change *claims* the keys that it puts, from when it is seen until they are written.
 * 2. A *check* takes the tombstones without a claim, and asks the feed which spaces are behind. If
 *    a row still exists and has not been taken over, one of these spaces has it.
 * 3. Any write of the key takes a tombstone out of the check, because the row may have moved on.
 * 4. When all those spaces have been seen, the rest are safe to delete. A deletion names the old
 *    space, so it does nothing to a row that another space has taken over.
 * 5. A row is *hidden*, and never safe to delete, if the mirror cannot follow it to one of its
 *    *destinations*: that is unknown, or not listed, or the commit there has been trimmed.
 * 6. A space through which a row has only *passed* keeps its tombstone for as long as the table has
 *    the row in an earlier space, because that one does not know the later destinations.
 */
import { keyText } from '../../../../model/index.js';
import type { AnyChange } from '../../../backend/feed/change.js';
import type { FeedControl } from '../../../backend/feed/delivery.js';
import { isSameRow, type RowName } from './changes.js';

export interface Tombstone extends RowName {
  readonly space: string;
  readonly since: number;
  isSafeToDelete: boolean;
  hasPassed?: boolean;
  /** True once the database has it. */
  isStored?: boolean;
}

/** The last write of a key in a change. */
export interface LastWrite extends RowName {
  readonly csn: number;
  /** `departure`: a deletion by an update that has also written to another space. */
  readonly kind: 'put' | 'deletion' | 'departure';
}

interface Check {
  /** By the ID of their row. */
  readonly tombstones: Map<string, Tombstone[]>;
  /** The heads of the spaces that are still to be seen. Undefined until the feed has answered. */
  awaited?: Map<string, number>;
  /** All rows of a space do not show which rows have passed through it, so they prove nothing. */
  isSpoiled: boolean;
}

/** Beyond this, a space that fails counts as unseen, so all tombstones wait for it. */
const CLAIMS_MAX = 1_000_000;

/** A space to which a row may have moved, and the commit that would have put it there. */
export interface Destination {
  readonly space: string;
  readonly csn: number;
}

/** The destination of a row that may have moved to any space. */
export const UNKNOWN: Destination = { space: '', csn: 0 };

/** The rows that may have moved to one space, with the commit of each. 0.7 has stored no `csns`. */
export type Expected = readonly [space: string, ids: readonly string[], csns?: readonly number[]];

type IsHidden = (destination: Destination) => boolean;

export class Tombstones {
  readonly #isHidden: IsHidden;
  /** The IDs of the rows that may have moved to each space, with their commits there. */
  readonly #expected = new Map<string, Map<string, number>>();
  readonly #feed: Pick<FeedControl, 'askDue' | 'isPast'>;
  /** By space, and then by the ID of their row. */
  readonly #all = new Map<string, Map<string, Tombstone[]>>();
  /** The changes that are seen, but not written. */
  readonly #seen = new Map<string, { readonly csn: number; readonly claimed: Set<string> }>();
  /** The spaces that claim each ID. */
  readonly #claims = new Map<string, string[]>();
  /** The IDs of the rows that each space has, but that were refused or are held back. */
  readonly #unwritten = new Map<string, ReadonlySet<string>>();
  #check: Check | undefined;

  constructor(feed: Pick<FeedControl, 'askDue' | 'isPast'>, isHidden: IsHidden) {
    this.#isHidden = isHidden;
    this.#feed = feed;
  }

  get isEmpty(): boolean {
    return this.#all.size === 0;
  }

  /** For how many spaces the present check waits at most. */
  get awaitedSpaces(): number {
    return this.#check?.awaited?.size ?? 0;
  }

  all(): Tombstone[] {
    return [...this.#all.keys()].flatMap((space) => this.of(space));
  }

  of(space: string): Tombstone[] {
    return [...this.#all.get(space)?.values() ?? []].flat();
  }

  /** Those of the space whose rows must stay for now. */
  waitingIn(space: string): Tombstone[] {
    return this.of(space).filter((one) => !one.isSafeToDelete);
  }

  claimantOf({ id }: RowName): string | undefined {
    return this.#claims.get(id)?.[0] ?? [...this.#unwritten].find(([, ids]) => ids.has(id))?.[0];
  }

  /** These claims outlast the change, until the next call for the space. */
  keepClaims(space: string, ids: readonly string[]): void {
    if (ids.length > 0) this.#unwritten.set(space, new Set(ids));
    else this.#unwritten.delete(space);
  }

  has(space: string, row: RowName): boolean {
    return this.#all.get(space)?.get(row.id)?.some((one) => isSameRow(one, row)) === true;
  }

  expect(id: string, { space, csn }: Destination): void {
    const expected = this.#expected.get(space) ?? new Map<string, number>();
    this.#expected.set(space, expected.set(id, Math.max(csn, expected.get(id) ?? 0)));
  }

  /** Call this when it no longer matters where these rows have gone. */
  stopExpecting(rows: readonly RowName[]): void {
    for (const [space, ids] of this.destinationsOf(rows)) {
      for (const id of ids) this.#expected.get(space)?.delete(id);
    }
  }

  destinationsOf(rows: readonly RowName[]): Expected[] {
    const ids = new Set(rows.map(({ id }) => id));
    return (ids.size === 0 ? [] : [...this.#expected]).flatMap(([space, expected]) => {
      const common = [...ids.size < expected.size ? ids : expected.keys()]
        .filter((id) => ids.has(id) && expected.has(id));
      const csns = common.map((id) => expected.get(id) ?? 0);
      return common.length === 0 ? [] : [[space, common, csns]];
    });
  }

  /** Returns the IDs of the hidden rows, each with the space in which the mirror lost its track. */
  hidden(): Map<string, string> {
    return new Map([...this.#expected].flatMap(([space, expected]) => [...expected]
      .filter(([, csn]) => this.#isHidden({ space, csn })).map(([id]) => [id, space] as const)));
  }

  /** Call this before each attempt to write a change. */
  see(
    { space, csn, kind }: Pick<AnyChange, 'space' | 'csn' | 'kind'>, writes: readonly LastWrite[],
    now: number,
  ): void {
    const [seenCsn, check] = [this.#seen.get(space)?.csn ?? 0, this.#check];
    if (check !== undefined && kind === 'rows' && csn > seenCsn) {
      check.isSpoiled ||= check.awaited?.has(space) ?? true;
    }
    for (const write of writes) {
      if (write.csn > seenCsn) {
        check?.tombstones.delete(write.id);
        this.#remove(space, write.id, (tombstone) => isSameRow(write, tombstone));
      }
      if (write.kind === 'departure') this.add(space, write, now);
    }
    this.#forget(space);
    const claimed = new Set(writes.filter((write) => write.kind === 'put').map(({ id }) => id));
    for (const id of claimed) this.#claims.set(id, [...this.#claims.get(id) ?? [], space]);
    this.#seen.set(space, { csn, claimed });
  }

  /** Does nothing if the key has a tombstone in this space already. */
  add(space: string, { id, table, key, parts }: RowName, since: number): void {
    const byId = this.#all.get(space) ?? new Map<string, Tombstone[]>();
    const alike = byId.get(id) ?? [];
    if (alike.some((one) => keyText(one.key) === keyText(key))) return;
    byId.set(id, [...alike, { id, table, key, parts, space, since, isSafeToDelete: false }]);
    this.#all.set(space, byId);
  }

  /** The change of the space is written, and these tombstones are dealt with. */
  wrote(space: string, done: readonly Tombstone[]): void {
    this.#forget(space);
    this.drop(done);
  }

  drop(tombstones: readonly Tombstone[]): void {
    for (const one of tombstones) this.#remove(one.space, one.id, (other) => other === one);
  }

  /** The database no longer has these rows in their old spaces, so their moves are over. */
  dropArrived(tombstones: readonly Tombstone[]): void {
    if (tombstones.length === 0) return;
    this.drop(tombstones);
    const waiting = new Set(this.all().map(({ id }) => id));
    this.stopExpecting(tombstones.filter(({ id }) => !waiting.has(id)));
  }

  failed(space: string): void {
    if (this.#claims.size > CLAIMS_MAX) this.#forget(space);
  }

  /** Ends the present check if it can, and begins the next one. */
  advance(): void {
    const hidden = this.hidden();
    for (const id of hidden.keys()) this.#check?.tombstones.delete(id);
    if (this.#check !== undefined) {
      const { awaited, tombstones, isSpoiled } = this.#check;
      if (awaited === undefined) return;
      for (const [space, head] of awaited) {
        if ((this.#seen.get(space)?.csn ?? 0) < head && !this.#feed.isPast(space, head)) return;
        awaited.delete(space);
      }
      for (const one of [...tombstones.values()].flat()) one.isSafeToDelete = !isSpoiled;
      this.#check = undefined;
      this.#forgetDestinations(hidden);
    }
    const check: Check = { tombstones: new Map(), isSpoiled: false };
    for (const one of this.all()) {
      if (one.isSafeToDelete || this.claimantOf(one) !== undefined || hidden.has(one.id)) continue;
      check.tombstones.set(one.id, [...check.tombstones.get(one.id) ?? [], one]);
    }
    if (check.tombstones.size === 0) return;
    this.#check = check;
    this.#feed.askDue((heads) => {
      for (const id of this.hidden().keys()) check.tombstones.delete(id);
      check.awaited = new Map(heads);
      check.isSpoiled ||= heads === undefined;
    });
  }

  /** A hidden row keeps its destinations, because a round may not have found it missing yet. */
  #forgetDestinations(hidden: ReadonlyMap<string, string>): void {
    const waiting = new Set(this.all().filter((one) => !one.isSafeToDelete).map(({ id }) => id));
    for (const [destination, ids] of this.#expected) {
      for (const id of ids.keys()) if (!waiting.has(id) && !hidden.has(id)) ids.delete(id);
      if (ids.size === 0) this.#expected.delete(destination);
    }
  }

  #remove(space: string, id: string, isRemoved: (tombstone: Tombstone) => boolean): void {
    const byId = this.#all.get(space);
    const rest = byId?.get(id)?.filter((tombstone) => !isRemoved(tombstone)) ?? [];
    if (rest.length > 0) byId?.set(id, rest);
    else byId?.delete(id);
    if (byId?.size === 0) this.#all.delete(space);
  }

  #forget(space: string): void {
    for (const id of this.#seen.get(space)?.claimed ?? []) {
      const others = this.#claims.get(id)?.filter((one) => one !== space) ?? [];
      if (others.length > 0) this.#claims.set(id, others);
      else this.#claims.delete(id);
    }
    this.#seen.delete(space);
  }
}
