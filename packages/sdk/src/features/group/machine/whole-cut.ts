/**
 * An update over several spaces has one commit in each of them, and peers bring each space by
 * itself. So a deputy may have only some commits of an update. This file finds the newest
 * consistent cut, in which each update is whole or absent, and takes back the commits after it.
 *
 * A commit that came as a part of all rows cannot be taken back. The rows still say which commits
 * of other spaces belong to them (model/rows/partner-row.ts), so such a half update is noticed.
 */
import {
  PARTNER_TABLE, partnerEffect, partnerOf, type Partner,
} from '../../../model/rows/partner-row.js';
import { copyCommit } from '../../../protocol/data/copy-commit.js';
import {
  ledgerLineOf, type CommitEntry, type Effect, type LedgerLine, type Row, type SpaceId,
} from '../../../protocol/index.js';

/** What a device has of one space. */
export interface Copy {
  readonly history: string;
  readonly csn: number;
  /** The newest commits, without gaps. */
  readonly entries: readonly CommitEntry[];
  /** What the rows say about all commits, also about those before `entries`. Default: nothing. */
  readonly partners?: readonly Partner[];
}

type Copies = ReadonlyMap<SpaceId, Copy>;
type Csns = ReadonlyMap<SpaceId, number>;

/** The space `kept` has a part of an update, and the space `lacking` does not have the other. */
export interface Half {
  readonly kept: SpaceId;
  readonly lacking: SpaceId;
}

export function halvesIn(copies: Copies): readonly Half[] {
  return [...copies].flatMap(([kept, copy]) => {
    const lacked = allPartnersOf(copy).filter((partner) => isLacked(copies, copy, partner));
    return [...new Set(lacked.map(([space]) => space))].map((lacking) => ({ kept, lacking }));
  });
}

/** In another history, the same number may belong to another commit. */
function isLacked(copies: Copies, { history }: Copy, [space, csn]: Partner): boolean {
  const other = copies.get(space);
  return csn > 0 && (other?.history !== history || other.csn < csn);
}

/** For each space, its last commit in the cut. The commits up to `pinned` stay in any case. */
export function wholeCut(copies: Copies, pinned: Csns = new Map()): Csns {
  const csns = new Map(Array.from(copies, ([space, { csn }]) => [space, csn]));
  // A commit that leaves the cut takes the later ones of its space along, with their parts.
  for (let isStable = false; !isStable;) {
    isStable = true;
    for (const [space, copy] of copies) {
      const isOutside = (partner: Partner): boolean =>
        isLacked(copies, copy, partner) || partner[1] > (csns.get(partner[0]) ?? 0);
      const first = copy.entries.find((entry) =>
        entry.csn > (pinned.get(space) ?? 0) && partnersOf(entry).some(isOutside));
      if (first === undefined || first.csn > (csns.get(space) ?? 0)) continue;
      csns.set(space, first.csn - 1);
      isStable = false;
    }
  }
  return csns;
}

function partnersOf({ parts = {}, of }: CommitEntry): readonly Partner[] {
  // reason: the keys are ids of spaces, but Object.entries returns plain strings.
  return of === undefined ? Object.entries(parts) as [SpaceId, number][] : [[of.space, of.csn]];
}

const allPartnersOf = ({ entries, partners = [] }: Copy): readonly Partner[] =>
  [...partners, ...entries.flatMap(partnersOf)];

/** All committed data of a space. */
export interface Committed {
  readonly head: { readonly csn: number; readonly at: number; readonly lamport: number };
  readonly rows: readonly (Effect & { readonly row: Row })[];
  readonly ledger: readonly LedgerLine[];
  /** The newest commits, without gaps. */
  readonly entries: readonly CommitEntry[];
}

/** Gives the rows that a commit has replaced, if the device knows them. */
type BeforeOf = (csn: number) => readonly Effect[] | undefined;

export interface HeldSpace {
  readonly history: string;
  readonly now: Committed;
  readonly beforeOf: BeforeOf;
}

export interface Beginning {
  readonly spaces: ReadonlyMap<SpaceId, Committed>;
  /** The half updates that could not be taken back. */
  readonly halves: readonly Half[];
}

/**
 * The data with which a new history begins. Commits that cannot be taken back are pinned, and so
 * are their parts in other spaces, because taking those back would only make more half updates.
 */
export function beginningOf(held: ReadonlyMap<SpaceId, HeldSpace>): Beginning {
  const copies = new Map(Array.from(held, ([space, one]) => [space, copyFrom(one, one.now)]));
  const pinned = new Map<SpaceId, number>();
  for (;;) {
    const csns = wholeCut(copies, pinned);
    const spaces = new Map<SpaceId, Committed>();
    const left = new Map<SpaceId, Copy>();
    const needed: Partner[] = [];
    for (const [space, one] of held) {
      const earlier = takenBackTo(csns.get(space) ?? 0, one.now, one.beforeOf);
      if (earlier === undefined) needed.push([space, lastWithoutImages(one)]);
      else {
        spaces.set(space, earlier);
        left.set(space, copyFrom(one, earlier));
      }
    }
    const pins = (needed.length > 0 ? needed : [...left.values()].flatMap(allPartnersOf))
      .map(([space, csn]): Partner => [space, Math.min(csn, copies.get(space)?.csn ?? 0)])
      .filter(([space, csn]) => csn > (csns.get(space) ?? 0));
    for (const [space, csn] of pins) pinned.set(space, Math.max(csn, pinned.get(space) ?? 0));
    if (pins.length > 0) continue;
    const halves = halvesIn(left);
    for (const [space, data] of spaces) {
      if (halves.some(({ kept }) => kept === space)) spaces.set(space, namingOnly(csns, data));
    }
    return { spaces, halves };
  }
}

/** Every commit after this one can be taken back. */
const lastWithoutImages = ({ now: { entries }, beforeOf }: HeldSpace): number =>
  entries.findLast(({ csn, effects }) => (beforeOf(csn)?.length ?? 0) < effects.length)?.csn ?? 0;

const copyFrom = ({ history }: HeldSpace, { head: { csn }, entries, rows }: Committed): Copy => ({
  history, csn, entries,
  partners: rows.filter(({ table }) => table === PARTNER_TABLE).map(({ row }) => partnerOf(row)),
});

/**
 * The new history gives the numbers after `csns` to other commits. If a half update still named
 * them, the next deputy would wait for these commits, or take back everything after the half.
 */
function namingOnly(csns: Csns, data: Committed): Committed {
  const isThere = ([space, csn]: Partner): boolean => csn <= (csns.get(space) ?? 0);
  const lowered = <E extends Effect>(effect: E): E => {
    if (effect.table !== PARTNER_TABLE || effect.row === null) return effect;
    const [space, csn] = partnerOf(effect.row);
    return { ...effect, row: partnerEffect([space, Math.min(csn, csns.get(space) ?? 0)]).row };
  };
  const entries = data.entries.map((entry) => {
    if (partnersOf(entry).every(isThere)) return entry;
    const rest = partnersOf(entry).filter(isThere);
    const parts = rest.length === 0 ? undefined : Object.fromEntries(rest);
    return copyCommit(entry, { parts, of: undefined, effects: entry.effects.map(lowered) });
  });
  return { ...data, entries, rows: data.rows.map(lowered) };
}

/** Returns the space as it was after the commit `csn`. Undefined: an old row is not known. */
export function takenBackTo(
  csn: number, now: Committed, beforeOf: BeforeOf,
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
