/**
 * A user who presses Ctrl+Z and Ctrl+Y. The page has the real undo stack with real receipts, whose
 * updates are rejected, get new ids or are rolled back by the faults of the run.
 *
 * Two plain arrays say which updates each key must take back. And a step that is undone at once
 * must leave the rows as they were before it, since nothing else has happened in between. A step
 * that is refused must leave them as they are.
 */
import { updateKey, type ReadTx, type UpdateId } from '@oxbow/sdk/internal';
import { Receipt, type ReceiptParts } from '../../../../packages/sdk/src/api/receipt.js';
import { UndoStack, type UndoneStep } from '../../../../packages/sdk/src/features/undo/undo-stack.js';
import type { Receipt as HeldReceipt } from '../../../../packages/sdk/src/replica/log/receipt.js';
import { canonical, Violation } from '../checks/checkers.js';
import { columnsOf } from '../checks/lists.js';
import type { Swarm } from '../swarm.js';
import type { Random } from '../world/random.js';
import type { app } from './app.js';
import type { OpenSpace } from './open-space.js';
import { drawUndoable, unlessImpossible, type Drawn } from './workload.js';

const NEXT_STEP = 'the undo stack takes back the last step that stands, its newest update first';
const SAME_ROWS = 'an undo brings back the rows from before its step';
const WHOLE = 'a step is undone whole, or refused before anything changes';
/** The limit is so low that runs reach it. */
const STEPS_MAX = 4;

/** The program or tab. */
export interface UndoingClient {
  readonly name: string;
  /** The open spaces in which the user can write. */
  spaces(): readonly OpenSpace[];
  write(open: OpenSpace, call: Drawn): HeldReceipt;
  /** Errors: those of `receipt.undo()`. */
  undo(open: OpenSpace, id: UpdateId): HeldReceipt;
}

interface Written {
  readonly space: string;
  readonly open: OpenSpace;
  readonly receipt: Receipt;
}

type Step = readonly Written[];

const hasEffect = ({ receipt }: Written): boolean => receipt.outcome.kind !== 'rejected';
/** Undefined if the update cannot be undone, and false if it has nothing to undo. */
const checked = (one: Written): boolean | undefined =>
  hasEffect(one) && unlessImpossible(() => one.open.replica.checkUndo(one.receipt.id));
/** Stands for a step that has lost a part with a closed space. */
const LOST: Step = [];
const stands = (step: Step): boolean => step === LOST || step.some((one) => checked(one) !== false);
const isWhole = (step: Step): boolean => step !== LOST && step.every((one) => checked(one) !== undefined);

export class Undoer {
  readonly #client: UndoingClient;
  readonly #swarm: Swarm;
  readonly #random: Random;
  readonly #stack = new UndoStack({ limit: STEPS_MAX }, (error) => { throw error; }, () => undefined);
  readonly #shown = new WeakMap<HeldReceipt, Receipt>();
  readonly #steps: Record<'undo' | 'redo', readonly Step[]> = { undo: [], redo: [] };
  /** The updates whose `undo` the stack has called, and the undos that this has given. */
  #asked: Receipt[] = [];
  #given: Written[] = [];

  constructor(client: UndoingClient, swarm: Swarm, random: Random) {
    this.#client = client;
    this.#swarm = swarm;
    this.#random = random;
  }

  act(): void {
    if (this.#client.spaces().length === 0) return;
    for (const open of this.#client.spaces()) this.#forgetLost(open);
    const action = this.#random.pick(['step', 'step', 'step', 'undo', 'undo', 'redo', 'toast'] as const);
    if (action === 'step') this.#makeStep();
    else if (action === 'toast') this.#undoOne();
    else this.#press(action);
  }

  closed(space: string): void {
    this.#stack.closed(space);
    const isThere = (written: Written): boolean => written.space === space;
    for (const key of ['undo', 'redo'] as const) {
      this.#steps[key] = this.#steps[key].filter((step) => step === LOST || !step.every(isThere))
        .map((step) => (step.some(isThere) ? LOST : step));
    }
  }

  /** A page tells the stack what a restored server has lost, because the receipts do not. */
  #forgetLost({ name, replica }: OpenSpace): void {
    const lost = replica.conflicts().filter(({ outcome }) => outcome.kind === 'rolled-back').map(({ id }) => id);
    this.#stack.forget(name, lost);
    const keys = lost.map(updateKey);
    this.#drop(({ space, receipt }) => space === name && keys.includes(updateKey(receipt.id)));
  }

  #makeStep(): void {
    const random = this.#random;
    const before = this.#rows;
    const first = random.pick(this.#client.spaces());
    const step = this.#stack.group('step', () => Array.from({ length: random.int(1, 4) }, () => {
      const open = random.chance(0.7) ? first : random.pick(this.#client.spaces());
      return this.#wrote(open, this.#client.write(open, drawUndoable(random, open.replica, this.#swarm)));
    }));
    this.#steps.undo = [...this.#steps.undo, step].slice(-STEPS_MAX);
    this.#steps.redo = [];
    if (!stands(step) || random.chance(0.7)) return;
    const after = this.#rows;
    if (this.#mustLeadTo('undo', before) && random.chance(0.5)) this.#mustLeadTo('redo', after);
  }

  /** Returns false if the step is refused, as one on the rows of a newer app is. */
  #mustLeadTo(key: 'undo' | 'redo', rows: string): boolean {
    if (this.#press(key) === undefined) return false;
    if (this.#rows !== rows) throw new Violation(SAME_ROWS, `${key} at ${this.#client.name}: ${this.#rows} / ${rows}`);
    return true;
  }

  #press(key: 'undo' | 'redo'): UndoneStep | undefined {
    const index = this.#steps[key].findLastIndex(stands);
    const step = this.#steps[key][index] ?? [];
    const isRefused = !isWhole(step);
    const meant = (isRefused ? [] : step).map(({ receipt }) => receipt).reverse();
    [this.#asked, this.#given] = [[], []];
    const needed = new Set(step.filter(checked).map(({ receipt }) => receipt));
    const done = unlessImpossible(() => this.#stack[key]());
    const stays = done?.left.find(({ receipt }) => needed.has(receipt));
    if (stays !== undefined || (isRefused && done !== undefined)) {
      throw new Violation(WHOLE, `${key} at ${this.#client.name}: ${stays?.error.code ?? 'not refused'}`);
    }
    if (this.#asked.length !== meant.length || this.#asked.some((receipt, at) => receipt !== meant[at])) {
      const [is, must] = [this.#asked, meant].map((receipts) => receipts.map(({ id }) => updateKey(id)).join());
      throw new Violation(NEXT_STEP, `${key} at ${this.#client.name}: ${is} / ${must}`);
    }
    if (index < 0) return done;
    const other = key === 'undo' ? 'redo' : 'undo';
    this.#steps[key] = this.#steps[key].slice(0, index);
    if (this.#given.length > 0) this.#steps[other] = [...this.#steps[other], [...this.#given]];
    return done;
  }

  /** The user undoes one update by the button of a toast, which takes it out of its step. */
  #undoOne(): void {
    const undoable = this.#steps.undo.flat().filter(hasEffect);
    if (undoable.length === 0) return;
    const chosen = this.#random.pick(undoable);
    if (unlessImpossible(() => chosen.receipt.undo()) === undefined) return;
    this.#drop(({ receipt }) => receipt === chosen.receipt);
  }

  #drop(isDropped: (written: Written) => boolean): void {
    for (const key of ['undo', 'redo'] as const) {
      this.#steps[key] = this.#steps[key].map((step) => (step === LOST ? step : step.filter((one) => !isDropped(one))))
        .filter((step) => step === LOST || step.length > 0);
    }
  }

  /** Does for the stack what `Space` does in a page. That class cannot run in virtual time. */
  #wrote(open: OpenSpace, held: HeldReceipt, undoes?: UpdateId): Written {
    const undo = (id: UpdateId): Receipt => {
      this.#asked.push(receipt);
      const written = this.#wrote(open, this.#client.undo(open, id), id);
      this.#given.push(written);
      return written.receipt;
    };
    // reason: the stack neither waits for a stage, nor asks why an update is stalled.
    const parts = { undo, onGiven: () => undefined, health: { storage: { status: 'ok' } } } as unknown as ReceiptParts;
    const receipt = this.#shown.get(held) ?? new Receipt(held, parts);
    this.#shown.set(held, receipt);
    this.#stack.wrote({ id: open.name, get replica() { return open.replica; } }, receipt, undoes, true);
    return { space: open.name, open, receipt };
  }

  /** What the user sees of the tables that steps write. An undo may leave other ranks. */
  get #rows(): string {
    return canonical(this.#client.spaces().map(({ replica }) => replica.query((tx: ReadTx<typeof app>) => [
      tx.booking.all(), columnsOf(tx.card.all()),
      tx.counter.all().flatMap(({ id, total }) => (total === 0 ? [] : [id, total])),
    ])));
  }
}
