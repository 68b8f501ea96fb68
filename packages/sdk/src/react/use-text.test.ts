// @vitest-environment happy-dom
import { createElement, StrictMode } from 'react';
import { expect, it, onTestFinished } from 'vitest';
import { defineApp, memory, openReplica } from '../index.js';
import { textMutation, textOf, textTable, type SharedText } from '../entries/text.js';
import { useText } from './use-text.js';
import { newPage, probe } from './testing/page.js';

const tables = { body: textTable() };
const app = defineApp({
  name: 'notes', version: 1, tables,
  mutations: { write: textMutation<typeof tables>()({ table: 'body', allow: () => true }) },
});

it('useText keeps one text open for each id, and closes it with its own latest options', async () => {
  const replica = await openReplica({ app, storage: memory(), offline: true });
  onTestFinished(() => replica.close());
  const space = await replica.open('room');
  const rested: string[] = [];
  const { seen, element } = probe(({ id, label }: { id: string; label: string }) =>
    ({ id, text: useText(space, 'write', id, { onRest: () => rested.push(`${id} ${label}`) }) }));
  const shown = () => seen as { id: string; text?: SharedText }[];
  const page = newPage();
  const show = async (id: string, label: string) => {
    await page.show(createElement(StrictMode, null, element({ id, label })));
    return shown().at(-1)?.text;
  };

  const first = await show('a', 'early');
  first?.splice(0, 0, 'one');
  expect([await show('a', 'late') === first, first?.isOpen]).toEqual([true, true]);
  const second = await show('b', 'next');
  second?.splice(0, 0, 'two');
  await page.unmount();

  expect([first?.isOpen, second?.isOpen, rested]).toEqual([false, false, ['a late', 'b next']]);
  expect(space.query((tx) => [textOf(tx.body, 'a'), textOf(tx.body, 'b')])).toEqual(['one', 'two']);
  expect(shown().filter(({ id, text }) => text !== undefined && text.id !== id)).toEqual([]);
});
