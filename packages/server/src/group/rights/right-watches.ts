/**
 * Keeps the rights of open connections in step with the rows from which the app's `access` takes
 * them. Asking only when a space is opened would let a removed member read on.
 *
 * A watch runs the rule when it starts, and again after each executed commit that writes what the
 * rule has read. The executed rows are ahead of the log, and a new leader may drop them. So:
 *
 * 1. An answer takes effect only when the commits that it has seen are chosen. Until then it waits,
 *    behind earlier answers.
 * 2. Answers take effect in `Group.tell`, before the connections send the commits of that turn.
 * 3. While the right *may* have ended, the connection gets no commits. That is the case while such
 *    an answer waits, and while the rule space has voted for a transaction that writes what the
 *    rule has read: the home of that transaction may have committed it already.
 * 4. A deposed leader may lack an invitation, and `access-ended` makes a device delete its rows. So
 *    the first answer refuses only after the log has confirmed this leader.
 */
import type { CommitEntry, Effect, ReadSet, SpaceId } from '@oxbow/sdk/internal';
import { ACCESS_FAILED } from '../../space/running/access-rule.js';
import type { AccessRule, RuleFailure } from '../../space/running/access-rule.js';
import type { SpaceActor } from '../../space/actor.js';
import { either, includesRead, type Right } from '../../space/running/right.js';
import type { Barriers } from '../reads/barriers.js';
import type { Guest, SpaceDirectory } from '../spaces/space-directory.js';

/** The connection whose right is watched. */
export interface Watcher {
  readonly user: string;
  /** What the token gives besides `ask`. */
  readonly given: Right;
  /** The first answer has taken effect, or another one. */
  rightChanged(): void;
  /** The right was in doubt, and commits may be sent again. */
  doubtEnded(): void;
  /** The watch has ended, because the rule has failed or its space was closed. */
  failed(code: string, message: string, isPassing: boolean): void;
}

/** Is called when something that the rule has read for it may have changed. */
export interface RuleReader {
  runRule(): void;
}

export interface RuleReads {
  readonly ruleSpace: SpaceId;
  /** See `namesOfReads`. */
  readonly rows: ReadonlySet<string>;
}

export interface WatchParts {
  readonly rule: AccessRule;
  readonly spaces: SpaceDirectory;
  readonly barriers: Pick<Barriers, 'ask'>;
  isHeld(space: SpaceId): boolean;
  /** See `Transactions.votedEffects`. */
  votedEffects(space: SpaceId): readonly Effect[] | undefined;
  /** See `Group.tellWhenFree`. */
  tellWhenFree(space: SpaceId): void;
}

/** How many first answers may wait for the log. */
const PROOFS_MAX = 16_384;

/** All watches of a group, by what their rules have read. */
export class RightWatches {
  readonly parts: WatchParts;
  readonly #readers = new Map<SpaceId, Map<string, Set<RuleReader>>>();
  #proofs = 0;

  constructor(parts: WatchParts) {
    this.parts = parts;
  }

  /** Call this after each executed commit. */
  executed(space: SpaceId, { effects }: CommitEntry): void {
    const readers = this.#readers.get(space);
    if (readers === undefined) return;
    const touched = new Set<RuleReader>();
    for (const name of new Set(effects.flatMap(namesOfWrite))) {
      for (const watch of readers.get(name) ?? []) touched.add(watch);
    }
    for (const watch of touched) watch.runRule();
  }

  /** The space has changed without its actor, which concerns readers that do not keep it open. */
  changedInStore(space: SpaceId): void {
    const readers = [...this.#readers.get(space)?.values() ?? []].flatMap((some) => [...some]);
    for (const reader of new Set(readers)) reader.runRule();
  }

  /** Replaces the names of what a watch has read in the rule space. */
  note(space: SpaceId, watch: RuleReader, before: Iterable<string>, now: Iterable<string>): void {
    const readers = this.#readers.get(space) ?? new Map<string, Set<RuleReader>>();
    for (const name of before) {
      const watches = readers.get(name);
      watches?.delete(watch);
      if (watches?.size === 0) readers.delete(name);
    }
    for (const name of now) {
      readers.set(name, (readers.get(name) ?? new Set<RuleReader>()).add(watch));
    }
    if (readers.size === 0) this.#readers.delete(space);
    else this.#readers.set(space, readers);
  }

  /** Calls `then` if this server still leads. Returns false if too many wait for that. */
  prove(then: () => void): boolean {
    if (this.#proofs >= PROOFS_MAX) return false;
    this.#proofs += 1;
    this.parts.barriers.ask({
      then: () => {
        this.#proofs -= 1;
        then();
      },
    });
    return true;
  }

  /** Call this when the barriers are forgotten. */
  forget(): void {
    this.#proofs = 0;
  }
}

interface WaitingAnswer {
  readonly right: Right | RuleFailure;
  /** The last commit of the rule space that the answer has seen. */
  readonly csn: number;
}

/** The right of one connection to one space. It keeps the rule space open. */
export class RightWatch implements Guest {
  readonly #watches: RightWatches;
  readonly #space: SpaceId;
  readonly #watcher: Watcher;
  /** Undefined before the start and after the end. */
  #ruleSpace: SpaceId | undefined;
  #actor: SpaceActor | undefined;
  #read: ReadonlySet<string> = new Set();
  #waiting: WaitingAnswer[] = [];
  /** The answer on the executed rows. */
  #newest: WaitingAnswer['right'] | undefined;
  #right: Right | undefined;
  #proof: 'none' | 'asked' | 'given' = 'none';
  #wasInDoubt = false;

  constructor(watches: RightWatches, space: SpaceId, watcher: Watcher) {
    this.#watches = watches;
    this.#space = space;
    this.#watcher = watcher;
  }

  get user(): string {
    return this.#watcher.user;
  }

  /** The right that is in effect. */
  get right(): Right {
    return this.#right ?? 'none';
  }

  /** When the rule space was last deleted. */
  get deletedAt(): number | undefined {
    return this.#actor?.deletedAt;
  }

  /** The right on the executed rows. */
  get newestRight(): Right {
    return typeof this.#newest === 'string' ? this.#newest : 'none';
  }

  /** What the newest answer depends on. Undefined after the end. */
  get reads(): RuleReads | undefined {
    return this.#ruleSpace && { ruleSpace: this.#ruleSpace, rows: this.#read };
  }

  start(): void {
    const { rule, spaces } = this.#watches.parts;
    const ruleSpace = rule.spaceOf(this.#space);
    if (typeof ruleSpace !== 'string') return this.#fail(ruleSpace);
    this.#ruleSpace = ruleSpace;
    spaces.want(ruleSpace, this);
  }

  end(): void {
    const ruleSpace = this.#ruleSpace;
    if (ruleSpace === undefined) return;
    this.#ruleSpace = undefined;
    this.#actor = undefined;
    this.#watches.note(ruleSpace, this, this.#read, []);
    this.#watches.parts.spaces.leave(ruleSpace, this);
  }

  spaceReady(actor: SpaceActor): void {
    const { parts } = this.#watches;
    this.#actor = actor;
    // A held space may lack an invitation, and its rows may not be migrated yet.
    if (parts.isHeld(actor.space)) parts.tellWhenFree(actor.space);
    else this.spaceChanged();
  }

  runRule(): void {
    const actor = this.#actor;
    if (actor === undefined) return;
    const answer = this.#watches.parts.rule.answer(actor.rows, this.user, this.#space);
    const read = namesOfReads(answer.reads);
    this.#watches.note(actor.space, this, this.#read, read);
    this.#read = read;
    const right = typeof answer.right === 'string'
      ? either(this.#watcher.given, answer.right) : answer.right;
    if (right === this.#newest) return;
    this.#newest = right;
    this.#waiting.push({ right, csn: actor.nextCsn - 1 });
  }

  /** Lets the answers take effect whose commits are chosen. */
  spaceChanged(): void {
    if (this.#newest === undefined) this.runRule();
    const chosenCsn = this.#actor?.chosenCsn ?? -1;
    const due = this.#waiting.findLast(({ csn }) => csn <= chosenCsn);
    if (due !== undefined && this.#mayTakeEffect(due.right)) {
      this.#waiting = this.#waiting.filter(({ csn }) => csn > chosenCsn);
      this.#takeEffect(due.right);
    }
    if (!this.#wasInDoubt) return;
    this.#wasInDoubt = false;
    this.#watcher.doubtEnded();
  }

  #mayTakeEffect(right: Right | RuleFailure): boolean {
    if (this.#right !== undefined || typeof right !== 'string') return true;
    if (this.#isVotedOn()) return false;
    if (includesRead(right) || this.#proof === 'given') return true;
    if (this.#proof === 'asked') return false;
    this.#proof = 'asked';
    const isAsked = this.#watches.prove(() => {
      this.#proof = 'given';
      this.spaceChanged();
    });
    if (!isAsked) this.spaceRefused(this.#space, 'server-busy', 'Too much waits.', true);
    return false;
  }

  #takeEffect(right: Right | RuleFailure): void {
    if (typeof right !== 'string') return this.#fail(right);
    if (right === this.#right) return;
    this.#right = right;
    this.#watcher.rightChanged();
  }

  /** True if no commits may be sent now. `doubtEnded` is called when it is worth asking again. */
  isInDoubt(): boolean {
    if (includesRead(this.#watcher.given)) return false;
    const isInDoubt = this.#waiting.some(endsReading) || this.#isVotedOn();
    this.#wasInDoubt ||= isInDoubt;
    return isInDoubt;
  }

  /** Like `isInDoubt`, but for any change of the right. A query tells `w` from `none`. */
  mayBeChanging(): boolean {
    const mayBe = this.#waiting.length > 0 || this.#isVotedOn();
    this.#wasInDoubt ||= mayBe;
    return mayBe;
  }

  /** If this is true, `spaceChanged` is called when the transaction is decided. */
  #isVotedOn(): boolean {
    const ruleSpace = this.#ruleSpace;
    if (ruleSpace === undefined) return false;
    const { parts } = this.#watches;
    const isRead = (effect: Effect): boolean =>
      namesOfWrite(effect).some((name) => this.#read.has(name));
    if (parts.votedEffects(ruleSpace)?.some(isRead) !== true) return false;
    parts.tellWhenFree(ruleSpace);
    return true;
  }

  #fail(failure: RuleFailure): void {
    this.#watches.parts.rule.report(failure);
    this.end();
    const message = `The app's access rule has failed for '${this.#space}'. The server's log says why.`;
    // Other rows may mend the rule, so the client should try again.
    this.#watcher.failed(ACCESS_FAILED, message, true);
  }

  spaceRefused(_space: SpaceId, code: string, message: string, isPassing: boolean): void {
    if (this.#ruleSpace === undefined) return;
    const why = `The right to '${this.#space}' depends on '${this.#ruleSpace}'. ${message}`;
    this.end();
    this.#watcher.failed(code, why, isPassing);
  }
}

const endsReading = ({ right }: WaitingAnswer): boolean =>
  typeof right !== 'string' || !includesRead(right);

/** A row is named by table and key. A scan counts as a read of its whole table. */
function namesOfReads({ keys, ranges }: ReadSet): ReadonlySet<string> {
  const names = new Set(ranges.map(({ table }) => table));
  for (const [table, found] of keys) for (const key of found) names.add(`${table} ${key}`);
  return names;
}

const namesOfWrite = ({ table, key }: Effect): readonly string[] => [table, `${table} ${key}`];
