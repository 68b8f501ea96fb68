/**
 * Records the commits of a group without a server. Each take-over begins a history from the commits
 * that the deputy has, and the former primary may go on with its own. So the histories form a tree,
 * and each has a `Truth` for each space. The other checks see the one that the group ends with.
 */
import { COVERAGE_KEY, OUTCOME_TABLE, updateKey, type CommitEntry } from '@oxbow/sdk/internal';
import { GROUP_SPACE } from '../../../../packages/sdk/src/features/group/roster.js';
import type { StoredSpace } from '../../../../packages/server/src/space/store/state-store.js';
import {
  canonical, checkEqualRows, checkNoDoubleBooking, rowsAfter, Truth, Violation, type RowsByTable,
} from '../checks/checkers.js';
import { ATOMIC, Parts } from '../checks/parts.js';
import { spaceId } from '../clients/open-space.js';
import type { Setting } from '../setting.js';

interface History {
  /** The name of the device or server that has begun it. */
  readonly primary: string;
  readonly truths: ReadonlyMap<string, Truth>;
  /** True if a power failure has taken back some of its commits. */
  isShortened: boolean;
}

/** The report `update-kept-in-part`. */
interface Warning {
  readonly message: string;
  /** False for a primary that has lost its database, and has saved no before-images. */
  readonly isDeputy: boolean;
  /** For each space, the last commit whose before-images were gone when the deputy was named. */
  readonly withoutImages: ReadonlyMap<string, number>;
}

export const ONE_PRIMARY = 'one history has one primary';

export class Histories {
  /** How often the rare things have happened, for the summary of a sweep. */
  readonly counts: Record<string, number> = {};
  readonly #setting: Setting;
  readonly #all = new Map<string, History>();
  /** The spaces before the first commit. */
  readonly #empty: ReadonlyMap<string, Truth>;

  /** What each device has reported since it last began a history. */
  readonly #warnings = new Map<string, readonly Warning[]>();

  constructor(setting: Setting) {
    this.#setting = setting;
    this.#empty = new Map([...setting.truths, [GROUP_SPACE, new Truth({ hasUniqueArgs: false })]]);
  }

  /** Call this when a database has got a history, with the data that it then has. */
  begun(primary: string, history: string, stored: (space: string) => StoredSpace<CommitEntry> | undefined): void {
    const known = this.#all.get(history);
    if (known !== undefined) throw new Violation(ONE_PRIMARY, `${primary} begins ${history} of ${known.primary}`);
    this.#setting.world.trace(`${primary} begins the history ${history}`);
    const truths = new Map([...this.#empty].map(([space, empty]) => {
      const data = stored(space);
      const from = data === undefined ? empty : this.#sourceOf(space, data, primary);
      const truth = from.restoredTo(data?.head.csn ?? 0, history);
      mustKnowAll(truth, data, `${primary}, ${space}`);
      truth.csnWithoutOutcomes = Math.max(from.csnWithoutOutcomes, data ? csnWithoutOutcomes(data) : 0);
      return [space, truth];
    }));
    this.#mustBeWhole(primary, truths, (space) => stored(space)?.entries[0]?.csn ?? Infinity);
    this.#all.set(history, { primary, truths, isShortened: false });
    for (const [own, { truths: ofOwn }] of this.#all) {
      for (const [space, truth] of ofOwn) {
        truth.formers = this.of(space).filter((other) => other.history !== own);
        truth.hasBranches = truth.formers.length > 0;
      }
    }
    this.lead(history);
  }

  warned(device: string, warning: Warning): void {
    this.#warnings.set(device, [...this.#warnings.get(device) ?? [], warning]);
  }

  /**
   * A history may begin with half of an update only if its primary has reported that, and could not
   * take it back. A deputy can take back the commits that it keeps, which begin at `firstOf`,
   * unless it has restarted between getting them and becoming the deputy. It must also keep a space
   * up to the number that such a commit names there, even if its copy is of another history.
   */
  #mustBeWhole(primary: string, truths: ReadonlyMap<string, Truth>, firstOf: (space: string) => number): void {
    const warnings = this.#warnings.get(primary) ?? [];
    this.#warnings.delete(primary);
    for (const { space, csn, other } of new Parts(truths).halves()) {
      const warning = warnings.find(({ message }) => message.includes(`in '${space}' whose writes to '${other}'`));
      const lastFixedIn = (name: string): number => Math.max(firstOf(name) - 1, warning?.withoutImages.get(name) ?? 0);
      const isNeeded = [...truths].some(([name, { entries }]) => entries.slice(0, lastFixedIn(name))
        .some(({ parts, of }) => (of?.space === space ? of.csn : parts?.[spaceId(space)] ?? 0) >= csn));
      if (warning === undefined || (warning.isDeputy && csn > lastFixedIn(space) && !isNeeded)) {
        const how = warning === undefined ? 'in silence' : 'although it could take that back';
        throw new Violation(ATOMIC, `${primary} keeps ${space} ${csn} without its part in ${other}, ${how}`);
      }
      truths.get(space)?.reportedHalves.add(csn);
      this.#count('half update that was reported');
    }
  }

  #count(what: string): void {
    this.counts[what] = (this.counts[what] ?? 0) + 1;
  }

  /** The newest history first. */
  of(space: string): Truth['formers'] {
    return [...this.#all].reverse().flatMap(([history, { truths }]) => {
      const truth = truths.get(space);
      return truth === undefined ? [] : [{ history, truth }];
    });
  }

  /** Finds the commits that have led to this data. */
  #sourceOf(space: string, { head, rows }: StoredSpace, primary: string): Truth {
    const promise = 'a new history begins with the commits of an earlier one';
    const withDateOf = (csn: number): Truth[] => this.of(space).map(({ truth }) => truth).filter(({ entries }) => {
      const last = entries[csn - 1];
      return last?.at === head.at && last.lamport <= head.lamport;
    });
    // A deputy that takes back all commits that it keeps knows only the date of the first of them.
    const dated = [...withDateOf(head.csn), ...withDateOf(head.csn + 1)];
    // After a clock was set back, commits of two histories can have the same date.
    const textOf = (all: RowsByTable): string =>
      canonical(Object.fromEntries(Object.entries(all).filter(([, ofTable]) => ofTable.length > 0)));
    const text = textOf(rowsAfter([{ effects: rows }]));
    const truth = dated.find(({ entries }) => textOf(rowsAfter(entries.slice(0, head.csn))) === text) ?? dated[0];
    if (truth === undefined) throw new Violation(promise, `nobody made commit ${head.csn} of ${space} at ${primary}`);
    const expected = rowsAfter(truth.entries.slice(0, head.csn));
    checkEqualRows(rowsAfter([{ effects: rows }]), expected, `${promise} (${primary}, ${space})`);
    return truth;
  }

  /** Makes this the history that all devices must reach. */
  lead(history: string): void {
    for (const [space, truth] of this.#all.get(history)?.truths ?? []) {
      if (space !== GROUP_SPACE) this.#setting.truths.set(space, truth);
    }
  }

  /** Call this for each commit as it reaches the disk. */
  committed(primary: string, history: string, space: string, entry: CommitEntry): void {
    const known = this.#all.get(history);
    if (known?.primary !== primary) throw new Violation(ONE_PRIMARY, `${primary} commits in ${history} of ${known?.primary}`);
    const truth = known.truths.get(space);
    if (truth === undefined) throw new Error(`There is no space ${space} in this run.`);
    if (space === GROUP_SPACE) checkInvitations(truth, entry);
    truth.chosen(entry, this.#setting.world.now);
  }

  /** Call this when the database of a history has lost its last writes. */
  shortened(history: string, csnOnDisk: (space: string) => number): void {
    const known = this.#all.get(history);
    if (known === undefined) return;
    known.isShortened = true;
    for (const [space, truth] of known.truths) {
      const csn = csnOnDisk(space);
      if (csn < truth.entries.length) truth.csnAfterPowerLoss = csn;
    }
  }

  /**
   * True if a commit would get the number of one that the disk has lost. No device could tell the
   * two apart, so the disk is then lost as a whole (primary-disk.ts).
   */
  wouldFork(history: string, space: string, csn: number): boolean {
    const known = this.#all.get(history);
    const isFork = known?.isShortened === true && csn <= (known.truths.get(space)?.entries.length ?? 0);
    if (isFork) this.#count('database that was lost before it forked');
    return isFork;
  }

  /** The rules of the app hold in each history, also in those that the group has given up. */
  check(): void {
    for (const [history, { truths }] of this.#all) {
      for (const [space, { entries }] of truths) checkNoDoubleBooking(rowsAfter(entries), `${space} in ${history}`);
    }
  }
}

/** The rows store outcomes only up to a recent commit, so the commits since then are needed too. */
function csnWithoutOutcomes({ head, entries, rows }: StoredSpace<CommitEntry>): number {
  const beforeEntries = head.csn - entries.length;
  const coverage = rows.find(({ table, key }) => table === OUTCOME_TABLE && key === COVERAGE_KEY);
  return Number(coverage?.row['through'] ?? 0) < beforeEntries ? beforeEntries : 0;
}

/** A primary would run an update again that its ledger lacks, or its author would repeat it. */
function mustKnowAll({ entries }: Truth, data: StoredSpace<CommitEntry> | undefined, where: string): void {
  const seqs = new Map(data?.ledger.map(({ replica, seq }) => [replica, seq]));
  const missed = entries.find(({ id }) => id.seq > (seqs.get(id.replica) ?? 0));
  if (missed === undefined) return;
  throw new Violation('a new history knows which updates it has', `${where}: ${updateKey(missed.id)} is not in the ledger`);
}

/** A commit that adds a device must use an invitation that no earlier commit has used. */
function checkInvitations({ entries }: Truth, { body, effects }: CommitEntry): void {
  const device = effects.find(({ table, row }) => table === 'oxbowDevice' && row !== null);
  if (device === undefined || body?.name === 'oxbowEnrol') return;
  const used = effects.find(({ table }) => table === 'oxbowInvitation');
  const earlier = entries.flatMap((entry) => entry.effects).find(({ table, key, row }) =>
    table === used?.table && key === used.key && typeof row?.['usedBy'] === 'string');
  if (used !== undefined && earlier === undefined) return;
  throw new Violation('an invitation admits one device', `${device.key} joins with ${JSON.stringify(earlier?.row)}`);
}
