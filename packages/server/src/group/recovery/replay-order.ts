/**
 * Runs the updates that devices bring back after `oxbow restore --recover` in their old order. Each
 * names the lost commits that it followed (`FormerPlace`), and goes back to its sender until all of
 * its spaces have come that far. For a space of another group, that group's leader is asked.
 *
 * turn-rules.ts decides. This file collects the facts, keeps the line, and carries the answers.
 */
import {
  decodeEffects, encodeEffects, invariant, isCoordination, isSpaceId, wasCommitted, wasCommittedIn,
  type CommitEntry, type Effect, type FormerPlace, type Parts, type Reader, type RecoveryInfo,
  type SpaceId, type Update, type UpdateId,
} from '@oxbow/sdk/internal';
import { isMap } from '../../clients/rights.js';
import type { Intake, SpaceActor } from '../../space/actor.js';
import type { Author, Replay } from '../../space/ledger/author.js';
import type { AccessRule } from '../../space/running/access-rule.js';
import type { TurnMessage, TurnQuestion } from '../../transactions/message.js';
import type { GroupContext } from '../parts/config.js';
import type { RecoveryPeriod, RecoveryStatus } from '../parts/recovery-period.js';
import type { SpaceDirectory } from '../spaces/space-directory.js';
import { SpaceOpener } from '../spaces/space-opener.js';
import { EarlierRows } from './earlier-rows.js';
import { guessIn, isPriorBack, rightFor, rightsOf } from './space-facts.js';
import {
  decideTurn, RETRY_MS_MAX, VERDICTS, type InSpace, type Reason, type TurnFacts,
} from './turn-rules.js';
import { statusOf } from './waiting-status.js';
import { WaitingLine, type Waiter, type WaitingUpdate } from './waiting-line.js';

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

const RETRY_MS_MIN = 250;
/** A device that has not asked for this long loses its place in the line. */
const SILENT_MS = 30_000;
/** An update that has run keeps its place this long, because it may have let a guest in. */
const LINGER_MS = 3_000;
/** After the period, how long an update waits for its right. */
const RIGHT_MS = 60_000;
/** Asking another group stops the updates behind this one. */
const ANSWER_MS = 1_000;
/** No device names more spaces in a place. */
const SPACES_MAX = 128;
const NEVER_US = Number.MAX_SAFE_INTEGER;
const NEVER_CSN = Number.MAX_SAFE_INTEGER;
const READY: Checked = { kind: 'ready' };

/**
 * 1. Only the next update of a replica waits, so a waiter has at most one update, in its home.
 * 2. Only an update with a place asks its spaces, and none of them has objected when it runs.
 * 3. An update holds others back only in the spaces to which its author may write.
 * 4. No commit is skipped before the waiting period has ended.
 */
export class ReplayOrder {
  readonly earlierRows: EarlierRows;
  /** Hears of each decision. The transcripts are written from it. */
  onDecision: ((id: UpdateId, space: SpaceId, reason: Reason) => void) | undefined;
  readonly #node: GroupContext;
  readonly #spaces: SpaceDirectory;
  readonly #opener: SpaceOpener;
  readonly #rule: AccessRule | undefined;
  readonly #line = new WaitingLine((space) => {
    const ruleSpace = this.#rule?.spaceOf(space);
    return typeof ruleSpace === 'string' ? ruleSpace : space;
  });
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
    const { config, turn: { now, elapsedMs } } = this.#node;
    const [{ space: home }, { id, name, context: { was } }] = [actor, update];
    const waiter = was && this.#line.waiterFor(home, whoOf(home, id), elapsedMs);
    const stalledMs = waiter ? this.#stalledMs(waiter) : 0;
    const isHolding = this.#period.holds(home, now);
    const isPending = was !== undefined && !wasCommitted(was);
    const reason = this.#decide(id, home, {
      at: 'arrival', was: isPending ? 'pending' : was ? 'committed' : 'new', isHolding, stalledMs,
      isCoordination: isCoordination(name), isClusterMap: isMap(home, config),
      isNeeded: isHolding && isPending && this.#isNeeded(home, update),
      isDoomed: was !== undefined && actor.admission.rejectionOf(update, author, now) !== undefined,
    });
    if (reason === 'held') return this.#held(update);
    if (reason === 'new-work' || reason === 'coordination' || reason === 'cluster-map') return READY;

    // Even an update that runs at once enters the line, so that its device keeps its next place.
    invariant(was !== undefined && waiter !== undefined, 'only an update with a place waits in line');
    const waiting: WaitingUpdate = waiter.waiting?.update.id.seq === id.seq ? waiter.waiting : {
      update, was, author, sinceMs: elapsedMs, answers: new Map(), earlierRows: new Map(),
    };
    waiting.was = was;
    waiting.awaited = undefined;
    waiter.waiting = waiting;
    waiter.stalledMs = stalledMs;
    waiter.count = 1 + (was.left ?? 0);
    waiter.untilMs = elapsedMs + SILENT_MS;
    this.#line.enter(waiter);
    if (VERDICTS[reason] === 'runs') return READY;
    if (wasCommitted(was)) this.#period.prolongHold(home, now);
    return this.#askSpaces(waiter, waiting, author) ?? this.#ready(home, waiting);
  }

  /**
   * Call it if a pending update waits for its author's earlier one in another space. Its own time
   * is only a lower bound, so otherwise that one could be waiting behind it.
   */
  stepAside(home: SpaceId, id: UpdateId): void {
    const waiter = this.#line.find(home, whoOf(home, id));
    if (waiter?.waiting && !wasCommitted(waiter.waiting.was)) waiter.us = Infinity;
  }

  #decide(id: UpdateId, space: SpaceId, facts: TurnFacts): Reason {
    const reason = decideTurn(facts);
    const isEarly = reason === 'skips-gap' && this.#node.turn.now < this.#period.endsAt;
    invariant(!isEarly, 'no commit is skipped before the waiting period has ended');
    this.onDecision?.(id, space, reason);
    return reason;
  }

  #stalledMs({ sinceMs, stalledMs = 0 }: Waiter): number {
    const idleMs = this.#node.turn.now - this.#period.progressAt;
    return Math.max(stalledMs, Math.min(this.#overtimeMs(sinceMs), idleMs));
  }

  /** A pending update may have had a commit of which only other devices have heard. */
  #isNeeded(home: SpaceId, { id, formerly = id }: Update): boolean {
    return [...this.#line.waiters(this.#node.turn.elapsedMs, home)].some(({ space, waiting }) => {
      const { prior } = waiting?.was ?? {};
      const awaited = prior?.formerly ?? prior?.id;
      return space === home && awaited?.replica === formerly.replica && awaited.seq >= formerly.seq;
    });
  }

  /** Returns undefined if it is the update's turn in all of its spaces. */
  #askSpaces(waiter: Waiter, waiting: WaitingUpdate, author: Author): Checked | undefined {
    const { turn: { now }, config: { hasSpace }, outputs } = this.#node;
    const { update, was } = waiting;
    const home = waiter.space;
    const writesTo = (space: SpaceId): boolean => space === home || wasCommittedIn(was, space);
    const missing = new Set<SpaceId>();
    const elsewhere: TurnQuestion[] = [];
    let awaited: SpaceId | undefined;
    if (waiting.isPutOff === true) {
      waiting.isPutOff = false;
      waiting.answers.clear();
      return this.#refusal(waiting, onlyRead(home, was)[0] ?? home);
    }
    for (const [space, us] of placesIn(was.next)) {
      const hasPlace = writesTo(space) && Object.hasOwn(was.after, space);
      if (!hasPlace) this.#keepPlace(home, waiting, space, us);
    }
    const yieldsIn = waiting.yields === true ? onlyRead(home, was) : [];
    for (const [space, named] of placesIn(was.after)) {
      const after = yieldsIn.includes(space) ? NEVER_CSN : named;
      const question: TurnQuestion = {
        kind: 'turn', space, home, id: update.id, after, history: was.history, us: was.us,
        writes: writesTo(space),
        awaitsRight: this.#overtimeMs(waiter.sinceMs) < RIGHT_MS, mutation: update.name,
        isGuess: !Object.hasOwn(was.rows ?? {}, space), ...rightsOf(author, space),
      };
      if (hasSpace?.(space) === false) {
        if (waiting.answers.get(space) !== true) elsewhere.push(question);
        // Asking again keeps its place there while it waits for another space.
        else if (now >= this.#period.endsAt) outputs.sayToSpace(space, question);
        continue;
      }
      const isTurn = this.#isTurn(question);
      if (typeof isTurn === 'string') missing.add(isTurn);
      else if (!isTurn) awaited ??= space;
      else if (!question.writes) waiting.earlierRows.set(space, this.earlierRows.at(space, was.us));
    }
    if (missing.size > 0) return { kind: 'spaces-missing', spaces: [...missing] };

    for (const question of elsewhere) {
      waiting.answers.delete(question.space);
      outputs.sayToSpace(question.space, question);
    }
    if (awaited !== undefined) return this.#refusal(waiting, awaited);
    return elsewhere.length === 0 ? undefined : this.#awaitAnswers(waiting, elsewhere);
  }

  /**
   * A device that had a space closed cannot say which of its commits the update has read. While new
   * work is held, the old result tells when they are back.
   */
  #ready(home: SpaceId, waiting: WaitingUpdate): Checked {
    if (!this.#period.holdsNewWork || onlyRead(home, waiting.was).length === 0) return READY;
    const earlierRows = new Map([...waiting.earlierRows].filter(([, rows]) => rows.length > 0));
    const putOff = (): boolean => {
      const { now } = this.#node.turn;
      const reason = this.#decide(waiting.update.id, home, {
        at: 'changed-result', hasPeriodEnded: now >= this.#period.endsAt,
        isHolding: this.#period.holds(home, now), hasYielded: waiting.yields === true,
      });
      if (VERDICTS[reason] === 'runs') return false;
      waiting.answers.clear();
      waiting.isPutOff = reason === 'awaits-rows';
      waiting.yields = reason === 'lets-earlier-pass';
      return true;
    };
    return { kind: 'ready', replay: { earlierRows, putOff } };
  }

  /** Keeps a place for a later update of the same device, or with `NEVER_US` gives one up. */
  #keepPlace(home: SpaceId, waiting: WaitingUpdate, space: SpaceId, us: number): void {
    const { update, was, author } = waiting;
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
    const { space, home, id, after, us, writes, isAhead = false } = question;
    const { now, elapsedMs } = this.#node.turn;
    const right = rightFor(question, this.#rule, this.#spaces);
    if (typeof right === 'object') return right.missing;
    const actor = this.#spaces.actor(space);
    if (actor === undefined && right === 'granted') return space;
    const guessesIn = actor && guessIn(actor, question, this.#node.config.app);
    // A read holds nobody back, and must not displace the place that is kept for a later write.
    const who = whoOf(home, id) + (writes ? '' : ' reads');
    const waiter = this.#line.waiterFor(space, who, elapsedMs);
    const facts = { ...this.#factsAbout(waiter, question), right, guessesIn };
    const reason = isAhead ? decideTurn(facts) : this.#decide(id, space, facts);
    const isTurn = VERDICTS[reason] === 'runs';
    if (right !== 'granted' || guessesIn !== undefined) return isTurn;

    invariant(space === home || !waiter.waiting, 'an update waits only in its home');
    this.#line.enter(waiter);
    if (isAhead && waiter.us !== us) this.#moved.add(space);
    if (writes && !isAhead && space !== home) this.#period.prolongHold(space, now);
    waiter.us = writes ? us : Infinity;
    waiter.after = after;
    waiter.isAhead = isAhead;
    waiter.blocked = isTurn ? undefined : question;
    waiter.untilMs = elapsedMs + (isTurn && space !== home ? LINGER_MS : SILENT_MS);
    return isTurn;
  }

  /** The facts for a waiter that has the right to be in the line. */
  #factsAbout(waiter: Waiter, { space, history, after, us }: TurnQuestion): InSpace {
    const { elapsedMs } = this.#node.turn;
    const actor = this.#spaces.actor(space);
    const reachedUs = (one: SpaceId): number => this.#spaces.actor(one)?.recovered?.reachedUs ?? 0;
    return {
      at: 'space', right: 'granted', overtimeMs: this.#overtimeMs(waiter.lineSinceMs),
      isPriorBack: actor && waiter.waiting && isPriorBack(actor, waiter.waiting.was, after),
      isReached: actor?.recovered?.has({ history, csn: after }) === true,
      hasEarlier: () => this.#line.hasEarlier({ ...waiter, us, after }, elapsedMs, reachedUs),
    };
  }

  /** How long a wait has lasted since the period has ended. Negative until it ends. */
  #overtimeMs(sinceMs: number): number {
    const { now, elapsedMs } = this.#node.turn;
    return Math.min(now - this.#period.endsAt, elapsedMs - sinceMs);
  }

  #refusal(waiting: WaitingUpdate, space: SpaceId): Refusal {
    waiting.awaited = space;
    const { update: { name }, sinceMs } = waiting;
    const { now, elapsedMs } = this.#node.turn;
    const mostMs = now < this.#period.endsAt ? RETRY_MS_MAX : LINGER_MS / 3;
    return {
      kind: 'refused', code: RECOVERY_WAITS,
      retryMs: Math.round(Math.min(mostMs, RETRY_MS_MIN + (elapsedMs - sinceMs) / 4)),
      message: `The server is getting lost work back, and '${name}' waits for earlier work of other devices in '${space}'. ` +
        'It is sent when they have connected, or when the waiting period ends.',
    };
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
    const { now } = this.#node.turn;
    if (this.#period.holdsAnywhere(now)) this.earlierRows.note(space, effects, rows);
  }

  /** Call it for each executed update. */
  executed(home: SpaceId, entry: CommitEntry): void {
    const { id, outcome, body } = entry;
    const was = this.#waitingUpdate(home, id)?.was;
    const difference = this.#period.count(home, entry, was, this.#node.turn.now);
    if (difference) this.#node.outputs.log('warn', 'recovered-differently', { ...difference });
    // The commit of an update for an erased space leaves out `formerly`.
    if (body?.formerly !== undefined || outcome.kind === 'rejected') this.#moveOn(home, id);
  }

  /** The device keeps a place in the line for its next update. */
  #moveOn(home: SpaceId, id: UpdateId): void {
    const waiter = this.#line.find(home, whoOf(home, id));
    const waiting = waiter?.waiting;
    if (waiter === undefined || waiting?.update.id.seq !== id.seq) return;
    const { elapsedMs } = this.#node.turn;
    const { was } = waiting;
    const next = new Map(placesIn(was.next));
    waiter.waiting = undefined;
    waiter.count = was.left ?? 0;
    if (waiter.count === 0) waiter.untilMs = elapsedMs + LINGER_MS;
    for (const [space] of placesIn(was.after)) {
      const mayAdmitGuest = this.#rule?.spaceOf(space) === space;
      if (mayAdmitGuest && !next.has(space)) continue;
      const us = next.get(space) ?? NEVER_US;
      if (space !== home) this.#keepPlace(home, waiting, space, us);
      else if (waiter.us !== Infinity) Object.assign(waiter, { us, isAhead: true });
    }
    if (next.has(home) && wasCommitted(was)) this.#lingerForGuest(home, id, was.us);
  }

  /** An invitation keeps its place for a moment, although its device has moved on in the space. */
  #lingerForGuest(home: SpaceId, id: UpdateId, us: number): void {
    const { now, elapsedMs } = this.#node.turn;
    if (now < this.#period.endsAt || this.#rule?.spaceOf(home) !== home) return;
    // Where each space has its own members, any update would count as an invitation.
    if ([...this.#line.waiters(elapsedMs, home)].every(({ space }) => space === home)) return;
    const waiter = this.#line.waiterFor(home, `${whoOf(home, id)} ${id.seq}`, elapsedMs);
    this.#line.enter(Object.assign(waiter, { us, untilMs: elapsedMs + LINGER_MS }));
  }

  /**
   * Finds the updates whose turn has come because these spaces have changed. Returns the spaces
   * whose connections should call `takeTurn`. Otherwise each update would wait for its next retry.
   */
  wake(changed: ReadonlySet<SpaceId>): SpaceId[] {
    for (const space of [...changed, ...this.#moved]) {
      for (const waiter of this.#line.waiters(this.#node.turn.elapsedMs, space)) {
        const { blocked } = waiter;
        if (blocked === undefined || this.#spaces.actor(waiter.space) === undefined) continue;
        const reason = decideTurn(this.#factsAbout(waiter, blocked));
        if (VERDICTS[reason] === 'runs') this.#answer(blocked, []);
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
    const waiting = this.#waitingUpdate(home, id);
    if (waiting?.isWoken !== true) return false;
    waiting.isWoken = false;
    return true;
  }

  #waitingUpdate(home: SpaceId, id: UpdateId): WaitingUpdate | undefined {
    const waiting = this.#line.find(home, whoOf(home, id))?.waiting;
    return waiting?.update.id.seq === id.seq ? waiting : undefined;
  }

  get waiting(): Partial<RecoveryStatus> {
    const { turn, config: { hasSpace } } = this.#node;
    const waiters = [...this.#line.waiters(turn.elapsedMs)];
    return statusOf(waiters.filter(({ space }) => hasSpace?.(space) !== false));
  }

  get #period(): RecoveryPeriod {
    const { budgets, config: { history }, turn } = this.#node;
    return budgets.recoveryOf(history, turn.now);
  }

  // Other groups.

  #awaitAnswers(waiting: WaitingUpdate, asked: readonly TurnQuestion[]): Checked {
    const { turn } = this.#node;
    const untilMs = turn.elapsedMs + ANSWER_MS;
    this.#deadlines.push(untilMs);
    const refusal = (): Refusal | undefined => {
      const open = asked.find(({ space }) => waiting.answers.get(space) !== true);
      return open && this.#refusal(waiting, open.space);
    };
    const wait = {
      get isOver() {
        return turn.elapsedMs >= untilMs || asked.every(({ space }) => waiting.answers.has(space));
      },
      get refusal() { return refusal(); },
    };
    return { kind: 'waits', wait };
  }

  receive(message: TurnMessage): void {
    if (message.kind === 'turn') return this.#answer(message, []);
    const { space, home, id, isTurn, earlierRows } = message;
    const waiting = this.#waitingUpdate(home, id);
    if (waiting === undefined) return;
    waiting.answers.set(space, isTurn);
    if (earlierRows !== undefined) waiting.earlierRows.set(space, decodeEffects(earlierRows));
    if (!isTurn || waiting.awaited !== space) return;
    waiting.isWoken = true;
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
const onlyRead = (home: SpaceId, was: FormerPlace): SpaceId[] =>
  placesIn(was.rows).map(([one]) => one).filter((one) => one !== home && !wasCommittedIn(was, one));

const whoOf = (home: SpaceId, { replica }: UpdateId): string => `${replica} ${home}`;
