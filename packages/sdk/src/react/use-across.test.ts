// @vitest-environment happy-dom
import { createElement, StrictMode, Suspense, use } from 'react';
import { renderToString } from 'react-dom/server';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { LiveNames } from '../api/across.js';
import { INSPECTION, type Inspection } from '../api/inspection.js';
import type { Replica } from '../api/replica.js';
import { useAcross, useLive, usePending } from './index.js';
import {
  item, newPage, openShelves, probe, settled, type Page, type Shelves,
} from './testing/page.js';

let replica: Replica<Shelves>;

beforeEach(async () => {
  replica = await openShelves();
  replica.goOnline();
  for (const name of ['p', 'q', 'r']) {
    const space = await replica.open(name);
    await space.mutate.put(item(name)).until('decided');
    space.close();
  }
  await holds();
});
afterEach(async () => {
  vi.useRealTimers();
  await replica.close({ discard: true });
});

const inMemory = () => [...(replica[INSPECTION] as Inspection).host.machine.spaces.keys()];
const holds = (...names: string[]) =>
  vi.waitFor(() => expect(inMemory()).toEqual(names), { timeout: 20_000, interval: 2 });

function useShown({ names }: { names: readonly string[] | LiveNames }): string {
  const across = useAcross(replica, names);
  const ids = useLive(across, (tx) => tx.item.all().map(({ id }) => id).join(''), []);
  return `${ids}/${across.missing.join('')}/${usePending(across).length}`;
}

/** Nothing may happen outside `act`, so each turn of the event loop passes inside it. */
async function shows(page: Page, text: string): Promise<void> {
  for (let turns = 0; turns < 5_000 && page.text() !== JSON.stringify(text); turns++) {
    await settled(() => new Promise((resolve) => setTimeout(resolve, 1)));
  }
  expect(page.text()).toBe(JSON.stringify(text));
}

describe('useAcross', () => {
  it('keeps the spaces that stay in the list on the screen, in strict mode', async () => {
    const { seen, element } = probe(useShown);
    const page = newPage();
    const show = (...names: string[]) => page.show(createElement(StrictMode, null, element({ names })));
    await show('p', 'q');
    expect(seen[0]).toBe('/pq/0');
    await shows(page, 'pq//0');
    seen.length = 0;
    await show('q', 'r');
    await shows(page, 'qr//0');
    expect(seen.filter((text) => !/^p?q/.test(String(text)))).toEqual([]);
    await holds('q', 'r');
    replica.goOffline();
    await settled(async () => (await replica.open('r')).mutate.put(item('x')));
    await shows(page, 'qrx//1');
    await page.unmount();
  });

  it('follows a live query, and closes the spaces a while after the component has gone', async () => {
    const home = await replica.open('home');
    const page = newPage();
    const names = home.live((tx) => tx.item.all().map(({ id }) => id));
    await page.show(probe(useShown).element({ names }));
    await settled(() => home.mutate.put(item('q')));
    await shows(page, 'q//0');
    vi.useFakeTimers({ toFake: ['setTimeout'] });
    await page.unmount();
    await holds('home', 'q');
    vi.advanceTimersByTime(5_000);
    await holds('home');
  });

  it('opens nothing for a render that is never shown', async () => {
    const never = new Promise<never>(() => undefined);
    const { element } = probe(() => [useShown({ names: ['p'] }), use(never)]);
    const page = newPage();
    await page.show(createElement(Suspense, null, element({})));
    expect(renderToString(probe(useShown).element({ names: ['q'] }))).toContain('/q/0');
    const shown = newPage();
    await shown.show(probe(useShown).element({ names: ['r'] }));
    await shows(shown, 'r//0');
    await holds('r');
    await page.unmount();
    await shown.unmount();
  });

  it('is undefined without a replica', async () => {
    const { element } = probe(() => useLive(useAcross<Shelves>(undefined, ['p']), (tx) => tx.item.all()));
    expect(renderToString(element({}))).toBe('undefined');
  });
});
