// @vitest-environment happy-dom
/** Tests the panel of the inspector through its DOM, as a user sees it. */
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { memory } from '../../drivers/storage/storage-memory.js';
import { systemClock } from '../../drivers/system-clock.js';
import { memoryTransport } from '../../drivers/transport/transport-memory.js';
import { defineApp, mutation, reject, table } from '../../model/index.js';
import { openReplica } from '../../open-replica.js';
import type { Replica } from '../../api/replica.js';
import type { Space } from '../../api/space.js';
import { TestServer } from '../../host/testing/test-server.js';
import { shelfApp as app } from '../../replica/testing/shelf-app.js';
import { inspect } from '../data/inspector.js';
import { showInspector, type Panel } from './panel.js';

let replica: Replica<typeof app>;
let space: Space<typeof app>;
let panel: Panel;

beforeEach(async () => {
  const server = new TestServer(app);
  replica = await openReplica({
    app, dev: true, storage: memory(), offline: true,
    sync: [memoryTransport({ clock: systemClock, accept: server.accept })],
  });
  space = await replica.open('room');
  panel = showInspector(replica);
});
afterEach(async () => {
  panel.close();
  await replica.close({ discard: true });
});

const root = (): ShadowRoot => {
  const { shadowRoot } = panel.element;
  if (shadowRoot === null) throw new Error('the panel has a shadow root');
  return shadowRoot;
};
const tab = (title: string): HTMLElement => {
  const found = [...root().querySelectorAll<HTMLElement>('[role=tab]')].find((head) => head.textContent === title);
  if (found === undefined) throw new Error(`no tab ${title}`);
  return found;
};
const seen = (): HTMLElement => {
  const shown = [...root().querySelectorAll<HTMLElement>('[role=tabpanel]')].filter(({ hidden }) => !hidden);
  expect(shown).toHaveLength(1);
  return shown[0] ?? panel.element;
};
const lines = (): string[] => [...seen().querySelectorAll('summary')].map(({ textContent }) => textContent ?? '');
const put = (id: string) => space.mutate.put({ id, shelf: 'a', rank: 1 });

async function syncAll(): Promise<void> {
  replica.goOnline();
  await Promise.all(space.pending().map(({ receipt }) => receipt?.until('decided')));
}

it('the panel shows new updates, and keeps an open entry open when others change', async () => {
  put('x');
  await expect.poll(lines).toEqual([expect.stringContaining('put')]);
  const details = seen().querySelector('details');
  if (details === null) throw new Error('an update is shown');
  details.open = true;
  await expect.poll(() => details.textContent).toContain('"x"');
  await expect.poll(() => lines()[0]).toContain('saved');
  put('y');
  await expect.poll(() => lines().length).toBe(2);
  expect([...seen().querySelectorAll('details')].map(({ open }) => open)).toEqual([false, true]);
});

it('an update that a constraint has refused names that constraint', async () => {
  const closed = await openReplica({
    app: defineApp({
      name: 'notes', version: 1, tables: { note: table<{ id: string }>({ key: 'id' }) },
      constraints: { note: () => reject('closed') },
      mutations: { add: mutation({ apply: (tx) => tx.note.put({ id: 'a' }) }) },
    }),
    storage: memory(),
  });
  onTestFinished(() => closed.close({ discard: true }));
  (await closed.open('room')).mutate.add();
  panel.close();
  panel = showInspector(closed);
  await expect.poll(lines).toEqual([expect.stringContaining('rejected: closed')]);
  seen().querySelector('details')?.setAttribute('open', '');
  await expect.poll(() => seen().textContent).toMatch(/Broken constraint\s*constraints\.note/);
});

it('the line of an update has its arguments, with a short id', async () => {
  put('7c9e6679-7425-40de-944b-e07fc1f90ae7');
  await expect.poll(lines).toEqual([expect.stringContaining('id: "7c9e…0ae7", shelf: "a", rank: 1')]);
});

it('rows have columns with local dates, changed cells are marked, and markup stays text', async () => {
  const cells = (selector: string) => [...seen().querySelectorAll(selector)].map(({ textContent }) => textContent);
  put('x');
  await syncAll();
  replica.goOffline();
  space.mutate.put({ id: 'x', shelf: '<b>b</b>', rank: new Date(2027, 2, 10, 9, 30).getTime() });
  tab('Rows').click();
  await expect.poll(() => cells('.head > *')).toEqual(expect.arrayContaining(['item', 'id', 'shelf', 'rank']));
  expect(cells('summary > span.cut')).toContain('x');
  expect(cells('summary mark')).toEqual(expect.arrayContaining([expect.stringMatching(/2027.*09.30/), '<b>b</b>']));
});

it.each([['Files', 'no `files`'], ['Presence', 'no `presence`']])('the tab %s says if the app lacks that', async (title, text) => {
  tab(title).click();
  await expect.poll(() => seen().textContent).toContain(text);
});

it('the panel shows the commits of the chosen space, also when two spaces have commits with the same number', async () => {
  const other = await replica.open('other');
  put('x');
  other.mutate.bump({ id: 'n' });
  await syncAll();
  await Promise.all(other.pending().map(({ receipt }) => receipt?.until('decided')));
  tab('Time travel').click();
  const entry = () => seen().querySelector('.entry')?.textContent;
  await expect.poll(entry).toContain('csn 1 put');
  const spaces = root().querySelector('select');
  if (spaces === null) throw new Error('there is a choice of spaces');
  spaces.value = 'other';
  spaces.dispatchEvent(new Event('change'));
  await expect.poll(entry).toContain('csn 1 bump');
});

it("the Tab key stops once in the panel's row of tabs, and arrows, Home and End move between the tabs", async () => {
  const press = (key: string): void => {
    root().querySelector('[role=tablist]')?.dispatchEvent(new KeyboardEvent('keydown', { key, bubbles: true }));
  };
  const selected = () => [...root().querySelectorAll('[role=tab][aria-selected=true]')].map(({ textContent }) => textContent);
  press('ArrowRight');
  expect(selected()).toEqual(['Rows']);
  press('End');
  expect(selected()).toEqual(['Time travel']);
  press('ArrowRight');
  expect(selected()).toEqual(['Updates']);
  expect(root().querySelectorAll('[role=tab][tabindex="0"]')).toHaveLength(1);
});

it('the panel shows earlier rows when the user moves the slider', async () => {
  put('x');
  put('y');
  await syncAll();
  tab('Time travel').click();
  await expect.poll(() => lines().length).toBe(2);
  const slider = seen().querySelector('input');
  if (slider === null) throw new Error('there is a slider');
  slider.value = '1';
  slider.dispatchEvent(new Event('input'));
  await expect.poll(lines).toEqual([expect.stringContaining('not there yet'), expect.stringContaining('item x')]);
  expect(seen().textContent).toContain('csn 1 of 2');
});

it('the panel shows which updates ran again, and why', async () => {
  replica.goOnline();
  for (const id of ['a', 'b', 'c']) space.mutate.place({ id, shelf: 's', rank: 1, orElse: [], insist: false });
  await syncAll();
  tab('Rebase').click();
  await expect.poll(() => lines().join('\n')).toContain('commits 1 to 3');
});

it('the panel says why it draws no peers if the replica has none', async () => {
  tab('Peers').click();
  await expect.poll(() => seen().textContent).toContain('`sync` has no peers()');
});

it('the panel closes with Escape, and then records nothing', async () => {
  const inspector = inspect(replica);
  panel.element.dispatchEvent(new KeyboardEvent('keydown', { key: 'Escape' }));
  expect(document.querySelector('[data-oxbow-inspector]')).toBeNull();
  expect(inspect(replica)).not.toBe(inspector);
});
