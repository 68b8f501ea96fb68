/**
 * Lets a client read data that includes every earlier commit of the space. The client sends a
 * `barrier` message to ask which commit its own copy must have reached. The server then asks the
 * replicated log for the slot (the position in the log) that includes all these commits. It answers
 * when it has sent the client everything up to that slot.
 *
 * All clients that ask in the same turn (one round of the server's work) share one question to the
 * log. A client cannot share a question that was asked earlier, because the answer may be too old
 * for it. Ongaro, "Consensus: Bridging Theory and Practice", 2014, §6.4.
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import type { GroupOutputs } from '../parts/outputs.js';
import type { Guest } from '../spaces/space-directory.js';

export interface BarrierReader {
  /** Called when the client has been sent the commit that its read must include. */
  barrierReached(space: SpaceId, id: number, csn: number): void;
  barrierFailed(space: SpaceId, id: number, code: string): void;
}

export interface ClientAsk {
  /** The connection of the client. */
  readonly guest: Guest;
  readonly reader: BarrierReader;
  readonly space: SpaceId;
  /** The number that the client gave to its question. */
  readonly id: number;
}

/**
 * The server itself can ask, too. It calls `then` when it has handled all earlier commits, if it
 * still leads. `byQuorum`: see `CommitLog.barrier`.
 */
export type BarrierAsk = ClientAsk | { readonly then: () => void; readonly byQuorum?: true };

interface Round {
  readonly slot: number;
  readonly asks: readonly BarrierAsk[];
}

const NONE: readonly never[] = [];

export class Barriers {
  readonly #outputs: Pick<GroupOutputs, 'barrier'>;
  readonly #roundsMax: number;
  /** The questions that clients have sent in this turn. */
  #gathered: BarrierAsk[] = [];
  /**
   * The questions that were passed on to the log and not answered yet, by the number under which
   * the log was asked.
   */
  readonly #asked = new Map<number, readonly BarrierAsk[]>();
  /**
   * Questions that the log has answered with a slot, while the clients have not been sent
   * everything up to that slot.
   */
  #confirmed: Round[] = [];
  #nextTag = 1;

  constructor(roundsMax: number, outputs: Pick<GroupOutputs, 'barrier'>) {
    this.#roundsMax = roundsMax;
    this.#outputs = outputs;
  }

  ask(ask: BarrierAsk): void {
    this.#gathered.push(ask);
  }

  /**
   * Asks the log once for all questions that clients have sent in this turn. Call this at the end
   * of the turn.
   */
  maybeAskLog(): void {
    if (this.#gathered.length === 0 || this.#asked.size >= this.#roundsMax) return;
    const tag = this.#nextTag++;
    this.#asked.set(tag, this.#gathered);
    const byQuorum = this.#gathered.some((ask) => 'byQuorum' in ask);
    this.#gathered = [];
    this.#outputs.barrier(tag, byQuorum);
  }

  /**
   * Call this with the log's answer to `GroupOutputs.barrier`. `slot` is undefined if the log
   * cannot answer. An answer that nobody waits for any more is ignored.
   */
  done(tag: number, slot: number | undefined): void {
    const asks = this.#asked.get(tag);
    if (asks === undefined) return;
    this.#asked.delete(tag);
    if (slot !== undefined) this.#confirmed.push({ slot, asks });
    else for (const ask of asks) if ('guest' in ask) ask.reader.barrierFailed(ask.space, ask.id, 'not-leader');
  }

  /**
   * Removes and returns the questions that can be answered now. Call this after clients were sent
   * everything up to `chosenSlot`. A read also waits for a migration that is not chosen yet, or
   * the first read after a release could return rows that the server has already converted.
   */
  takeReached(chosenSlot: number, isMigrating: (space: SpaceId) => boolean): readonly BarrierAsk[] {
    if (this.#confirmed.length === 0) return NONE;
    const reached = this.#confirmed.filter(({ slot }) => slot <= chosenSlot);
    this.#confirmed = this.#confirmed.filter(({ slot }) => slot > chosenSlot);
    const asks = reached.flatMap((round) => round.asks);
    const mustWait = (ask: BarrierAsk): boolean => 'guest' in ask && isMigrating(ask.space);
    if (!asks.some(mustWait)) return asks;
    this.#confirmed.push({ slot: chosenSlot + 1, asks: asks.filter(mustWait) });
    return asks.filter((ask) => !mustWait(ask));
  }

  /**
   * Call this when another server has become the leader. The connections of all clients that have
   * asked are closed by then.
   */
  forget(): void {
    this.#gathered = [];
    this.#asked.clear();
    this.#confirmed = [];
  }
}
