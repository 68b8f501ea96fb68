/**
 * Runs the recipes of docs/frameworks/frameworks.md as they are printed there, with the real
 * libraries, in Chromium and against a real server. Only the server's address is replaced.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { memory, openReplica, server, type ReadTx, type Space } from '@oxbow/sdk/node';
import { createServer, silentLogger } from '@oxbow/server';
import type { Browser } from 'playwright-core';
import type * as Solid from 'solid-js';
import ts from 'typescript';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import app from '../../../packages/create-oxbow/template/src/app/app.js';
import { chromiumFor, launchBrowser, servePage } from '../e2e/browser.js';
import { bundled, loaded, projectOf, temporaryFolder, type Recipe } from './framework-recipes.js';
import { quickStartFiles } from './quick-start.js';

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
    onTestFinished(() => bob.close({ discard: true }));

    // Angular's CLI would compile the templates in advance. Here its compiler runs in the page.
    const script = await bundled(recipe, folder, `
      ${recipe === 'Angular' ? "import '@angular/compiler';" : ''}
      import './main';
      import { client } from './team.ts';
      window.replica = await client.open('ann');`);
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
    await bobs.mutate.take({ id: 'music' }).until('decided');
    await page.getByRole('button', { name: 'Take' }).last().click();
    await expect.poll(listed).toEqual(['Cake: Take', 'Music: ann']);
    expect(await notices()).toEqual([]);

    await page.evaluate('replica.goOnline()');
    await expect.poll(listed).toEqual(['Cake: Take', 'Music: bob']);
    await expect.poll(notices).toEqual([expect.stringContaining('Somebody else took “Music” first.')]);
    await page.getByRole('button', { name: 'Discard' }).click();
    await expect.poll(notices).toEqual([]);

    await page.getByLabel('Only free jobs').check();
    await expect.poll(listed).toEqual(['Cake: Take']);
    bobs.mutate.add({ id: 'chairs', title: 'Chairs' });
    await expect.poll(listed).toEqual(['Cake: Take', 'Chairs: Take']);
    expect(problems).toEqual([]);
  });

  test.each<[Recipe, string]>([
    ['Vue', `import { createApp, h } from 'vue'; import { useLive } from '@oxbow/sdk/vue'; import EditJob from './EditJob.vue';
      const job = useLive(team, read);
      createApp(() => h(EditJob, { team, job: job.value })).mount(document.body);`],
    ['Svelte', `import { mount } from 'svelte'; import Page from './Page.svelte';
      mount(Page, { target: document.body, props: { given: { team, read } } });`],
  ])('the edit form for %s changes its row only when it is saved', async (recipe, mounting) => {
    const folder = projectOf(recipe);
    writeFileSync(join(folder, 'Page.svelte'), `<script>
      import { useLive } from '@oxbow/sdk/svelte'; import EditJob from './EditJob.svelte';
      const { given } = $props();
      const job = useLive(() => given.team, (tx) => given.read(tx));
      </script><EditJob team={given.team} job={job.current} />`);
    const site = await servePage(await bundled(recipe, folder, `
      import { defineApp, memory, mutation, openReplica, table, unchecked } from '@oxbow/sdk';
      const rename = mutation({ args: unchecked(), apply: (tx, job) => tx.job.put(job) });
      const app = defineApp({ name: 'jobs', version: 1, tables: { job: table()({ key: 'id' }) }, mutations: { rename } });
      const team = await (await openReplica({ app, dev: true, storage: memory() })).open('team');
      team.mutate.rename({ id: 'a', title: 'Cake' });
      const read = (tx) => tx.job.get('a');
      window.stored = () => team.query(read).title;
      ${mounting}`));
    onTestFinished(() => site.close());
    const page = await browser.newPage();
    onTestFinished(() => page.close());
    await page.goto(site.url);
    await page.getByRole('button', { name: 'Edit' }).click();
    await page.getByLabel('Title').fill('Pie');
    expect(await page.evaluate('stored()')).toBe('Cake');
    await page.getByRole('button', { name: 'Save' }).click();
    expect(await page.evaluate('stored()')).toBe('Pie');
    await page.getByRole('button', { name: 'Edit' }).click();
    expect(await page.getByLabel('Title').inputValue()).toBe('Pie');
  });
});

test('the code examples of the docs have no type errors', () => {
  const files = (['React', 'Vue', 'Svelte', 'Solid', 'Angular', 'TanStack DB'] as const).flatMap((recipe) => {
    const folder = projectOf(recipe);
    if (recipe === 'Vue') writeFileSync(join(folder, 'vue.d.ts'), "declare module '*.vue';");
    const paths = readdirSync(folder).filter((name) => /\.tsx?$/.test(name)).map((name) => join(folder, name));
    for (const path of recipe === 'Solid' ? paths : []) {
      writeFileSync(path, `/** @jsxImportSource @solidjs/web */\n${readFileSync(path, 'utf8')}`);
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

/** Writes the files of docs/start/installing.md, and returns the path of its page. */
function pageOfInstalling(): string {
  const folder = temporaryFolder();
  for (const [, code = ''] of readFileSync('docs/start/installing.md', 'utf8').matchAll(/```tsx?\n([\s\S]*?)```/g)) {
    const name = /^\/\/ (\w+\.tsx?)/.exec(code)?.[1];
    if (name !== undefined) writeFileSync(join(folder, name), code);
  }
  writeFileSync(join(folder, 'app.ts'), quickStartFiles.get('src/app.ts') ?? '');
  return join(folder, 'main.ts');
}

test('the binding for Solid follows a signal that its first run has not read, and ends with its owner', async () => {
  type Binding = typeof Solid & {
    createLive<T>(team: () => Space<typeof app>, query: (tx: ReadTx<typeof app>) => T): Solid.Accessor<T>;
  };
  const { createLive, createMemo, createRoot, createSignal } =
    await loaded<Binding>('Solid', "export * from './live.ts'; export * from 'solid-js';");
  const replica = await openReplica({ app, storage: memory(), offline: true });
  onTestFinished(() => replica.close({ discard: true }));
  const team = await replica.open('team');
  const opened = vi.spyOn(team, 'live');
  const seen: unknown[] = [];
  const [title, setTitle] = createSignal('Cake');
  const dispose = createRoot((dispose) => {
    const jobs = createLive(() => team, (tx) => tx.job.all().filter((job) => job.title === title()).map(({ id }) => id));
    createMemo(() => seen.push(jobs()));
    return dispose;
  });
  await team.mutate.add({ id: 'z', title: 'Music' }).until('saved');
  setTitle('Music');
  // Solid applies changes in a microtask.
  await expect.poll(() => seen.at(-1)).toEqual(['z']);
  dispose();
  for (const { value: live } of opened.mock.results) expect(() => live.get()).toThrow('was closed');
});
