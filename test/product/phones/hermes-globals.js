/**
 * What an app has beside the engine. React Native adds `queueMicrotask`, `console`, `URL`,
 * `performance` and an `AbortController` without reasons, and the app a `crypto`. The rest is in
 * today's Hermes, but not in the last build that npm has.
 */
/* global print, quit */
import { AbortController, AbortSignal } from 'abort-controller/dist/abort-controller.js';

globalThis.queueMicrotask = (task) => void Promise.resolve().then(task).catch((error) => {
  print(error.stack);
  quit();
});
globalThis.console = { log: print, warn: print, error: print, assert: () => undefined };
globalThis.URL = class {};
globalThis.performance = { now: Date.now };
Object.assign(globalThis, { AbortController, AbortSignal });
globalThis.crypto = {
  getRandomValues(numbers) {
    for (let i = 0; i < numbers.length; i++) numbers[i] = Math.random() * 2 ** 32;
    return numbers;
  },
};

function at(index) {
  return this[index < 0 ? this.length + index : index];
}
for (const { prototype } of [Array, String]) Object.defineProperty(prototype, 'at', { value: at });
Promise.allSettled = (promises) => Promise.all(promises.map((promise) => Promise.resolve(promise).then(
  (value) => ({ status: 'fulfilled', value }), (reason) => ({ status: 'rejected', reason }),
)));
globalThis.TextEncoder = class {
  encode(text) {
    return Uint8Array.from(unescape(encodeURIComponent(text)), (char) => char.charCodeAt(0));
  }
};

// The timers of Hermes's command line ignore their delay.
const timers = new Set();
globalThis.setTimeout = (task, delayMs = 0) => {
  const timer = { dueAt: Date.now() + delayMs };
  timers.add(timer);
  const poll = () => {
    if (timers.has(timer) && Date.now() < timer.dueAt) setImmediate(poll);
    else if (timers.delete(timer)) task();
  };
  setImmediate(poll);
  return timer;
};
globalThis.clearTimeout = (timer) => void timers.delete(timer);
