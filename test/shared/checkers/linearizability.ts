/**
 * Checks whether a system behaves as if it handled all requests one after the other
 * (linearizability). A history lists the requests that clients made and the answers that they got.
 * It is linearizable if its operations can be put into one order that explains all answers. If an
 * operation was answered before another one was requested, it must also come first in that order.
 *
 * Trying all orders takes too long from about fifteen operations on. So the search of Wing and Gong
 * ("Testing and verifying concurrent objects", 1993) tries only operations that may come next, and
 * goes back when none fits. Lowe ("Testing for linearizability", 2017) saw that the same set of
 * operations with the same resulting state needs to be tried only once. Athalye's Porcupine showed
 * that this is fast if each part of a history is checked alone.
 *
 * The worst case is still exponential (Gibbons and Korach, 1997), so the number of steps is
 * limited. If the limit is reached, the result is `gave-up`.
 */
import type { Operation } from './history.js';
import type { Model } from './model.js';

export type Verdict<Input, Output> =
  | { readonly kind: 'linearizable'; readonly steps: number }
  | {
      readonly kind: 'violation';
      readonly part: string;
      /** The longest order that explains the answers. */
      readonly longest: readonly Operation<Input, Output>[];
      /** The operations that could come next after `longest`. None of them fits. */
      readonly stuck: readonly Operation<Input, Output>[];
      readonly steps: number;
    }
  /** The search in `part` has reached its limit, so nothing is known. */
  | { readonly kind: 'gave-up'; readonly part: string; readonly steps: number };

export const STEPS_MAX = 2_000_000;

export function checkLinearizable<State, Input, Output>(
  model: Model<State, Input, Output>,
  history: readonly Operation<Input, Output>[],
  stepsMax = STEPS_MAX,
): Verdict<Input, Output> {
  let steps = 0;
  let gaveUp: Verdict<Input, Output> | undefined;
  for (const [part, operations] of partsOf(model, history)) {
    const search = new Search(model.knowing?.(operations) ?? model, operations, stepsMax);
    const found = search.run();
    steps += search.steps;
    if (found === 'none') {
      return { kind: 'violation', part, longest: search.longest, stuck: search.stuck, steps };
    }
    if (found === 'unknown') gaveUp ??= { kind: 'gave-up', part, steps };
  }
  return gaveUp ?? { kind: 'linearizable', steps };
}

function partsOf<State, Input, Output>(
  model: Model<State, Input, Output>,
  history: readonly Operation<Input, Output>[],
): ReadonlyMap<string, readonly Operation<Input, Output>[]> {
  const parts = new Map<string, Operation<Input, Output>[]>();
  for (const operation of history) {
    const name = model.partOf?.(operation.input) ?? '';
    const part = parts.get(name);
    if (part === undefined) parts.set(name, [operation]);
    else part.push(operation);
  }
  return parts;
}

/**
 * A request or an answer, in a linked list. When an operation is added to the order, its request
 * and its answer are removed from the list.
 */
interface Event<Input, Output> {
  readonly operation: Operation<Input, Output> | undefined;
  readonly index: number;
  /**
   * The answer to this request. Undefined if there was none, or if this event is an answer itself.
   */
  readonly answer: Event<Input, Output> | undefined;
  before: Event<Input, Output> | undefined;
  after: Event<Input, Output> | undefined;
}

interface Placed<State, Input, Output> {
  readonly question: Event<Input, Output>;
  readonly stateBefore: State;
}

class Search<State, Input, Output> {
  readonly #model: Model<State, Input, Output>;
  readonly #head: Event<Input, Output>;
  readonly #placed: Placed<State, Input, Output>[] = [];
  readonly #done: BitSet;
  readonly #seen = new SeenStates();
  readonly #stepsMax: number;
  /**
   * How many operations with an answer are not in the order yet. Operations without an answer may
   * be left out.
   */
  #open: number;
  #longest: readonly Operation<Input, Output>[] = [];
  #stuck: readonly Operation<Input, Output>[] = [];
  steps = 0;

  constructor(
    model: Model<State, Input, Output>,
    operations: readonly Operation<Input, Output>[],
    stepsMax: number,
  ) {
    this.#model = model;
    this.#stepsMax = stepsMax;
    this.#head = eventList(operations);
    this.#done = new BitSet(operations.length);
    this.#open = operations.filter(({ answeredAt }) => answeredAt !== Infinity).length;
  }

  get longest(): readonly Operation<Input, Output>[] {
    return this.#longest;
  }

  get stuck(): readonly Operation<Input, Output>[] {
    return this.#stuck;
  }

  run(): 'found' | 'none' | 'unknown' {
    let state = this.#model.initial;
    let event = this.#begin(state);
    while (this.#open > 0) {
      if (this.steps >= this.#stepsMax) return 'unknown';
      this.steps++;
      const next = event?.operation === undefined ? undefined : this.#tryNext(event, state);
      if (event !== undefined && next !== undefined) {
        this.#place(event, state);
        state = next.state;
        event = this.#begin(state);
      } else if (event?.operation !== undefined) {
        event = event.after;
      } else {
        // The next event is the answer to a request that is not in the order yet, or the list has
        // ended. So the last choice was wrong.
        this.#noteLongest();
        const last = this.#takeBackChoice();
        if (last === undefined) return 'none';
        state = last.stateBefore;
        event = last.question.after;
      }
    }
    return 'found';
  }

  /**
   * Called for each new state. Adds all reads that fit to the order, and returns the event to try
   * next.
   */
  #begin(state: State): Event<Input, Output> | undefined {
    for (let read = this.#fittingRead(state); read !== undefined; read = this.#fittingRead(state)) {
      this.#place(read, state);
    }
    return this.#head.after;
  }

  #fittingRead(state: State): Event<Input, Output> | undefined {
    for (let at = this.#head.after; at?.operation !== undefined; at = at.after) {
      const { input, output } = at.operation;
      if (!this.#isRead(input) || output === undefined) continue;
      this.steps++;
      if (this.#model.step(state, input, output) !== undefined) return at;
    }
    return undefined;
  }

  /**
   * Removes operations from the end of the order, until one of them was a choice. A read was not a
   * choice, because it is always added as soon as it fits.
   */
  #takeBackChoice(): Placed<State, Input, Output> | undefined {
    for (;;) {
      const last = this.#placed.pop();
      if (last === undefined) return undefined;
      this.#takeBack(last);
      const { operation } = last.question;
      if (operation === undefined || !this.#isRead(operation.input)) return last;
    }
  }

  #isRead(input: Input): boolean {
    return this.#model.isRead?.(input) === true;
  }

  /**
   * Returns the state after this operation. Returns undefined if the operation does not fit here,
   * or if this was tried before.
   */
  #tryNext(event: Event<Input, Output>, state: State): { readonly state: State } | undefined {
    const { operation, index } = event;
    if (operation === undefined) return undefined;
    const next = this.#model.step(state, operation.input, operation.output);
    if (next === undefined) return undefined;
    this.#done.flip(index);
    const isNew = this.#seen.add(this.#done, this.#model.keyOf(next));
    this.#done.flip(index);
    return isNew ? { state: next } : undefined;
  }

  #place(question: Event<Input, Output>, stateBefore: State): void {
    this.#done.flip(question.index);
    unlink(question);
    if (question.answer !== undefined) {
      unlink(question.answer);
      this.#open--;
    }
    this.#placed.push({ question, stateBefore });
  }

  #takeBack({ question }: Placed<State, Input, Output>): void {
    if (question.answer !== undefined) {
      relink(question.answer);
      this.#open++;
    }
    relink(question);
    this.#done.flip(question.index);
  }

  #noteLongest(): void {
    if (this.#longest.length > this.#placed.length || this.#stuck.length > 0 &&
      this.#longest.length === this.#placed.length) return;
    this.#longest = this.#placed.flatMap(({ question }) => question.operation ?? []);
    const stuck: Operation<Input, Output>[] = [];
    for (let at = this.#head.after; at?.operation !== undefined; at = at.after) {
      stuck.push(at.operation);
    }
    this.#stuck = stuck;
  }
}

/**
 * Links all events in order, and returns the head of the list. An operation without an answer has
 * only a request.
 */
function eventList<Input, Output>(
  operations: readonly Operation<Input, Output>[],
): Event<Input, Output> {
  type Kind = Event<Input, Output>;
  const ends = { before: undefined, after: undefined };
  const ordered: { readonly at: number; readonly event: Kind }[] = [];
  operations.forEach((operation, index) => {
    let answer: Kind | undefined;
    if (operation.answeredAt !== Infinity) {
      answer = { operation: undefined, index, answer: undefined, ...ends };
      ordered.push({ at: operation.answeredAt, event: answer });
    }
    ordered.push({ at: operation.askedAt, event: { operation, index, answer, ...ends } });
  });
  // If a request and an answer have the same position, the request comes first. The two operations
  // then overlap, which allows more orders.
  const rank = ({ operation }: Kind): number => (operation === undefined ? 1 : 0);
  ordered.sort((a, b) => a.at - b.at || rank(a.event) - rank(b.event));
  const head: Kind = { operation: undefined, index: -1, answer: undefined, ...ends };
  let last = head;
  for (const { event } of ordered) {
    event.before = last;
    last.after = event;
    last = event;
  }
  return head;
}

function unlink<Input, Output>(event: Event<Input, Output>): void {
  if (event.before !== undefined) event.before.after = event.after;
  if (event.after !== undefined) event.after.before = event.before;
}

function relink<Input, Output>(event: Event<Input, Output>): void {
  if (event.before !== undefined) event.before.after = event;
  if (event.after !== undefined) event.after.before = event;
}

/** The set of operations that are in the order, and a hash of this set. */
class BitSet {
  readonly words: Uint32Array;
  hash = 0;

  constructor(size: number) {
    this.words = new Uint32Array(Math.ceil(size / 32));
  }

  flip(index: number): void {
    this.words[index >>> 5] = (this.words[index >>> 5] ?? 0) ^ (1 << (index & 31));
    this.hash ^= Math.imul(index + 1, 0x9e3779b1) ^ (Math.imul(index + 1, 0x85ebca6b) >>> 13);
  }
}

/**
 * Remembers which sets of operations were tried, with the state that each has led to. If two sets
 * have the same hash, their contents are compared.
 */
class SeenStates {
  readonly #byHash = new Map<number, { readonly words: Uint32Array; readonly key: string }[]>();

  /** Returns false if the same set with the same state was tried before. */
  add(done: BitSet, key: string): boolean {
    const bucket = this.#byHash.get(done.hash) ?? [];
    const isHere = bucket.some((seen) =>
      seen.key === key && seen.words.every((word, at) => word === done.words[at]));
    if (isHere) return false;
    bucket.push({ words: done.words.slice(), key });
    if (bucket.length === 1) this.#byHash.set(done.hash, bucket);
    return true;
  }
}
