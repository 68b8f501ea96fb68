/** Forms that lose nobody's typing, and the changes that were refused: docs/build/forms.md. */
export { defineForm } from '../features/forms/define-form.js';
export type { Form, FormFields, MutationTaking } from '../features/forms/define-form.js';
export { openDraft } from '../features/forms/draft.js';
export type { Draft, DraftValues, FieldProblem, SaveResult } from '../features/forms/draft.js';
export type { BrokenCode } from '../features/forms/machine/broken-fields.js';
export { clashingFields, editOf, unsavedEdits } from '../features/forms/machine/edits.js';
export type { Edit, EditedFields, UnsavedEdit } from '../features/forms/machine/edits.js';
export type { EnteredFile } from '../features/forms/machine/entered-files.js';
export type { RefusalKind } from '../features/forms/machine/refusal-kinds.js';
export type { FormShape } from '../features/forms/machine/typing.js';
export { watchRefusals } from '../features/forms/refusals.js';
export type { Refusal, RefusalOptions, Refusals } from '../features/forms/refusals.js';
export type { Sentences, Wording } from '../features/forms/sentences.js';
export { tryMutate } from '../features/forms/try-mutate.js';
export type { TryResult } from '../features/forms/try-mutate.js';
export type { Watchable } from '../features/forms/while-open.js';
