/** Shows each file of the space, and how much of it this device and the server have. */
import type { FileView } from '../data/files.js';
import type { Inspector } from '../data/inspector.js';
import { chip, el, facts, ItemList, type Item } from './dom.js';
import type { Tab } from './tab.js';
import { briefWords, sizeWords } from './words.js';

const SHOWN_MAX = 300;

export function filesTab(inspector: Inspector): Tab {
  const list = new ItemList('Files', 'No row names a file.');
  const count = el('p', { class: 'count', role: 'status' });
  return {
    id: 'files', title: 'Files',
    element: el('div', {}, el('div', { class: 'tools' }, count), list.element),
    show(space) {
      const files = inspector.files(space);
      const unsent = files?.filter(({ server }) => server !== 'stored').length;
      count.textContent = files === undefined ? 'This app has no `files`.'
        : `${files.length} in this space, ${unsent} not on the server`;
      list.element.hidden = files === undefined;
      list.show(files?.slice(0, SHOWN_MAX).map(itemOf) ?? []);
    },
  };
}

function itemOf(file: FileView): Item {
  const { id, rows, bytes, hereBytes, sentBytes, server, error } = file;
  const share = (part: number): string => `${Math.floor(100 * part / Math.max(bytes, 1))}%`;
  const here = hereBytes >= bytes ? 'here' : hereBytes === 0 ? 'not here' : `${share(hereBytes)} here`;
  return {
    key: id, signature: JSON.stringify(file),
    line: () => [
      server === 'stored' ? chip('on the server', 'applied') : chip(`${share(sentBytes)} sent`, 'waiting'),
      chip(here, 'committed'), error && chip(error.code, 'refused'),
      el('b', {}, `${sizeWords(bytes)} bytes`),
      el('span', { class: 'soft cut' }, briefWords(rows.join(', ') || 'in no row')),
    ],
    body: () => [facts([['Id', id], ['Rows', rows.join(', ')], ['Problem', error?.message]])],
  };
}
