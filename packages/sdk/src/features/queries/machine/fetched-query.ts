/** Asks the server for one result of a query in each space of a list. */
import { OxbowError, type SpaceId, type Value } from '../../../protocol/index.js';
import {
  decodeQueryValue, type QueryAnswer, type QueryQuestion, type QueryRefusal,
} from '../../../protocol/wire/queries.js';
import type { ReplicaMachine } from '../../../replica/machine.js';
import { OpenQueries, type OpenQuery } from './open-queries.js';
import { ServerLine, type QueryTurn } from './server-line.js';

export interface FetchCall extends Pick<QueryQuestion, 'name' | 'args' | 'at'> {
  /** Without repetitions. */
  readonly spaces: readonly SpaceId[];
  /** Another space has answered. */
  readonly progress: () => void;
  /** Called once, with the result of each space in the order of the list. */
  readonly done: (result: ReadonlyMap<string, Value> | OxbowError) => void;
}

/** How many spaces are asked at a time. This leaves room on the link for live queries. */
const ASKED_MAX = 256;

export class FetchedQuery implements OpenQuery {
  dueMs = Infinity;
  /** The last reason why a space has to be asked again. */
  obstacle: QueryRefusal | undefined;
  readonly #call: FetchCall;
  readonly #results = new Map<string, Value>();
  readonly #lines = new Map<SpaceId, ServerLine>();
  /** The spaces before this place in the list have a line or a result. */
  #next = 0;
  /** The history of the results. */
  #history = '';
  #isOver = false;

  constructor(call: FetchCall) {
    this.#call = call;
  }

  /** The first space that has not answered. */
  get awaited(): SpaceId | undefined {
    return this.#call.spaces.find((space) => !this.#results.has(space));
  }

  /** Uses this machine until the returned function is called. */
  join(machine: ReplicaMachine): () => void {
    const remove = OpenQueries.of(machine).add(this);
    return () => {
      remove();
      for (const line of this.#lines.values()) line.end();
      this.#lines.clear();
      this.#next = 0;
    };
  }

  endTurn(turn: QueryTurn): void {
    const { spaces, name, args, at } = this.#call;
    if (this.#results.size === spaces.length) {
      this.#end(new Map(spaces.map((space) => [space, this.#results.get(space)])));
    }
    this.dueMs = Infinity;
    if (this.#isOver) return;
    for (; this.#lines.size < ASKED_MAX; this.#next++) {
      const space = spaces[this.#next];
      if (space === undefined) break;
      if (this.#results.has(space) || this.#lines.has(space)) continue;
      this.#lines.set(space, new ServerLine(
        this, { space, name, args, at }, OpenQueries.of(turn.machine).newBackoff(),
        (answer) => this.#onAnswer(space, answer)));
    }
    for (const line of this.#lines.values()) {
      line.look(turn);
      this.dueMs = Math.min(this.dueMs, line.dueMs);
    }
  }

  #onAnswer(space: SpaceId, answer: QueryAnswer): void {
    if (!('code' in answer)) {
      // After a restore or a failover, the earlier results may contain commits that are lost.
      if (answer.history !== this.#history) {
        this.#history = answer.history;
        this.#results.clear();
        this.#next = 0;
      }
      this.#results.set(space, decodeQueryValue(answer.value));
      this.#lines.get(space)?.end();
      this.#lines.delete(space);
      this.obstacle = undefined;
      this.#call.progress();
    } else if (answer.isPassing === true) this.obstacle = answer;
    else this.#end(new OxbowError(answer.code, answer.message));
  }

  #end(result: ReadonlyMap<string, Value> | OxbowError): void {
    if (!this.#isOver) this.#call.done(result);
    this.#isOver = true;
  }
}
