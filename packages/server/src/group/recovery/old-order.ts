/**
 * Runs the updates that devices bring back after `oxbow restore --recover` in their old order. Each
 * names the lost commits that it followed (`FormerPlace`), and goes back to its sender until all of
 * its spaces have come that far. For a space of another group, that group's leader is asked.
 *
 * Some commits never return. So after the waiting period an update skips them, as soon as no
 * earlier update waits. A place is only a claim, so it holds others back only then, and not long.
 *
 * With `--hold`, new work goes back to its sender as well, until the recovery has ended.
 */
import { isCoordination, JOBS_LOCK, wasCommitted, wasCommittedIn, type RecoveryInfo } from '@oxbow/sdk/internal';
import { ALL, PRIMARY, type AppDefinition, type Reader } from '@oxbow/sdk/model';
import { decodeEffects, encodeEffects, invariant, isSpaceId } from '@oxbow/sdk/protocol';
import type {
  CommitEntry, Effect, FormerPlace, Parts, SpaceId, Update, UpdateId,
} from '@oxbow/sdk/protocol';
import { isMap } from '../../clients/rights.js';
import type { Intake, SpaceActor } from '../../space/actor.js';
import type { Author, Replay } from '../../space/ledger/author.js';
import { Inquiry, type AccessRule } from '../../space/running/access-rule.js';
import { either, includesWrite, type Right } from '../../space/running/right.js';
import type { TurnMessage, TurnQuestion } from '../../transactions/message.js';
import type { GroupContext } from '../parts/config.js';
import type { RecoveryPeriod, RecoveryStatus } from '../parts/recovery-period.js';
import type { SpaceDirectory } from '../spaces/space-directory.js';
import { SpaceOpener } from '../spaces/space-opener.js';
import { EarlierRows } from './earlier-rows.js';
import { statusOf } from './waiting-status.js';
import { WaitingLine, type Waiter } from './waiting-line.js';

export const RECOVERY_WAITS = 'recovery-waits';

type Refusal = Intake & { readonly kind: 'refused' };
export type Checked =
  | { readonly kind: 'ready'; readonly replay?: Replay }
  | Refusal
  | (Intake & { readonly kind: 'spaces-missing' })
  | {
    readonly kind: 'waits';
    readonly wait: { readonly isOver: boolean; readonly refusal: Refusal | undefined };
  };

/** A device asks again after a pause that grows between these two. */
const RETRY_MS_MIN = 250;
const RETRY_MS_MAX = 5_000;
/** A device that has not asked for this long loses its place in the line. */
const SILENT_MS = 30_000;
/** An update that has run keeps its place this long, because it may have let a guest in. */
const LINGER_MS = 3_000;
/** An update skips no commit before the other connected devices have had time to ask. */
const GATHER_MS = 2 * RETRY_MS_MAX;
/** After the period, how long an update waits for its right, and while nothing else returns. */
const RIGHT_MS = 60_000;
const OVERTIME_MS = 600_000;
/** Asking another group stops the updates behind this one. */
const ANSWER_MS = 1_000;
/** No device names more spaces in a place. */
const SPACES_MAX = 128;
const NEVER_US = Number.MAX_SAFE_INTEGER;
const READY: Checked = { kind: 'ready' };

/** The update with which a waiter has last asked in its home. */
interface Asking {
  readonly update: Update;
  readonly author: Author;
  was: FormerPlace;
  readonly sinceMs: number;
  /** The spaces of other groups that have answered, and whether it is the update's turn there. */
  readonly answers: Map<SpaceId, boolean>;
  /** The space for which the update has last gone back to its sender. */
  awaited?: SpaceId | undefined;
  /** True if that wait is over, and the sender has not been told yet. */
  isWoken?: boolean;
  /** See `Replay`. */
  readonly earlierRows: Map<SpaceId, readonly Effect[]>;
  isPutOff?: boolean;
}

export class OldOrder {
  readonly earlierRows: EarlierRows;
  readonly #node: GroupContext;
  readonly #spaces: SpaceDirectory;
  readonly #opener: SpaceOpener;
  readonly #rule: AccessRule | undefined;
  readonly #line = new WaitingLine((space) => {
    const ruleSpace = this.#rule?.spaceOf(space);
    return typeof ruleSpace === 'string' ? ruleSpace : space;
  });
  readonly #asking = new WeakMap<Waiter, Asking>();
  /** The waiters whose updates no longer wait for anything. */
  readonly #givenUp = new WeakSet<Waiter>();
  /** The spaces in which places have moved without a commit, and the homes of woken updates. */
  readonly #moved = new Set<SpaceId>();
  readonly #woken: SpaceId[] = [];
  readonly #informed = new Set<SpaceId>();
  /** When the open questions to other groups are given up, the earliest first. */
  #deadlines: number[] = [];

  constructor(node: GroupContext, spaces: SpaceDirectory, rule: AccessRule | undefined) {
    this.#node = node;
    this.#spaces = spaces;
    this.#opener = new SpaceOpener(spaces);
    this.#rule = rule;
    this.earlierRows = new EarlierRows(node.budgets);
  }

  /** Call it for the next update of a replica. */
  check(actor: SpaceActor, update: Update, author: Author): Checked {
    const isNext = update.id.seq === actor.executedSeq(update.id.replica) + 1;
    invariant(isNext, 'only the next update of a replica waits for its old place');
    const { was } = update.context;
    if (!wasCommitted(was) && this.#isHeld(actor.space, update)) return this.#held(update);
    // A worker's lock must not wait for a lost job, which may wait to see that there is a worker.
    if (was === undefined || (!wasCommitted(was) && isCoordination(update.name))) return READY;

    const { now, elapsedMs } = this.#node.turn;
    const waiter = this.#line.enter(actor.space, whoOf(actor.space, update.id), elapsedMs);
    const known = this.#asking.get(waiter);
    const asking: Asking = known?.update.id.seq === update.id.seq ? known : {
      update, was, author, sinceMs: elapsedMs, answers: new Map(), earlierRows: new Map(),
    };
    this.#asking.set(waiter, asking);
    asking.was = was;
    asking.awaited = undefined;
    waiter.count = 1 + (was.left ?? 0);
    waiter.untilMs = elapsedMs + SILENT_MS;
    const isDoomed = actor.admission.rejectionOf(update, author, now) !== undefined;
    const idleMs = Math.min(this.#overtimeMs(waiter.sinceMs), now - this.#period.progressAt);
    if (idleMs >= OVERTIME_MS) this.#givenUp.add(waiter);
    if (isDoomed || this.#givenUp.has(waiter)) return READY;
    if (wasCommitted(was)) this.#period.prolongHold(actor.space, now);
    return this.#askSpaces(waiter, asking, author) ?? this.#ready(actor.space, asking);
  }

  /** Returns undefined if it is the update's turn in all of its spaces. */
  #askSpaces(waiter: Waiter, asking: Asking, author: Author): Checked | undefined {
    const { turn: { now }, config: { hasSpace }, outputs } = this.#node;
    const { update, was } = asking;
    const home = waiter.space;
    const missing = new Set<SpaceId>();
    const elsewhere: TurnQuestion[] = [];
    let awaited: SpaceId | undefined;
    if (asking.isPutOff === true) {
      asking.isPutOff = false;
      asking.answers.clear();
      return this.#refusal(asking, onlyRead(home, was)[0] ?? home);
    }
    for (const [space, us] of placesIn(was.next)) {
      if (!Object.hasOwn(was.after, space)) this.#keepPlace(home, asking, space, us);
    }
    for (const [space, after] of placesIn(was.after)) {
      const question: TurnQuestion = {
        kind: 'turn', space, home, id: update.id, after, history: was.history, us: was.us,
        writes: space === home || wasCommittedIn(was, space),
        awaitsRight: this.#overtimeMs(waiter.sinceMs) < RIGHT_MS, mutation: update.name,
        isGuess: !Object.hasOwn(was.rows ?? {}, space), ...rightsOf(author, space),
      };
      if (hasSpace?.(space) === false) {
        if (asking.answers.get(space) !== true) elsewhere.push(question);
        // Asking again keeps its place there while it waits for another space.
        else if (now >= this.#period.endsAt) outputs.sayToSpace(space, question);
        continue;
      }
      const isTurn = this.#isTurn(question);
      if (typeof isTurn === 'string') missing.add(isTurn);
      else if (!isTurn) awaited ??= space;
      else if (!question.writes) asking.earlierRows.set(space, this.earlierRows.at(space, was.us));
    }
    if (missing.size > 0) return { kind: 'spaces-missing', spaces: [...missing] };

    for (const question of elsewhere) {
      asking.answers.delete(question.space);
      outputs.sayToSpace(question.space, question);
    }
    if (awaited !== undefined) return this.#refusal(asking, awaited);
    return elsewhere.length === 0 ? undefined : this.#awaitAnswers(asking, elsewhere);
  }

  /**
   * A device that had a space closed cannot say which of its commits the update has read. While new
   * work is held, the old result tells when they are back.
   */
  #ready(home: SpaceId, asking: Asking): Checked {
    if (!this.#period.holdsNewWork || onlyRead(home, asking.was).length === 0) return READY;
    const earlierRows = new Map([...asking.earlierRows].filter(([, rows]) => rows.length > 0));
    const putOff = (): boolean => asking.isPutOff = this.#node.turn.now < this.#period.endsAt;
    return { kind: 'ready', replay: { earlierRows, putOff } };
  }

  /** Keeps a place for a later update of the same device, or with `NEVER_US` gives one up. */
  #keepPlace(home: SpaceId, { update, was, author }: Asking, space: SpaceId, us: number): void {
    const { turn, config: { hasSpace }, outputs } = this.#node;
    if (turn.now < this.#period.endsAt) return;
    const question: TurnQuestion = {
      kind: 'turn', space, home, id: update.id, us, history: was.history, after: 0, writes: true,
      awaitsRight: false, isAhead: true, mutation: update.name, ...rightsOf(author, space),
    };
    if (hasSpace?.(space) === false) outputs.sayToSpace(space, question);
    else this.#answer(question, []);
  }

  /** For a space of this group. Returns a space if that must be opened first. */
  #isTurn(question: TurnQuestion): boolean | SpaceId {
    const { space, home, id, after, us, writes, isGuess, isAhead = false } = question;
    const { now, elapsedMs } = this.#node.turn;
    const right = this.#rightOf(question);
    if (typeof right === 'object') return right.missing;
    // A stranger learns nothing about the space, and gets no place in its line.
    if (writes ? !includesWrite(right) : right === 'none') return !writes || !question.awaitsRight;
    const actor = this.#spaces.actor(space);
    if (actor === undefined) return space;
    // The commits of the mirror and of workers never return.
    const { app } = this.#node.config;
    if (space !== home && isGuess && (actor.isMirrored || isJobQueue(actor, app))) return true;

    const waiter = this.#line.enter(space, whoOf(home, id), elapsedMs);
    const isTurn = this.#mayRun(waiter, question);
    if (isAhead && waiter.us !== us) this.#moved.add(space);
    if (writes && !isAhead && space !== home) this.#period.prolongHold(space, now);
    waiter.us = writes ? us : Infinity;
    waiter.after = after;
    waiter.isAhead = isAhead;
    waiter.blocked = isTurn ? undefined : question;
    waiter.untilMs = elapsedMs + (isTurn && space !== home ? LINGER_MS : SILENT_MS);
    return isTurn;
  }

  #mayRun(waiter: Waiter, { space, history, after, us }: TurnQuestion): boolean {
    const actor = this.#spaces.actor(space);
    if (actor === undefined) return false;
    const was = this.#asking.get(waiter)?.was;
    const isReached = (was && isPriorBack(actor, was, after))
      ?? actor.recovered?.has({ history, csn: after }) !== false;
    const { elapsedMs } = this.#node.turn;
    const reachedUs = (one: SpaceId): number => this.#spaces.actor(one)?.recovered?.reachedUs ?? 0;
    return isReached || (this.#overtimeMs(waiter.lineSinceMs) >= GATHER_MS
      && !this.#line.hasEarlier({ ...waiter, us, after }, elapsedMs, reachedUs));
  }

  #rightOf({ space, home, given, users, mutation }: TurnQuestion): Right | { missing: SpaceId } {
    if (this.#rule === undefined || users.length === 0) return given;
    const inquiry = new Inquiry(this.#rule, (other) =>
      (this.#spaces.isServed(other) ? this.#spaces.actor(other)?.rows : undefined));
    const answers = users.map((user) =>
      inquiry.ask(user, space, space === home ? undefined : mutation));
    if (inquiry.failure !== undefined) this.#rule.report(inquiry.failure);
    const { missing } = inquiry;
    return missing === undefined ? answers.reduce(either, given) : { missing };
  }

  /** How long a wait has lasted since the period has ended. Negative until it ends. */
  #overtimeMs(sinceMs: number): number {
    const { now, elapsedMs } = this.#node.turn;
    return Math.min(now - this.#period.endsAt, elapsedMs - sinceMs);
  }

  #refusal(asking: Asking, space: SpaceId): Refusal {
    asking.awaited = space;
    const { update: { name }, sinceMs } = asking;
    const { now, elapsedMs } = this.#node.turn;
    const mostMs = now < this.#period.endsAt ? RETRY_MS_MAX : LINGER_MS / 3;
    return {
      kind: 'refused', code: RECOVERY_WAITS,
      retryMs: Math.round(Math.min(mostMs, RETRY_MS_MIN + (elapsedMs - sinceMs) / 4)),
      message: `The server is getting lost work back, and '${name}' waits for earlier work of other devices in '${space}'. ` +
        'It is sent when they have connected, or when the waiting period ends.',
    };
  }

  // New work.

  /** Locks and the mirror go on, because lost updates may need the rows that the mirror brings. */
  #isHeld(home: SpaceId, { id, formerly = id, name, context }: Update): boolean {
    const { config, turn: { now, elapsedMs } } = this.#node;
    if (!this.#period.holds(home, now) || isCoordination(name) || isMap(home, config)) return false;
    if (context.was === undefined) return true;
    // A pending update may have had a commit of which only other devices have heard.
    return ![...this.#line.waiters(elapsedMs, home)].some((waiter) => {
      const { prior } = this.#asking.get(waiter)?.was ?? {};
      const awaited = prior?.formerly ?? prior?.id;
      return waiter.space === home && awaited?.replica === formerly.replica
        && awaited.seq >= formerly.seq;
    });
  }

  #held({ name }: Update): Refusal {
    const isOver = this.#node.turn.now >= this.#period.endsAt;
    return {
      kind: 'refused', code: RECOVERY_WAITS, retryMs: isOver ? ANSWER_MS : RETRY_MS_MAX,
      message: `The server is getting lost work back, and takes new work such as '${name}' only afterwards. ` +
        'Its operator ends that with `oxbow recovery end`.',
    };
  }

  /** What the clients of a space are told. `wake` names the space when that has changed. */
  infoFor(space: SpaceId): RecoveryInfo | undefined {
    const info = this.#period.infoFor(space, this.#node.turn.now);
    if (info !== undefined) this.#informed.add(space);
    return info;
  }

  // After a commit.

  /** Call it before a commit changes the rows. */
  changing(space: SpaceId, effects: readonly Effect[], rows: Reader): void {
    if (this.#period.holdsAnywhere(this.#node.turn.now)) this.earlierRows.note(space, effects, rows);
  }

  /** Call it for each executed update. Its device keeps a place in the line for its next one. */
  executed(home: SpaceId, entry: CommitEntry): void {
    const { id, outcome, body } = entry;
    // The commit of an update for an erased space leaves out `formerly`.
    if (body?.formerly === undefined && outcome.kind !== 'rejected') return;
    const waiter = this.#line.find(home, whoOf(home, id));
    const asking = waiter && this.#asking.get(waiter);
    if (waiter === undefined || asking?.update.id.seq !== id.seq) return;
    const { turn: { now, elapsedMs }, outputs } = this.#node;
    const { was } = asking;
    const next = new Map(placesIn(was.next));
    this.#asking.delete(waiter);
    waiter.count = was.left ?? 0;
    if (waiter.count === 0) waiter.untilMs = elapsedMs + LINGER_MS;
    for (const [space] of placesIn(was.after)) {
      const mayAdmitGuest = this.#rule?.spaceOf(space) === space;
      if (mayAdmitGuest && !next.has(space)) continue;
      const us = next.get(space) ?? NEVER_US;
      if (space !== home) this.#keepPlace(home, asking, space, us);
      else if (waiter.us !== Infinity) Object.assign(waiter, { us, isAhead: true });
    }
    const difference = this.#period.count(home, entry, was, now);
    if (difference !== undefined) outputs.log('warn', 'recovered-differently', { ...difference });
  }

  /**
   * Finds the updates whose turn has come because these spaces have changed. Returns the spaces
   * whose connections should call `takeTurn`. Otherwise each update would wait for its next retry.
   */
  wake(changed: ReadonlySet<SpaceId>): SpaceId[] {
    for (const space of [...changed, ...this.#moved]) {
      for (const waiter of this.#line.waiters(this.#node.turn.elapsedMs, space)) {
        const { blocked } = waiter;
        if (blocked && this.#mayRun(waiter, blocked)) this.#answer(blocked, []);
      }
    }
    this.#moved.clear();
    const { now } = this.#node.turn;
    const released = now < this.#period.endsAt ? []
      : [...this.#informed].filter((space) => !this.#period.holds(space, now));
    for (const space of released) this.#informed.delete(space);
    return [...this.#woken.splice(0), ...released];
  }

  /** True once when the wait of this update has ended, so that its sender can be told. */
  takeTurn(home: SpaceId, id: UpdateId): boolean {
    const asking = this.#askingOf(home, id);
    if (asking?.isWoken !== true) return false;
    asking.isWoken = false;
    return true;
  }

  #askingOf(home: SpaceId, id: UpdateId): Asking | undefined {
    const waiter = this.#line.find(home, whoOf(home, id));
    const asking = waiter && this.#asking.get(waiter);
    return asking?.update.id.seq === id.seq ? asking : undefined;
  }

  get waiting(): Partial<RecoveryStatus> {
    const { turn, config: { hasSpace } } = this.#node;
    return statusOf([...this.#line.waiters(turn.elapsedMs)]
      .filter(({ space }) => hasSpace?.(space) !== false)
      .map((waiter) => ({ ...waiter, asking: this.#asking.get(waiter) })));
  }

  get #period(): RecoveryPeriod {
    const { budgets, config: { history }, turn } = this.#node;
    return budgets.recoveryOf(history, turn.now);
  }

  // Other groups.

  #awaitAnswers(asking: Asking, asked: readonly TurnQuestion[]): Checked {
    const { turn } = this.#node;
    const untilMs = turn.elapsedMs + ANSWER_MS;
    this.#deadlines.push(untilMs);
    const refusal = (): Refusal | undefined => {
      const open = asked.find(({ space }) => asking.answers.get(space) !== true);
      return open && this.#refusal(asking, open.space);
    };
    const wait = {
      get isOver() {
        return turn.elapsedMs >= untilMs || asked.every(({ space }) => asking.answers.has(space));
      },
      get refusal() { return refusal(); },
    };
    return { kind: 'waits', wait };
  }

  receive(message: TurnMessage): void {
    if (message.kind === 'turn') return this.#answer(message, []);
    const { space, home, id, isTurn, earlierRows } = message;
    const asking = this.#askingOf(home, id);
    if (asking === undefined) return;
    asking.answers.set(space, isTurn);
    if (earlierRows !== undefined) asking.earlierRows.set(space, decodeEffects(earlierRows));
    if (!isTurn || asking.awaited !== space) return;
    asking.isWoken = true;
    this.#woken.push(home);
  }

  #answer(question: TurnQuestion, opened: readonly SpaceId[]): void {
    const { space, home, id, us, writes, isAhead } = question;
    const { config: { hasSpace }, outputs } = this.#node;
    if (hasSpace?.(space) === false) return;
    const isTurn = this.#isTurn(question);
    if (typeof isTurn === 'boolean') {
      if (isAhead === true) return;
      const told = { kind: 'turn-told', space, home, id, isTurn } as const;
      if (hasSpace?.(home) !== false) return this.receive(told);
      const rows = isTurn && !writes ? this.earlierRows.at(space, us) : [];
      outputs.sayToSpace(home, { ...told, earlierRows: encodeEffects(rows) });
    } else if (!opened.includes(isTurn)) {
      this.#opener.open(isTurn, () => this.#answer(question, [...opened, isTurn]));
    }
  }

  told(): void {
    const { elapsedMs } = this.#node.turn;
    while ((this.#deadlines[0] ?? Infinity) <= elapsedMs) this.#deadlines.shift();
    if (!this.#period.holdsAnywhere(this.#node.turn.now)) this.earlierRows.forget();
  }

  get dueMs(): number {
    const { now, elapsedMs } = this.#node.turn;
    return now + Math.max(1, Math.ceil((this.#deadlines[0] ?? Infinity) - elapsedMs));
  }

  forget(): void {
    this.#line.clear();
    this.earlierRows.forget();
    this.#opener.forget();
    this.#deadlines = [];
  }
}

const placesIn = (places: Parts = {}): [SpaceId, number][] => Object.entries(places)
  .slice(0, SPACES_MAX).flatMap(([space, number]) => (isSpaceId(space) ? [[space, number]] : []));

/** The other spaces that a lost commit has named without writing to them. */
const onlyRead = (home: SpaceId, { rows, csns = {} }: FormerPlace): SpaceId[] =>
  placesIn(rows).flatMap(([space]) => (space === home || Object.hasOwn(csns, space) ? [] : space));

const whoOf = (home: SpaceId, { replica }: UpdateId): string => `${replica} ${home}`;

/**
 * Decides by the id of the preceding update where its number `csn` misleads. An author who never
 * heard of their commit brings it back without a number, and a server that went on with old data
 * has given the number to another commit. Undefined: the number decides.
 */
function isPriorBack(actor: SpaceActor, was: FormerPlace, csn: number): boolean | undefined {
  const { history, prior, csns } = was;
  const { recovered } = actor;
  if (prior === undefined || recovered === undefined) return undefined;
  const isHere = [prior.id, prior.formerly].some((id) => id && actor.standingOf(id));
  if (csns !== undefined && csn <= recovered.restoredCsn) return isHere;
  return isHere && recovered.has({ history, csn: prior.after }) ? true : undefined;
}

function rightsOf({ rightTo }: Author, space: SpaceId): Pick<TurnQuestion, 'given' | 'users'> {
  const users: string[] = [];
  const given = rightTo?.(space, (user) => {
    users.push(user);
    return 'none';
  });
  return { given: given ?? 'none', users };
}

/**
 * Jobs have no order, and the commits of their worker never return. All customers may share such a
 * space, so waiting there would let one lost phone hold up everybody.
 */
function isJobQueue({ rows }: SpaceActor, { shapes }: AppDefinition): boolean {
  const scan = (table: string) => rows.scan(table, PRIMARY, ALL, false);
  const used = [...shapes.keys()].filter((table) => scan(table).take() !== undefined);
  if (!used.every(isCoordination)) return false;
  return used.includes('oxbowJob') || (used.includes('oxbowTicket')
    && [...scan('oxbowTicket')].some(({ row }) => row['name'] === JOBS_LOCK));
}
