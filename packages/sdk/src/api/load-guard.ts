/**
 * Lets a feature keep a space that is unloaded or behind from its code. A page may show such rows,
 * but a job would act on them and count as done (features/backend/loaded-spaces.ts).
 */
export interface LoadGuard {
  /** May throw. `missing` names a space in use that hasn't loaded, if there is one. */
  check?: (missing: () => string | undefined) => void;
  /** `open` waits for the result before it returns this space. */
  catchUp?: (space: Readable, signal: AbortSignal | undefined) => Promise<void>;
}

interface Readable {
  read(fn: () => void, options: { readonly signal?: AbortSignal | undefined }): Promise<void>;
}

export const loadGuard: LoadGuard = {};
