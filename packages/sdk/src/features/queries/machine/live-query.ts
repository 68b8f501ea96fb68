/** A named query over a list of spaces, whose result is kept current. It combines their parts. */
import { sameResult, sameValue, type AppDefinition } from '../../../model/index.js';
import { freezeResult } from '../../../model/values/freeze.js';
import { reduceParts } from '../../../model/run/named-query.js';
import { OxbowError, type Value } from '../../../protocol/index.js';
import type { EncodedValue } from '../../../protocol/data/value.js';
import { decodeQueryValue } from '../../../protocol/wire/queries.js';
import type { ReplicaMachine } from '../../../replica/machine.js';
import { newListeners, type Report } from '../../../replica/primitives/listeners.js';
import type { Stall } from '../../../replica/primitives/stall.js';
import { OpenQueries, type LiveInsides, type OpenQuery } from './open-queries.js';
import { QueryPart, type PartOwner } from './query-part.js';
import type { QueryTurn } from './server-line.js';
import { spacesNamed } from './space-names.js';

/** What a live query shows at one moment. */
export interface QueryState<V> {
  /**
   * The combined results of all spaces that have answered, or undefined until the first one has.
   */
  readonly value: V | undefined;
  /** The result of each of these spaces, in the order of the list. */
  readonly parts: ReadonlyMap<string, V>;
  /** The spaces without a current result. Their last one may still be in `parts`. */
  readonly missing: readonly string[];
  /** True while a missing space may still answer. False offline, and for refused spaces. */
  readonly loading: boolean;
  /** Why `reduce` has failed, or else the first reason that `stalled` gives for any space. */
  readonly error: Stall | undefined;
  /** Why a space is missing, unless it only waits for its answer or for a connection. */
  readonly stalled: (space: string) => Stall | undefined;
}

export interface LiveQueryCall {
  readonly app: AppDefinition;
  readonly name: string;
  readonly args: EncodedValue;
  readonly report: Report;
  /**
   * True if the page shows a value that it got from the server in another way. The rows of an open
   * space may be older than that, so they count only once they have reached the first answer, or
   * if no server answers soon.
   */
  readonly startsAtServer?: boolean;
}

/** Over fewer spaces, it is cheap enough to combine all results again for each answer. */
const MANY_SPACES = 32;
/** The wait grows with the cost of combining, so that takes a fixed part of the page's time. */
const GATHER_MS_PER_SPACE = 0.25;

interface Combined {
  readonly value: Value;
  readonly failure?: OxbowError;
}

export class LiveNamedQuery implements OpenQuery, PartOwner {
  readonly name: string;
  readonly args: EncodedValue;
  startsAtServer: boolean;
  /** In the order of the list. */
  parts: ReadonlyMap<string, QueryPart> = new Map();
  dueMs = Infinity;
  readonly #call: LiveQueryCall;
  readonly #listeners = newListeners();
  readonly #reported = new Set<string>();
  #queries: OpenQueries | undefined;
  #state: QueryState<Value> | undefined;
  /** The state at the last call of the listeners. */
  #told: QueryState<Value> | undefined;
  #combined: Combined = { value: undefined };
  /** How often something has changed since `#state` was made. */
  #changes = 0;
  #isReachable = true;
  /** Set while answers are gathered. `links`: see `QueryTurn`. */
  #gathering: { readonly untilMs: number; readonly links: string } | undefined;

  constructor(call: LiveQueryCall) {
    this.#call = call;
    this.name = call.name;
    this.args = call.args;
    this.startsAtServer = call.startsAtServer === true;
  }

  get mayAnswer(): boolean {
    return this.#queries?.hopefulLinks.some(({ leaderless }) => !leaderless) === true;
  }

  get live(): LiveInsides {
    const parts = [...this.parts.values()];
    const askAgain = (): void => {
      for (const part of parts) part.askAgain();
      this.#queries?.machine.endTurnSoon();
    };
    return { name: this.name, args: decodeQueryValue(this.args), parts, askAgain };
  }

  /** Uses this machine until the returned function is called. */
  join(machine: ReplicaMachine): () => void {
    this.#queries = OpenQueries.of(machine);
    this.#gathering = undefined;
    const remove = this.#queries.add(this);
    this.changed();
    return () => {
      remove();
      this.#queries = undefined;
      for (const part of this.parts.values()) part.rest();
    };
  }

  /** Takes the results of the open spaces once, and leaves nothing behind that must be closed. */
  peek(machine: ReplicaMachine): void {
    const leave = this.join(machine);
    const state = this.get();
    leave();
    this.#state = state;
    this.#changes = 0;
  }

  /** Spaces that stay in the list keep their results. Errors: `bad-space`. */
  follow(names: readonly string[]): void {
    const parts = new Map<string, QueryPart>();
    for (const name of spacesNamed(names)) {
      parts.set(name, this.parts.get(name) ?? new QueryPart(name, this));
    }
    if (sameValue([...parts.keys()], [...this.parts.keys()])) return;
    for (const [name, part] of this.parts) if (!parts.has(name)) part.rest();
    this.parts = parts;
    this.#gathering = undefined;
    this.changed();
    this.#queries?.machine.endTurnSoon();
  }

  /** The same object as long as nothing has changed. Errors: `query-in-query`. */
  get(): QueryState<Value> {
    return this.#look(undefined);
  }

  subscribe(fn: () => void): () => void {
    if (this.#listeners.count === 0) this.#told = this.get();
    return this.#listeners.add(fn);
  }

  endTurn(turn: QueryTurn): void {
    if (this.#keepsGathering(turn)) return;
    const { size } = this.parts;
    const untilMs = turn.machine.now + Math.ceil(size * GATHER_MS_PER_SPACE);
    const mayGather = this.#changes > 0 && size >= MANY_SPACES;
    this.#gathering = mayGather ? { untilMs, links: turn.links } : undefined;
    const state = this.#look(turn);
    this.dueMs = Infinity;
    for (const { dueMs } of this.parts.values()) this.dueMs = Math.min(this.dueMs, dueMs);
    if (state === this.#told) return;
    this.#told = state;
    this.#listeners.call(this.#call.report);
  }

  /**
   * Each answer may have a turn of its own, and combining all results in each would take quadratic
   * time. So while many spaces load, answers wait briefly, until there are half as many again as
   * before or the last one has come.
   */
  #keepsGathering({ machine: { now }, links }: QueryTurn): boolean {
    const gathering = this.#gathering;
    if (gathering?.links !== links || this.#state?.loading !== true) return false;
    const missing = this.#state.missing.length;
    const enough = Math.max(1, Math.min(missing, (this.parts.size - missing) / 2));
    this.dueMs = Math.min(this.dueMs, gathering.untilMs);
    return now < this.dueMs && this.#changes < enough;
  }

  changed(): void {
    this.#changes += 1;
  }

  /** A mistake usually shows in all spaces, so each code is reported once. */
  failed(why: Stall): void {
    if (this.#reported.has(why.code)) return;
    this.#reported.add(why.code);
    this.#call.report(why instanceof OxbowError ? why : new OxbowError(why.code, why.message));
  }

  #look(turn: QueryTurn | undefined): QueryState<Value> {
    const queries = this.#queries;
    if (queries !== undefined) {
      for (const part of this.parts.values()) part.look(queries, turn);
      const isReachable = queries.hopefulLinks.length > 0;
      if (isReachable !== this.#isReachable) this.changed();
      this.#isReachable = isReachable;
    }
    if (this.#changes > 0 || this.#state === undefined) this.#state = this.#stateAfter(this.#state);
    this.#changes = 0;
    return this.#state;
  }

  /** Keeps each field of `last` that is still equal, so that a view can skip its work. */
  #stateAfter(last: QueryState<Value> | undefined): QueryState<Value> {
    const [parts, stalls] = [new Map<string, Value>(), new Map<string, Stall>()];
    const missing: string[] = [];
    let loading = false;
    for (const [space, { result, isCurrent, isRefused, stall }] of this.parts) {
      if (result !== undefined) parts.set(space, result.value);
      if (stall !== undefined) stalls.set(space, stall);
      if (isCurrent) continue;
      missing.push(space);
      loading ||= this.#isReachable && !isRefused && stall?.code !== 'too-many-queries';
    }
    const isSame = last !== undefined && haveSameEntries(last.parts, parts);
    const { value, failure } = isSame ? this.#combined : this.#combine(parts);
    const state: QueryState<Value> = {
      value, loading, parts: isSame ? last.parts : parts,
      missing: last !== undefined && sameValue(last.missing, missing) ? last.missing : missing,
      error: failure ?? [...stalls.values()][0], stalled: (space) => stalls.get(space),
    };
    const isNews = !isSame || state.missing !== last.missing || loading !== last.loading ||
      missing.some((space) => stalls.get(space) !== last.stalled(space));
    return isNews ? state : last;
  }

  #combine(parts: ReadonlyMap<string, Value>): Combined {
    try {
      const value = reduceParts(this.#call.app, this.name, [...parts.values()]);
      freezeResult(value);
      const { value: before } = this.#combined;
      return (this.#combined = { value: sameResult(before, value) ? before : value });
    } catch (failure) {
      if (!(failure instanceof OxbowError)) throw failure;
      this.failed(failure);
      return (this.#combined = { value: undefined, failure });
    }
  }
}

function haveSameEntries(a: ReadonlyMap<string, Value>, b: ReadonlyMap<string, Value>): boolean {
  const others = [...b];
  return a.size === b.size && [...a].every(([space, value], at) =>
    others[at]?.[0] === space && Object.is(others[at][1], value));
}
