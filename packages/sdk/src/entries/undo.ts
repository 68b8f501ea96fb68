/** Undo and redo for a space or a replica: docs/build/undo.md. */
export { restoreOverwritten } from '../features/undo/restore-overwritten.js';
export { undoStack } from '../features/undo/undo-stack.js';
export type { UndoneStep, UndoOptions, UndoStack, UndoStep } from '../features/undo/undo-stack.js';
