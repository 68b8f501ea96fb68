/**
 * Runs the code of docs/frameworks.md as it is printed there, with the real libraries: Vue, Svelte
 * and Solid.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { defineApp, memory, mutation, openReplica, table, unchecked, type LiveQuery } from '@oxbow/sdk';
import type * as Solid from 'solid-js';
import type { Readable } from 'svelte/store';
import ts from 'typescript';
import { afterAll, afterEach, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import type * as Vue from 'vue';

const root = fileURLToPath(new URL('../../', import.meta.url));
let folder: string;

const app = defineApp({
  name: 'rooms', version: 1,
  tables: { booking: table<{ id: string; room: string }>()({ key: 'id', indexes: { byRoom: ['room'] } }) },
  mutations: {
    book: mutation({ args: unchecked<{ id: string; room: string }>(), apply: (tx, a) => tx.booking.put(a) }),
  },
});

const opened = async () => {
  const replica = await openReplica({ app, storage: memory(), offline: true });
  const team = await replica.open('team');
  const lives: LiveQuery<string[]>[] = [];
  return {
    replica,
    book: async (id: string, room: string) => {
      await team.mutate.book({ id, room }).until('saved');
    },
    inRoom: (room: () => string) => {
      const live = team.live((tx) => tx.booking.index('byRoom').get(room()).all().map(({ id }) => id));
      lives.push(live);
      return live;
    },
    /** For each live query that was opened: true if it is still open. */
    stillOpen: () => lives.map((live) => {
      try {
        return Array.isArray(live.get());
      } catch {
        return false;
      }
    }),
  };
};
let here: Awaited<ReturnType<typeof opened>>;

beforeAll(() => {
  mkdirSync(join(root, '.tmp'), { recursive: true });
  folder = mkdtempSync(join(root, '.tmp/frameworks-'));
  const docs = ['docs/frameworks.md', 'docs/app.md', 'docs/rights.md', 'docs/several-spaces.md', 'docs/replica.md', 'docs/installing.md']
    .map((page) => readFileSync(join(root, page), 'utf8')).join('\n');
  for (const [, code = ''] of docs.matchAll(/```tsx?\n([\s\S]*?)```/g)) {
    const name = /^\/\/ (\w+\.tsx?)/.exec(code)?.[1];
    if (name !== undefined) writeFileSync(join(folder, name), code);
  }
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));
beforeEach(async () => { here = await opened(); });
afterEach(() => here.replica.close());

/** Bundles the code of the page with its library, as for a web page, and loads the bundle. */
async function loaded<T>(binding: string, library: string, installedAs = library): Promise<T> {
  const outfile = join(folder, `${installedAs.replace('/', '-')}.bundle.js`);
  await build({
    stdin: { contents: `export * from './${binding}.ts'; export * from '${library}';`, resolveDir: folder },
    bundle: true, format: 'esm', platform: 'browser', conditions: ['browser', 'development'],
    alias: installedAs === library ? {} : { [library]: installedAs },
    define: { 'process.env.NODE_ENV': '"development"' }, outfile, logLevel: 'error',
  });
  // reason: the caller says what the bundle exports.
  return await import(/* @vite-ignore */ pathToFileURL(outfile).href) as T;
}

test('the code examples of the docs have no type errors', () => {
  const files = ['vue.ts', 'svelte.ts', 'solid.ts', 'rooms.tsx', 'inbox.tsx', 'teams.tsx', 'main.ts', 'bookings.ts', 'library.ts', 'shelves.ts', 'try.ts', 'page.ts', 'leaving.ts']
    .map((name) => join(folder, name));
  const program = ts.createProgram(files, {
    target: ts.ScriptTarget.ES2023, module: ts.ModuleKind.ESNext,
    moduleResolution: ts.ModuleResolutionKind.Bundler, customConditions: ['oxbow-source'],
    lib: ['lib.es2023.d.ts', 'lib.dom.d.ts', 'lib.dom.iterable.d.ts', 'lib.dom.asynciterable.d.ts'],
    strict: true, skipLibCheck: true, noEmit: true, jsx: ts.JsxEmit.ReactJSX, types: ['node'],
  });
  const errors = ts.getPreEmitDiagnostics(program)
    .map(({ file, messageText }) => `${file?.fileName}: ${ts.flattenDiagnosticMessageText(messageText, ' ')}`);
  expect(errors).toEqual([]);
});

test('the Vue binding shows the rows, follows its props, and closes the live query with its scope', async () => {
  type Binding = typeof Vue & { useLive: <T>(open: () => LiveQuery<T>) => Vue.ShallowRef<T | undefined> };
  const { effectScope, ref, useLive, watch } = await loaded<Binding>('vue', 'vue');
  await here.book('x', 'blue');
  const room = ref('blue');
  const scope = effectScope();
  const bookings = scope.run(() => useLive(() => here.inRoom(() => room.value)));
  expect(bookings?.value).toEqual(['x']);
  const told = vi.fn();
  scope.run(() => bookings && watch(bookings, told, { flush: 'sync' }));
  await here.book('y', 'blue');
  await here.book('z', 'red');
  expect(bookings?.value).toEqual(['x', 'y']);
  expect(told).toHaveBeenCalledTimes(1);
  room.value = 'red';
  expect(bookings?.value).toEqual(['z']);
  expect(here.stillOpen()).toEqual([false, true]);
  scope.stop();
  expect(here.stillOpen()).toEqual([false, false]);
});

test('the Svelte store opens its live query with the first subscriber and closes it with the last', async () => {
  type Binding = { liveStore: <T>(open: () => LiveQuery<T>) => Readable<T | undefined> };
  const { liveStore } = await loaded<Binding>('svelte', 'svelte/store');
  const bookings = liveStore(() => here.inRoom(() => 'blue'));
  expect(here.stillOpen()).toEqual([]);
  const seen: unknown[] = [];
  const stop = bookings.subscribe((now) => seen.push(now));
  await here.book('x', 'blue');
  await here.book('z', 'red');
  expect(seen).toEqual([[], ['x']]);
  const stopOther = bookings.subscribe(() => undefined);
  stop();
  expect(here.stillOpen()).toEqual([true]);
  stopOther();
  expect(here.stillOpen()).toEqual([false]);
});

test.each(['solid-js', 'solid-js-2'])('with %s, the binding shows the rows, follows its signals, and closes the live query with its owner', async (name) => {
  type Binding = typeof Solid & { createLive: <T>(open: () => LiveQuery<T>) => Solid.Accessor<T | undefined> };
  const { createLive, createMemo, createRoot, createSignal } = await loaded<Binding>('solid', 'solid-js', name);
  await here.book('z', 'red');
  const seen: unknown[] = [];
  const [room, setRoom] = createSignal('blue');
  const dispose = createRoot((dispose) => {
    const bookings = createLive(() => here.inRoom(room));
    createMemo(() => seen.push(bookings()));
    return dispose;
  });
  await here.book('x', 'blue');
  // Solid 2 applies changes in a microtask.
  await expect.poll(() => seen).toEqual([[], ['x']]);
  setRoom('red');
  await expect.poll(() => seen.at(-1)).toEqual(['z']);
  expect(here.stillOpen()).toEqual([false, true]);
  dispose();
  expect(here.stillOpen()).toEqual([false, false]);
});
