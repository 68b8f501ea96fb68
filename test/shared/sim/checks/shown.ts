/**
 * Compares what users were shown with what the server has in the end. All copies can agree on a
 * result that nobody has seen, which the other checks would not notice. These two know nothing of
 * how an update gets to the server, because they would then share the blind spots of that code.
 */
import {
  isRecoveringHistory, realHistory, updateKey, type CommitEntry, type Effect, type Update,
} from '@oxbow/sdk/internal';
import type { Receipt } from '../../../../packages/sdk/src/replica/log/receipt.js';
import type { ReplicaMachine } from '../../../../packages/sdk/src/replica/machine.js';
import type { ConflictRecord } from '../../../../packages/sdk/src/replica/outcomes/conflict.js';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import { canonical, Violation } from './checkers.js';
import { count, type Coverage } from './coverage.js';
import { commitIn, ofUsers, rowsIn, seenAcross, type SeenAcross } from './seen-across.js';

export const STAYS = 'a confirmed result stays';
export const FOLLOWS = 'an update follows what its author saw';
export const FOLLOWS_ACROSS = 'an update follows what its author saw in other homes';
const GONE = 'its device is gone, or has forgotten the space';
const ERASED = 'its commit was erased';
const COUNTED = 'its device no longer kept it, and said how many updates were lost';
const UNKNOWN = 'its device had listed its outcome as unknown, and said how many updates were lost';
const UNVERIFIED = 'its author was told that it could not be compared';

/** A space as one device shows it. */
export interface Screen {
  readonly device: string;
  readonly space: string;
  readonly replica: Pick<SpaceReplica, 'csn' | 'isLoaded' | 'pending' | 'tentative' | 'conflicts' | 'insides'>;
  /** The commits of the server from which the device has its rows. It shows the first `csn`. */
  readonly commits: readonly CommitEntry[];
}

interface Made {
  readonly name: string;
  readonly device: string;
  readonly receipt: Receipt;
  /** What its author had seen: so many commits of each history, and these pending updates. */
  readonly saw: { readonly commits: ReadonlyMap<readonly CommitEntry[], number>; readonly pending: readonly string[] };
  readonly sawAcross: readonly SeenAcross[];
  /** The rows that it changed on its author's screen. */
  readonly attempt: readonly string[];
  /** The commits with which it was shown as committed, each in its list of commits. */
  readonly confirmed: Map<readonly CommitEntry[], CommitEntry>;
  /** The keys of `confirmed` whose commit another page has not found in the device's store. */
  readonly unstored: Set<readonly CommitEntry[]>;
  readonly conflicts: Map<string, Listed>;
  /** True if it was made after a restore. */
  readonly isNewWork: boolean;
  /** `gone`: its program crashed before the receipt had said that the update was on disk. */
  ownCopy: 'in memory' | 'saved' | 'gone';
  isForgotten: boolean;
}

/** A conflict, with what the device knew when it first listed it. */
interface Listed {
  readonly record: ConflictRecord;
  readonly commits: readonly CommitEntry[];
  /** The confirmed commits that were lost by then. It cannot be news about any other. */
  readonly revokes: readonly CommitEntry[];
}

export class ShownChecks {
  /** By space, and then by `nameOf`. */
  readonly #made = new Map<string, Map<string, Made>>();
  /** Conflicts name their updates by the ids that these had last. */
  readonly #byId = new Map<string, Made>();
  readonly #looked = new WeakMap<object, { commits: unknown; csn: number; conflicts: unknown }>();
  /** By device and space. */
  readonly #seen = new Map<string, Map<readonly CommitEntry[], number>>();
  /** By device and space: the commits of each history that it has shown, the first one first. */
  readonly #histories = new Map<string, Map<string, readonly CommitEntry[]>>();
  readonly #unverified = new Set<string>();
  #hasRecovered = false;
  /** For each device, the reported losses that have not excused a missing update yet. */
  readonly #counted = new Map<string, number>();
  /** By history, and then by device: the number of the oldest own commit that it last kept. */
  readonly #keptFrom = new Map<readonly CommitEntry[], Map<string, number>>();
  /** By history, and then by device: how many of its commits the device showed at first. */
  readonly #enteredAt = new Map<readonly CommitEntry[], Map<string, number>>();
  readonly #partsOf: (entry: CommitEntry) => readonly Effect[];

  /** `partsOf` returns what the update of a commit has written to other spaces. */
  constructor(partsOf: (entry: CommitEntry) => readonly Effect[] = () => []) {
    this.#partsOf = partsOf;
  }

  /** Call it right after `mutate`. */
  wrote({ device, space, replica, commits }: Screen, receipt: Receipt, isNewWork = false): void {
    const { id } = receipt;
    const shown = replica.pending();
    const names = replica.tentative.map(nameOf);
    const index = shown.findLastIndex((one) => updateKey(one.id) === updateKey(id));
    const name = names[index];
    // A conflict that is retried keeps its name.
    if (name === undefined || this.#in(space).has(name)) return;
    const pending = names.filter((_, at) => shown[at]?.own === false && shown[at].effects.length > 0);
    // People remember what they were shown before a recovery, and expect it to come back first.
    const lost = isRecoveringHistory(replica.insides.state.history) ? this.#seen.get(`${device} ${space}`) ?? [] : [];
    const { layers } = replica.insides.state;
    const entry = layers.log.get(id);
    const made: Made = {
      name, device, saw: { commits: new Map([...lost, [commits, replica.isLoaded ? replica.csn : 0]]), pending }, attempt: rowsIn(shown[index]?.effects ?? []),
      sawAcross: entry === undefined ? [] : seenAcross(space, layers, entry),
      receipt, confirmed: new Map(), unstored: new Set(), conflicts: new Map(), isNewWork, ownCopy: 'in memory', isForgotten: false,
    };
    receipt.onChange(() => {
      if (receipt.stage === 'saved') made.ownCopy = 'saved';
    });
    this.#in(space).set(name, made);
  }

  /** Call it whenever the device may show something new. */
  look({ device, space, replica, commits }: Screen): void {
    this.#noteDropped(device, space, replica);
    this.#hasRecovered ||= isRecoveringHistory(replica.insides.state.history);
    const before = this.#looked.get(replica);
    const [csn, conflicts] = [replica.csn, replica.conflicts()];
    this.#looked.set(replica, { commits, csn, conflicts });
    this.#seen.set(`${device} ${space}`, (this.#seen.get(`${device} ${space}`) ?? new Map()).set(commits, csn));
    const history = realHistory(replica.insides.state.history);
    if (history !== '') {
      this.#historiesOf(device, space).set(history, commits);
      const entered = this.#enteredAt.get(commits) ?? new Map<string, number>();
      if (!entered.has(device)) this.#enteredAt.set(commits, entered.set(device, csn));
    }
    if (before?.commits !== commits || before.csn !== csn) {
      this.#keptFrom.set(commits, (this.#keptFrom.get(commits) ?? new Map()).set(device, oldestKept(replica, commits)));
    }
    for (const entry of commits.slice(before?.commits === commits ? before.csn : 0, csn)) {
      const made = this.#in(space).get(nameIn(entry));
      if (made?.device !== device) continue;
      this.#byId.set(`${space} ${updateKey(entry.id)} ${entry.body?.at}`, made);
      if (!made.confirmed.has(commits)) made.confirmed.set(commits, entry);
      made.unstored.delete(commits);
    }
    if (before === undefined) this.#noteUnsaved(device, space, replica);
    if (before?.conflicts === conflicts && before.csn === csn) return;
    for (const record of conflicts) {
      const { id, firstId = id, name, askedAt: at } = record;
      const made = this.#byId.get(`${space} ${updateKey(id)} ${at}`) ?? this.#in(space).get(nameOf({ id: firstId, name, at }));
      const key = `${updateKey(id)} ${record.csn} ${record.outcome.kind}`;
      // A stale undo says nothing about a lost history, so it must not excuse one.
      if (made === undefined || made.conflicts.has(key) || record.changed === 'undo') continue;
      // A tab may get a conflict from its leader just before the rows of the new history.
      const tellsOfLoss = record.changed !== undefined || record.outcome.kind === 'rolled-back';
      const revokes = [...made.confirmed.values()].filter((one) => (tellsOfLoss || !commits.includes(one)) && !isAbout(record, one));
      made.conflicts.set(key, { record, commits, revokes });
    }
  }

  /** A replica also opens spaces without the app, and then nobody calls `look`. */
  watch(device: string, machine: ReplicaMachine): void {
    machine.extend('observer', {
      onOpened: (space) => {
        const replica = machine.space(space);
        if (replica !== undefined) this.#noteUnsaved(device, space, replica);
      },
      onRowsDropped: ({ space, replica }) => this.#noteDropped(device, space, replica),
    });
  }

  /**
   * A device that crashed before it stored a commit has forgotten it. Its update is then pending
   * again, on top of rows that are older than the commit. If the update was sent unsaved, because
   * the disk was failing, the device has no trace of it at all.
   */
  #noteUnsaved(device: string, space: string, replica: Screen['replica']): void {
    const histories = this.#historiesOf(device, space);
    const history = realHistory(replica.insides.state.history);
    const stored = histories.get(history);
    if (stored === undefined && history !== '') return;
    const shown = [...new Set(histories.values())];
    const later = stored === undefined ? shown : shown.slice(shown.indexOf(stored) + 1);
    const pending = new Set(replica.tentative.map(nameOf));
    for (const made of this.#in(space).values()) {
      if (made.device !== device) continue;
      const isCommitForgotten = pending.has(made.name) || made.ownCopy === 'gone';
      for (const [commits, { csn }] of made.confirmed) {
        const isUnsaved = commits === stored ? csn > replica.csn : later.includes(commits);
        if (isUnsaved && isCommitForgotten) made.confirmed.delete(commits);
        else if (isUnsaved) made.unstored.add(commits);
        else if (commits === stored) made.unstored.delete(commits);
      }
    }
  }

  /** When a right ends, the device forgets the space, unless the app lets it keep its updates. */
  #noteDropped(device: string, space: string, replica: Screen['replica']): void {
    const { isDropped, runner: { app } } = replica.insides.state;
    if (isDropped && !app.access?.keepOwnUpdatesDays) this.forgot(device, space);
  }

  /** The device has reported `recovery-unverified`. */
  unverified(device: string, space: string): void {
    this.#unverified.add(`${device} ${space}`);
  }

  /** The device has reported `updates-rolled-back`, with this number of unlisted updates. */
  counted(device: string, updates: number): void {
    this.#counted.set(device, (this.#counted.get(device) ?? 0) + updates);
  }

  /** The only program of this device has crashed, and has lost what it had only in memory. */
  crashed(device: string): void {
    for (const all of this.#made.values()) {
      for (const made of all.values()) {
        if (made.device === device && made.ownCopy === 'in memory') made.ownCopy = 'gone';
      }
    }
  }

  /**
   * The page that wrote these updates has crashed or was discarded, in a browser where only one
   * page at a time has the store. If the user had left it, the next page has started already.
   */
  pageCrashed(receipts: ReadonlySet<Receipt>): void {
    for (const all of this.#made.values()) {
      for (const made of all.values()) {
        if (!receipts.has(made.receipt) || made.ownCopy !== 'in memory') continue;
        made.ownCopy = 'gone';
        for (const commits of made.unstored) made.confirmed.delete(commits);
      }
    }
  }

  /** The device is gone or has lost its store, or the app has made it forget this space. */
  forgot(device: string, space?: string): void {
    for (const all of space === undefined ? this.#made.values() : [this.#in(space)]) {
      for (const made of all.values()) made.isForgotten ||= made.device === device;
    }
  }

  /** Call it with the server's commits when all devices have looked at them. */
  check(space: string, commits: readonly CommitEntry[], coverage: Coverage, erased: ReadonlySet<CommitEntry | undefined> = new Set()): void {
    const finals = firstCommits(commits);
    for (const made of this.#in(space).values()) {
      const final = finals.get(made.name);
      const confirmed = [...made.confirmed.values()].filter(hasApplied);
      const entry = confirmed.findLast((one) => !isRevoked(made, one) && this.#wholeResultOf(one) !== this.#wholeResultOf(final));
      if (entry === undefined) {
        if (confirmed.length > 0) count(coverage[STAYS], undefined);
      } else if (made.isForgotten) count(coverage[STAYS], GONE);
      else if (erased.has(entry) || erased.has(final)) count(coverage[STAYS], ERASED);
      else if (this.#isBeyondComparison(entry, final) && this.#unverified.has(`${made.device} ${space}`)) count(coverage[STAYS], UNVERIFIED);
      else if (this.#wasMissed(made, entry, final, commits) && this.#wasTooOld(made, entry) && this.#takeCounted(made.device)) count(coverage[STAYS], COUNTED);
      else if (this.#wasMissed(made, entry, final, commits) && wasUnknown(made, entry) && this.#takeCounted(made.device)) count(coverage[STAYS], UNKNOWN);
      else throw new Violation(STAYS, `${made.name} in ${space} at ${made.device} was ${this.#wholeResultOf(entry)}, and is ${this.#wholeResultOf(final)}`);
    }
    for (const { earlier, later, row, ofEarlier, ofLater } of this.#overwrites(space, commits)) {
      if (earlier.isForgotten) count(coverage[FOLLOWS], GONE);
      else if (erased.has(ofLater)) count(coverage[FOLLOWS], ERASED);
      else if (![...earlier.conflicts.values()].some((one) => warnsOfOrder(one, ofEarlier))) {
        throw new Violation(FOLLOWS, `${later.name} of ${later.device} saw ${earlier.name} of ${earlier.device}, which then overwrote ${row} in ${space}`);
      }
    }
    coverage[FOLLOWS].examined += this.#in(space).size;
  }

  /** Call it like `check`, but once for all spaces. It counts pairs of updates. */
  checkAcross(all: ReadonlyMap<string, readonly CommitEntry[]>, coverage: Coverage, erased: ReadonlySet<CommitEntry | undefined>): void {
    const finals = new Map([...all].map(([space, commits]) => [space, firstCommits(commits)]));
    for (const [laterHome, made] of this.#made) {
      for (const later of made.values()) {
        const ofLater = finals.get(laterHome)?.get(later.name);
        if (ofLater === undefined || !hasApplied(ofLater)) continue;
        for (const { update, home, space, rows } of later.sawAcross) {
          const name = nameOf(update);
          const ofEarlier = finals.get(home)?.get(name);
          const commits = all.get(space) ?? [];
          const earlierThere = ofEarlier && commitIn(space, commits, home, ofEarlier);
          const laterThere = commitIn(space, commits, laterHome, ofLater);
          if (ofEarlier === undefined || earlierThere === undefined) continue;
          // An update that has found nothing to change in that space has no commit there.
          const isReversed = laterThere === undefined ? isLaterInTime(ofEarlier, ofLater) : earlierThere.csn > laterThere.csn;
          const row = rowsIn(earlierThere.effects).find((one) => rows.includes(one));
          const isTold = [...later.conflicts.values()].some((one) => warnsOfOrder(one, ofLater))
            || [...this.#in(home).get(name)?.conflicts.values() ?? []].some(({ record }) => record.outcome.kind === 'rolled-back');
          if (!isReversed || row === undefined || isTold) count(coverage[FOLLOWS_ACROSS]);
          else if (later.isForgotten) count(coverage[FOLLOWS_ACROSS], GONE);
          else if (erased.has(ofLater) || erased.has(ofEarlier)) count(coverage[FOLLOWS_ACROSS], ERASED);
          else throw new Violation(FOLLOWS_ACROSS, `${later.name} of ${later.device} in ${laterHome} saw ${name} from ${home}, which then overwrote ${row} in ${space}`);
        }
      }
    }
  }

  /** Without a recovery, only a file or a peer can bring a lost update back. */
  #isBeyondComparison(confirmed: CommitEntry, final: CommitEntry | undefined): boolean {
    return isBeyondComparison(confirmed, final) || (!this.#hasRecovered && final !== undefined && hasApplied(final));
  }

  /**
   * A device counts the IDs that a new history lacks when it first gets its rows. A file or a peer
   * may still bring such an update back, either afterwards or under another ID.
   */
  #wasMissed(
    { device }: Made, confirmed: CommitEntry, final: CommitEntry | undefined,
    commits: readonly CommitEntry[],
  ): boolean {
    if (final === undefined) return true;
    if (commits.includes(confirmed)) return false;
    const enteredAt = this.#enteredAt.get(commits)?.get(device) ?? Infinity;
    const key = updateKey(confirmed.id);
    return !commits.slice(0, enteredAt).some(({ id }) => updateKey(id) === key);
  }

  /** A device gives up its oldest commits first, so it may lack none after one that it keeps. */
  #wasTooOld({ device, confirmed }: Made, entry: CommitEntry): boolean {
    return [...confirmed].every(([commits, one]) => one !== entry || entry.csn < (this.#keptFrom.get(commits)?.get(device) ?? 0));
  }

  #takeCounted(device: string): boolean {
    const left = this.#counted.get(device) ?? 0;
    if (left > 0) this.#counted.set(device, left - 1);
    return left > 0;
  }

  /** For a run in which all devices came back in time: no update may have changed places. */
  checkInOrder(space: string, commits: readonly CommitEntry[]): void {
    const [first] = this.#reversals(space, commits);
    if (first) throw new Violation(FOLLOWS, `${first.later.name} ran before ${first.earlier.name} in ${space}, although no device was late`);
  }

  /** An update that has come back as it was, and in its order, is no conflict. */
  checkNoFalseAlarm(space: string, commits: readonly CommitEntry[]): void {
    const finals = firstCommits(commits);
    const late = new Set([...this.#reversals(space, commits)].map(({ earlier }) => earlier));
    for (const made of this.#in(space).values()) {
      const [first, ...others] = made.confirmed.values();
      const final = finals.get(made.name);
      // The commits of one space do not show what has changed in another.
      if (first === undefined || final === undefined || final.parts || late.has(made)) continue;
      if (this.#replacesNewWork(space, final, commits)) continue;
      const isSame = [final, ...others].every((one) => resultOf(one) === resultOf(first));
      const isListedAgain = final !== first && [...made.conflicts.values()].some(({ record }) =>
        updateKey(record.id) === updateKey(final.id) && !(record.changed === 'order' && this.#hasLostPlace(space, made, final, finals)));
      if (isSame && isListedAgain) throw new Violation(STAYS, `${made.name} in ${space} is a conflict, although it is still ${resultOf(final)}`);
    }
  }

  /**
   * True if an update that was confirmed after this one has now taken effect before it. Its author
   * need not have seen this one at the call, because the confirmed result has built on it anyway.
   */
  #hasLostPlace(space: string, { confirmed }: Made, final: CommitEntry, finals: ReadonlyMap<string, CommitEntry>): boolean {
    return [...this.#in(space).values()].some((other) => {
      const ofOther = finals.get(other.name);
      if (ofOther === undefined || !hasApplied(ofOther) || ofOther.csn >= final.csn) return false;
      return [...confirmed].some(([commits, { csn }]) => (other.confirmed.get(commits)?.csn ?? 0) > csn);
    });
  }

  #replacesNewWork(space: string, { csn, effects }: CommitEntry, commits: readonly CommitEntry[]): boolean {
    const rows = rowsIn(effects);
    return commits.slice(0, csn - 1).some((entry) =>
      this.#in(space).get(nameIn(entry))?.isNewWork === true && rowsIn(entry.effects).some((row) => rows.includes(row)));
  }

  /** The updates whose results differ from the first ones that were confirmed. */
  changedIn(space: string, commits: readonly CommitEntry[]): string[] {
    const finals = firstCommits(commits);
    return [...this.#in(space).values()].flatMap(({ name, confirmed }) => {
      const [first] = confirmed.values();
      return first && hasApplied(first) && this.#wholeResultOf(first) !== this.#wholeResultOf(finals.get(name)) ? name : [];
    });
  }

  /** The reversals in which the earlier update has changed a row of the later one. */
  *#overwrites(space: string, commits: readonly CommitEntry[]): Generator<Reversal & { row: string }> {
    for (const reversal of this.#reversals(space, commits)) {
      const { later, ofEarlier, ofLater } = reversal;
      const rows = rowsIn(ofLater.effects);
      const changes = ofEarlier.effects.filter((effect) => !isDeletedAlready(effect, commits.slice(0, ofEarlier.csn - 1)));
      // Deleting a row that has not arrived yet changes nothing.
      const row = rowsIn(changes).find((one) => (rows.length > 0 ? rows : later.attempt).includes(one));
      // The edits of a shared text share rows, and never overwrite each other.
      if (row !== undefined && !row.startsWith('body/')) yield { ...reversal, row };
    }
  }

  /** The pairs of updates that have taken effect in another order than an author saw. */
  *#reversals(space: string, commits: readonly CommitEntry[]): Generator<Reversal> {
    const finals = firstCommits(commits);
    for (const later of this.#in(space).values()) {
      const { saw } = later;
      const ofLater = finals.get(later.name);
      if (ofLater === undefined || !hasApplied(ofLater)) continue;
      const committed = [...saw.commits].flatMap(([seen, csn]) => (seen === commits ? [] : seen.slice(0, csn)))
        .filter((entry) => entry !== commits[entry.csn - 1]);
      for (const name of [...saw.pending, ...committed.filter(hasApplied).map(nameIn)]) {
        const [earlier, ofEarlier] = [this.#in(space).get(name), finals.get(name)];
        if (earlier && ofEarlier && ofEarlier.csn > ofLater.csn) yield { earlier, later, ofEarlier, ofLater };
      }
    }
  }

  #wholeResultOf(entry: CommitEntry | undefined): string {
    return resultOf(entry) + (entry ? canonical(ofUsers(this.#partsOf(entry))) : '');
  }

  #historiesOf(device: string, space: string): Map<string, readonly CommitEntry[]> {
    const all = this.#histories.get(`${device} ${space}`) ?? new Map<string, readonly CommitEntry[]>();
    this.#histories.set(`${device} ${space}`, all);
    return all;
  }

  #in(space: string): Map<string, Made> {
    const all = this.#made.get(space) ?? new Map<string, Made>();
    this.#made.set(space, all);
    return all;
  }
}

function oldestKept({ insides: { state } }: Screen['replica'], commits: readonly CommitEntry[]): number {
  const isOwn = ({ id, csn }: CommitEntry): boolean => state.ids.wasOurs(id.replica) && commits[csn - 1]?.id.replica === id.replica;
  return Math.min(...[state.recoverableCommits, state.kept.entries()].map((all) => all.find(isOwn)?.csn ?? Infinity));
}

interface Reversal {
  readonly earlier: Made;
  readonly later: Made;
  readonly ofEarlier: CommitEntry;
  readonly ofLater: CommitEntry;
}

/** The same text for all copies of one call. */
const nameOf = ({ id, formerly = id, name, at }: Pick<Update, 'id' | 'formerly' | 'name' | 'at'>): string =>
  `${name} ${updateKey(formerly)} ${at}`;

const nameIn = ({ id, body }: CommitEntry): string => (body ? nameOf({ id, formerly: body.formerly, name: body.name, at: body.at }) : '');

/** Later commits of the same call only repeat the outcome of the first. */
const firstCommits = (commits: readonly CommitEntry[]): Map<string, CommitEntry> =>
  new Map(commits.toReversed().map((entry) => [nameIn(entry), entry]));

const isAbout = ({ id, csn }: ConflictRecord, entry: CommitEntry): boolean => csn === entry.csn && updateKey(id) === updateKey(entry.id);

/**
 * True if a conflict has told the author that this commit is lost. A tab that reads an outdated
 * disk or was frozen may show the commit only after that conflict, too late for `revokes`.
 */
const isRevoked = ({ conflicts }: Made, entry: CommitEntry): boolean =>
  [...conflicts.values()].some(({ record, revokes }) => revokes.includes(entry) || reportsLossOf(record, entry));

/** The conflict for a lost or doubtful commit has a first id and the date of that commit. */
const reportsLossOf = ({ id, at, firstId, changed }: ConflictRecord, entry: CommitEntry): boolean =>
  firstId !== undefined && changed === undefined && at === entry.at && updateKey(id) === updateKey(entry.id);

/**
 * An alternative says nothing about the order. A user who retries a lost update knows that it is
 * late.
 */
function warnsOfOrder({ record, commits }: Listed, late: CommitEntry): boolean {
  const { changed, outcome: { kind } } = record;
  return kind === 'rolled-back' || ((changed !== undefined || kind === 'unknown') && (commits.includes(late) || isAbout(record, late)));
}

/** True if the device got the rows of this commit without its outcome, and so never kept it. */
const wasUnknown = ({ conflicts }: Made, entry: CommitEntry): boolean =>
  [...conflicts.values()].some(({ record, commits }) =>
    record.outcome.kind === 'unknown' && record.changed === undefined && commits.includes(entry));

/** True if the two differ only in other spaces, or if a backup has brought an earlier run back. */
const isBeyondComparison = (confirmed: CommitEntry, final: CommitEntry | undefined): boolean =>
  resultOf(confirmed) === resultOf(final) || (final !== undefined && hasApplied(final) && final.at < confirmed.at);

const isDeletedAlready = ({ table, key, row }: Effect, before: readonly CommitEntry[]): boolean =>
  row === null && before.flatMap(({ effects }) => effects).findLast((one) => one.table === table && one.key === key)?.row === null;

const hasApplied = ({ outcome }: CommitEntry): boolean => outcome.kind !== 'rejected';
const isLaterInTime = (a: CommitEntry, b: CommitEntry): boolean => (a.timestampUs ?? 0) > (b.timestampUs ?? Infinity);

const resultOf = (entry: CommitEntry | undefined): string =>
  (entry === undefined ? 'missing' : canonical([entry.outcome, ofUsers(entry.effects)]));
