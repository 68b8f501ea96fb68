/** `useUndo`: the state of an undo stack, for buttons and menus. */
import { useMemo } from 'react';
import type { UndoneStep, UndoStack } from '../features/undo/undo-stack.js';
import { NEVER, storeOf } from './store.js';
import { useStore } from './use-store.js';

export interface UndoState<L = string> {
  readonly canUndo: boolean;
  readonly canRedo: boolean;
  /** The labels of the next steps, if they are groups. */
  readonly undoLabel: L | undefined;
  readonly redoLabel: L | undefined;
  readonly undo: () => UndoneStep<L> | undefined;
  readonly redo: () => UndoneStep<L> | undefined;
}

/**
 * Follows an undo stack. Make the stack where the space is opened, so that it outlives components.
 *
 * @example
 * const { canUndo, undo } = useUndo(history);
 * return <button disabled={!canUndo} onClick={undo}>Undo</button>;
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
