/**
 * Runs the files of the pages about search, text and documents as they are printed there. A
 * comment behind `console.log` is what that prints.
 */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { isAtLength } from '../../chance.js';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const files = new Map(['features/search', 'features/text', 'examples/text', 'examples/documents'].flatMap((page) =>
  [...readFileSync(join(root, `docs/${page}.md`), 'utf8').matchAll(/```tsx?\n(\/\/ (\w+\.tsx?)\n[\s\S]*?)```/g)]
    .map(([, code = '', name = '']) => [name, code] as const)));
files.set('many-spaces.ts', searchOfManySpaces());
let folder: string;

/** Completes the examples of "Search many spaces" with the app at the top of their page. */
function searchOfManySpaces(): string {
  const page = readFileSync(join(root, 'docs/features/search.md'), 'utf8');
  const [first = '', definition = '', call = ''] = [...page.matchAll(/```ts\n([\s\S]*?)```/g)].map(([, code]) => code);
  const [, beforeApp = '', fields = ''] = /^([\s\S]*)const app = defineApp\(\{([\s\S]*?)\n\}\);/.exec(first) ?? [];
  return `
    import { testServer } from '@oxbow/server/testing';
    ${beforeApp}
    ${definition.replace(/\/\/ .*/, fields)}
    const server = await testServer({ app, rights: () => ['jobs/*'] });
    const ann = await server.device('ann');
    (await ann.open('jobs/2026')).mutate.add({ id: 'a', title: 'Garden', notes: 'Paint the fence.' });
    (await ann.open('jobs/2025')).mutate.add({ id: 'b', title: 'Fence', notes: 'Which paint lasts?' });
    await server.settle();
    const replica = await server.device('bob');
    ${call}
    await server.close();
  `;
}

beforeAll(() => {
  mkdirSync(join(root, '.tmp'), { recursive: true });
  folder = mkdtempSync(join(root, '.tmp', 'pages-'));
  writeFileSync(join(folder, 'package.json'), '{"type":"module"}');
  writeFileSync(join(folder, 'tsconfig.json'), '{"compilerOptions":{"jsx":"react-jsx"}}');
  for (const [name, code] of files) writeFileSync(join(folder, name), code);
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const node = (...args: string[]) => promisify(execFile)(process.execPath, args, { cwd: folder });
const run = (file: string) => node('--conditions=oxbow-source', '--import', 'tsx', file);

test.each(isAtLength ? ['write.ts', 'ranking.ts'] : ['ranking.ts'])('%s prints what its comments say', async (name) => {
  const said = [...files.get(name)?.matchAll(/console\.log\(.*; +\/\/ (.*)/g) ?? []].map(([, line]) => `${line}\n`);
  expect(said.length).toBeGreaterThan(1);
  expect(await run(name)).toEqual({ stdout: said.join(''), stderr: '' });
});

test('the search of many spaces finds rows that are only on the server, and puts the best first', async () => {
  expect(await run('many-spaces.ts')).toEqual({ stdout: 'jobs/2025 Fence\njobs/2026 Garden\n', stderr: '' });
});

test('the first example of the page on text shares a textarea with another user', async () => {
  const page = readFileSync(join(root, 'docs/features/text.md'), 'utf8');
  const [app = '', editor = ''] = [...page.matchAll(/```js\n([\s\S]*?)```/g)].map(([, code]) => code);
  writeFileSync(join(folder, 'description.js'), app);
  writeFileSync(join(folder, 'first.mjs'), `
    import '../../test/features/text/dom.ts';
    import { testServer } from '@oxbow/server/testing';
    import app from './description.js';
    const server = await testServer({ app, rights: () => ['team'] });
    const team = await (await server.device('ann')).open('team');
    const area = document.body.appendChild(document.createElement('textarea'));
    ${editor}
    const bobs = openText(await (await server.device('bob')).open('team'), 'describe', 'job-1');
    bobs.splice(0, 0, 'Bring a ladder');
    bobs.flush();
    await server.settle();
    console.log(area.value);
    await server.close();
  `);
  expect(await run('first.mjs')).toEqual({ stdout: 'Bring a ladder\n', stderr: '' });
});

test('the recipes for documents import Markdown, keep a comment through a restored version, and export', async () => {
  writeFileSync(join(folder, 'documents.mjs'), `
    import '../../test/features/text/dom.ts';
    import { openText } from '@oxbow/sdk/text';
    import { testServer } from '@oxbow/server/testing';
    import { createElement, StrictMode } from 'react';
    import { createRoot } from 'react-dom/client';
    import { addComment } from './comments.ts';
    import { exportMarkdown, importMarkdown } from './markdown.ts';
    import { Page } from './page.tsx';
    import { previewOf, restoreVersion, saveVersion } from './versions.ts';
    import { wiki } from './wiki.ts';
    const server = await testServer({ app: wiki, rights: () => ['pump'] });
    const [anns, bobs] = [await (await server.device('ann')).open('pump'), await (await server.device('bob')).open('pump')];
    const element = document.body.appendChild(document.createElement('div'));
    const root = createRoot(element);
    const until = async (holds) => { while (!holds()) await new Promise((done) => setTimeout(done, 10)); };
    const marked = () => element.querySelector('.comment')?.textContent;
    const said = [];

    root.render(createElement(StrictMode, null, createElement(Page, { space: anns })));
    await importMarkdown(bobs, '# Pump\\n\\nCheck the **valve** first.\\n\\n- oil\\n- rest\\n\\n![plan](plan.png)');
    await until(() => element.querySelector('strong'));
    const { editor } = element.querySelector('.tiptap');
    editor.commands.setTextSelection({ from: 17, to: 22 });
    addComment(anns, editor.state, 'Which one?');
    await until(marked);
    said.push(marked(), element.querySelector('aside').textContent);
    await server.settle();

    const body = openText(bobs, 'write', 'body');
    saveVersion(bobs, body, 'First');
    await importMarkdown(bobs, '# Big pump\\n\\n- oil');
    await until(() => !element.querySelector('strong'));
    const [version] = bobs.query((tx) => tx.version.all());
    said.push(marked() ?? 'gone', previewOf(version).textContent);
    restoreVersion(bobs, body, version);
    await until(marked);
    said.push(marked(), exportMarkdown(anns).trim(), anns.query((tx) => tx.version.all().length));
    console.log(JSON.stringify(said));
    root.unmount();
    await server.close();
  `);
  const { stdout, stderr } = await run('documents.mjs');
  expect([JSON.parse(stdout), stderr]).toEqual([[
    'valve', 'ann: Which one?', 'gone', 'PumpCheck the valve first.oilrest', 'valve',
    '# Pump\n\nCheck the **valve** first.\n\n- oil\n- rest\n\n![plan](plan.png)', 2,
  ], '']);
});

if (isAtLength) {
  test('all these files have the right types', async () => {
    const flags = ['--ignoreConfig', '--noEmit', '--strict', '--skipLibCheck', '--module', 'nodenext', '--target', 'es2023', '--types', 'node', '--jsx', 'react-jsx'];
    const { stdout } = await node(join(root, 'node_modules/typescript-7/bin/tsc'), ...flags, ...files.keys())
      .catch((error: { stdout: string }) => ({ stdout: error.stdout || 'tsc has failed' }));
    expect(stdout).toBe('');
  });
}
