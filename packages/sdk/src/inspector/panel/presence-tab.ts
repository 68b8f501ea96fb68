/** Shows the other tabs and programs that are present in the space, with their values. */
import type { Inspector } from '../data/inspector.js';
import { el, facts, ItemList } from './dom.js';
import type { Tab } from './tab.js';
import { briefWords, valueWords } from './words.js';

export function presenceTab(inspector: Inspector): Tab {
  const list = new ItemList('Presence', 'Nobody else shows a value here.');
  const count = el('p', { class: 'count' });
  return {
    id: 'presence', title: 'Presence',
    element: el('div', {}, el('div', { class: 'tools' }, count), list.element),
    show(space) {
      const presence = inspector.presence(space);
      count.textContent = presence === undefined
        ? 'This app has no `presence`, or has closed the space.' : `Others here: ${presence.total}`;
      list.element.hidden = presence === undefined;
      list.show(presence?.others.map(({ id, user, value }) => ({
        key: id, signature: valueWords(value),
        line: () => [
          el('b', {}, briefWords(user ?? 'not signed in')),
          el('span', { class: 'cut' }, briefWords(value)),
        ],
        body: () => [facts([['Tab', id], ['User', user ?? undefined], ['Value', valueWords(value)]])],
      })) ?? []);
    },
  };
}
