/**
 * Checks the guarantees of docs/internals/guarantees.md. They must hold in every run, whatever
 * faults happened. A check throws a `Violation` that names the broken guarantee.
 *
 * A `Truth` has all commits of one space in the order that the servers chose, as the simulation
 * recorded them. The checks compare what clients and servers show with it.
 */
import {
  ALREADY_DONE, FILE_TABLE, FORM_TABLE, formIn, keyValue, MIGRATION_TABLE, neededBy, OUTCOME_TABLE, TRANSACT,
  updateKey, type AppDefinition, type CommitEntry, type Effect, type Outcome, type ReplicaId, type Update,
  type UpdateId,
} from '@oxbow/sdk/internal';
import { isCorrection } from '../../../../packages/sdk/src/model/run/inserted-rows.js';
import type { Transacted } from '../../../../packages/sdk/src/api/features.js';
import { PARTNER_TABLE } from '../../../../packages/sdk/src/model/rows/partner-row.js';
import { TRANSACTED_TABLE } from '../../../../packages/sdk/src/model/run/transact.js';
import { partsWaitMs } from '../../../../packages/sdk/src/features/multi-space/machine/commits-together.js';
import { isWithheld } from '../../../../packages/sdk/src/protocol/data/withheld.js';
import type { Receipt } from '../../../../packages/sdk/src/replica/log/receipt.js';
import { erasureEntry, SPACE_DELETED, type Erasure } from '../../../../packages/server/src/space/store/erasure.js';
import { IMPORT_TABLE } from '../../../../packages/server/src/space/store/import-mark.js';
import { standInFor } from '../../../../packages/server/src/space/ledger/unproved-ids.js';
import { SERVER_REPLICA } from '../../../../packages/server/src/space/running/migrate.js';
import { OVERTAKEN_TABLE } from '../../../../packages/server/src/space/shown/overtaken.js';
import { FILES } from '../../../../packages/server/src/space/space-files.js';
import { EUROS, OVER_SPACES, presentArgs, type Purse } from '../clients/app.js';

export class Violation extends Error {
  readonly promise: string;
  constructor(promise: string, what: string) {
    super(`${promise}: ${what}`);
    this.promise = promise;
  }
}

function must(condition: boolean, promise: string, what: () => string): void {
  if (!condition) throw new Violation(promise, what());
}

export interface TruthOptions {
  /**
   * False if users call a mutation again with the same arguments. Then only its first id tells one
   * request from another. Default: true.
   */
  readonly hasUniqueArgs?: boolean;
  /** The server's log keeps at least this many of the newest commits. Default: all. */
  readonly keptEntries?: number;
  /** Called with each new commit. */
  readonly onChosen?: (entry: CommitEntry) => void;
  /** Called when the space begins again without rows: at a deletion, and at a restore. */
  readonly onEmptied?: (csn: number) => void;
}

/**
 * All commits of one space in their order. Checks each new commit against the guarantees about this
 * order.
 */
export class Truth {
  readonly entries: CommitEntry[] = [];
  readonly csnByUpdate = new Map<string, number>();
  /** When each commit was chosen, in virtual ms. */
  readonly #chosenMs: number[] = [];
  /**
   * The csn (commit number) of the first commit that migrated rows to the new version of the app.
   */
  migratedCsn = Infinity;
  readonly #seqByReplica = new Map<string, number>();
  /**
   * All commits, by the name and the arguments of their mutation. The simulated users never call a
   * mutation twice with the same arguments, except to retry a conflict.
   */
  readonly #byWish = new Map<string, readonly CommitEntry[]>();
  /** The ids of all calls of `transact` that have changed the rows. */
  readonly #workDone = new Set<string>();
  /** The ids from `#workDone` for which a caller was told that its call was applied. */
  readonly #workTold = new Set<string>();
  readonly #options: TruthOptions;
  /** For each csn: the last commit that the server may have forgotten by then. */
  #forgottenCsns: number[] = [];
  /** The commits that were checked for being the repetition of an earlier request. */
  readonly requests: CommitEntry[] = [];
  /**
   * Those of them that were applied a second time. That is allowed only if the server may have
   * forgotten the first copy of the update.
   */
  readonly repeated = new Set<CommitEntry>();
  /**
   * True if an operator deleted the history of the space. Then clients that were offline never
   * learn the outcomes of their updates.
   */
  wasErased = false;
  /** The commits that an operator has deleted, with their rows or without them. */
  readonly erasedEntries: CommitEntry[] = [];
  /** The deletions of the space: the csn, the server's time, virtual time. */
  readonly deletions: { readonly csn: number; readonly at: number; readonly chosenMs: number }[] = [];
  /** All erasures, by the number of commits before them. */
  readonly #erasures = new Map<number, Parameters<Truth['erased']>>();
  /**
   * The commits from before each restore of the server, the newest restore first. In a group
   * without a server, histories branch, and these are all the other ones.
   */
  formers: readonly { readonly history: string; readonly truth: Truth }[] = [];
  hasBranches = false;
  /** The last commit that a primary's disk has kept, if a power failure has taken later ones. */
  csnAfterPowerLoss: number | undefined;
  /** The last commit whose outcome a new primary may lack, because it had got rows in its place. */
  csnWithoutOutcomes = 0;
  /** The commits that a forced take-over has kept without their other parts, and has reported. */
  readonly reportedHalves = new Set<number>();
  /** True while an import writes commits, which stand for updates of another history. */
  isImporting = false;

  constructor(options: TruthOptions = {}) {
    this.#options = options;
  }

  /**
   * Call this when the server was restored from a backup that has the commits up to `csn`. Returns
   * a new `Truth` with these commits. `history` is the id of the history that ends here.
   */
  restoredTo(csn: number, history: string): Truth {
    const restored = new Truth(this.#options);
    restored.#forgottenCsns = this.#forgottenCsns.slice(0, csn + 1);
    this.#options.onEmptied?.(0);
    for (const [before, entry] of this.entries.slice(0, csn).entries()) {
      const erasure = this.#erasures.get(before);
      if (erasure !== undefined) restored.erased(...erasure);
      if (restored.entries.length === before) restored.chosen(entry, 0);
    }
    restored.formers = [{ history, truth: this }, ...this.formers];
    for (const half of this.reportedHalves) if (half <= csn) restored.reportedHalves.add(half);
    // The server that begins this history has only what it finds in its log.
    return restored;
  }

  /** This history and all the others. */
  get histories(): readonly Truth[] {
    return [this, ...this.formers.map(({ truth }) => truth)];
  }

  /** How many commits the two histories have in common. */
  sharedWith(other: Truth): number {
    // Each history makes its own objects for the commits of an erasure.
    const isOwnObject = ({ user }: CommitEntry): boolean => user === null;
    const parting = this.entries.findIndex((entry, index) =>
      entry !== other.entries[index] && !(isOwnObject(entry) && canonical(entry) === canonical(other.entries[index])));
    return parting < 0 ? this.entries.length : parting;
  }

  /**
   * Returns the commits that a replica with this history should have. After the server was restored
   * from a backup, some replicas still have the history from before.
   */
  of(history: string): Truth {
    const former = this.formers.find((each) => each.history === history);
    return former?.truth ?? this;
  }

  /**
   * True if the update was ever committed. It may have been removed again when the server was
   * restored from a backup.
   */
  everHeld(key: string): boolean {
    return this.csnByUpdate.has(key) || this.formers.some(({ truth }) => truth.csnByUpdate.has(key));
  }

  /** True if the update was ever committed, even under a new id. `key` is its first id. */
  everBorn(key: string): boolean {
    return this.histories
      .some(({ entries }) => entries.some((entry) => updateKey(entry.id) === key || firstIdOf(entry) === key));
  }

  /**
   * Call this when a program has got the answer to its call of `transact` with this id. Checks that
   * the answer is true.
   */
  toldOfWork(id: string, kind: Transacted<unknown>['kind'], client: string): void {
    const all = this.histories;
    must(all.some((truth) => truth.#workDone.has(id)), '`transact` tells the truth', () =>
      `${client} was told that ${id} is ${kind}`);
    if (kind !== 'applied') return;
    must(all.length > 1 || !this.#workTold.has(id), 'the work of an id is done once', () =>
      `${client} was told that it did ${id}, like another caller`);
    this.#workTold.add(id);
  }

  /** The virtual time at which the commit was chosen. */
  chosenMsOf(csn: number): number {
    return this.#chosenMs[csn] ?? 0;
  }

  /** How long ago the commit was chosen, in ms. */
  ageOf(csn: number, now: number): number {
    return now - this.chosenMsOf(csn);
  }

  /** True if somebody asked to undo the update. */
  isUndone(id: UpdateId): boolean {
    const key = updateKey(id);
    return this.entries.some(({ body }) => body?.needs?.undoes !== undefined && updateKey(body.needs.undoes) === key);
  }

  get(key: string): CommitEntry | undefined {
    return this.entries[(this.csnByUpdate.get(key) ?? 0) - 1];
  }

  /**
   * Finds the commit of an update by the update's first id, even if it was committed under a new
   * one.
   */
  issuedAnew(key: string): CommitEntry | undefined {
    return this.allIssuedAnew(key)[0];
  }

  /** Copies of a replica, or one that lost its last writes, give one id to different updates. */
  allIssuedAnew(key: string): readonly CommitEntry[] {
    return this.entries.filter((entry) => firstIdOf(entry) === key);
  }

  /**
   * Call this for each commit that the servers choose, in order. Checks it, and adds it. `now` is
   * the virtual time in ms.
   */
  chosen(entry: CommitEntry, now: number): void {
    const known = this.entries[entry.csn - 1];
    if (known !== undefined) {
      mustBeSame(known, entry, 'a chosen entry never changes');
      return;
    }
    must(entry.csn === this.entries.length + 1, 'commits are numbered without gaps', () => `${entry.csn} after ${this.entries.length}`);
    const key = updateKey(entry.id);
    must(!this.csnByUpdate.has(key), 'an update is committed once', () => `${key} at ${this.csnByUpdate.get(key)} and ${entry.csn}`);
    const { keptEntries = Infinity } = this.#options;
    this.#forgottenCsns[entry.csn] ??= Math.max(this.entries.length - keptEntries, this.erasedEntries.length);
    if (!this.isImporting) {
      this.#mustFollowItsReplica(entry);
      this.#mustFollowItsContext(entry);
      this.#mustBeAskedOnce(entry);
    }
    mustNotFailForItsVersion(entry);
    const last = this.entries.at(-1);
    must(last === undefined || last.at <= entry.at, 'commit timestamps never decrease', () => `csn ${entry.csn}`);
    this.entries.push(entry);
    this.#chosenMs[entry.csn] = now;
    if (!this.isImporting) this.csnByUpdate.set(key, entry.csn);
    for (const effect of entry.effects) this.#noteWork(effect);
    if (entry.effects.some(({ table }) => table === FORM_TABLE)) {
      this.migratedCsn = Math.min(this.migratedCsn, entry.csn);
    }
    this.#seqByReplica.set(entry.id.replica, entry.id.seq);
    this.#options.onChosen?.(entry);
  }

  /**
   * The commits since an operator last deleted the space. All rows that exist now come from these.
   */
  get present(): readonly CommitEntry[] {
    return this.entries.slice(this.#deletedCsn);
  }

  /** The csn at which an operator deleted the space for the last time, or else 0. */
  get #deletedCsn(): number {
    return this.deletions.at(-1)?.csn ?? 0;
  }

  /** Call this when an operator has deleted the space or its history. */
  erased(erasure: Erasure, now: number): void {
    const last = this.entries.at(-1);
    if (last === undefined) return;
    this.wasErased = true;
    this.#erasures.set(this.entries.length, [erasure, now]);
    this.erasedEntries.push(...this.entries.slice(this.erasedEntries.length));
    const seq = this.#seqByReplica.get(SERVER_REPLICA) ?? 0;
    const entry = erasureEntry(erasure, last, { replica: SERVER_REPLICA, seq, user: null });
    if (erasure.what === 'space') {
      // The server does not send clients a commit that deletes all rows. It sends the new state of
      // the space as a whole instead. Add such a commit here, so that the rows are right.
      const effects = Object.entries(rowsAfter(this.entries))
        .flatMap(([table, rows]) => rows.map(([key]) => ({ table, key, row: null })));
      // reason: no replica has this id, so the commit is not taken for an update of a client.
      const id = { replica: 'nobody' as ReplicaId, seq: entry.csn };
      const { at, lamport, user, outcome } = entry;
      this.entries.push({ csn: entry.csn - 1, at, lamport, id, user, outcome, effects });
      this.deletions.push({ csn: entry.csn, at: erasure.at, chosenMs: now });
      this.#options.onEmptied?.(entry.csn);
    }
    this.entries.push(entry);
    this.csnByUpdate.set(updateKey(entry.id), entry.csn);
    this.#seqByReplica.set(SERVER_REPLICA, entry.id.seq);
  }

  /**
   * All commits of calls of this mutation with these arguments. Commits from before a restore of
   * the server come last.
   */
  asked(call: Call): readonly CommitEntry[] {
    // The commit has no arguments if the author had lost the right to write.
    const wishes = [...new Set([wishOf(call), wishOf({ ...call, args: null })])];
    return this.histories
      .flatMap((truth) => wishes.flatMap((wish) => truth.#byWish.get(wish) ?? []));
  }

  /**
   * The commits that have rejected such a call because it is older than a deletion. They keep
   * neither its arguments nor its first id.
   */
  tooOld({ name, at }: Pick<Update, 'name' | 'at'>): readonly CommitEntry[] {
    return this.entries.filter((entry) => isForDeleted(entry) && entry.body?.name === name && entry.body.at === at);
  }

  /** True if the server has migrated all rows of the space to this version of the app. */
  isOf(version: number): boolean {
    const forms = this.entries.map(({ effects }) => formIn(effects)).filter((form) => form !== undefined);
    const { version: last, from } = forms.at(-1) ?? { version: this.entries.length === 0 ? version : 1 };
    return last === version && from === undefined;
  }

  #noteWork({ table, key, row }: Effect): void {
    if (table !== TRANSACTED_TABLE || row === null) return;
    // The key consists of the day and the id of the call.
    const [, id = ''] = String(keyValue(key)).split('/');
    // calls/callers.ts checks the keys of calls, which may be used again after a deletion.
    if (id.startsWith('.call.')) return;
    // These rows are about other rows, and no ids of work.
    if (id.startsWith('.used.')) return;
    must(!this.#workDone.has(id), 'the work of an id is done once', () => id);
    this.#workDone.add(id);
  }

  /**
   * Checks that no user's request is applied twice, as could happen if an update was sent again
   * under a new id.
   */
  #mustBeAskedOnce(entry: CommitEntry): void {
    // The log does not keep the arguments of `transact`. `#noteWork` checks these updates.
    if (entry.body?.name === TRANSACT || entry.body?.name === FILES || isOfCopy(entry)) return;
    const key = updateKey(entry.id);
    const args = this.#options.hasUniqueArgs === false ? { args: null } : {};
    const wish = entry.body === undefined ? '' : wishOf({ ...entry.body, ...args, id: entry.id });
    const others = this.#byWish.get(wish) ?? [];
    const other = others.at(-1);
    this.#byWish.set(wish, [...others, entry]);
    if (isInDoubt(entry)) {
      const firstCsn = this.csnByUpdate.get(firstIdOf(entry)) ?? 0;
      must(firstCsn <= (this.#forgottenCsns[entry.csn] ?? 0), 'an update is in doubt only if the commit with its first id is gone', () => key);
    }
    // Two undos of one update have the same arguments. repeats.ts checks them.
    if (entry.body?.needs?.undoes !== undefined) return;
    if (entry.user !== null && entry.of === undefined) this.requests.push(entry);
    // If an update arrives a second time under another id, the server commits the second copy, too,
    // but this commit must change no row. It repeats the outcome, or says that it is in doubt.
    const isIdle = changesNothing(entry)
      && (isInDoubt(entry) || others.some(({ outcome }) => areEqual(withoutDetail(entry.outcome), withoutDetail(outcome))));
    if (other !== undefined && !isIdle && this.mayHaveMissed(other, entry)) {
      this.repeated.add(entry);
      return;
    }
    must(other === undefined || isIdle, 'no request is applied twice', () =>
      `${wish} as ${other === undefined ? '' : updateKey(other.id)} and ${key}`);
  }

  /**
   * True if the server need not recognize an update that arrives again, nor doubt it. That is so
   * only after the space was deleted.
   */
  mayHaveMissed(first: CommitEntry, again: CommitEntry): boolean {
    return firstIdOf(first) === firstIdOf(again) && this.wasDeletedBetween(first, again);
  }

  wasDeletedBetween(first: CommitEntry, again: CommitEntry): boolean {
    return this.deletions.some(({ csn }) => first.csn < csn && csn < again.csn);
  }

  #mustFollowItsReplica(entry: CommitEntry): void {
    const last = this.#seqByReplica.get(entry.id.replica) ?? 0;
    must(entry.id.seq === last + 1, "a replica's updates commit in order", () => `${updateKey(entry.id)} after seq ${last}`);
  }

  #mustFollowItsContext(entry: CommitEntry): void {
    const context = entry.body?.context;
    if (context === undefined) return;
    const isLate = 0 < context.csn && context.csn < this.#deletedCsn;
    must(!isLate || isForDeleted(entry), 'no row of a deleted space comes back', () =>
      `${updateKey(entry.id)} saw csn ${context.csn}, the space was deleted at ${this.#deletedCsn}`);
    must(context.csn < entry.csn, 'causal order holds', () => `${updateKey(entry.id)} saw csn ${context.csn}, has ${entry.csn}`);
    for (const [replica, seq] of Object.entries(context.vector)) {
      must((this.#seqByReplica.get(replica) ?? 0) >= seq, 'causal order holds', () =>
        `${updateKey(entry.id)} saw ${replica}/${seq}, which is not committed before it`);
    }
  }
}

type Call = Pick<Update, 'id' | 'formerly' | 'name' | 'args' | 'at' | 'needs'>;

/**
 * The same text for all commits of one call. Without arguments, its first id and time must do. So
 * they must for a retry, which has the arguments of its conflict (see `checkRetries`).
 */
function wishOf(call: Call): string {
  const { id, formerly = id, name, args, at } = call;
  return canonical(OVER_SPACES.has(name) || args === null || retriesAnother(call) ? [name, updateKey(formerly), at] : [name, args]);
}

/** False if the retry of a lost update names its own first id, and so is a copy of that call. */
export function retriesAnother({ formerly, at, needs }: Pick<Update, 'formerly' | 'at' | 'needs'>): boolean {
  const retries = needs?.retries;
  if (retries === undefined) return false;
  if (formerly === undefined || retries.at !== at) return true;
  return updateKey(standInFor(formerly)) !== updateKey(standInFor(retries));
}

/** True if an earlier retry of the same conflict has decided the outcome of this commit. */
function repeatsRetry({ entries }: Truth, entry: CommitEntry): boolean {
  const retries = entry.body?.needs?.retries;
  return retries !== undefined && changesNothing(entry) && entries.slice(0, entry.csn - 1).some(({ body, outcome }) =>
    outcome.kind !== 'rejected' && areEqual(body?.needs?.retries, retries) && areEqual(outcome, entry.outcome));
}

/**
 * Peers get no detail of a mutation that uses other spaces or has `server` rules. The work of
 * `transact` is such a mutation, although no app defines it.
 */
function hasPrivateDetail(app: AppDefinition, name: string): boolean {
  const mutation = app.definitions.get(name);
  return name === TRANSACT || mutation?.spaces !== undefined || mutation?.server !== undefined;
}

/** True if the update was rejected because it was written before the space was deleted. */
const isForDeleted = ({ outcome }: CommitEntry): boolean =>
  outcome.kind === 'rejected' && outcome.code === SPACE_DELETED;

/** Only a server stops code, so a device can't find the detail by running the update itself. */
const wasStopped = (entry: CommitEntry | undefined): boolean =>
  entry?.outcome.kind === 'rejected' && entry.outcome.code === 'limit-exceeded';

const isInDoubt = ({ outcome }: CommitEntry): boolean =>
  outcome.kind === 'rejected' && outcome.code === 'maybe-applied';

/** True if the commit lacks its arguments, as it does if its author may not write. */
const isUnentitled = ({ body, effects }: CommitEntry): boolean =>
  body?.args === null && !OVER_SPACES.has(body.name) && Object.keys(rowsAfter([{ effects }])).length === 0;

/** True if the commit only fills the number of an update that a peer has brought for a copy. */
const isOfCopy = ({ outcome }: CommitEntry): boolean =>
  outcome.kind === 'rejected' && outcome.code === 'replica-cloned';

export const firstIdOf = ({ id, body }: CommitEntry): string => updateKey(body?.formerly ?? id);

/** True for two undos of one update. Older clients name that update only by its present id. */
export function undoSameUpdate(one: CommitEntry, other: CommitEntry): boolean {
  const a = one.body?.needs;
  const b = other.body?.needs;
  if (a?.undoes === undefined || b?.undoes === undefined) return false;
  if (a.undone === undefined || b.undone === undefined) return updateKey(a.undoes) === updateKey(b.undoes);
  return a.undone.at === b.undone.at && updateKey(standInFor(a.undone)) === updateKey(standInFor(b.undone));
}

/**
 * The codes with which a server rejects an update because it was written for another version of the
 * app. In the simulation this must not happen: the server converts the arguments, or the update
 * waits for a newer server.
 */
const MISFITS: ReadonlySet<string> = new Set(['mutation-unknown', 'mutation-outdated', 'args-invalid']);

function mustNotFailForItsVersion({ id, outcome }: CommitEntry): void {
  const isMisfit = outcome.kind === 'rejected' && MISFITS.has(outcome.code);
  must(!isMisfit, 'no update is rejected because of its version', () => `${updateKey(id)} ${canonical(outcome)}`);
}

function mustBeSame(a: CommitEntry, b: CommitEntry, promise: string): void {
  const same = a.csn === b.csn && updateKey(a.id) === updateKey(b.id)
    && areEqual(a.outcome, b.outcome)
    && areEqual(a.effects, b.effects);
  must(same, promise, () => `csn ${a.csn}: ${JSON.stringify(a)} / ${JSON.stringify(b)}`);
}

/**
 * Checks a commit that a replica has received: it must be the one that the servers chose. Otherwise
 * an acknowledged commit was lost or changed. Only the details of rejections and the ids of
 * `transact` may be left out, and a take-over may lower the numbers of partners.
 */
export function checkLearned(truth: Truth, client: string, entry: CommitEntry): void {
  const known = truth.entries[entry.csn - 1];
  must(known !== undefined, 'no acknowledged commit is lost', () => `${client} knows csn ${entry.csn} of ${updateKey(entry.id)}`);
  if (known !== undefined) mustBeSame(withoutDetails(known), withoutDetails(entry), 'no acknowledged commit is lost');
}

/** Checks that a client has got the details of its own user's rejections, and no others. */
export function checkDetail(truth: Truth, user: string, { csn, outcome }: CommitEntry): void {
  const known = truth.entries[csn - 1];
  if (known?.outcome.kind !== 'rejected') return;
  const meant = known.user === user ? known.outcome : forOthers(known.outcome);
  must(canonical(outcome) === canonical(meant), 'only its author gets the detail of a rejection', () =>
    `${user} has ${JSON.stringify(outcome)} for csn ${csn} of ${known.user}`);
}

/**
 * Checks that a device keeps a commit of another user without its arguments and its detail, whoever
 * has brought it. From a server, it must have got the arguments of its own user.
 */
export function checkArguments(user: string, entry: CommitEntry, isFromServer: boolean): void {
  const { csn, body, outcome } = entry;
  const found = (): string => `${user} has ${JSON.stringify([body, outcome])} for csn ${csn} of ${entry.user}`;
  if (entry.user === user) {
    must(!isFromServer || !isWithheld(body), "an author's devices get the arguments", found);
    return;
  }
  const hasArgs = (body?.args ?? null) !== null || Boolean(body?.needs?.retries?.argsHash);
  must(!hasArgs, "no device holds another user's arguments from a commit", found);
  must(areEqual(outcome, forOthers(outcome)), 'only its author gets the detail of a rejection', found);
}

/** Every reader may see the detail of these rejections, because it is only the ID of an update. */
const NAMING_NEEDED = ['dependency-refused', 'dependency-review', 'dependency-unknown', 'undo-outdated'];

function forOthers(outcome: Outcome): Outcome {
  const isPublic = areEqual(outcome, ALREADY_DONE) || (outcome.kind === 'rejected' && NAMING_NEEDED.includes(outcome.code));
  return isPublic ? outcome : withoutDetail(outcome);
}

const withoutDetail = <T extends object>(fields: T): T =>
  // reason: `detail` is optional wherever it occurs.
  Object.fromEntries(Object.entries(fields).filter(([name]) => name !== 'detail')) as T;

const withoutDetails = ({ csn, at, id, lamport, user, outcome, effects }: CommitEntry): CommitEntry => ({
  csn, at, id, lamport, user, outcome: withoutDetail(outcome),
  effects: effects.filter(({ table }) => table !== TRANSACTED_TABLE && table !== PARTNER_TABLE).map((effect) =>
    (effect.table === OUTCOME_TABLE && effect.row !== null ? { ...effect, row: withoutDetail(effect.row) } : effect)),
});

/**
 * Checks an update that wrote to several spaces: a client must show its effects in all of them
 * together. A client may give up waiting if the commits of one space are more than two seconds
 * late.
 *
 * `csnOf` returns how many commits the client has in a space, or undefined if the space is not
 * open. The commit in the space where the update was made names all the others. Each of the others
 * names only that one. So they may appear one after the other if that space is not open, or was
 * already up to date.
 */
export function checkJoined(
  truth: Truth, { csn, parts = {}, of }: CommitEntry,
  { client, csnOf, now }: {
    readonly client: string; readonly now: number;
    readonly csnOf: (space: string) => number | undefined;
  },
): void {
  // The clock of a client shows whole milliseconds.
  if (truth.ageOf(csn, now) >= partsWaitMs - 1) return;
  const joined = Object.entries(parts);
  if (of !== undefined) joined.push([of.space, of.csn]);
  for (const [space, needed] of joined) {
    const has = csnOf(space) ?? Infinity;
    must(has >= needed, 'an update appears in all open spaces together', () =>
      `${client} has csn ${csn}, but ${space} only up to ${has} instead of ${needed}`);
  }
}

/**
 * Checks that a receipt tells its author the truth. Either the log has the author's update under
 * this id with this outcome, or the receipt says that the outcome is unknown.
 */
export function checkReceipt(truth: Truth, receipt: {
  readonly id: UpdateId; readonly name: string; readonly args: unknown; readonly at: number;
  readonly outcome: { readonly kind: string; readonly was?: { readonly kind: string } };
}, { app, hasPeers, isFromBundle = false, history = '' }: {
  readonly app: AppDefinition; readonly hasPeers: boolean; readonly isFromBundle?: boolean;
  /** The history that the author's replica follows, if it may be an older one. */
  readonly history?: string;
}): void {
  const key = updateKey(receipt.id);
  // After the server was restored from a backup, a receipt still says what it said before. So look
  // into the older histories, too.
  const entries = truth.histories.flatMap((each) => each.get(key) ?? []);
  // If a liar gives two updates the same id, each side of a split group may commit another one.
  const isOwn = ({ body }: CommitEntry): boolean => body?.name === receipt.name && body.at === receipt.at;
  // An update from a file can be committed before and after a restore, with different outcomes. A
  // replica that has not heard of the restore can only know the outcome in its own history.
  const entry = (truth.hasBranches ? entries.find(isOwn) : truth.of(history).get(key)) ?? entries[0];
  must(entry !== undefined, 'a receipt tells the truth', () => `${key} is in no log`);
  if (receipt.outcome.kind === 'unknown') return;
  // A tab that was away may first hear of a commit after a restore has taken it back.
  const { id, name, args, at, outcome: { was } } = receipt;
  if (was !== undefined) {
    const isLost = truth.histories.some((each) => each.get(key) === undefined);
    must(isLost, 'a receipt tells the truth', () => `${key} is rolled back, but in every log`);
    return checkReceipt(truth, { id, name, args, at, outcome: was }, { app, hasPeers, isFromBundle });
  }
  // A deputy has not got the details of other users' rejections, so its history lacks them. Nor
  // has the writer of a bundle, nor a peer if the detail is private (public-entry.ts).
  const mayBeFromPeer = hasPeers && (hasPrivateDetail(app, name) || wasStopped(entry));
  const isBare = (truth.hasBranches || isFromBundle || mayBeFromPeer) && !('detail' in receipt.outcome);
  if (entry !== undefined && isForDeleted(entry)) {
    const expected = isBare && hasPrivateDetail(app, name) ? { kind: 'rejected', code: SPACE_DELETED } : entry.outcome;
    must(canonical(expected) === canonical(receipt.outcome), 'a receipt tells the truth', () =>
      `${key}: ${canonical(entry.outcome)} / ${canonical(receipt.outcome)}`);
    return;
  }
  // The log does not keep the arguments of `transact`, or of updates over several spaces.
  const hasArgs = receipt.name !== TRANSACT && !OVER_SPACES.has(receipt.name)
    && !(entry !== undefined && isUnentitled(entry));
  const callOf = (call: { name: string; args: unknown; at: number } | undefined): unknown =>
    [call?.name, hasArgs ? presentArgs(call?.args) : call?.at];
  const committed = canonical([callOf(entry?.body), entry && isBare ? withoutDetail(entry.outcome) : entry?.outcome]);
  const told = canonical([callOf(receipt), receipt.outcome]);
  must(committed === told, 'a receipt tells the truth', () => `${key}: ${committed} / ${told}`);
}

/**
 * Checks updates that a replica has read from a file. They must be committed, perhaps under new
 * ids, or have been committed before the server was restored. The replica must be told the right
 * outcome.
 *
 * There is an exception: two updates can have the same id. A replica cannot distinguish them if it
 * has received all rows instead of single commits.
 */
export function checkCarried(truth: Truth | undefined, { client, updates, receipt, hasReadBundle, hasPeers }: {
  readonly client: string;
  /** Another user's bundle has the commits without the details of rejections. */
  readonly hasReadBundle?: boolean;
  /** So has a peer. */
  readonly hasPeers?: boolean;
  readonly updates: readonly Update[];
  /** The receipt of the last update. */
  readonly receipt: { readonly stage: string; readonly outcome: { readonly kind: string } };
}): void {
  const promise = 'an update from a file is committed';
  for (const update of updates) {
    const key = updateKey(update.id);
    const hasHappened = truth?.everBorn(key) === true || truth?.asked(update).length !== 0 ||
      truth.tooOld(update).length > 0;
    must(hasHappened, promise, () => `${key}, read at ${client}, is in no log`);
  }
  const last = updates.at(-1);
  const told = canonical(receipt.outcome);
  must(receipt.stage === 'committed', promise, () => `${last && updateKey(last.id)} is ${receipt.stage} at ${client}`);
  // If the server was restored and has lost the update, its author decides whether to repeat it. So
  // no outcome is expected.
  if (last === undefined || ['unknown', 'rolled-back'].includes(receipt.outcome.kind)) return;
  const mayBeBare = hasReadBundle || hasPeers;
  const outcomes = [...truth?.asked(last) ?? [], ...truth?.tooOld(last) ?? []]
    .flatMap(({ outcome }) => (mayBeBare ? [outcome, withoutDetail(outcome)] : [outcome])).map((one) => canonical(one));
  must(outcomes.includes(told), 'a receipt tells the truth', () =>
    `${updateKey(last.id)} at ${client}: ${outcomes.join()} / ${told}`);
}

/** What a client tells its user about updates that a restored server has lost. */
export interface ToldOfRestores {
  /**
   * The updates that `conflicts` lists as `rolled-back`, and those that the user has already
   * dismissed or repeated there.
   */
  readonly keys: ReadonlySet<string>;
  /**
   * How many other updates were reported as lost. The replica does not have them any more, so the
   * report says only how many there are.
   */
  readonly counted: number;
}

/**
 * Checks that no saved update is lost without a word. It must be committed, or its author must have
 * been told that a restored server has lost it. There are two exceptions: rejected updates, and an
 * undo if the user has undone the same update again.
 */
export function checkRolledBack(
  truth: Truth, saved: ReadonlyMap<string, string>, { keys, counted }: ToldOfRestores,
): void {
  const missing = [...saved.keys()].filter((key) => {
    if (truth.csnByUpdate.has(key) || keys.has(key)) return false;
    const former = truth.formers.map((each) => each.truth.get(key) ?? each.truth.issuedAnew(key))
      .find((entry) => entry !== undefined);
    // Another device of the user may have imported the update, which is then no longer lost.
    const again = truth.allIssuedAnew(key).filter(({ body }) => body?.at === former?.body?.at);
    if (again.some(({ outcome }) => outcome.kind !== 'rejected')) return false;
    // The side of a split that stays may have got the update from a peer, under its first id.
    const first = former?.body?.formerly;
    const twin = truth.hasBranches && first !== undefined ? truth.get(updateKey(first)) : undefined;
    if (twin !== undefined && twin.body?.at === former?.body?.at) return false;
    const undoes = former?.body?.needs?.undoes;
    // If the second undo was lost in turn, the user must hear of that one instead.
    const later = truth.formers.slice(0, Math.max(0, truth.formers.findIndex((each) => each.truth.get(key))))
      .flatMap((each) => (each.truth.issuedAnew(key) ? [] : each.truth));
    const isUndoneAgain = undoes !== undefined && [...later, truth].some((each) =>
      [undoes, ...repeatsOf(undoes, truth, each)].some((id) => each.isUndone(id)));
    return former?.outcome.kind !== 'rejected' && !isUndoneAgain;
  });
  must(missing.length <= counted, 'users hear what a restored server has forgotten', () =>
    `of ${missing.join(', ')} only ${counted} were reported at ${[...saved.values()][0]}`);
}

/** The new ids under which `history` has an update that a former history of `truth` had as `id`. */
function repeatsOf(id: UpdateId, truth: Truth, history: Truth): UpdateId[] {
  const lost = truth.formers.flatMap((each) => each.truth.get(updateKey(id)) ?? []);
  const isRepeat = (entry: CommitEntry): boolean =>
    lost.some((one) => firstIdOf(one) === firstIdOf(entry) && one.body?.at === entry.body?.at);
  return history.entries.filter(isRepeat).map((entry) => entry.id);
}

export type RowsByTable = Readonly<Record<string, readonly (readonly [key: string, row: unknown])[]>>;

const INNER_TABLES: ReadonlySet<string> = new Set([FILE_TABLE, FORM_TABLE, IMPORT_TABLE, MIGRATION_TABLE, OUTCOME_TABLE, OVERTAKEN_TABLE, PARTNER_TABLE, TRANSACTED_TABLE]);

/** The rows that exist after these commits. */
export function rowsAfter(entries: readonly Pick<CommitEntry, 'effects'>[]): RowsByTable {
  const tables = new Map<string, Map<string, unknown>>();
  const apply = (effect: Effect): void => {
    // Leave out the server's own tables, which apps cannot read.
    if (INNER_TABLES.has(effect.table)) return;
    const table = tables.get(effect.table) ?? new Map<string, unknown>();
    tables.set(effect.table, table);
    if (effect.row === null) table.delete(effect.key);
    else table.set(effect.key, effect.row);
  };
  for (const entry of entries) entry.effects.forEach(apply);
  const rows: Record<string, readonly (readonly [string, unknown])[]> = {};
  for (const [name, table] of tables) {
    rows[name] = [...table].sort(([a], [b]) => (a < b ? -1 : 1));
  }
  return rows;
}

export function checkEqualRows(a: RowsByTable, b: RowsByTable, promise: string): void {
  for (const table of new Set([...Object.keys(a), ...Object.keys(b)])) {
    const left = new Map(a[table] ?? []);
    const right = new Map(b[table] ?? []);
    for (const key of new Set([...left.keys(), ...right.keys()])) {
      const [l, r] = [left.get(key), right.get(key)];
      must(areEqual(l, r), promise, () => `${table}/${key}: ${canonical(l)} / ${canonical(r)}`);
    }
  }
}

/**
 * Checks the rule of the simulated app: a room has at most one booking in an hour. `rows` are the
 * rows of one space.
 */
export function checkNoDoubleBooking(rows: RowsByTable, where: string): void {
  const taken = new Map<string, string>();
  for (const [key, row] of rows['booking'] ?? []) {
    // reason: rows of the simulated app's booking table.
    const { room, hour } = row as { room: string; hour: number };
    const slot = `${room} at ${hour}`;
    const other = taken.get(slot);
    must(other === undefined, 'no room is booked twice', () => `${where}: ${slot} by ${other} and ${key}`);
    taken.set(slot, key);
  }
}

/**
 * Even a repeat notes which updates its author had seen, because the author's next updates don't
 * name them again (`Overtaken.bequeathing`). Writing that note also deletes expired rows. A second
 * retry also gets a correction, which says that it has inserted nothing.
 */
export function changesNothing({ id, effects: all }: CommitEntry): boolean {
  const effects = all.filter((effect) => !isCorrection(effect));
  const [note, ...expired] = effects;
  if (note === undefined) return true;
  return String(keyValue(note.key)).endsWith(`/.used.behind.${id.replica}`)
    && effects.every(({ table }) => table === TRANSACTED_TABLE)
    && expired.every(({ row }) => row === null);
}

/**
 * Checks that each counter is the sum of all additions that were applied. Otherwise an update was
 * lost or applied twice.
 */
export function checkCounters(truth: Truth, rows: RowsByTable): void {
  const sums = new Map<string, number>();
  const counted = new Set<string>();
  for (const entry of truth.present) {
    if (entry.body?.name !== 'add' || entry.outcome.kind !== 'applied') continue;
    // An addition may be committed a second time under another id, and an update may be undone a
    // second time. The second commit changes nothing, so do not count it.
    const { at, formerly = entry.id, needs } = entry.body;
    // A commit may name the stand-in for its first id (unproved-ids.ts).
    const firsts = [formerly, standInFor(formerly)].map((first) => `${updateKey(first)} ${at}`);
    if (needs?.undoes) firsts.push(`undo of ${updateKey(needs.undoes)}`);
    if (needs?.undone) firsts.push(`undo of ${updateKey(standInFor(needs.undone))} ${needs.undone.at}`);
    if (changesNothing(entry) && firsts.some((first) => counted.has(first))) continue;
    if (repeatsRetry(truth, entry)) continue;
    for (const first of firsts) counted.add(first);
    // reason: arguments of the simulated app's own mutation.
    const { id, by, amount } = entry.body.args as { id: string; by?: number; amount?: number };
    sums.set(id, (sums.get(id) ?? 0) + (by ?? amount ?? NaN));
  }
  const totals = new Map((rows['counter'] ?? []).map(([key, row]) =>
    // reason: rows of the simulated app's counter table.
    [key, (row as { total: number }).total]));
  for (const [id, sum] of sums) {
    must(totals.get(id) === sum, 'each update is applied once', () => `counter ${id} is ${totals.get(id)}, not ${sum}`);
  }
}

/**
 * Checks that updates over several spaces neither make nor lose money. Each update takes from some
 * spaces what it gives to others.
 */
export function checkMoney(truths: ReadonlyMap<string, Truth>): void {
  /** How much each commit has changed the money of its space. */
  const changes = new Map<string, number>();
  for (const [space, { entries, deletions }] of truths) {
    let before = EUROS;
    for (const { csn, effects } of entries) {
      if (deletions.some((deletion) => deletion.csn === csn)) before = EUROS;
      // reason: rows of the simulated app's purse table.
      const purse = effects.findLast(({ table }) => table === 'purse')?.row as Purse | undefined;
      changes.set(`${space} ${csn}`, (purse?.euros ?? before) - before);
      before = purse?.euros ?? before;
    }
  }
  for (const [space, { entries, reportedHalves }] of truths) {
    for (const { csn, of, parts = {}, body } of entries) {
      if (of !== undefined || reportedHalves.has(csn)) continue;
      const places = [`${space} ${csn}`, ...Object.entries(parts).map(([other, part]) => `${other} ${part}`)];
      const each = places.map((place) => changes.get(place) ?? 0);
      must(each.reduce((all, one) => all + one, 0) === 0, 'gifts neither make nor lose money', () =>
        `${body?.name ?? 'a commit'} changes ${places.join(', ')} by ${each.join(', ')}`);
    }
  }
}

/** Checks the sum of all money. `euros` is what each space has at one moment. */
export function checkSum(euros: readonly number[]): void {
  const sum = euros.reduce((all, one) => all + one, 0);
  must(sum === EUROS * euros.length, 'gifts neither make nor lose money', () => `${euros.join(' + ')} is ${sum}`);
}

/**
 * Returns the rows as a client with version 2 of the app shows them: migrated by the server, or
 * else by the client itself.
 */
export function migratedRows(rows: RowsByTable): RowsByTable {
  const counter = (rows['counter'] ?? []).map(([key, row]) =>
    // reason: rows of the simulated app's counter table.
    [key, { lifts: 1, ...(row as object) }] as const);
  return { ...rows, counter };
}

/**
 * Checks that each row is migrated to version 2 only once, even if another server becomes the
 * leader meanwhile.
 */
export function checkMigrations(rows: RowsByTable, isAllMigrated: boolean): void {
  for (const [key, row] of rows['counter'] ?? []) {
    // reason: rows of the simulated app's counter table.
    const { lifts } = row as { readonly lifts?: number };
    const isRight = lifts === 1 || (!isAllMigrated && lifts === undefined);
    must(isRight, 'a row is migrated once', () => `counter ${key} was migrated ${lifts ?? 0} times`);
  }
}

/**
 * Checks updates that depend on other updates. If one of these was rejected, the update must be
 * rejected, too, with the code that its mutation chose. No other update may be rejected with such a
 * code.
 */
export function checkNeeds(truth: Truth): void {
  const { entries, csnByUpdate } = truth;
  const repeated = new Set([...truth.repeated].map(firstIdOf));
  const csnByFirst = new Map(entries.map((entry) => [firstIdOf(entry), entry.csn]));
  for (const entry of entries) {
    const { id, outcome, body } = entry;
    const needs = body?.needs;
    // Skip an update that was committed a second time. Its outcome is that of the first commit,
    // although it names the updates that it needs by other ids.
    if (body !== undefined && truth.asked({ ...body, id })[0] !== entry) continue;
    if (repeatsRetry(truth, entry)) continue;
    const code = outcome.kind === 'rejected' ? outcome.code : '';
    // These rejections come before the server looks at what an update needs.
    if (isUnentitled(entry) || isInDoubt(entry)) continue;
    // `checkRetries` verifies the reason for this one.
    if (code === 'already-retried' && needs?.undoes === undefined) continue;
    if (isForDeleted(entry) || isOfCopy(entry) || code === 'forbidden' || code === 'overtaken') continue;
    // An answer may depend on an update of another space (authors.ts).
    if (body?.name === 'answer') continue;
    const isByNeeds = code.startsWith('dependency-');
    const needed = needs === undefined ? [] : [...neededBy(needs)]
      .map(updateKey).map((key) => entries[(csnByUpdate.get(key) ?? csnByFirst.get(key) ?? 0) - 1]);
    // If an update was applied twice, the second copy may have another outcome than the first, and
    // other updates may depend on either copy.
    if (needed.some((one) => one !== undefined && repeated.has(firstIdOf(one)))) continue;
    const isRefused = needed.some((entry) => entry?.outcome.kind === 'rejected');
    // The server may have forgotten the outcome of the other update, since it does not remember
    // every outcome for ever.
    if (code === 'dependency-unknown' && needed.length > 0) continue;
    // The guard may stop a run before it has looked at the needs. That is a rejection, too.
    if (isRefused && code === 'limit-exceeded') continue;
    must(isByNeeds === isRefused, 'an update that depends on a rejected one is rejected, and no other', () =>
      `${updateKey(id)} is ${JSON.stringify(outcome)}, needs ${JSON.stringify(needs)}`);
    const expected = needs?.policy === 'review' ? 'dependency-review' : 'dependency-refused';
    must(!isByNeeds || code === expected, 'it is rejected with the code of its policy', () => `${updateKey(id)}: ${code}`);
    // The undos of the simulated app need nothing but the update that they undo.
    const [undone] = needed;
    if (needs?.undoes === undefined || undone === undefined || isRefused) continue;
    const isOutdated = canonical(undone.outcome) !== canonical(needs.undoneAs ?? { kind: 'applied' });
    // A second undo of the same update repeats the outcome of the first, and writes nothing.
    const isRight = isOutdated ? entry.effects.every(({ table }) => table[0] === '.') : code !== 'undo-outdated';
    must(isRight, 'an undo applies only to the outcome for which it was made', () =>
      `${updateKey(id)} is ${JSON.stringify(outcome)} after ${JSON.stringify(undone.outcome)}, needs ${JSON.stringify(needs)}`);
  }
}

type OwnReceipt = Pick<Receipt, 'id' | 'name' | 'at' | 'outcome'>;

/**
 * Checks what a client shows while it runs: never an older state than before, and always its own
 * updates.
 */
export class SessionChecker {
  readonly #client: string;
  readonly #truth: Truth;
  #csn = 0;
  /**
   * The receipts of the client's own updates, each with the first id of its update. A receipt knows
   * only the latest id that the client has heard of.
   */
  readonly #own = new Map<OwnReceipt, UpdateId>();

  constructor(client: string, truth: Truth) {
    this.#client = client;
    this.#truth = truth;
  }

  wrote(receipt: OwnReceipt): void {
    this.#own.set(receipt, receipt.id);
  }

  /** Call this at each read, with the updates that are still pending at the client. */
  read(csn: number, pending: readonly Pick<Update, 'id' | 'formerly'>[]): void {
    must(csn >= this.#csn, 'reads are monotonic', () => `${this.#client} went from csn ${this.#csn} to ${csn}`);
    this.#csn = csn;
    const held = new Map(pending.map(({ id, formerly = id }) => [updateKey(id), formerly]));
    for (const [receipt, first] of this.#own) {
      const key = updateKey(receipt.id);
      const isSettled = this.#commitsOf(receipt, first).some((entry) => entry.csn <= csn);
      must(isSettled || held.has(key), 'a replica shows its own updates', () => `${this.#client} no longer holds ${key}`);
      if (isSettled) this.#own.delete(receipt);
      else this.#own.set(receipt, held.get(key) ?? first);
    }
  }

  /**
   * The leader tab may reissue an update, and another tab may then get rows that skip its commit.
   * That tab never hears of the new id, so its receipt keeps the old one and says `unknown`.
   */
  #commitsOf(receipt: OwnReceipt, first: UpdateId): readonly CommitEntry[] {
    const truth = this.#truth;
    const direct = truth.get(updateKey(receipt.id));
    const commits = direct === undefined ? [] : [direct];
    if (receipt.outcome.kind !== 'unknown') return commits;
    const reissued = truth.entries.filter((entry) => firstIdOf(entry) === updateKey(first)
      && entry.body?.name === receipt.name && entry.body.at === receipt.at);
    return [...commits, ...reissued, ...truth.tooOld(receipt)];
  }
}

/** Whether two values have the same `canonical` text. It is much faster than writing both. */
export function areEqual(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (a === null || b === null || typeof a !== 'object' || typeof b !== 'object') return canonical(a) === canonical(b);
  if (Array.isArray(a) || Array.isArray(b)) {
    return Array.isArray(a) && Array.isArray(b) && a.length === b.length && a.every((item, at) => areEqual(item, b[at]));
  }
  const names = Object.keys(a);
  return names.length === Object.keys(b).length
    && names.every((name) => Object.hasOwn(b, name) && areEqual(Reflect.get(a, name), Reflect.get(b, name)));
}

/** The same text for equal values, whatever the order of their fields. */
export function canonical(value: unknown): string {
  if (value === null || typeof value !== 'object') return JSON.stringify(value) ?? 'undefined';
  if (Array.isArray(value)) return `[${value.map(canonical).join(',')}]`;
  const fields = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${fields.map(([name, field]) => `${JSON.stringify(name)}:${canonical(field)}`).join(',')}}`;
}
