/** Shows each live named query, with the source and the result of each of its spaces. */
import type { Inspector } from '../data/inspector.js';
import type { QueryView } from '../data/queries.js';
import { chip, el, ItemList, table, type Item } from './dom.js';
import type { Tab } from './tab.js';
import { briefWords } from './words.js';

const SHOWN_MAX = 100;
/** An answer changes no space, so nothing else would make the panel look again. */
const LOOK_MS = 500;

export function queriesTab(inspector: Inspector, later: () => void): Tab {
  const list = new ItemList('Queries', 'No named query is live in this tab.');
  let timer: ReturnType<typeof setTimeout> | undefined;
  return {
    id: 'queries', title: 'Queries', element: list.element, needsNoSpace: true,
    show() {
      list.show(inspector.queries().slice(0, SHOWN_MAX).map(itemOf));
      clearTimeout(timer);
      timer = setTimeout(later, LOOK_MS);
    },
  };
}

function itemOf({ name, args, parts }: QueryView, at: number): Item {
  const missing = parts.filter(({ state }) => state !== 'current');
  const here = parts.filter(({ source }) => source === 'device').length;
  const problem = missing.find(({ stalled }) => stalled !== undefined)?.stalled;
  const rows = [...missing, ...parts.filter(({ state }) => state === 'current')].slice(0, SHOWN_MAX)
    .map(({ space, source, state, csn, value, stalled }) =>
      [space, source, state, String(csn), stalled?.message ?? briefWords(value)]);
  const words = args === undefined ? '' : briefWords(args);
  return {
    key: `${at} ${name}`, signature: JSON.stringify([words, parts.length, missing.length, here, rows]),
    line: () => [
      missing.length === 0 ? chip('current', 'applied') : chip(`${missing.length} missing`, 'waiting'),
      problem && chip(problem.code, 'refused'), el('b', {}, name), el('span', { class: 'cut' }, words),
      el('span', { class: 'soft' }, `${here} on this device, ${parts.length - here} on the server`),
    ],
    body: () => [table('Parts', ['Space', 'Source', 'State', 'Commit', 'Result'], rows)],
  };
}
