/**
 * The watchdog's thread raises this counter, and wakes whoever waits on it, to say that the main
 * thread is in a long turn and still at work. The thread of node-links/pulses.ts passes that on.
 *
 * A `BroadcastChannel` would be too slow, because Node 24 loads its whole `fetch` library to make
 * the first `MessageEvent`. On a throttled processor, that takes longer than followers wait.
 */
export const pulseCounter = new Int32Array(new SharedArrayBuffer(4));
