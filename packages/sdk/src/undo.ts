/** Undo and redo for a space or a replica: docs/conflicts.md. */
export { undoStack } from './features/undo/undo-stack.js';
export type { UndoneStep, UndoOptions, UndoStack, UndoStep } from './features/undo/undo-stack.js';
