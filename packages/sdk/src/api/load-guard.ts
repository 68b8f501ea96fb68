/**
 * Lets a feature refuse the use of a space that hasn't loaded. A page may show such a space, but a
 * job would take it for an empty one and count as done (features/backend/loaded-spaces.ts).
 */
export interface LoadGuard {
  /** May throw. `missing` names a space in use that hasn't loaded, if there is one. */
  check?: (missing: () => string | undefined) => void;
}

export const loadGuard: LoadGuard = {};
