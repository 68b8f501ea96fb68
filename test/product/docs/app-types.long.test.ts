/** Compiles the example files of the guides to writing an app. */
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { expect, onTestFinished, test } from 'vitest';
import { appGuideFiles, exampleFilesOf, writeExamples } from './app-guides.js';
import { examplesOf, root } from './examples.js';

/** These import packages that only test/product/e2e/recipes.long.test.ts installs. */
const BUILT_ELSEWHERE = ['vite.config.ts'];

/** The example of docs/backend/feed.md leaves these to the reader. */
const FEED_CONTEXT = `
declare const replica: import('./build/forms/src/account/session.ts').Session['replica'];
declare const index: Record<'replace' | 'apply', (space: string, items: readonly object[]) => Promise<void>>;`;

test('the examples of the guides to writing an app have no type errors', () => {
  const ownApps = ['examples/fast-changes', 'build/forms', 'examples/guests', 'examples/spaces', 'examples/upgrades'].flatMap((page) =>
    exampleFilesOf(page).map((file) => ({ ...file, name: `${page}/${file.name}` })));
  const feed = examplesOf(readFileSync(join(root, 'docs/backend/feed.md'), 'utf8'))
    .map((code, index) => ({ name: `feed-${index}.ts`, code: code + FEED_CONTEXT, output: '' }));
  const files = [...appGuideFiles, ...ownApps, ...feed].filter(({ name }) => !BUILT_ELSEWHERE.includes(name));
  const folder = writeExamples(files);
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  // The files of this guide are additions to the starter.
  cpSync(join(root, 'packages/create-oxbow/template/src'), join(folder, 'build/forms/src'), { recursive: true });

  const program = ts.createProgram(files.map(({ name }) => join(folder, name)), {
    target: ts.ScriptTarget.ES2023, module: ts.ModuleKind.ESNext,
    moduleResolution: ts.ModuleResolutionKind.Bundler, customConditions: ['oxbow-source'],
    lib: ['lib.es2023.d.ts', 'lib.esnext.temporal.d.ts', 'lib.dom.d.ts', 'lib.dom.iterable.d.ts', 'lib.dom.asynciterable.d.ts'],
    strict: true, skipLibCheck: true, noEmit: true, jsx: ts.JsxEmit.ReactJSX, types: ['node'],
    allowImportingTsExtensions: true,
  });
  const examples = files.flatMap(({ name }) => program.getSourceFile(join(folder, name)) ?? []);
  expect(examples).toHaveLength(files.length);
  const errors = examples.flatMap((file) => ts.getPreEmitDiagnostics(program, file))
    .map(({ file, messageText }) => `${file?.fileName}: ${ts.flattenDiagnosticMessageText(messageText, ' ')}`);
  expect(errors).toEqual([]);
}, 120_000);
