/** Text that several people edit: docs/features/text.md. */
export {
  contentOf, deleteText, paragraphsOf, textMutation, textOf, textTable,
} from '../features/text/machine/definition.js';
export type { TextOptions, TextTable } from '../features/text/machine/definition.js';
export type { InitialText } from '../features/text/machine/apply.js';
export { cleanText } from '../features/text/machine/clean.js';
export type { TextChange, TextRange } from '../features/text/machine/changes.js';
export type { EditSchema, TextEdit } from '../features/text/machine/edit.js';
export { passagesOf } from '../features/text/machine/passages.js';
export type { EditConflict, Passage } from '../features/text/machine/passages.js';
export type {
  Atom, Attrs, BlockMarker, InlineNode, Marks, NodeSpec, Piece, Run, TextContent, TextRow,
} from '../features/text/machine/rows.js';
export { searchableTextOf } from '../features/text/machine/searchable.js';
export type { LabelOf } from '../features/text/machine/searchable.js';
export type { CursorOptions, TextCursor } from '../features/text/cursors.js';
export { openText } from '../features/text/open-text.js';
export type { OpenTextOptions, TextMutationName } from '../features/text/open-text.js';
export type { SharedText } from '../features/text/shared-text.js';
export { bindTextarea } from '../features/text/textarea.js';
export type { TextField } from '../features/text/textarea.js';
