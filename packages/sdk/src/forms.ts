/** Edit forms that lose nobody's typing: docs/build/forms.md. */
export { clashingFields, editOf, unsavedEdits } from './features/forms/machine/edits.js';
export type { Edit, EditedFields, UnsavedEdit } from './features/forms/machine/edits.js';
export { tryMutate } from './features/forms/try-mutate.js';
export type { TryResult } from './features/forms/try-mutate.js';
