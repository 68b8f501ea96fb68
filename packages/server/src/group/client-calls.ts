/**
 * The leader's side of calls over HTTP, for one link (protocol/wire/calls.ts in the SDK). A call
 * becomes an ordinary update, and takes the same way as a device's. The differences are that the
 * leader numbers it, that a known idempotency key stops it, and that its author gets one answer
 * instead of the commits of the space.
 */
import {
  decodeCall, encodeCalled, parseArgs, withoutStripped, type CallAnswer, type CallFrame,
  type SpaceId, type Update, type Value,
} from '@oxbow/sdk/internal';
import type { SpaceActor } from '../space/actor.js';
import { keyIdOf, keyRowIn, type CallKey } from '../space/ledger/call-keys.js';
import { withoutWorkIds } from '../space/ledger/work-ids.js';
import type { CallsLink, CallsPort, CallTarget } from './parts/calls-port.js';
import type { GroupContext } from './parts/config.js';

interface ClientCallsParts extends CallsLink {
  readonly node: GroupContext;
}

/** An answer that is true only when the commits of its space up to `csn` are chosen. */
interface Owed {
  readonly id: number;
  readonly csn: number;
  readonly answer: CallAnswer;
}

/** For `GroupConfig.calls`. */
export const clientCalls = (parts: ClientCallsParts): CallsPort => new ClientCalls(parts);

class ClientCalls implements CallsPort {
  readonly decode = decodeCall;
  readonly #parts: ClientCallsParts;
  readonly #owed = new Map<SpaceActor, Owed[]>();
  /** A call that waits keeps its update, because a transaction with other groups may commit it. */
  #waiting: { readonly call: CallFrame; readonly update: Update } | undefined;

  constructor(parts: ClientCallsParts) {
    this.#parts = parts;
  }

  /** Executes a call. Returns false if it must wait, and be passed again before any other. */
  take(call: CallFrame, feed: CallTarget): boolean {
    const { user } = this.#parts;
    const { actor } = feed;
    const key = call.key && { id: keyIdOf(user, call.key.text), digest: call.key.digest };
    const begun = this.#waiting?.call === call ? this.#waiting.update : undefined;
    if (begun === undefined && this.#owedCount >= OWED_MAX) {
      this.#answer(actor.space, call.id, TOO_MANY);
      return true;
    }
    const update = begun ?? this.#updateOf(call, actor);
    this.#waiting = undefined;
    const reception = feed.receiveCall(update, { key });
    if (reception === 'waits') {
      this.#waiting = { call, update };
      return false;
    }
    if (reception.kind === 'refused') this.#answer(actor.space, call.id, reception);
    else this.#owe(actor, { id: call.id, ...this.#resultOf(actor, update, key) });
    return true;
  }

  get #owedCount(): number {
    let count = 0;
    for (const { length } of this.#owed.values()) count += length;
    return count;
  }

  /** The update has seen everything that is committed, so it is newer than any deletion. */
  #updateOf(call: CallFrame, actor: SpaceActor): Update {
    const { replica, name, version } = call;
    const args = this.#argsToLog(call, actor);
    const { config: { app, date }, turn } = this.#parts.node;
    return {
      id: { replica, seq: actor.executedSeq(replica) + 1 },
      lamport: (actor.newestOf(replica)?.lamport ?? 0) + 1,
      context: { csn: actor.chosenCsn, vector: {} },
      name, version, args, at: Math.max(0, Math.trunc(date?.() ?? turn.now)),
      app: app.version === 1 ? undefined : app.version,
    };
  }

  /** As on a device, a field that the schema strips is not stored, so no reader gets it. */
  #argsToLog({ name, version, args: given }: CallFrame, { space, code }: SpaceActor): Value {
    const { app } = this.#parts.node.config;
    const { args: schema, version: present = 1 } = app.definitions.get(name) ?? {};
    if (schema === undefined || version !== present) return given;
    const ran = code.run({ what: 'mutation', space, user: this.#parts.user, name }, () => {
      const parsed = parseArgs(app, name, version, given);
      if (parsed.kind !== 'ready') return given;
      return withoutStripped({ schema, given, parsed: parsed.args }, () => true);
    });
    return ran.kind === 'done' ? ran.result : given;
  }

  #resultOf(actor: SpaceActor, { id }: Update, key: CallKey | undefined): Omit<Owed, 'id'> {
    const entry = id.seq <= actor.executedSeq(id.replica) ? actor.commitOf(id) : undefined;
    const known = key && keyRowIn(actor.rows, key);
    if (entry?.user === this.#parts.user) {
      return { csn: entry.csn, answer: { entry: withoutWorkIds(entry), ids: known?.ids } };
    }
    // The commit that wrote the key may not be chosen yet.
    const csn = actor.nextCsn - 1;
    if (known === undefined) return { csn, answer: OUTCOME_LOST };
    if (known.digest !== key?.digest) return { csn, answer: KEY_REUSED };
    const { outcome, timestampUs, ids } = known;
    return { csn, answer: { outcome, timestampUs, ids, isRepeat: true } };
  }

  #owe(actor: SpaceActor, owed: Owed): void {
    const earlier = this.#owed.get(actor);
    if (earlier === undefined) this.#owed.set(actor, [owed]);
    else earlier.push(owed);
    this.tell(actor);
  }

  /** Sends the answers whose commits are chosen. */
  tell(actor: SpaceActor): void {
    if (this.#parts.isInDoubt(actor.space)) return;
    for (const { id, answer } of this.#takeChosen(actor)) this.#answer(actor.space, id, answer);
  }

  /**
   * The space closes for this link. A call may itself have ended its author's right, so the chosen
   * ones still get their outcomes, though without rows. The caller gives up on all others.
   */
  close(actor: SpaceActor): void {
    for (const { id, answer } of this.#takeChosen(actor)) {
      const { outcome, timestampUs } = 'entry' in answer ? answer.entry : NO_COMMIT;
      this.#answer(actor.space, id, outcome === undefined ? answer : { outcome, timestampUs });
    }
    this.#owed.delete(actor);
  }

  #takeChosen(actor: SpaceActor): readonly Owed[] {
    const all = this.#owed.get(actor) ?? [];
    const later = all.filter(({ csn }) => csn > actor.chosenCsn);
    if (later.length === 0) this.#owed.delete(actor);
    else this.#owed.set(actor, later);
    return all.filter(({ csn }) => csn <= actor.chosenCsn);
  }

  #answer(space: SpaceId, id: number, answer: CallAnswer): void {
    this.#parts.send(encodeCalled(space, id, answer));
  }
}

/** Repeats make no commits, so a full log would not hold them back. */
const OWED_MAX = 256;
const TOO_MANY: CallAnswer = { code: 'too-many-calls', message: 'Too many calls wait for their commits. Try again.' };
const NO_COMMIT = { outcome: undefined, timestampUs: undefined };
const KEY_REUSED: CallAnswer = {
  code: 'key-reused',
  message: 'This idempotency key was used for another mutation or other arguments. Use a new key for a new call.',
};
/** So many commits have followed while the call waited that its own is no longer in memory. */
const OUTCOME_LOST: CallAnswer = {
  code: 'call-unconfirmed', message: 'The server no longer has the outcome of the call.',
};
