/**
 * Limits of one execution and of what it may store. They count steps and sizes, never time, so that
 * a mutation that exceeds a limit is rejected on every replica (Terry et al., SOSP'95 §4.3:
 * resource bounds are uniform). limits.test.ts checks how the limits relate. Import this file as a
 * namespace.
 */

const KI = 1024;

/**
 * The longest primary key, as key text, in UTF-16 code units. Error: `bad-key`. Together with the
 * names of the space and the table, it must still be a key that every store accepts.
 */
export const keyCharsMax = 400;
/** How many fields one index may have. Error: `bad-app`. */
export const indexFieldsMax = 8;
/** How many different elements one row may have in an index with `each()`. Error: `bad-key`. */
export const entriesPerRowMax = 2000;
/** How many different words one row may have in an index with `words()`. Error: `bad-key`. */
export const wordsPerRowMax = 20_000;
/** Longer words are cut to this length, both in an index and in a search. */
export const wordCharsMax = 64;
export const indexesPerTableMax = 32;
export const tablesMax = 256;
export const mutationsMax = 1024;
/** The longest name of a table, an index or a mutation. Error: `bad-app`. */
export const nameCharsMax = 64;

/** How many rows one execution may read, write or scan. Rejection: `limit-exceeded`. */
export const stepsMax = 200_000;
/**
 * How many different rows one execution may write or delete in one space. Rejection:
 * `limit-exceeded`.
 */
export const writesMax = 10_000;
/**
 * The size of all writes of one execution, as `copyValue` measures it: one unit for each value and
 * for each char of text. Rejection: `limit-exceeded`.
 */
export const writeUnitsMax = 1536 * KI;
/** The size of one value, measured in the same way. Error: `value-too-large`. */
export const valueUnitsMax = 1024 * KI;
/** How many spaces a mutation may name for the same arguments. Rejection: `limit-exceeded`. */
export const spacesMax = 32;
/**
 * How many other spaces an execution may use for all its alternatives together. Rejection:
 * `limit-exceeded`.
 */
export const spacesTriedMax = 128;
/** How many alternatives one update may have. Rejection: `limit-exceeded`. */
export const alternativesMax = 1000;
/** If a mutation throws an error, its message is cut to this length. */
export const messageCharsMax = 500;
/** How many problems are reported when a schema refuses a value. */
export const issuesMax = 10;
