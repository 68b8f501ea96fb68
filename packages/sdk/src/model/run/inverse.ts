/**
 * Finds the mutation call that undoes an update, with the help of the rows as they were before and
 * after it.
 */
import { OxbowError } from '../../protocol/index.js';
import type { Effect, Outcome, Value } from '../../protocol/index.js';
import { copyValue } from '../values/copy.js';
import type { AppDefinition, Inverse } from '../define/definition.js';
import type { ParsedArgs } from './parse-args.js';
import { mustBeDone } from '../values/synchronous.js';
import type { Reader } from '../rows/reader.js';
import { Tables } from '../rows/tables.js';
import { Transaction, type Others } from '../rows/transaction.js';
import type { TxCore } from '../rows/tx.js';
import { ListingLaidRows, undone, type Written } from './rows-at.js';

/** What an update did in one space. */
export interface DoneThere extends Written {
  /** The rows of the space just before or just after the update. Default: no other rows. */
  readonly rows?: Reader | undefined;
}

export interface Done extends DoneThere {
  readonly parsed: ParsedArgs | undefined;
  readonly outcome: Outcome;
  /** The name of the update's home. Default: an empty text. */
  readonly space?: string;
  /**
   * Gives the `inverse` access to the rows of other spaces. Reading throws `undo-unknown` if this
   * device does not know them. `args` are the arguments that were applied. `readerOf` shows a space
   * as it was before the update, or as it was after it.
   */
  readonly others?:
    ((home: Transaction, args: Value, readerOf: (there: DoneThere) => Reader) => Others)
    | undefined;
  readonly dev?: boolean;
}

/**
 * Returns the mutation call that undoes an update. Returns undefined if the mutation has no
 * `inverse`, or if its `inverse` finds nothing to undo or needs rows that this device lacks.
 * Errors: `bad-inverse`.
 */
export function inverseOf(
  app: AppDefinition, done: Done,
): Inverse | undefined {
  const { parsed, outcome, others, dev = false, space = '' } = done;
  if (parsed?.kind !== 'ready' || outcome.kind === 'rejected') return undefined;
  const { args: asked, definition: { inverse, alternatives } } = parsed;
  if (inverse === undefined) return undefined;

  const call = (shown: (rows: ListingLaidRows) => Reader): Inverse | undefined => {
    const args = outcome.kind === 'alternative'
      ? alternatives?.(asked, { space })[outcome.index] : asked;
    const view = (effectsOf: (there: Written) => readonly Effect[]): TxCore => {
      const readerOf = (there: DoneThere): Reader =>
        shown(new ListingLaidRows(app, effectsOf(there), there.rows ?? new Tables(app)));
      const transaction = new Transaction(readerOf(done), undefined, dev);
      transaction.others = others?.(transaction, args, readerOf);
      return new app.Tx(transaction);
    };
    const rows = { before: view(undone), after: view(({ effects }) => effects) };
    const given = mustBeDone(inverse(args, { ...rows, space, asked, outcome: outcome.kind }));
    return given && { name: given.name, args: copyValue(given.args) };
  };

  // An `inverse` may ask for a row only to see whether the update wrote it, and give up if it did
  // not. With all rows it would take somebody else's row for the work of this update.
  try {
    if (call(({ laid }) => laid) === undefined) return undefined;
  } catch {
    // It needs more than the written rows. If it has a fault, the next call throws again.
  }
  try {
    return call((rows) => rows);
  } catch (cause) {
    if (cause instanceof OxbowError && cause.code === 'undo-unknown') return undefined;
    throw new OxbowError(
      'bad-inverse', 'The inverse of a mutation threw, or returned something that cannot be sent.', { cause },
    );
  }
}
