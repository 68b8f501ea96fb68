/**
 * Finds the mutation call that undoes an update, with the help of the rows that the update wrote.
 */
import { OxbowError } from '../../protocol/index.js';
import type { Effect, Outcome, Row, Value } from '../../protocol/index.js';
import { copyValue } from '../values/copy.js';
import type { AppDefinition, Inverse } from '../define/definition.js';
import type { ParsedArgs } from './parse-args.js';
import { mustBeDone } from '../values/synchronous.js';
import type { Reader } from '../rows/reader.js';
import { Tables } from '../rows/tables.js';
import { Transaction, type Others } from '../rows/transaction.js';
import type { TxCore } from '../rows/tx.js';

/** What an update did in one space. `before[i]` is the row that `effects[i]` replaced. */
export interface DoneThere {
  readonly effects: readonly Effect[];
  readonly before: readonly (Row | undefined)[];
  /** All rows of the space, if they are known. The `inverse` does not see them: see `watch`. */
  readonly rows?: Reader | undefined;
}

export interface Done extends DoneThere {
  readonly parsed: ParsedArgs | undefined;
  readonly outcome: Outcome;
  /** The name of the update's home. Default: an empty text. */
  readonly space?: string;
  /**
   * Gives the `inverse` access to the rows that the update wrote in other spaces. Reading throws
   * `undo-unknown` if this device does not know them. `args` are the arguments that were applied.
   * `effectsOf` selects the rows from before the update or those from after it.
   */
  readonly others?:
    ((home: Transaction, args: Value, effectsOf: EffectsOf, watch?: WatchRows) => Others)
    | undefined;
  readonly dev?: boolean;
  /** Wraps the written rows of a space, to see what the `inverse` asks for (missed-rows.ts). */
  readonly watch?: WatchRows | undefined;
}

export type WatchRows = (written: Reader, there: DoneThere) => Reader;

export type EffectsOf = (there: DoneThere) => readonly Effect[];

/**
 * Returns the mutation call that undoes an update. Returns undefined if the mutation has no
 * `inverse`, or if its `inverse` finds nothing to undo or needs rows that this device lacks.
 * Errors: `bad-inverse`.
 */
export function inverseOf(
  app: AppDefinition, done: Done,
): Inverse | undefined {
  const { parsed, outcome, others, watch, dev = false, space = '' } = done;
  if (parsed?.kind !== 'ready' || outcome.kind === 'rejected') return undefined;
  const { args: asked, definition: { inverse, alternatives } } = parsed;
  if (inverse === undefined) return undefined;
  try {
    const args = outcome.kind === 'alternative'
      ? alternatives?.(asked, { space })[outcome.index] : asked;
    const view = (effectsOf: EffectsOf): TxCore => {
      const written = tablesWith(app, effectsOf(done));
      const transaction = new Transaction(watch?.(written, done) ?? written, undefined, dev);
      transaction.others = others?.(transaction, args, effectsOf, watch);
      return new app.Tx(transaction);
    };
    const rows = { before: view(undone), after: view(({ effects }) => effects) };
    const given = mustBeDone(inverse(args, { ...rows, space, asked, outcome: outcome.kind }));
    return given && { name: given.name, args: copyValue(given.args) };
  } catch (cause) {
    if (cause instanceof OxbowError && cause.code === 'undo-unknown') return undefined;
    throw new OxbowError(
      'bad-inverse', 'The inverse of a mutation threw, or returned something that cannot be sent.', { cause },
    );
  }
}

const undone: EffectsOf = ({ effects, before }) =>
  effects.map(({ table, key }, i) => ({ table, key, row: before[i] ?? null }));

export function tablesWith(app: AppDefinition, effects: readonly Effect[]): Tables {
  const tables = new Tables(app);
  tables.apply(effects);
  return tables;
}
