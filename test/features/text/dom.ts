/** A document for editors. Node keeps its own network classes, which the server needs. */
import { Window } from 'happy-dom';

const window = new Window();
const NAMES = ['document', 'navigator', 'MutationObserver', 'Node', 'Element', 'HTMLElement', 'Window', 'DOMParser', 'innerHeight'] as const;
for (const [name, value] of Object.entries({
  ...Object.fromEntries(NAMES.map((one) => [one, window[one as 'document']])), window,
  getComputedStyle: window.getComputedStyle.bind(window), requestAnimationFrame: window.requestAnimationFrame.bind(window),
  addEventListener: window.addEventListener.bind(window), removeEventListener: window.removeEventListener.bind(window),
})) Object.defineProperty(globalThis, name, { value, configurable: true });
