/** The state of a receipt, a file, the people in a space and an undo stack, each as a store. */
import type { Presence } from '../api/presence.js';
import type { Receipt } from '../api/receipt.js';
import { FINAL } from '../features/files/follow-url.js';
import type { UndoneStep, UndoStack } from '../features/undo/undo-stack.js';
import type { FileState, Files } from '../entries/files.js';
import type { AppDefinition } from '../model/index.js';
import { NEVER, NOTHING, storeOf, unlessClosed, type Store } from './store.js';

/**
 * A snapshot of a receipt's `id`, `stage` and `outcome` for one render. The receipt itself keeps
 * changing as the update advances.
 */
export type ReceiptState = Readonly<Pick<Receipt, 'id' | 'stage' | 'outcome'>>;

export function receiptStore(receipt: Receipt | undefined): Store<ReceiptState | undefined> {
  if (receipt === undefined) return NOTHING;
  return storeOf(
    () => ({ id: receipt.id, stage: receipt.stage, outcome: receipt.outcome }),
    (fn) => receipt.subscribe(fn),
  );
}

/** The result of `useFile`. */
export interface ShownFile {
  /** The URL for an `<img>`, a `<video>` or a link. It is undefined until the file can be shown. */
  readonly url: string | undefined;
  /** Where the file is, and how far its upload or download has got. */
  readonly state: FileState | undefined;
  /**
   * Why the last attempt to get or renew the `url` failed. The hook keeps trying, unless the space
   * is closed, the string is not a file ID (`bad-argument`), or the platform itself has failed.
   */
  readonly error: unknown;
}

export function fileStore<A extends AppDefinition>(
  files: Files<A> | undefined, id: string | null | undefined,
): Store<FileState | undefined> {
  if (!files || !id) return NOTHING;
  return storeOf(
    () => unlessClosed(() => files.state(id), NOTHING.get, FINAL),
    (fn) => unlessClosed(() => files.subscribe(id, fn), NEVER, FINAL),
  );
}

/** The result of `usePresence`: the other tabs, and how many there are in total. */
export type PresenceState<A> = Pick<Presence<A>, 'others' | 'total'>;

export const NOBODY = { others: [], total: 0 } as const;

export function presenceStore<A>(presence: Presence<A> | undefined): Store<PresenceState<A>> {
  let last: PresenceState<A> = NOBODY;
  return {
    get: () => {
      const { others, total } = presence ?? NOBODY;
      if (others !== last.others || total !== last.total) last = { others, total };
      return last;
    },
    subscribe: (fn) => presence?.subscribe(fn) ?? (() => undefined),
  };
}

/** The result of `useUndo`. */
export interface UndoState<L = string> {
  /** True if there is a step to undo, and all of it can be undone. */
  readonly canUndo: boolean;
  /** True if there is a step to redo. */
  readonly canRedo: boolean;
  /** The label of the step that `undo` would take back, if that step is a group. */
  readonly undoLabel: L | undefined;
  /** The label of the step that `redo` would repeat, if that step is a group. */
  readonly redoLabel: L | undefined;
  /** Undoes the last step. */
  readonly undo: () => UndoneStep<L> | undefined;
  /** Redoes the step that was undone last. */
  readonly redo: () => UndoneStep<L> | undefined;
}

export function undoStore<L>(stack: UndoStack<L> | undefined): Store<UndoState<L>> {
  const calls = { undo: () => stack?.undo(), redo: () => stack?.redo() };
  return storeOf((): UndoState<L> => {
    const [back, forth] = [stack?.nextUndo, stack?.nextRedo];
    const [canUndo, canRedo] = [stack?.canUndo ?? false, stack?.canRedo ?? false];
    return { canUndo, canRedo, undoLabel: back?.label, redoLabel: forth?.label, ...calls };
  }, stack === undefined ? NEVER : (fn) => stack.subscribe(fn));
}
