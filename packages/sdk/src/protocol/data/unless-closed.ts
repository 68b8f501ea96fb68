/** Lets code that a page renders read a space that may have been closed. */
const CLOSED = /^(space-not-open|(live|replica)-closed)$/;

/**
 * A space may be closed a moment before the components that use it are removed. An error in one of
 * their renders would remove the whole page. So `use` is replaced by `instead` then.
 */
export function unlessClosed<T>(use: () => T, instead: () => T, codes = CLOSED): T {
  try {
    return use();
  } catch (error) {
    if (!codes.test(Object(error).code)) throw error;
    return instead();
  }
}
