/**
 * Decides which signed updates a space accepts, from a peer or from a file. The rule: accept only
 * what the server can settle later.
 *
 * Signatures are checked outside the machine, so there are two steps. `read` says which signatures
 * must be valid. After the check, `take` puts the updates into the log.
 */
import {
  byReplica, decodeUpdate, isOfKey, isTabOf, isSignedUpdate, OxbowError, profileOf,
  signableUpdate,
  type PlainUpdate, type Reception, type ReplicaId, type SignatureCheck, type SignedUpdate,
  type Update,
} from '../../../protocol/index.js';
import * as limits from '../../../protocol/data/limits.js';
import type { Certificates } from './space/certificates.js';
import type { SignedSpace } from './space/signed-space.js';

export interface IntakeConfig {
  readonly app: string;
  readonly certificates: Certificates;
  readonly now: () => number;
  /** From 0 to 1. */
  readonly random: () => number;
}

export interface Read {
  readonly updates: readonly Update[];
  readonly checks: readonly SignatureCheck[];
}

const GAP: Reception = { kind: 'gap' };
const TOO_MUCH: Reception = {
  kind: 'refused', code: 'too-many-tentative', message: 'Too many updates of this user wait.',
};
const JUMP: Reception = {
  kind: 'refused', code: 'lamport-jump', message: 'The Lamport counter of an update is far too high.',
};

export class Intake {
  readonly #config: IntakeConfig;
  /** The signatures of the updates that `read` has returned. */
  readonly #signed = new WeakMap<Update, SignedUpdate>();

  constructor(config: IntakeConfig) {
    this.#config = config;
  }

  /**
   * `passedOver`: the profiles whose updates are left out. Errors: `bad-message`, and
   * `unsigned` if no honest replica would have passed one of the updates on.
   */
  read(
    space: SignedSpace, given: readonly (SignedUpdate | PlainUpdate)[],
    passedOver: ReadonlySet<ReplicaId>,
  ): Read {
    const updates: Update[] = [];
    const checks: SignatureCheck[] = [];
    for (const one of given) {
      if (!isSignedUpdate(one)) throw unsigned('updates');
      const update = this.#withoutFalseId(space, decodeUpdate(one.text));
      if (passedOver.has(profileOf(update.id.replica))) continue;
      const known = space.updates.of(update.id);
      const isKnown = known?.text === one.text;
      if (!isKnown) checks.push(this.#checkOf(space, update, one));
      this.#signed.set(update, isKnown ? known : one);
      updates.push(update);
    }
    return { updates, checks };
  }

  /** The signature of an update that `read` has returned. */
  signatureOf(update: Update): SignedUpdate | undefined {
    return this.#signed.get(update);
  }

  #checkOf(
    { open: { space }, state }: SignedSpace, update: Update, signed: SignedUpdate,
  ): SignatureCheck {
    const { text, signature, history, afterAt } = signed;
    const { app, certificates } = this.#config;
    const author = certificates.authorOf(space, update.id.replica)?.certificate;
    const { context, rescued, app: version = 1 } = update;
    const isPlaced = history === '' ? context.csn === 0 : context.csn > 0;
    // A few strangers are normal: what they wrote may still be on its way.
    const strangers = byReplica(context.vector).filter(([replica]) =>
      certificates.of(space, replica) === undefined && state.settledSeq(replica) === 0);
    const isSettleable = author !== undefined && rescued !== true && version <= author.appVersion
      && isTabOf(author.replica, update.id.replica)
      && isPlaced && strangers.length <= limits.strangersInContextMax;
    if (!isSettleable) throw unsigned('updates');
    const place = { app, space, history, afterAt };
    return { key: author.key, signature, text: signableUpdate(place, author.user, text) };
  }

  /** The server does the same (certified-client.ts), so that the rows get the same keys. */
  #withoutFalseId(space: SignedSpace, update: Update): Update {
    const { id, formerly } = update;
    if (formerly === undefined || !isOfKey(formerly.replica)) return update;
    const isProved = this.#userOf(space, id.replica) === this.#userOf(space, formerly.replica);
    return isProved ? update : { ...update, formerly: undefined };
  }

  #userOf({ open: { space }, state }: SignedSpace, replica: ReplicaId): string | null {
    return this.#config.certificates.of(space, replica)?.certificate.user
      ?? state.ledger.userOf(replica);
  }

  /**
   * Puts updates into the log, whose signatures were checked. Each must be new here. `sender`: the
   * user of the replica that has sent them.
   */
  take(space: SignedSpace, given: readonly Update[], sender: string | undefined): Reception {
    const { state, open: { replica } } = space;
    if (sender !== undefined && this.#hasSentTooMuch(space, sender, given)) return TOO_MUCH;
    const { updates, objection } = this.#fitting(space, given);
    for (const id of new Set(updates.map((update) => update.id.replica))) space.noteSigner(id);
    const reception = replica.receiveUpdates(updates);
    const { now, random } = this.#config;
    space.updates.startCarrying(now(), limits.carryAfterMs * (1 + 2 * random()));
    space.updates.note(updates.flatMap((update) => {
      const signed = this.#signed.get(update);
      const isTaken = state.held(update.id)?.update === update;
      return signed !== undefined && isTaken ? { id: update.id, signed } : [];
    }));
    space.rivals.hide();
    return reception.kind === 'ok' ? objection ?? reception : reception;
  }

  /** Call it with a checked update whose number is known here. It may be a rival. */
  takeAgain(space: SignedSpace, update: Update): Reception {
    const [ours, theirs] = [space.updates.of(update.id), this.#signed.get(update)];
    if (ours !== undefined && theirs !== undefined) this.compare(space, update, [ours, theirs]);
    return space.open.replica.receiveAgain(update);
  }

  /** `pair`: two checked updates with the id of this one. */
  compare(space: SignedSpace, { id }: Update, pair: readonly [SignedUpdate, SignedUpdate]): void {
    const [a, b] = pair;
    if (a.text !== b.text && space.rivals.add({ id, updates: pair })) space.hasNewNotes = true;
  }

  /** The updates up to the first one that does not fit into this space. */
  #fitting(
    { state }: SignedSpace, given: readonly Update[],
  ): { readonly updates: readonly Update[]; readonly objection?: Reception } {
    const updates: Update[] = [];
    const counters = new Map<ReplicaId, number>();
    let highest = Math.max(state.clock.highest, limits.lamportFreeMax);
    for (const update of given) {
      const { id: { replica, seq }, lamport } = update;
      const signed = this.#signed.get(update);
      if (signed === undefined || (signed.history !== '' && signed.history !== state.history)) {
        return { updates, objection: GAP };
      }
      // The server will reject an update from before an erasure, which may show what was erased.
      const { csn } = update.context;
      if (csn > 0 && csn < state.deletedCsn) return { updates, objection: GAP };
      if (lamport > highest + limits.lamportAheadMax) return { updates, objection: JUMP };
      // The counters of a replica must ascend in the log. They may not if we hold the rival of the
      // update before this one, and refusing it would stop all honest updates that build on it.
      // Other authors' counters stay as they are, so that all peers run them in the same order.
      const before = counters.get(replica)
        ?? state.held({ replica, seq: seq - 1 })?.update.lamport ?? 0;
      const placed = lamport > before ? update : { ...update, lamport: before + 1 };
      this.#signed.set(placed, signed);
      counters.set(replica, placed.lamport);
      highest = Math.max(highest, placed.lamport);
      updates.push(placed);
    }
    return { updates };
  }

  /**
   * A user may take half of the room that the updates of other users have left. More are accepted
   * when some are committed. The limit does not hold for what a peer passes on for others, because
   * its own updates may build on them.
   */
  #hasSentTooMuch(space: SignedSpace, user: string, updates: readonly Update[]): boolean {
    const { state } = space;
    const { log } = state.layers;
    const isByUser = (replica: ReplicaId): boolean => this.#userOf(space, replica) === user;
    const all = { count: 0, chars: 0 };
    const own = { count: 0, chars: 0 };
    const add = (replica: ReplicaId, count: number, chars: number): void => {
      for (const sum of isByUser(replica) ? [all, own] : [all]) {
        sum.count += count;
        sum.chars += chars;
      }
    };
    for (const update of updates) {
      add(update.id.replica, 1, this.#signed.get(update)?.text.length ?? 0);
    }
    const isSending = own.count > 0;
    for (const [replica] of byReplica(log.vector((id) => state.ids.isOurs(id)))) {
      add(replica, log.countOf(replica), space.updates.charsOf(replica));
    }
    const hasHalf = own.count + all.count > limits.foreignPendingMax
      || own.chars + all.chars > limits.foreignCharsMax;
    return (isSending && hasHalf) || all.chars > limits.foreignCharsMax;
  }
}

export const unsigned = (what: string): OxbowError =>
  new OxbowError('unsigned', `Cannot accept '${what}' from a peer: a signature is missing.`);
