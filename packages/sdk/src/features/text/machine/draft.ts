/**
 * The operations that an editor has applied to its shown rows, and has not yet given to the
 * replica. One paste can be more than an update may carry, so the draft weighs the rows that each
 * operation writes, and cuts itself into several updates. It can also take back an edit that fails
 * halfway.
 */
import { copyValue } from '../../../model/index.js';
import { invariant, OxbowError } from '../../../protocol/index.js';
import { applyOperation } from './apply.js';
import type { Operation } from './edit.js';
import type { TextRows } from './rows.js';
import type { ShownText } from './shown-text.js';

/**
 * A draft is cut into updates whose rows have about this many chars. That is far below the limits
 * of an update, even if others have cut the text into more rows meanwhile.
 */
const DRAFT_UNITS_MAX = 200_000;
const ROW_UNITS = 200;
/** No update could carry a longer operation, or write more for one. */
const OPERATION_TEXT_MAX = 1_000_000;
const OPERATION_UNITS_MAX = 1_500_000;

export class Draft {
  /** The shown rows, but they weigh what is written. */
  readonly #rows: TextRows;
  /** The operations of each update that the draft will become. */
  #updates: Operation[][] = [];
  /** The weight of the last of these updates. */
  #units = 0;
  /** What `atomically` must do if its change fails, the last step first. */
  #rollback: (() => void)[] | undefined;

  constructor(shown: ShownText) {
    this.#rows = {
      prefix: shown.prefix, get: (id) => shown.get(id), last: (id) => shown.last(id),
      put: (row) => {
        const isPlain = row.marks === undefined && typeof row.parts[0] !== 'object';
        this.#units += ROW_UNITS + row.id.length + (isPlain ? 0 : JSON.stringify(row).length);
        const id = row.id.slice(shown.prefix.length);
        const before = shown.get(id);
        shown.put(row);
        this.#rollback?.push(() => shown.revert(id, before));
      },
    };
  }

  /** Undefined if the draft is empty. */
  get last(): Operation | undefined {
    return this.#updates.at(-1)?.at(-1);
  }

  /** Applies the operation. `joined` replaces the last operation of the draft, and does both. */
  add(op: Operation, joined?: Operation): void {
    const before = this.#units;
    // The editor shows all that its undo has put back. What others have deleted as well leaves it
    // with the next pull, as if their deletion had only just arrived.
    const shown = 'revive' in op ? { ...op, isUndo: false } : op;
    invariant(applyOperation(this.#rows, shown) === undefined, 'an editor makes valid operations');
    mustFitUpdate(op, this.#units - before);
    const ops = this.#updates.at(-1);
    if (ops === undefined || this.#units > DRAFT_UNITS_MAX) {
      this.#units -= before;
      this.#updates.push([op]);
      this.#rollback?.push(() => this.#updates.pop());
      return;
    }
    const replaced = joined === undefined ? [] : ops.splice(-1);
    ops.push(joined ?? op);
    this.#rollback?.push(() => ops.splice(-1, 1, ...replaced));
  }

  /** If `change` throws, the shown rows and the draft are as they were before it. */
  atomically<T>(change: () => T): T {
    const units = this.#units;
    const rollback: (() => void)[] = this.#rollback = [];
    try {
      return change();
    } catch (error) {
      for (const step of rollback.reverse()) step();
      this.#units = units;
      throw error;
    } finally {
      this.#rollback = undefined;
    }
  }

  /** Empties the draft, and returns the operations of each update. */
  take(): Operation[][] {
    const updates = this.#updates;
    [this.#updates, this.#units] = [[], 0];
    return updates;
  }
}

/** `units`: the weight of the rows that it has written. Errors: `bad-value`, `value-too-large`. */
function mustFitUpdate(op: Operation, units: number): void {
  if (units > OPERATION_UNITS_MAX || JSON.stringify(op).length > OPERATION_TEXT_MAX) {
    throw new OxbowError(
      'value-too-large',
      'An edit was taken back, because a node or a mark in it is too large. Store pictures as files.',
    );
  }
  // reason: this checks whether it is a value.
  copyValue(op as never);
}
