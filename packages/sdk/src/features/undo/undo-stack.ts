/**
 * The history behind Ctrl+Z and Ctrl+Y. An undo is an update that can be undone itself, so redo is
 * the same operation as undo: it takes a step from one stack, and puts its undos on the other one.
 */
import { INSIDES } from '../../api/insides.js';
import type { Receipt } from '../../api/receipt.js';
import type { Replica } from '../../api/replica.js';
import type { Space, WriteListener } from '../../api/space.js';
import type { AppDefinition } from '../../model/index.js';
import { OxbowError, updateKey, type UpdateId } from '../../protocol/index.js';
import { newListeners, type Report } from '../../replica/primitives/listeners.js';

/** The options of {@link undoStack}. `L` is the type of the labels that `group` takes. */
export interface UndoOptions<L = string> {
  /** How many steps are kept. Default: 100. */
  readonly limit?: number | undefined;
  /** `all` (default): each update outside a group is a step. `groups`: only groups are steps. */
  readonly record?: 'all' | 'groups' | undefined;
  /** Undoes one update of a step, for undo and for redo. Default: `receipt.undo()`. */
  readonly undo?: ((receipt: Receipt, label: L | undefined) => Receipt) | undefined;
}

/** What one `undo` or `redo` takes back. */
export interface UndoStep<L = string> {
  /** Undefined for an update outside a group. */
  readonly label: L | undefined;
  readonly receipts: readonly Receipt[];
}

/** What `undo` or `redo` has done. `receipts` are the new updates, which may yet be rejected. */
export interface UndoneStep<L = string> extends UndoStep<L> {
  /** The updates of the step that stay, each with the error of `receipt.undo()`. */
  readonly left: readonly { readonly receipt: Receipt; readonly error: OxbowError }[];
}

interface Step<L> {
  readonly label: L | undefined;
  /** The name of each update's space, in the order in which the updates were made. */
  readonly updates: Map<Receipt, string>;
}

/** After these errors, a second attempt would fail, too. */
const LASTING = /^(undo-rejected|undo-unknown|app-outdated|mutation-unknown)$/;

/**
 * Creates an undo stack for one space, or for all spaces of a replica. From now on, it records each
 * update in this tab whose mutation has an `inverse`. Steps are kept in memory, and are dropped
 * when their space is closed.
 *
 * Errors: `bad-argument`.
 *
 * @example
 * ```ts
 * const history = undoStack(team);
 *
 * history.group('Move both', () => {
 *   for (const id of ids) team.mutate.move({ id, room: 'red' });
 * });
 * history.undo();
 * history.redo();
 * ```
 */
export function undoStack<A extends AppDefinition, L = string>(
  of: Space<A> | Replica<A>, options: UndoOptions<L> = {},
): UndoStack<L> {
  const { limit = 100 } = options;
  if (Object(of)[INSIDES] === undefined || 'missing' in of || !(limit >= 1)) {
    throw new OxbowError('bad-argument', 'Write: undoStack(spaceOrReplica, { limit: 100 }).');
  }
  const { app, writeListeners, report } = 'mutate' in of ? of[INSIDES].parts : of[INSIDES];
  /** For each space with recorded updates, the function that stops listening to it. */
  const spaces = new Map<Space<A>, () => void>();
  const listener: WriteListener<A> = (space, receipt, undoes) => {
    if ('mutate' in of && space.id !== of.id) return;
    if (!spaces.has(space)) {
      const stopFollowing = onRolledBack(space, (ids) => stack.forget(space.id, ids));
      const stopWaiting = space[INSIDES].untilClosed(() => {
        spaces.delete(space);
        stack.closed(space.id);
      });
      spaces.set(space, () => {
        stopFollowing();
        stopWaiting();
      });
    }
    const hasInverse = app.definitions.get(receipt.name)?.inverse !== undefined;
    stack.wrote(space.id, receipt, undoes, hasInverse);
  };
  const stack = new UndoStack({ ...options, limit }, report, () => {
    writeListeners.delete(listener);
    for (const stop of spaces.values()) stop();
  });
  writeListeners.add(listener);
  return stack;
}

/**
 * Calls `fn` with the updates that a restored server has lost. Only the conflicts tell that,
 * because the receipts of these updates go on saying that they were applied.
 */
function onRolledBack<A extends AppDefinition>(
  space: Space<A>, fn: (ids: readonly UpdateId[]) => void,
): () => void {
  const { replica } = space[INSIDES].parts;
  let known = replica.conflicts();
  return space.subscribe(() => {
    if (replica.conflicts() === known) return;
    known = replica.conflicts();
    const lost = known.filter(({ outcome }) => outcome.kind === 'rolled-back');
    if (lost.length > 0) fn(lost.map(({ id }) => id));
  });
}

/** What `undoStack` returns. */
export class UndoStack<L = string> {
  readonly #options: UndoOptions<L> & { readonly limit: number };
  readonly #report: Report;
  readonly #stop: () => void;
  readonly #listeners = newListeners();
  #done: Step<L>[] = [];
  #undone: Step<L>[] = [];
  /** The group that takes new updates. */
  #open: Step<L> | undefined;
  /** The step that takes the undos of another one. */
  #turning: Step<L> | undefined;

  /** @internal */
  constructor(options: UndoOptions<L> & { limit: number }, report: Report, stop: () => void) {
    this.#options = options;
    this.#report = report;
    this.#stop = stop;
  }

  /** The step that `undo` would take back. Steps whose updates are all rejected are skipped. */
  get nextUndo(): UndoStep<L> | undefined {
    return shown(this.#done.findLast(stands));
  }

  /** The step that `redo` would do again. */
  get nextRedo(): UndoStep<L> | undefined {
    return shown(this.#undone.findLast(stands));
  }

  /** True if there is a step to undo. */
  get canUndo(): boolean {
    return this.#done.some(stands);
  }

  /** True if there is a step to redo. */
  get canRedo(): boolean {
    return this.#undone.some(stands);
  }

  /** Records everything that `act` writes as one step. A group within a group is part of it. */
  group<R>(label: L, act: () => R): R {
    const end = this.#open === undefined ? this.begin(label) : undefined;
    try {
      return act();
    } finally {
      end?.();
    }
  }

  /**
   * Like `group`, for a step that takes a while, such as a drag or an import. It ends with a call
   * of the returned function, and with the next `begin`, `undo` or `redo`.
   */
  begin(label: L): () => void {
    const step: Step<L> = { label, updates: new Map() };
    this.#open = step;
    return () => {
      if (this.#open === step) this.#open = undefined;
    };
  }

  /**
   * Undoes the last step, or returns undefined if there is none. If it throws one of the errors of
   * `mutate`, the step stays on the stack, and calling it again undoes no update twice.
   */
  undo(): UndoneStep<L> | undefined {
    return this.#turn(this.#done, this.#undone);
  }

  /**
   * Redoes the step that was undone last. That is no longer possible once a new step is recorded.
   */
  redo(): UndoneStep<L> | undefined {
    return this.#turn(this.#undone, this.#done);
  }

  /** Calls `fn` when the next steps may have changed. Returns a function that unsubscribes. */
  subscribe(fn: () => void): () => void {
    return this.#listeners.add(fn);
  }

  /** Forgets all steps. */
  clear(): void {
    this.#open = undefined;
    this.#drop(() => true);
  }

  /** Forgets all steps, and records no more. */
  close(): void {
    this.#stop();
    this.clear();
  }

  /** @internal */
  wrote(space: string, receipt: Receipt, undoes: UpdateId | undefined, hasInverse: boolean): void {
    if (this.#turning !== undefined) {
      if (hasInverse) this.#add(this.#turning, receipt, space);
      return;
    }
    if (undoes !== undefined) {
      // The app has called `receipt.undo()` itself, as for the button of a toast.
      return this.forget(space, [undoes]);
    }
    if (!hasInverse || (this.#open === undefined && this.#options.record === 'groups')) return;
    const step = this.#open ?? { label: undefined, updates: new Map<Receipt, string>() };
    if (this.#done.at(-1) !== step) this.#done.push(step);
    if (this.#done.length > this.#options.limit) this.#done.shift();
    this.#undone.length = 0;
    this.#add(step, receipt, space);
    this.#changed();
  }

  /** @internal */
  forget(space: string, ids: readonly UpdateId[]): void {
    const keys = new Set(ids.map(updateKey));
    this.#drop(({ id }, its) => its === space && keys.has(updateKey(id)));
  }

  /** @internal */
  closed(space: string): void {
    this.#drop((_, its) => its === space);
  }

  #turn(from: Step<L>[], to: Step<L>[]): UndoneStep<L> | undefined {
    const step = from.findLast(stands);
    if (step === undefined) return undefined;
    const { label } = step;
    const { undo = (receipt) => receipt.undo() } = this.#options;
    const turned: Step<L> = { label, updates: new Map() };
    const receipts: Receipt[] = [];
    const left: { receipt: Receipt; error: OxbowError }[] = [];
    [this.#open, this.#turning] = [undefined, turned];
    try {
      for (const receipt of [...step.updates.keys()].reverse()) {
        try {
          receipts.push(undo(receipt, label));
        } catch (error) {
          if (!(error instanceof OxbowError) || !LASTING.test(error.code)) throw error;
          left.push({ receipt, error });
        }
      }
    } finally {
      this.#turning = undefined;
    }
    from.length = from.indexOf(step);
    if (turned.updates.size > 0) to.push(turned);
    this.#changed();
    return { label, receipts, left };
  }

  #add(step: Step<L>, receipt: Receipt, space: string): void {
    step.updates.set(receipt, space);
    if (receipt.stage === 'committed') return;
    let wasRejected = isRejected(receipt);
    const stop = receipt.subscribe(() => {
      if (receipt.stage === 'committed') stop();
      if (wasRejected === isRejected(receipt)) return;
      wasRejected = !wasRejected;
      this.#changed();
    });
  }

  #drop(isDropped: (receipt: Receipt, space: string) => boolean): void {
    for (const { updates } of [...this.#done, ...this.#undone]) {
      for (const [one, space] of updates) if (isDropped(one, space)) updates.delete(one);
    }
    this.#done = this.#done.filter(({ updates }) => updates.size > 0);
    this.#undone = this.#undone.filter(({ updates }) => updates.size > 0);
    this.#changed();
  }

  #changed(): void {
    this.#listeners.call(this.#report);
  }
}

const isRejected = ({ outcome }: Receipt): boolean => outcome.kind === 'rejected';

function stands<L>({ updates }: Step<L>): boolean {
  for (const receipt of updates.keys()) if (!isRejected(receipt)) return true;
  return false;
}

const shown = <L>(step: Step<L> | undefined): UndoStep<L> | undefined =>
  step && { label: step.label, receipts: [...step.updates.keys()] };
