/**
 * The name of the `BroadcastChannel` on which the watchdog's thread says that the main thread is in
 * a long turn and still at work. The thread of node-links/pulses.ts passes that on to other nodes.
 * The name is random, because a process may have several copies of this module.
 */
export const PULSE_CHANNEL = `oxbow-pulse-${Math.random().toString(36).slice(2)}`;
