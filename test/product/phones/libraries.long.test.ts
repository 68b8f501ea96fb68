/** `sqlite()` on the other libraries. Those for phones run on a stand-in for their native code. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import ts from 'typescript';
import { examplesOf } from '../docs/examples.js';
import { fetchedPackages } from '../install/fetched-packages.js';
import { bundled, expectLaws, here, run, scratch } from './with-library.js';

const folder = here('../../../.tmp/sqlite-libraries');
const modules = fetchedPackages(folder, {
  '@capacitor-community/sqlite': '8.1.1', '@types/better-sqlite3': '9.6.0',
  'better-sqlite3': '13.3.0', 'expo-sqlite': '59.0.4',
}, ['--legacy-peer-deps']);

test.each(['expo-sqlite', 'capacitor'])('a store in %s obeys the storage laws', (library) =>
  expectLaws(library, modules));

test.each([
  ['expo-sqlite', false], ['capacitor', true],
])("the manual's client for %s keeps each user's work across logins (reload: %s)", async (library, reloads) => {
  const example = examplesOf(readFileSync(here('../../../docs/frameworks/phones.md'), 'utf8')).find((code) => code.includes(library));
  const recipe = ts.transpile(String(example).replace(/^import .*|^export /gm, ''), { target: ts.ScriptTarget.ES2023 });
  const { stdout } = await run(process.execPath, [await bundled('manual-client.js', library, modules), scratch(), recipe, String(reloads)]);
  expect(JSON.parse(stdout)).toEqual([[], [], [], ['kept']]);
});

test('a store in better-sqlite3 obeys the storage laws', () => expectLaws('better-sqlite3', modules));

test("sqlite() accepts the libraries' own types, but not a promise", () => {
  const file = join(folder, 'types.ts');
  ts.sys.writeFile(file, `
    import type { SQLiteDBConnection } from '@capacitor-community/sqlite';
    import type { Database } from 'better-sqlite3';
    import type { SQLiteDatabase } from 'expo-sqlite';
    import { sqlite } from '@oxbow/sdk/sqlite';
    declare const all: [SQLiteDBConnection, Database, SQLiteDatabase];
    all.map(sqlite);
    // @ts-expect-error
    sqlite(Promise.resolve(all[2]));
  `);
  const program = ts.createProgram([file], {
    strict: true, skipLibCheck: true, types: [], target: ts.ScriptTarget.ES2023, module: ts.ModuleKind.ESNext,
    moduleResolution: ts.ModuleResolutionKind.Bundler, customConditions: ['oxbow-source'],
  });
  const problems = program.getSemanticDiagnostics(program.getSourceFile(file));
  expect(problems.map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, '\n'))).toEqual([]);
});
