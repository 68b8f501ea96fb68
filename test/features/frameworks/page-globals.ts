/** A document for the frameworks. In Vitest's own environment, the server could not be loaded. */
// This one must come first, or it would put IndexedDB only into the window.
import 'fake-indexeddb/auto';
import { Window } from 'happy-dom';
import { vi } from 'vitest';

const window = new Window();
for (const name of ['window', 'document', 'Element', 'SVGElement', 'Node', 'Text', 'Comment'] as const) {
  vi.stubGlobal(name, window[name]);
}
