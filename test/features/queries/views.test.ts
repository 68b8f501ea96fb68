/** Named queries in React and in the inspector. */
import { Window } from 'happy-dom';
import { createElement, StrictMode } from 'react';
import { renderToString } from 'react-dom/server';
import { expect, it, onTestFinished, vi } from 'vitest';
import { inspect, showInspector } from '@oxbow/sdk/inspector';
import { openQuery } from '@oxbow/sdk/queries';
import { useQuery } from '@oxbow/sdk/queries/react';
import { testServer } from '@oxbow/server/testing';
import { newPage, probe, settled } from '../../../packages/sdk/src/react/testing/page.js';
import { app } from './desk-app.js';

// In Vitest's own environment for pages, the server's modules could not be loaded.
const window = new Window();
const { document, requestAnimationFrame, cancelAnimationFrame } = window;
for (const [name, value] of Object.entries({ window, document, requestAnimationFrame, cancelAnimationFrame })) vi.stubGlobal(name, value);

async function desk() {
  const site = await testServer({ app, rights: () => ({ may: 'rw', june: 'rw' }) });
  onTestFinished(site.close);
  const [ann, bob] = [await site.device('ann'), await site.device('bob')];
  for (const id of ['may', 'june']) (await bob.open(id)).mutate.put({ id, by: 'bob', title: `printer ${id}` });
  await site.settle();
  return { site, ann, bob };
}

it('useQuery follows its arguments and spaces, shows open spaces at once, and closes its query', async () => {
  const { site, ann } = await desk();
  await ann.open('june');
  await site.settle();
  const { seen, element } = probe(({ text, spaces }: { text: string; spaces: string[] }) => {
    const { value, loading, error } = useQuery(ann, 'search', { spaces: [...spaces], args: { text } });
    return error?.code ?? `${value?.join()}${loading ? '…' : ''}`;
  });
  const page = newPage();
  const show = async (text: string, spaces = ['june', 'may']) => {
    seen.length = 0;
    await page.show(createElement(StrictMode, null, element({ text, spaces })));
    await settled(() => site.settle());
    return [...new Set(seen)];
  };
  expect(await show('printer')).toEqual(['june…', 'june,may']);
  expect(await show('may')).toEqual(['…', 'may']);
  expect((await show('may', ['may'])).every((text) => text === 'may')).toBe(true);
  expect(await show('x'.repeat(21))).toEqual(['args-invalid']);
  expect(await show('may', ['bad name'])).toEqual(['bad-space']);
  await show('june');
  expect(inspect(ann).queries()).toHaveLength(1);
  await page.unmount();
  expect(inspect(ann).queries()).toEqual([]);
});

it('useQuery shows the value from the server until all spaces have answered', async () => {
  const { site, ann } = await desk();
  const { seen, element } = probe(({ replica }: { replica?: typeof ann }) =>
    useQuery(replica, 'count', { spaces: ['june', 'may'], server: 7 }).value);
  expect(renderToString(element({}))).toBe('7');
  const page = newPage();
  await page.show(element({ replica: ann }));
  await settled(() => site.settle());
  await page.unmount();
  expect([...new Set(seen)]).toEqual([7, 2]);
});

it('useQuery does not replace the value from the server by older rows, nor show it for other arguments', async () => {
  const { site, ann, bob } = await desk();
  await ann.open('may');
  await site.settle();
  ann.goOffline();
  (await bob.open('may')).mutate.put({ id: 'new', by: 'bob', title: 'printer' });
  await site.settle();
  const { seen, element } = probe(({ text }: { text: string }) =>
    useQuery(ann, 'search', { spaces: ['may'], args: { text }, server: ['may', 'new'] }).value?.join());
  const page = newPage();
  ann.goOnline();
  await page.show(element({ text: 'printer' }));
  await settled(() => site.settle());
  expect([...new Set(seen.splice(0))]).toEqual(['may,new']);
  await page.show(element({ text: 'may' }));
  await page.unmount();
  expect([...new Set(seen)]).toEqual(['may']);
});

it('the inspector shows the source of each part, also while no space is open', async () => {
  const { site, ann } = await desk();
  openQuery(ann, 'search', { spaces: ['may', 'june', 'other'], args: { text: 'printer' } });
  await site.settle();
  const panel = showInspector(ann);
  onTestFinished(() => panel.close());
  const root = panel.element.shadowRoot;
  root?.querySelector<HTMLElement>('#tab-queries')?.click();
  await expect.poll(() => root?.querySelector('#panel-queries')?.textContent).toMatch(/1 missing.*forbidden.*search.*printer/);
  await ann.open('june');
  await site.settle();
  expect(inspect(ann).queries()).toMatchObject([{
    name: 'search', args: { text: 'printer' },
    parts: [
      { space: 'may', source: 'server', state: 'current', csn: 1, value: ['may'] },
      { space: 'june', source: 'device', state: 'current', csn: 1, value: ['june'] },
      { space: 'other', state: 'missing', stalled: { code: 'forbidden' } },
    ],
  }]);
});
