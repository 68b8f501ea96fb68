/**
 * Lets one mutation write to several spaces: to all of them, or to none if it is rejected. The
 * mutation runs once, in the space in which it was called. We call this space its *home*. Its
 * `spaces` function names the others, and `tx.in(space)` gives access to their tables.
 */
import { isSpaceId, OxbowError } from '../../protocol/index.js';
import type { SpaceId, Value } from '../../protocol/index.js';
import type { SpacesOf } from '../define/definition.js';
import type { Execution, NamedSpaces, Part } from './execution.js';
import * as modelLimits from '../values/limits.js';
import type { Reader } from '../rows/reader.js';
import { Rejection } from '../define/rejection.js';
import { mustBeDone } from '../values/synchronous.js';
import { NO_EFFECTS, Transaction } from '../rows/transaction.js';

export interface OpenSpaces {
  readonly home: SpaceId;
  /**
   * The rows of another space. Undefined if the space is not open. Then the update must wait for
   * it.
   */
  rowsOf(space: SpaceId): Reader | undefined;
  /** True if the author may not use that space. Default: all are allowed. */
  isForbidden?(space: SpaceId): boolean;
}

/** The other spaces that one execution of a mutation uses, with a transaction for each of them. */
export class OtherSpaces implements NamedSpaces {
  readonly #open: OpenSpaces;
  /** The spaces that the mutation names for the arguments that are being tried now. */
  #named: ReadonlySet<SpaceId> = new Set();
  readonly transactions = new Map<SpaceId, Transaction>();
  #missing: readonly SpaceId[] | undefined;

  constructor(open: OpenSpaces) {
    this.#open = open;
  }

  /**
   * Makes the spaces available that the mutation names for these arguments, and no others. Returns
   * a rejection if the author may not use one of them.
   *
   * If some of the spaces are not open, throws a rejection just to end the execution. `result` then
   * lists them as `missing`. Errors: `bad-mutation`, `limit-exceeded`.
   */
  name(home: Transaction, spaces: SpacesOf, args: Value): Rejection | undefined {
    const named = namedSpaces(spaces, args, this.#open.home);
    const forbidden = named.find((space) => this.#open.isForbidden?.(space) === true);
    if (forbidden !== undefined) return new Rejection('forbidden', { space: forbidden });
    const missing: SpaceId[] = [];
    this.#named = new Set(named);
    for (const space of this.#named) {
      if (space === this.#open.home || this.transactions.has(space)) continue;
      const reader = this.#open.rowsOf(space);
      if (reader === undefined) missing.push(space);
      else this.transactions.set(space, new Transaction(reader, home.call, home, space));
    }
    const max = modelLimits.spacesTriedMax;
    if (this.transactions.size + missing.length > max) {
      throw new OxbowError('limit-exceeded', `Too many spaces: at most ${max}, with alternatives.`);
    }
    if (missing.length === 0) return undefined;
    this.#missing = missing;
    throw new Rejection('missing', undefined);
  }

  in(home: Transaction, space: string): Transaction | undefined {
    if (space === this.#open.home) return home;
    // reason: the set below contains only valid ids, so it does not contain any other text.
    const id = space as SpaceId;
    return this.#named.has(id) ? this.transactions.get(id) : undefined;
  }

  result(isRejected: boolean): Pick<Execution, 'parts' | 'missing'> {
    const parts = new Map<SpaceId, Part>();
    for (const [space, transaction] of this.transactions) {
      // A rejected update has no effects, but its reads still count: when these rows change, the
      // update may be accepted.
      const effects = isRejected ? NO_EFFECTS : transaction.effects();
      const blindPuts = isRejected ? undefined : transaction.blindPuts();
      parts.set(space, { effects, reads: transaction.reads(), blindPuts });
    }
    return { parts, missing: this.#missing };
  }
}

/**
 * The spaces that the mutation names for these arguments. Errors: `bad-mutation`, `limit-exceeded`.
 */
export function namedSpaces(spaces: SpacesOf, args: Value, home: SpaceId): readonly SpaceId[] {
  const named: unknown = mustBeDone(spaces(args, { space: home }));
  if (!Array.isArray(named) || !named.every(isSpaceId)) {
    throw new OxbowError('bad-mutation', '`spaces` must return a list of names of spaces.');
  }
  const max = modelLimits.spacesMax;
  if (named.length <= max) return named;
  throw new OxbowError('limit-exceeded', `Too many spaces: found ${named.length}, at most ${max}.`);
}
