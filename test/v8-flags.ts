/**
 * V8 optimizes code in a thread of its own, which takes its time from the other tests. Most of that
 * code does not run long enough to repay it. So V8 waits about ten times as long as usual.
 */
export const OPTIMIZING_LATE = '--invocation-count-for-turbofan=30000';

/**
 * A server that starts reads its log into a buffer of 32 MiB. Without this flag, V8 collects all
 * garbage after every second buffer, which takes long in the large heap of a test's process.
 */
export const COLLECTING_LATE = '--external-memory-accounted-in-global-limit';

/** For the servers and commands that a test starts. It is empty in a benchmark. */
export const INHERITED_FLAGS = process.execArgv.filter((flag) => flag === OPTIMIZING_LATE);
