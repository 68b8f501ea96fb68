// @vitest-environment happy-dom
import { createElement, StrictMode } from 'react';
import { renderToString } from 'react-dom/server';
import { expect, expectTypeOf, it, onTestFinished } from 'vitest';
import * as z from 'zod';
import { MemoryTabs } from '../drivers/testing/memory-tabs.js';
import { defineApp, memory, openReplica, tabs, type Space } from '../index.js';
import { usePresence } from './index.js';
import { newPage, openShelves, probe, settled } from './testing/page.js';

const app = defineApp({
  name: 'cells', version: 1, tables: {}, mutations: {},
  presence: z.object({ cell: z.string(), colour: z.string().default('red') }),
});

/** Returns a function that opens a tab of one browser, which has no server. */
function browser() {
  const [locks, storage] = [new MemoryTabs(), memory()];
  return async () => {
    const driver = locks.tab((task) => void setTimeout(task));
    const replica = await openReplica({ app, storage, sync: [tabs({ driver })], user: 'ann' });
    onTestFinished(() => replica.close({ discard: true }));
    return { driver, replica, team: await replica.open('team') };
  };
}

const cellsIn = ({ presence }: Space<typeof app>): string =>
  presence.others.map(({ value }) => value.cell).sort().join();

/** Nothing may happen outside `act`, so each turn of the event loop passes inside it. */
async function becomes(read: () => unknown, wanted: unknown): Promise<void> {
  for (let turns = 0; turns < 5_000 && read() !== wanted; turns++) {
    await settled(() => new Promise((resolve) => setTimeout(resolve, 2)));
  }
  expect(read()).toBe(wanted);
}

it('usePresence shows the other tabs, and its own value while the component is mounted', async () => {
  const openTab = browser();
  const [{ team: first }, { team: second }] = [await openTab(), await openTab()];
  const { element } = probe(({ cell }: { cell: string }) =>
    usePresence(second, { cell }).others.map(({ user, value }) => [user, value.colour]));
  expect(renderToString(element({ cell: 'b1' }))).toBe('[]');
  const page = newPage();
  first.presence.set({ cell: 'a1' });
  for (const cell of ['b1', 'b2']) {
    await page.show(createElement(StrictMode, null, element({ cell })));
    await becomes(() => cellsIn(first), cell);
  }
  await becomes(page.text, '[["ann","red"]]');
  await page.unmount();
  await becomes(() => cellsIn(first), '');
  expectTypeOf(first.presence.others).items.toHaveProperty('value')
    .toEqualTypeOf<{ cell: string; colour: string }>();
});

it('each tab has its own entry, which outlasts the leader tab and ends with its space', async () => {
  const openTab = browser();
  const [leaderTab, second, third] = [await openTab(), await openTab(), await openTab()];
  for (const [cell, { team }] of [leaderTab, second, third].entries()) {
    team.presence.set({ cell: `${cell}` });
  }
  await becomes(() => cellsIn(third.team), '0,1');
  await leaderTab.replica.close({ discard: true });
  second.team.presence.set({ cell: 'moved' });
  await becomes(() => cellsIn(third.team), 'moved');
  await becomes(() => cellsIn(second.team), '2');
  third.team.close();
  await becomes(() => cellsIn(second.team), '');
}, 30_000);

it('the entry of a tab that ends without a word goes when its locks are free', async () => {
  const openTab = browser();
  const [leaderTab, second] = [await openTab(), await openTab()];
  second.team.presence.set({ cell: 'b1' });
  await becomes(() => cellsIn(leaderTab.team), 'b1');
  second.driver.die();
  await becomes(() => cellsIn(leaderTab.team), '');
}, 30_000);

it('an app without presence is told what to declare', async () => {
  const replica = await openShelves();
  onTestFinished(() => replica.close({ discard: true }));
  const space = await replica.open('team');
  expect(() => space.presence).toThrow(expect.objectContaining({ code: 'presence-missing' }));
});
