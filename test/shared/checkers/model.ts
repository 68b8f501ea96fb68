/**
 * A model says how a correct system behaves: it calculates the next state from the present one. The
 * checker (linearizability.ts) tries the operations of a history on the model, in different orders.
 * It never looks at how the real system works.
 */
import type { Operation } from './history.js';

export interface Model<State, Input, Output> {
  readonly initial: State;
  /**
   * Returns the state after the request `input` was answered with `output`. Returns undefined if a
   * correct system could not give this answer. If `output` is undefined, the answer is unknown, and
   * any answer is possible.
   */
  step(state: State, input: Input, output: Output | undefined): State | undefined;
  /**
   * Returns a text for the state. Equal states have equal texts, and different states have
   * different ones.
   */
  keyOf(state: State): string;
  /**
   * Returns the part of the state that the request uses, such as a key. Requests for different
   * parts must not affect each other. The checker then checks each part alone, which is much faster
   * (Herlihy and Wing's locality; Horn and Kroening's P-compositionality, 2015).
   */
  partOf?(input: Input): string;
  /**
   * Returns true if the request never changes the state. The checker then adds it to the order as
   * soon as it fits, because waiting has no advantage.
   */
  isRead?(input: Input): boolean;
  /**
   * Returns a model that is made for these operations. The result of the check is the same, but the
   * model rejects impossible orders earlier. Without it, the checker may have to try all orders to
   * show that none is possible.
   */
  knowing?(operations: readonly Operation<Input, Output>[]): Model<State, Input, Output>;
}

export type RegisterInput =
  | { readonly kind: 'read'; readonly key: string }
  | { readonly kind: 'write'; readonly key: string; readonly value: string }
  /**
   * If the register contains `expected`, replaces this by `value`. The answer says whether it did.
   */
  | {
      readonly kind: 'swap';
      readonly key: string;
      readonly expected: string;
      readonly value: string;
    };

/** The value that was read, 'ok' for a write, or whether a swap replaced the value. */
export type RegisterOutput = string | boolean;

/** A value for each key. It is empty at first. */
export const registers: Model<string, RegisterInput, RegisterOutput> = {
  initial: '',
  step(state, input, output) {
    switch (input.kind) {
      case 'read': return output === undefined || output === state ? state : undefined;
      case 'write': return input.value;
      case 'swap': {
        const isSwapped = state === input.expected;
        if (output !== undefined && output !== isSwapped) return undefined;
        return isSwapped ? input.value : state;
      }
    }
  },
  keyOf: (state) => state,
  partOf: (input) => input.key,
  isRead: (input) => input.kind === 'read',
};

export type ListInput =
  | { readonly kind: 'append'; readonly key: string; readonly value: string }
  | { readonly kind: 'read'; readonly key: string };

/** The list that was read, or 'ok' for an append. Values contain no comma. */
export type ListOutput = string;

/**
 * A list for each key, written as text with commas. Lists reveal more errors than single values,
 * because each read shows everything that was ever appended: a value that was added twice, late or
 * in the wrong order stays visible.
 */
export const lists: Model<string, ListInput, ListOutput> = {
  initial: '',
  step(state, input, output) {
    if (input.kind === 'append') return appended(state, input.value);
    return output === undefined || output === state ? state : undefined;
  },
  keyOf: (state) => state,
  partOf: (input) => input.key,
  isRead: (input) => input.kind === 'read',
  knowing: (operations) => listsThatLeadTo(longestRead(operations)),
};

const appended = (list: string, value: string): string =>
  (list === '' ? value : `${list},${value}`);

/**
 * Stands for any list with an append that no read has seen. From there on, the order makes no
 * difference. A real list never has this text.
 */
const BEYOND = ',';

/**
 * Returns a model that allows only orders in which the list becomes `known`, the longest list that
 * was read, because that list shows the order of all its values.
 */
function listsThatLeadTo(known: string): Model<string, ListInput, ListOutput> {
  const values = new Set(known.split(','));
  return {
    ...lists,
    step(state, input, output) {
      if (input.kind === 'read') return lists.step(state, input, output);
      if (state === known || state === BEYOND) {
        // No read has seen this append. If it was not answered either, treat it as if it never had
        // an effect.
        return output === undefined ? undefined : BEYOND;
      }
      if (!values.has(input.value)) return undefined;
      const next = appended(state, input.value);
      return known === next || known.startsWith(`${next},`) ? next : undefined;
    },
  };
}

function longestRead(operations: readonly Operation<ListInput, ListOutput>[]): string {
  let longest = '';
  for (const { input, output } of operations) {
    if (input.kind !== 'read' || output === undefined) continue;
    if (output.length > longest.length) longest = output;
  }
  return longest;
}
