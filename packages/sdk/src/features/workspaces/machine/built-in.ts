/**
 * Marks the tables and mutations of workspaces as Oxbow's own, which their plain names don't show.
 * `oxbow check` would otherwise ask the app's author about schemas that they didn't write.
 */

/** A mutation is a function that returns its definition. */
export function builtIn<T extends object>(part: T): T {
  Object.assign(part instanceof Function ? part() : part, { isBuiltIn: true });
  return part;
}
