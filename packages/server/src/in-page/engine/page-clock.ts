/** The clock and the timers of a server in a page. They also exist in Node. */
import type { HostClock } from '../../drivers/process/host-clock.js';

/** Timers take delays of at most 31 bits. A longer one would fire at once. */
const TIMER_MS_MAX = 0x7fff_ffff;

const run = `${Date.now()} ${Math.random()}`;

export const pageClock: HostClock = {
  now: () => Date.now(),
  uptime: () => ({ run, ms: Math.floor(performance.now()) }),
  after(delayMs, task) {
    const timer = setTimeout(task, Math.min(Math.max(0, delayMs), TIMER_MS_MAX));
    return () => clearTimeout(timer);
  },
  // A hidden tab runs its timers once a second at most, and a chain of microtasks would keep the
  // page from drawing. A message has neither fault.
  soon(task) {
    const { port1, port2 } = new MessageChannel();
    port1.addEventListener('message', () => {
      port1.close();
      task();
    });
    port1.start();
    port2.postMessage(0);
  },
};
