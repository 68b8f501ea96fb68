/**
 * The history behind Ctrl+Z and Ctrl+Y. An undo is an update that can be undone itself, so redo is
 * the same operation as undo: it takes a step from one stack, and puts its undos on the other one.
 * An update cannot be withdrawn, so all updates of a step are checked before the first is undone.
 */
import { INSIDES } from '../../api/insides.js';
import type { Receipt } from '../../api/receipt.js';
import type { Replica } from '../../api/replica.js';
import type { Space, WriteListener } from '../../api/space.js';
import type { AppDefinition } from '../../model/index.js';
import { undoStackUpdatesMax } from '../../protocol/data/limits.js';
import { OxbowError, type UpdateId } from '../../protocol/index.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';
import { newListeners, type Report } from '../../replica/primitives/listeners.js';
import { Step, type StepOwner, type StepSpace } from './step.js';

/** The options of {@link undoStack}. `L` is the type of the labels that `group` takes. */
export interface UndoOptions<L = string> {
  /** How many steps are kept, as long as they have at most 100,000 updates. Default: 100. */
  readonly limit?: number | undefined;
  /** `all` (default): each update outside a group is a step. `groups`: only groups are steps. */
  readonly record?: 'all' | 'groups' | undefined;
  /**
   * Undoes one update of a step, for undo and for redo. Default: `receipt.undo()`. Because your
   * function may know another way, the stack passes it the step's `error` instead of throwing that.
   * Throw it yourself to leave the whole step as it is.
   */
  readonly undo?:
    ((receipt: Receipt, label: L | undefined, error?: OxbowError) => Receipt) | undefined;
}

/** What one `undo` or `redo` takes back. */
export interface UndoStep<L = string> {
  /** Undefined for an update outside a group. */
  readonly label: L | undefined;
  readonly receipts: readonly Receipt[];
  /** Set in `nextUndo` and `nextRedo` if the step cannot be taken back as a whole. */
  readonly error?: OxbowError | undefined;
}

/** What `undo` or `redo` has done. `receipts` are the new updates, which may yet be rejected. */
export interface UndoneStep<L = string> extends UndoStep<L> {
  /**
   * The updates that were rejected or had nothing to undo, or for which your own `undo` function
   * threw, each with its error.
   */
  readonly left: readonly { readonly receipt: Receipt; readonly error: OxbowError }[];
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
  mustKnowOptions('undoStack', options, { limit: true, record: true, undo: true });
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
      const stopFollowing = followLosses(space, stack);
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
    stack.wrote(space[INSIDES].parts, receipt, undoes, hasInverse);
  };
  const stack = new UndoStack({ ...options, limit }, report, () => {
    writeListeners.delete(listener);
    for (const stop of spaces.values()) stop();
  });
  writeListeners.add(listener);
  return stack;
}

/**
 * Tells the stack what the receipts do not: that inverses were erased, and which updates a restored
 * server has lost. Returns a function that stops this.
 */
function followLosses<A extends AppDefinition, L>(
  space: Space<A>, stack: UndoStack<L>,
): () => void {
  const { parts } = space[INSIDES];
  let conflicts = parts.replica.conflicts();
  let { losses } = parts.replica.insides.state.undos;
  const told = new WeakSet(conflicts);
  return space.subscribe(() => {
    const { replica } = parts;
    if (replica.conflicts() !== conflicts) {
      conflicts = replica.conflicts();
      const lost = conflicts.filter((one) => one.outcome.kind === 'rolled-back' && !told.has(one));
      for (const one of lost) told.add(one);
      if (lost.length > 0) stack.forget(space.id, lost.map(({ id }) => id));
    }
    if (replica.insides.state.undos.losses === losses) return;
    ({ losses } = replica.insides.state.undos);
    stack.invalidate();
  });
}

/** What `undoStack` returns. */
export class UndoStack<L = string> {
  readonly #options: UndoOptions<L> & { readonly limit: number };
  readonly #report: Report;
  readonly #stop: () => void;
  readonly #listeners = newListeners();
  readonly #done: Step<L>[] = [];
  readonly #undone: Step<L>[] = [];
  /** The group that takes new updates. */
  #open: Step<L> | undefined;
  #groupDepth = 0;
  /** The step that takes the undos of another one. */
  #turning: { readonly step: Step<L>; hasInverse: boolean } | undefined;
  readonly #owner: StepOwner = { count: 0, changed: () => this.#changed() };

  /** @internal */
  constructor(options: UndoOptions<L> & { limit: number }, report: Report, stop: () => void) {
    this.#options = options;
    this.#report = report;
    this.#stop = stop;
  }

  /** The step that `undo` would take back. Steps that have nothing to undo are skipped. */
  get nextUndo(): UndoStep<L> | undefined {
    return shown(this.#nextOf(this.#done));
  }

  /** The step that `redo` would do again. */
  get nextRedo(): UndoStep<L> | undefined {
    return shown(this.#nextOf(this.#undone));
  }

  /** True if there is a step to undo, and all of it can be undone. See also `nextUndo.error`. */
  get canUndo(): boolean {
    return this.#canTurn(this.#done);
  }

  /** True if there is a step to redo, and all of it can be redone. */
  get canRedo(): boolean {
    return this.#canTurn(this.#undone);
  }

  /** Records everything that `act` writes as one step. A group within a group is part of it. */
  group<R>(label: L, act: () => R): R {
    const end = this.#open === undefined ? this.begin(label) : undefined;
    this.#groupDepth += 1;
    try {
      return act();
    } finally {
      this.#groupDepth -= 1;
      end?.();
    }
  }

  /**
   * Like `group`, for a step that takes a while, such as a drag or an import. It ends with a call
   * of the returned function, and with the next `begin`, `undo` or `redo`. Inside a `group`, it is
   * part of that group.
   */
  begin(label: L): () => void {
    if (this.#groupDepth > 0 && this.#open !== undefined) return () => undefined;
    const step = new Step(label, this.#owner);
    this.#open = step;
    return () => {
      if (this.#open === step) this.#open = undefined;
    };
  }

  /**
   * Undoes the last step as a whole, or returns undefined if there is none. If a part of the step
   * cannot be undone, this changes no row, throws `nextUndo.error` and drops the step. After
   * `too-many-pending`, the step stays, so that you can try again.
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
  wrote(
    space: StepSpace, receipt: Receipt, undoes: UpdateId | undefined, hasInverse: boolean,
  ): void {
    if (this.#turning !== undefined) {
      // An undo without an inverse is recorded too, so that the rest is not redone without it.
      if (hasInverse || undoes !== undefined) this.#turning.step.add(receipt, space);
      this.#turning.hasInverse ||= hasInverse;
      return;
    }
    if (undoes !== undefined) {
      // The app has called `receipt.undo()` itself, as for a toast, or has retried an undo.
      return this.forget(space.id, [undoes]);
    }
    if (!hasInverse || (this.#open === undefined && this.#options.record === 'groups')) return;
    const step = this.#open ?? new Step<L>(undefined, this.#owner);
    if (this.#done.at(-1) !== step) this.#done.push(step);
    for (const undone of this.#undone.splice(0)) undone.release();
    step.add(receipt, space);
    this.#trim();
    this.#changed();
  }

  /** @internal */
  forget(space: string, ids: readonly UpdateId[]): void {
    const steps = this.#steps;
    for (const id of [...ids].reverse()) steps.findLast((step) => step.remove(space, id));
    this.#drop(({ updates, isLost }) => updates.length === 0 && !isLost);
  }

  /** @internal */
  closed(space: string): void {
    this.#drop((step) => {
      const { updates } = step;
      const count = updates.filter(({ space: { id } }) => id === space).length;
      if (count > 0) step.release(`the space '${space}' was closed`);
      return count > 0 && count === updates.length;
    });
  }

  /** @internal */
  invalidate(): void {
    for (const step of this.#steps) step.invalidate();
    this.#changed();
  }

  get #steps(): Step<L>[] {
    return [...this.#undone, ...this.#done];
  }

  #nextOf(steps: readonly Step<L>[]): Step<L> | undefined {
    const { undo } = this.#options;
    return steps.findLast((step) => !(undo ? step.isRejected : step.hasNothingToUndo));
  }

  #canTurn(steps: readonly Step<L>[]): boolean {
    const step = this.#nextOf(steps);
    return step !== undefined && this.#refusalOf(step) === undefined;
  }

  #refusalOf(step: Step<L>): OxbowError | undefined {
    return this.#options.undo === undefined || step.isLost ? step.error : undefined;
  }

  #turn(from: Step<L>[], to: Step<L>[]): UndoneStep<L> | undefined {
    // The inverse of a pending update changes with the rows below it, so check afresh.
    const step = from.findLast((one) => {
      one.invalidate();
      return this.#nextOf([one]);
    });
    if (step === undefined) return undefined;
    this.#open = undefined;
    const passed = new Set(from.slice(from.indexOf(step)));
    const result = this.#refusalOf(step) ?? this.#takeBack(step, to);
    this.#drop((one) => passed.has(one));
    if (result instanceof OxbowError) throw result;
    return result;
  }

  /** Writes the undos of a step, and puts them on the stack `to`. */
  #takeBack(step: Step<L>, to: Step<L>[]): UndoneStep<L> {
    step.mustHaveRoom();
    const { label, error: ofStep } = step;
    const { undo = (receipt) => receipt.undo() } = this.#options;
    const turning = { step: new Step(label, this.#owner), hasInverse: false };
    const receipts: Receipt[] = [];
    const left: { receipt: Receipt; error: OxbowError }[] = [];
    this.#turning = turning;
    try {
      for (const { receipt } of [...step.updates].reverse()) {
        try {
          receipts.push(undo(receipt, label, ofStep));
        } catch (error) {
          if (!(error instanceof OxbowError)) throw error;
          if (error !== ofStep && !LASTING.test(error.code)) throw error;
          left.push({ receipt, error });
        }
      }
      if (turning.hasInverse) to.push(turning.step);
    } finally {
      this.#turning = undefined;
      if (to.at(-1) !== turning.step) turning.step.release();
    }
    return { label, receipts, left };
  }

  /** Drops the oldest steps whole, until the rest is within both limits. */
  #trim(): void {
    const steps = this.#done;
    while (steps.length > this.#options.limit || this.#owner.count > undoStackUpdatesMax) {
      if (steps.length > 1) steps.shift()?.release();
      else steps[0]?.release(`it has more than ${undoStackUpdatesMax} updates`);
    }
  }

  #drop(isDropped: (step: Step<L>) => boolean): void {
    for (const steps of [this.#done, this.#undone]) {
      for (const step of steps.splice(0)) {
        if (isDropped(step)) step.release();
        else steps.push(step);
      }
    }
    this.#changed();
  }

  #changed(): void {
    this.#listeners.call(this.#report);
  }
}

/** The receipts are listed only on demand, because a hook reads the label after each update. */
function shown<L>(step: Step<L> | undefined): UndoStep<L> | undefined {
  if (step === undefined) return undefined;
  const { label, updates, updates: { length }, error } = step;
  let receipts: Receipt[] | undefined;
  return {
    label, ...(error && { error }),
    get receipts() {
      return receipts ??= updates.slice(0, length).map(({ receipt }) => receipt);
    },
  };
}
