/** `useUndo`: the state of an undo stack, for buttons and menus. */
import { useMemo } from 'react';
import type { UndoneStep, UndoStack } from '../features/undo/undo-stack.js';
import { NEVER, storeOf } from '../bindings/store.js';
import { useStore } from './use-store.js';

/** The result of {@link useUndo}. */
export interface UndoState<L = string> {
  /** True if there is a step to undo. */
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

/**
 * Returns the state of an undo stack, and re-renders the component when it changes. Create the
 * stack where you open the space, so that it outlives your components.
 *
 * @example
 * ```tsx
 * const { canUndo, undo } = useUndo(history);
 * return (
 *   <button disabled={!canUndo} onClick={undo}>
 *     Undo
 *   </button>
 * );
 * ```
 */
export function useUndo<L>(stack: UndoStack<L> | undefined): UndoState<L> {
  const store = useMemo(() => {
    const calls = { undo: () => stack?.undo(), redo: () => stack?.redo() };
    return storeOf((): UndoState<L> => {
      const [back, forth] = [stack?.nextUndo, stack?.nextRedo];
      const [canUndo, canRedo] = [back !== undefined, forth !== undefined];
      return { canUndo, canRedo, undoLabel: back?.label, redoLabel: forth?.label, ...calls };
    }, stack === undefined ? NEVER : (fn) => stack.subscribe(fn));
  }, [stack]);
  return useStore(store);
}
