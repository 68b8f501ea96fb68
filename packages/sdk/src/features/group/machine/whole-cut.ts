/**
 * An update over several spaces has one commit in each of them, and peers bring each space by
 * itself. So a deputy may have only some commits of an update. This file finds the newest
 * consistent cut, in which each update is whole or absent, and takes back the commits after it.
 */
import {
  ledgerLineOf, type CommitEntry, type Effect, type LedgerLine, type Row, type SpaceId,
} from '../../../protocol/index.js';

/** What a device has of one space. */
export interface Copy {
  readonly history: string;
  readonly csn: number;
  /** The newest commits, without gaps. Those before them count as whole. */
  readonly entries: readonly CommitEntry[];
}

export interface Cut {
  /** For each space, its last commit in the cut. */
  readonly csns: ReadonlyMap<SpaceId, number>;
  /** The spaces that lack a commit which another space names. */
  readonly lacking: readonly SpaceId[];
}

/** `history`: the present one. A copy from an earlier history has none of its commits. */
export function wholeCut(copies: ReadonlyMap<SpaceId, Copy>, history: string): Cut {
  const csns = new Map(Array.from(copies, ([space, { csn }]) => [space, csn]));
  const lacking = new Set<SpaceId>();
  // A commit that leaves the cut takes the later ones of its space along, with their parts.
  for (let isStable = false; !isStable;) {
    isStable = true;
    for (const [space, copy] of copies) {
      for (const entry of copy.entries) {
        for (const [other, csn] of otherCommitsOf(entry)) {
          const ofOther = copies.get(other);
          const isOutdated = copy.history === history && ofOther?.history !== history;
          const isLacked = isOutdated || csn > (ofOther?.csn ?? 0);
          if (isLacked) lacking.add(other);
          const isOutside = isLacked || csn > (csns.get(other) ?? 0);
          if (!isOutside || entry.csn > (csns.get(space) ?? 0)) continue;
          csns.set(space, entry.csn - 1);
          isStable = false;
        }
      }
    }
  }
  return { csns, lacking: [...lacking] };
}

function otherCommitsOf({ parts = {}, of }: CommitEntry): readonly (readonly [SpaceId, number])[] {
  // reason: the keys are ids of spaces, but Object.entries returns plain strings.
  return of === undefined ? Object.entries(parts) as [SpaceId, number][] : [[of.space, of.csn]];
}

/** All committed data of a space. */
export interface Committed {
  readonly head: { readonly csn: number; readonly at: number; readonly lamport: number };
  readonly rows: readonly (Effect & { readonly row: Row })[];
  readonly ledger: readonly LedgerLine[];
  /** The newest commits, without gaps. */
  readonly entries: readonly CommitEntry[];
}

/**
 * Returns the space as it was after the commit `csn`. `beforeOf` gives the rows that a commit has
 * replaced, if the device knows them. Undefined: an old row is not known.
 */
export function takenBackTo(
  csn: number, now: Committed, beforeOf: (csn: number) => readonly Effect[] | undefined,
): Committed | undefined {
  const entries = now.entries.filter((entry) => entry.csn <= csn);
  const gone = now.entries.slice(entries.length);
  const last = entries.at(-1) ?? gone[0];
  if (last === undefined || gone.length === 0) return now;

  const earlier = entries.flatMap(({ effects }) => effects);
  const written = new Map(earlier.map((effect) => [nameOf(effect), effect]));
  const hasAllCommits = now.entries[0]?.csn === 1;
  const old = new Map<string, Effect>();
  for (const entry of gone) {
    const before = beforeOf(entry.csn);
    for (const [at, effect] of entry.effects.entries()) {
      const name = nameOf(effect);
      const was = old.get(name) ?? before?.[at] ?? written.get(name);
      if (was === undefined && !hasAllCommits) return undefined;
      old.set(name, was ?? { ...effect, row: null });
    }
  }
  const rows = now.rows.filter((one) => !old.has(nameOf(one)));
  for (const { table, key, row } of old.values()) if (row !== null) rows.push({ table, key, row });

  // The ledger tells the authors which of their updates are gone.
  const ledger = new Map(now.ledger.map((line) => [line.replica, line]));
  for (const { id: { replica, seq }, user } of [...gone].reverse()) {
    if (seq === 1) ledger.delete(replica);
    else ledger.set(replica, { replica, seq: seq - 1, user });
  }
  for (const line of entries.map(ledgerLineOf)) {
    if (ledger.get(line.replica)?.seq === line.seq) ledger.set(line.replica, line);
  }
  return { head: { ...now.head, csn, at: last.at }, rows, ledger: [...ledger.values()], entries };
}

const nameOf = ({ table, key }: Effect): string => `${table}\0${key}`;
