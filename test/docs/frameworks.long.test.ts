/**
 * Runs the recipes of docs/frameworks.md as they are printed there, with the real libraries, in
 * Chromium and against a real server. Only the server's address is replaced.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { memory, openReplica, server, type LiveQuery } from '@oxbow/sdk/node';
import { createServer, silentLogger } from '@oxbow/server';
import type { Browser } from 'playwright-core';
import type * as Solid from 'solid-js';
import type { Readable } from 'svelte/store';
import ts from 'typescript';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import type * as Vue from 'vue';
import app from '../../packages/create-oxbow/template/src/app.js';
import { chromiumFor, launchBrowser, servePage } from '../e2e/browser.js';
import { bundled, loaded, projectOf, temporaryFolder, type Recipe } from './framework-recipes.js';

const chromium = chromiumFor('the recipes for frameworks');

describe.runIf(chromium)('in a browser', () => {
  let browser: Browser;
  beforeAll(async () => { browser = await launchBrowser(chromium ?? ''); });
  afterAll(() => browser.close());

  /** Opens the recipe's page as Ann, and gives Bob a replica in this process. */
  async function opened(recipe: Recipe) {
    const folder = projectOf(recipe);
    const node = createServer({ app, data: join(folder, 'data'), port: 0, auth: { devAuth: true }, logger: silentLogger });
    onTestFinished(() => node.close());
    const { url } = await node.listen();
    const bob = await openReplica({ app, user: 'bob', storage: memory(), sync: [server(url, { token: 'dev:bob' })] });
    onTestFinished(() => bob.close());

    // Angular's CLI would compile the templates in advance. Here its compiler runs in the page.
    const script = await bundled(recipe, folder, `
      ${recipe === 'Angular' ? "import '@angular/compiler';" : ''}
      import './main';
      import { opening } from './team.ts';
      window.replica = await opening;`);
    const html = `document.body.innerHTML = '<div id="app"></div><app-root></app-root>';`;
    const site = await servePage(html + script.replace('ws://127.0.0.1:8787/sync', url));
    onTestFinished(() => site.close());
    const context = await browser.newContext();
    onTestFinished(() => context.close());
    const page = await context.newPage();
    const problems: string[] = [];
    page.on('pageerror', ({ message }) => problems.push(message));
    page.on('console', (message) => {
      if (['error', 'warning'].includes(message.type())) problems.push(message.text());
    });
    await page.goto(site.url);
    return { page, problems, bobs: await bob.open('team') };
  }

  test.each<Recipe>(['React', 'Vue', 'Svelte', 'Solid', 'Angular'])('the %s recipe shows a live list, adds a job, and tells of a conflict', async (recipe) => {
    const { page, problems, bobs } = await opened(recipe);
    const listed = async () => (await page.getByRole('listitem').allTextContents()).map((text) => text.replace(/\s+/g, ' ').trim());
    const notices = () => page.getByRole('alert').allTextContents();

    await page.getByLabel('New job').fill('Cake');
    await page.getByRole('button', { name: 'Add' }).click();
    await expect.poll(() => bobs.query((tx) => tx.job.all().map(({ title }) => title))).toEqual(['Cake']);
    expect(await page.getByLabel('New job').inputValue()).toBe('');
    bobs.mutate.add({ id: 'music', title: 'Music' });
    await expect.poll(listed).toEqual(['Cake: Take', 'Music: Take']);

    await page.evaluate('replica.goOffline()');
    await bobs.mutate.take({ id: 'music' }).until('committed');
    await page.getByRole('button', { name: 'Take' }).last().click();
    await expect.poll(listed).toEqual(['Cake: Take', 'Music: ann']);
    expect(await notices()).toEqual([]);

    await page.evaluate('replica.goOnline()');
    await expect.poll(listed).toEqual(['Cake: Take', 'Music: bob']);
    await expect.poll(notices).toEqual([expect.stringContaining('Somebody else took “Music” first.')]);
    await page.getByRole('button', { name: 'Dismiss' }).click();
    await expect.poll(notices).toEqual([]);

    await page.getByLabel('Only free jobs').check();
    await expect.poll(listed).toEqual(['Cake: Take']);
    bobs.mutate.add({ id: 'chairs', title: 'Chairs' });
    await expect.poll(listed).toEqual(['Cake: Take', 'Chairs: Take']);
    expect(problems).toEqual([]);
  });
});

test('the code examples of the docs have no type errors', () => {
  const files = (['React', 'Vue', 'Svelte', 'Solid', 'Angular', 'TanStack DB'] as const).flatMap((recipe) => {
    const folder = projectOf(recipe);
    if (recipe === 'Vue') writeFileSync(join(folder, 'vue.d.ts'), "declare module '*.vue';");
    const paths = readdirSync(folder).filter((name) => /\.tsx?$/.test(name)).map((name) => join(folder, name));
    for (const path of recipe === 'Solid' ? paths : []) {
      writeFileSync(path, `/** @jsxImportSource solid-js */\n${readFileSync(path, 'utf8')}`);
    }
    return paths;
  });
  const program = ts.createProgram([...files, pageOfInstalling()], {
    target: ts.ScriptTarget.ES2023, module: ts.ModuleKind.ESNext,
    moduleResolution: ts.ModuleResolutionKind.Bundler, customConditions: ['oxbow-source'],
    lib: ['lib.es2023.d.ts', 'lib.dom.d.ts', 'lib.dom.iterable.d.ts', 'lib.dom.asynciterable.d.ts'],
    strict: true, skipLibCheck: true, noEmit: true, jsx: ts.JsxEmit.ReactJSX, types: ['node'],
    allowImportingTsExtensions: true, experimentalDecorators: true,
  });
  // The SDK's own files are checked by the build.
  const errors = program.getSourceFiles().filter(({ fileName }) => fileName.includes('/.tmp/frameworks-'))
    .flatMap((file) => ts.getPreEmitDiagnostics(program, file))
    .map(({ file, messageText }) => `${file?.fileName}: ${ts.flattenDiagnosticMessageText(messageText, ' ')}`);
  expect(errors).toEqual([]);
});

/** Writes the files of docs/installing.md, and returns the path of its page. */
function pageOfInstalling(): string {
  const folder = temporaryFolder();
  for (const [, code = ''] of readFileSync('docs/installing.md', 'utf8').matchAll(/```tsx?\n([\s\S]*?)```/g)) {
    const name = /^\/\/ (\w+\.tsx?)/.exec(code)?.[1];
    if (name !== undefined) writeFileSync(join(folder, name), code);
  }
  return join(folder, 'main.ts');
}

/** A space without a server, which remembers the live queries that a binding opens. */
async function watchedTeam() {
  const replica = await openReplica({ app, storage: memory(), offline: true });
  onTestFinished(() => replica.close());
  const team = await replica.open('team');
  const lives: LiveQuery<string[]>[] = [];
  return {
    add: (id: string, title: string) => team.mutate.add({ id, title }).until('saved'),
    withTitle: (title: () => string) => {
      const live = team.live((tx) => tx.job.all().filter((job) => job.title === title()).map(({ id }) => id));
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
}

const bindingWith = (library: string): string => `export * from './live.ts'; export * from '${library}';`;

test('the Vue binding shows the rows, follows its props, and closes the live query with its scope', async () => {
  type Binding = typeof Vue & { useLive: <T>(open: () => LiveQuery<T>) => Vue.ShallowRef<T | undefined> };
  const { effectScope, ref, useLive, watch } = await loaded<Binding>('Vue', bindingWith('vue'));
  const here = await watchedTeam();
  await here.add('x', 'Cake');
  const title = ref('Cake');
  const scope = effectScope();
  const jobs = scope.run(() => useLive(() => here.withTitle(() => title.value)));
  expect(jobs?.value).toEqual(['x']);
  const told = vi.fn();
  scope.run(() => jobs && watch(jobs, told, { flush: 'sync' }));
  await here.add('y', 'Cake');
  await here.add('z', 'Music');
  expect(jobs?.value).toEqual(['x', 'y']);
  expect(told).toHaveBeenCalledTimes(1);
  title.value = 'Music';
  expect(jobs?.value).toEqual(['z']);
  expect(here.stillOpen()).toEqual([false, true]);
  scope.stop();
  expect(here.stillOpen()).toEqual([false, false]);
});

test('the Svelte store opens its live query with the first subscriber and closes it with the last', async () => {
  type Binding = { liveStore: <T>(open: () => LiveQuery<T>) => Readable<T> };
  const { liveStore } = await loaded<Binding>('Svelte', bindingWith('svelte/store'));
  const here = await watchedTeam();
  const jobs = liveStore(() => here.withTitle(() => 'Cake'));
  expect(here.stillOpen()).toEqual([]);
  const seen: unknown[] = [];
  const stop = jobs.subscribe((now) => seen.push(now));
  await here.add('x', 'Cake');
  await here.add('z', 'Music');
  expect(seen).toEqual([[], ['x']]);
  const stopOther = jobs.subscribe(() => undefined);
  stop();
  expect(here.stillOpen()).toEqual([true]);
  stopOther();
  expect(here.stillOpen()).toEqual([false]);
});

test.each(['solid-js', 'solid-js-2'])('with %s, the binding shows the rows, follows its signals, and closes the live query with its owner', async (name) => {
  type Binding = typeof Solid & { createLive: <T>(open: () => LiveQuery<T>) => Solid.Accessor<T> };
  const alias = name === 'solid-js' ? {} : { 'solid-js': name };
  const { createLive, createMemo, createRoot, createSignal } = await loaded<Binding>('Solid', bindingWith('solid-js'), { alias });
  const here = await watchedTeam();
  await here.add('z', 'Music');
  const seen: unknown[] = [];
  const [title, setTitle] = createSignal('Cake');
  const dispose = createRoot((dispose) => {
    const jobs = createLive(() => here.withTitle(title));
    createMemo(() => seen.push(jobs()));
    return dispose;
  });
  await here.add('x', 'Cake');
  // Solid 2 applies changes in a microtask.
  await expect.poll(() => seen).toEqual([[], ['x']]);
  setTitle('Music');
  await expect.poll(() => seen.at(-1)).toEqual(['z']);
  expect(here.stillOpen()).toEqual([false, true]);
  dispose();
  expect(here.stillOpen()).toEqual([false, false]);
});
