/**
 * No two folders of a package import each other, directly or through a third one. Imports of types
 * and `import()` count, tests do not. The files that lie in a folder itself count as one more of
 * its subfolders. dependency-cruiser's own rule for folders sees no circle between a folder and its
 * subfolder, and counts tests.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join, posix, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';
import { expect, test } from 'vitest';

type Import = readonly [from: string, to: string];

function importsIn(source: string): Import[] {
  return readdirSync(source, { recursive: true, encoding: 'utf8' })
    .map((file) => file.replaceAll(sep, '/'))
    .filter((file) => /\.tsx?$/.test(file) && !/\.test(-d)?\.ts|(^|\/)testing\//.test(file))
    .flatMap((file) => ts.preProcessFile(readFileSync(join(source, file), 'utf8')).importedFiles
      .filter(({ fileName }) => fileName.startsWith('.'))
      .map(({ fileName }) => [file, posix.join(posix.dirname(file), fileName)] as const));
}

/** The two neighbouring folders between which an import leads. */
function crossing([from, to]: Import): Import {
  const [a, b] = [from.split('/').slice(0, -1), to.split('/').slice(0, -1)];
  let depth = 0;
  while (depth < a.length && a[depth] === b[depth]) depth += 1;
  const folder = (path: string[]): string => [...path.slice(0, depth), path[depth] ?? '.'].join('/');
  return [folder(a), folder(b)];
}

/** One example for each step of each circle. */
function circlesIn(imports: readonly Import[]): string[] {
  const examples = new Map<string, Map<string, Import>>();
  for (const one of imports) {
    const [from, to] = crossing(one);
    if (from !== to) examples.set(from, (examples.get(from) ?? new Map<string, Import>()).set(to, one));
  }
  const leads = (from: string, to: string): boolean => {
    const reached = new Set([from]);
    for (const folder of reached) for (const next of examples.get(folder)?.keys() ?? []) reached.add(next);
    return reached.has(to);
  };
  return [...examples].flatMap(([from, targets]) =>
    [...targets].filter(([to]) => leads(to, from)).map(([, example]) => example.join(' → ')));
}

test.each(['sdk', 'server', 'examples/calendar', 'examples/inspections'])('no two folders of packages/%s import each other', (name) => {
  const imports = importsIn(fileURLToPath(new URL(`../../../packages/${name}/src`, import.meta.url)));
  expect(imports.length).toBeGreaterThan(50);
  expect(circlesIn(imports)).toEqual([]);
});

test('the check finds circles of folders in which no file is part of a circle', () => {
  expect(circlesIn([['a/x/1', 'b/1'], ['b/2', 'c/1'], ['c/2', 'a/y/1'], ['c/2', 'd/1']]))
    .toEqual(['a/x/1 → b/1', 'b/2 → c/1', 'c/2 → a/y/1']);
  expect(circlesIn([['a/1', 'a/x/1'], ['a/x/2', 'a/2']])).toEqual(['a/1 → a/x/1', 'a/x/2 → a/2']);
});
