/**
 * Executes an update only after its *predecessors*: pending updates that its author had, which were
 * made in other spaces and use a space in common with it. The update names them (`Update.order`).
 *
 * A client sends an update right after its predecessors. So those of this group have been executed
 * when the update's turn comes, or they were refused. For a predecessor in another group, this
 * leader asks that group's leader, who answers as soon as the commit is chosen:
 *
 * ```
 * leader of the update                       leader of the predecessor
 *   awaits   ──────────────────────────────►
 *            ◄──────────────────────────────   settled
 * ```
 *
 * If a predecessor does not come, the update goes back to its sender, who knows why. Only the wait
 * for a peer's update also has a bound here (peer-patience.ts).
 *
 * After that wait, the leader asks in the same way whether the inserts of the rows that the update
 * edits have run. A predecessor proves nothing about them, because it may have been given up, lost
 * in a restore, or replaced by the update of a copy.
 */
import {
  isOfKey, limits, refusalByPredecessors, updateKey, type EditedRow, type Outcome, type Predecessor,
  type SpaceId, type Standing, type Update, type UpdateId,
} from '@oxbow/sdk/internal';
import { Inquiry, type AccessRule } from '../space/running/access-rule.js';
import type { Intake, SpaceActor } from '../space/actor.js';
import type { Author } from '../space/ledger/author.js';
import { countsAsRun } from '../space/ledger/corrections.js';
import { transactionLimits } from '../transactions/limits.js';
import type { OrderMessage, Said } from '../transactions/message.js';
import type { GroupContext } from './parts/config.js';
import type { Wait } from './group-transactions.js';
import { PeerPatience } from './peer-patience.js';
import { includesRead } from '../space/running/right.js';
import type { SpaceDirectory } from './spaces/space-directory.js';
import { SpaceOpener } from './spaces/space-opener.js';

export const UPDATE_WAITS = 'update-waits';

export type Checked =
  | {
      readonly kind: 'ready';
      /** The update must get this outcome. */
      readonly refusal?: Outcome | undefined;
      /** See `Author.isEarly`. */
      readonly isEarly: boolean;
      /** See `Pipeline.seal`. */
      readonly isAfterUnchosen: boolean;
      /** See `Author.provedEdits`. */
      readonly provedEdits?: ReadonlySet<EditedRow>;
    }
  | (Intake & { readonly kind: 'spaces-missing' | 'refused' })
  | { readonly kind: 'waits'; readonly wait: Wait };

/** See `OrderMessage.readers`. */
type Readers = OrderMessage['readers'];

/** What this leader knows of a predecessor. */
type Found =
  | ({ readonly kind: 'settled'; readonly isUnchosen: boolean } & Answer)
  /** It has not arrived, or the author may not learn whether it has. */
  | { readonly kind: 'absent' }
  /** This space must be read from the store first. */
  | { readonly kind: 'unread'; readonly space: SpaceId }
  /** Another group must be asked. */
  | { readonly kind: 'elsewhere'; readonly readers: Readers };

const ABSENT: Found = { kind: 'absent' };
const UNASKED: Found = { kind: 'settled', standing: 'unknown', proof: 'forgotten', isUnchosen: false };

/** A predecessor, or an insert. See `OrderMessage.edit`. */
type Sought = Predecessor & Pick<OrderMessage, 'edit'>;

/** A question about the update `id` in `space`. The leader of `home` asks it. */
interface Question {
  readonly space: SpaceId;
  readonly id: UpdateId;
  readonly at: number | undefined;
  readonly edit: string | undefined;
  readonly home: SpaceId;
  readonly readers: Readers;
  readonly untilMs: number;
}
/** A predecessor in another group. */
type Remote = Sought & { readonly readers: Readers };
type Answer = Pick<Said<'settled'>, 'standing' | 'provedAt' | 'proof'>;
/** `dueMs`: when to ask again. */
type Asked = Question & { dueMs: number };
/** `csn`: the predecessor is among the commits up to this one. */
type Heard = Question & { csn?: { readonly of: SpaceActor; readonly reached: number } };

/** An update waits at most this long for another group, because it stops those behind it. */
const WAIT_MS = 3_000;
/** An update that has waited in vain before only waits for an answer that comes at once. */
const ANSWER_MS = 250;
/** The most answers and open questions that are kept. A forgotten question is asked again. */
const KEPT_MAX = 16_384;
/** For one update, further inserts count as forgotten unless their spaces are open here. */
const INSERTS_MAX = limits.needsMax;

export class Predecessors {
  readonly #node: GroupContext;
  readonly #spaces: SpaceDirectory;
  readonly #opener: SpaceOpener;
  readonly #rule: AccessRule | undefined;
  readonly #asked = new Map<string, Asked>();
  readonly #answers = new Map<string, Answer>();
  /** When each question that has no answer was first asked. */
  readonly #firstAsked = new Map<string, number>();
  /** Questions of other groups. */
  readonly #heard = new Map<string, Heard>();
  readonly #patience = new PeerPatience();

  constructor(node: GroupContext, spaces: SpaceDirectory, rule?: AccessRule) {
    this.#rule = rule;
    this.#node = node;
    this.#spaces = spaces;
    this.#opener = new SpaceOpener(spaces);
  }

  /** Call it for the next update of a replica, before it is executed in `home`. */
  check(home: SpaceId, update: Update, author: Author): Checked {
    const standings = new Map<Predecessor, Standing>();
    const missing = new Set<SpaceId>();
    const elsewhere: Remote[] = [];
    const ofAbsentPeers: Predecessor[] = [];
    let refusedFor: SpaceId | undefined;
    let isAfterUnchosen = false;
    let isEarly = update.order?.isIncomplete === true;
    for (const one of update.order?.follows ?? []) {
      // The answer would tell what has happened in that space.
      const readers = this.#readersOf(one.space, author);
      if (one.standing !== undefined) {
        isEarly ||= one.ofPeer === 'used' && !this.#hasComeAfterAll(one, readers);
        continue;
      }
      // A peer that only carries the update gives it back, because its author may have more.
      const mayGiveUp = one.ofPeer !== undefined && author.signature === undefined;
      const found = this.#lookFor(one, readers);
      if (found.kind === 'unread') missing.add(found.space);
      else if (found.kind === 'settled') {
        standings.set(one, found.standing);
        // A copy of the peer's device may have used the number, and the update may still come.
        isEarly ||= one.ofPeer === 'used' && !isAbout(found, one);
        isAfterUnchosen ||= found.isUnchosen;
        if (mayGiveUp) this.#patience.noteFound(home, update, one);
      } else if (mayGiveUp && this.#patience.givesUp(home, update, one)) {
        isEarly ||= one.ofPeer === 'used';
      } else {
        if (mayGiveUp) ofAbsentPeers.push(one);
        if (found.kind === 'elsewhere') elsewhere.push({ ...one, readers: found.readers });
        else refusedFor ??= one.space;
      }
    }
    if (refusedFor === undefined && missing.size > 0) {
      return { kind: 'spaces-missing', spaces: [...missing] };
    }
    if (ofAbsentPeers.length > 0) {
      const nextCsn = this.#spaces.actor(home)?.nextCsn ?? 0;
      const atMs = this.#node.turn.elapsedMs;
      this.#patience.spend(home, update, ofAbsentPeers, { atMs, nextCsn });
    }
    if (refusedFor !== undefined) return this.#refusal(update, refusedFor);
    if (elsewhere.length > 0) return { kind: 'waits', wait: this.#ask(home, update, elsewhere) };
    const refusal = refusalByPredecessors(update, (one) => standings.get(one) ?? 'unknown');
    const ready = { kind: 'ready', refusal, isEarly, isAfterUnchosen } as const;
    return update.edits === undefined ? ready : this.#checkInserts(home, update, author, ready);
  }

  /** Nobody waits for an insert, because the update has already waited for its predecessors. */
  #checkInserts(
    home: SpaceId, update: Update, author: Author, ready: Checked & { readonly kind: 'ready' },
  ): Checked {
    const provedEdits = new Set<EditedRow>();
    const missing = new Set<SpaceId>();
    const elsewhere: Remote[] = [];
    const answers = new Map<string, Found>();
    let { isAfterUnchosen } = ready;
    for (const edit of update.edits ?? []) {
      const { space, replica, seq, at } = edit;
      if (space === home) continue;
      const insert = { space, replica, seq, at, edit: `${home} ${updateKey(update.id)} ${at}` };
      const key = keyOf(space, insert, insert.edit, undefined);
      let found = answers.get(key);
      if (found === undefined) {
        const isTooMany = answers.size >= INSERTS_MAX && this.#spaces.actor(space) === undefined;
        found = isTooMany ? UNASKED : this.#lookFor(insert, this.#readersOf(space, author));
        answers.set(key, found);
        if (found.kind === 'unread') missing.add(found.space);
        if (found.kind === 'elsewhere') elsewhere.push({ ...insert, readers: found.readers });
      }
      if (found.kind !== 'settled') continue;
      const { proof = 'forgotten' } = found;
      if (!countsAsRun(proof, edit, update)) continue;
      // The sender will see whether the commit is that of its insert.
      if (proof === 'forgotten' && edit.settled === undefined) return this.#refusal(update, space);
      provedEdits.add(edit);
      isAfterUnchosen ||= found.isUnchosen;
    }
    if (missing.size > 0) return { kind: 'spaces-missing', spaces: [...missing] };
    if (elsewhere.length > 0) return { kind: 'waits', wait: this.#ask(home, update, elsewhere) };
    return { ...ready, isAfterUnchosen, provedEdits };
  }

  #lookFor(one: Sought, readers: Readers | 'refused'): Found {
    const { space } = one;
    if (readers === 'refused') return ABSENT;
    if (!this.#hasSpace(space)) {
      const answer = this.#answers.get(keyOf(space, one, one.edit, readers));
      if (answer === undefined) return { kind: 'elsewhere', readers };
      return { ...answer, kind: 'settled', isUnchosen: false };
    }
    const mayRead = this.#mayRead(space, readers);
    if (mayRead === false) return ABSENT;
    if (mayRead !== true) return { kind: 'unread', space: mayRead };
    const actor = this.#spaces.actor(space);
    if (actor === undefined) return { kind: 'unread', space };
    const answer = answerOf(actor, one, one);
    if (answer === undefined) return ABSENT;
    return { ...answer, kind: 'settled', isUnchosen: actor.entriesInFlight > 0 };
  }

  /** For a predecessor that the sender has given up. Nobody waits for another group's answer. */
  #hasComeAfterAll(one: Predecessor, readers: Readers | 'refused'): boolean {
    const found = this.#hasSpace(one.space) ? this.#lookFor(one, readers) : ABSENT;
    return found.kind === 'settled' && isAbout(found, one);
  }

  /** The users whom the app's `access` must let read the space. Undefined: the token does. */
  #readersOf(space: SpaceId, { rightTo }: Author): Readers | 'refused' {
    if (includesRead(rightTo?.(space) ?? 'none')) return undefined;
    if (this.#rule === undefined) return 'refused';
    const readers: string[] = [];
    const atBest = rightTo?.(space, (user) => {
      readers.push(user);
      return 'rw';
    });
    return includesRead(atBest ?? 'none') ? readers : 'refused';
  }

  /** For a space of this group. Returns the rule space if that must be opened first. */
  #mayRead(space: SpaceId, readers: Readers): boolean | SpaceId {
    if (readers === undefined) return true;
    if (this.#rule === undefined) return false;
    const inquiry = new Inquiry(this.#rule, (other) =>
      (this.#spaces.isServed(other) ? this.#spaces.actor(other)?.rows : undefined));
    const mayAll = readers.every((user) => includesRead(inquiry.ask(user, space)));
    if (inquiry.failure !== undefined) this.#rule.report(inquiry.failure);
    return inquiry.missing ?? mayAll;
  }

  #refusal({ name }: Update, space: SpaceId): Intake & { readonly kind: 'refused' } {
    return {
      kind: 'refused', code: UPDATE_WAITS, retryMs: this.#node.config.limits.retryMs,
      message: `'${name}' waits for an earlier update in '${space}', which has not arrived yet.`,
    };
  }

  #hasSpace(space: SpaceId): boolean {
    return this.#node.config.hasSpace?.(space) !== false;
  }

  // Ask other groups.

  #ask(home: SpaceId, update: Update, all: readonly Remote[]): Wait {
    const { turn } = this.#node;
    const untilMs = turn.elapsedMs + WAIT_MS;
    // If the wait began again on each link, short links would never get past this update.
    let waitsUntilMs = turn.elapsedMs + ANSWER_MS;
    for (const { space, replica, seq, at, edit, readers } of all) {
      const asked = { space, id: { replica, seq }, at, edit, home, readers, untilMs, dueMs: 0 };
      const key = keyOf(space, asked.id, edit, readers);
      const firstMs = this.#firstAsked.get(key) ?? turn.elapsedMs;
      waitsUntilMs = Math.max(waitsUntilMs, firstMs + WAIT_MS);
      keep(this.#firstAsked, key, firstMs);
      keep(this.#asked, key, asked);
      this.#send(asked);
    }
    // If a space has moved to this group, its update may be queued behind the one that waits.
    const open = (): Predecessor | undefined => all.find((one) => !this.#hasSpace(one.space)
      && !this.#answers.has(keyOf(one.space, one, one.edit, one.readers)));
    const refusal = (one?: Predecessor): Wait['refusal'] => one && this.#refusal(update, one.space);
    return {
      get isOver() { return turn.elapsedMs >= waitsUntilMs || open() === undefined; },
      get refusal() { return refusal(open()); },
    };
  }

  #send(asked: Asked): void {
    const { outputs, turn } = this.#node;
    const { space, id, at, edit, home, readers, untilMs } = asked;
    asked.dueMs = Math.min(untilMs, turn.elapsedMs + transactionLimits.repeatMs);
    outputs.sayToSpace(space, { kind: 'awaits', space, id, at, edit, home, readers });
  }

  receive(message: OrderMessage): void {
    const { space, id, edit, readers } = message;
    const about = keyOf(space, id, edit, readers);
    if (message.kind === 'settled') {
      if (!this.#asked.delete(about)) return;
      this.#firstAsked.delete(about);
      return keep(this.#answers, about, message);
    }
    if (!this.#hasSpace(space)) return;
    const { at, home } = message;
    const key = `${home} ${about}`;
    const untilMs = this.#node.turn.elapsedMs + WAIT_MS;
    const question = { space, id, at, edit, home, readers, untilMs };
    keep(this.#heard, key, { ...this.#heard.get(key), ...question });
    if (this.#spaces.actor(space) === undefined) this.#opener.open(space);
  }

  /** Call it at the end of each turn, and at `dueMs`. */
  told(): void {
    const { elapsedMs } = this.#node.turn;
    for (const [key, asked] of this.#asked) {
      if (elapsedMs >= asked.untilMs) this.#asked.delete(key);
      else if (elapsedMs >= asked.dueMs) this.#send(asked);
    }
    for (const [key, heard] of this.#heard) {
      if (this.#maybeAnswer(heard) || elapsedMs >= heard.untilMs) this.#heard.delete(key);
    }
  }

  /** An executed update is lost if another server becomes the leader before it is chosen. */
  #maybeAnswer(heard: Heard): boolean {
    const { space, id, edit, home, readers } = heard;
    const mayRead = this.#mayRead(space, readers);
    if (typeof mayRead === 'string') this.#opener.open(mayRead);
    if (mayRead !== true) return false;
    const actor = this.#spaces.actor(space);
    const found = answerOf(actor, id, heard);
    if (actor === undefined || found === undefined) return false;
    if (heard.csn?.of !== actor) heard.csn = { of: actor, reached: actor.nextCsn - 1 };
    // An insert may have run under a new id, later than the update of a copy that has its number.
    const isChosen = (edit === undefined && actor.chosenSeq(id.replica) >= id.seq)
      || actor.chosenCsn >= heard.csn.reached;
    const answer = { kind: 'settled', space, id, edit, readers, ...found } as const;
    if (isChosen) this.#node.outputs.sayToSpace(home, answer);
    return isChosen;
  }

  /** When the next turn must come at the latest, as a time of day. */
  get dueMs(): number {
    const { now, elapsedMs } = this.#node.turn;
    let leftMs = Infinity;
    for (const { dueMs } of this.#asked.values()) leftMs = Math.min(leftMs, dueMs - elapsedMs);
    return now + Math.max(1, Math.ceil(leftMs));
  }

  /** Call it when the spaces are removed from memory. */
  forget(): void {
    this.#asked.clear();
    this.#heard.clear();
    this.#opener.forget();
  }
}

/** Undefined if no predecessor with this id has run. Only those of peers need a proof. */
function answerOf(
  actor: SpaceActor | undefined, { replica, seq }: UpdateId,
  { at, edit }: Pick<Said<'awaits'>, 'at' | 'edit'>,
): Answer | undefined {
  if (edit !== undefined && at !== undefined) {
    return actor && { standing: 'unknown', proof: actor.proofOf({ replica, seq, at }) };
  }
  const standing = actor?.standingOf({ replica, seq, at });
  if (actor === undefined || standing === undefined) return undefined;
  if (at === undefined || !isOfKey(replica)) return { standing };
  return { standing, provedAt: actor.provesRunUpTo({ replica, seq, at }) ? at : null };
}

const isAbout = ({ provedAt }: Answer, { at }: Predecessor): boolean =>
  provedAt === undefined || provedAt === at;

const keyOf = (space: SpaceId, id: UpdateId, edit: string | undefined, readers: Readers): string =>
  `${space} ${updateKey(id)} ${edit ?? ''} ${JSON.stringify(readers ?? [])}`;

/** Adds an item, and drops the oldest one if there are too many. */
function keep<T>(all: Map<string, T>, key: string, item: T): void {
  all.set(key, item);
  if (all.size <= KEPT_MAX) return;
  const [oldest] = all.keys();
  if (oldest !== undefined) all.delete(oldest);
}
