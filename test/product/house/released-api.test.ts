import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import ts from 'typescript';
import { beforeEach, expect, test } from 'vitest';
import { lostSinceRelease, namesIn, recordRelease } from '../../../scripts/released-api.mjs';

const RELEASED = `
  export interface Base { rows?: number }
  export interface Done extends Base { moved: string }
  export type End = { kind: 'ok' } | { kind: 'no'; code: string };
  export class Store { static open(): Store; private secret; close(): void }
  export function gone(): void;`;
const LATER = `
  export interface Base { moved: string; added: string }
  export interface Done extends Base {}
  export type End = { kind: 'ok' } | { kind: 'no' };
  export class Store { close(): void }`;

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'oxbow-api-'));
  recordRelease(folder, namesOf(RELEASED));
  return () => rmSync(folder, { recursive: true });
});

function namesOf(declarations: string, entry = 'sdk') {
  const file = join(folder, 'index.d.ts');
  writeFileSync(file, declarations);
  const program = ts.createProgram([file], { lib: ['lib.es5.d.ts'], types: [] });
  return namesIn(program.getTypeChecker(), new Map([[entry, program.getSourceFile(file)]]));
}

test('the API check names each export and member that the last release had and that is gone', () => {
  expect(lostSinceRelease(folder, namesOf(LATER), '# Changelog'))
    .toEqual(['sdk Base.rows', 'sdk Done.rows', 'sdk End.code', 'sdk Store.open', 'sdk gone']);
});

test('the API check accepts only the removals that the newest section of the changelog names', () => {
  const changelog = [
    '# Changelog',
    '## 2.0',
    '### Upgrade steps',
    '`gone` and `Base.rows` are removed. `Store` stays, and so does its `code`.',
    '## 1.0',
    '`Store.open` is new.',
  ].join('\n');
  expect(lostSinceRelease(folder, namesOf(LATER), changelog))
    .toEqual(['sdk Done.rows', 'sdk End.code', 'sdk Store.open']);
});

test('a release replaces the list of released names', () => {
  recordRelease(folder, namesOf(LATER));
  expect(lostSinceRelease(folder, namesOf(LATER), '')).toEqual([]);
  expect(lostSinceRelease(folder, namesOf(RELEASED), '')).toContain('sdk Base.added');
});

test.each(['@oxbow/sdk/internal', '@oxbow/sdk/internal/disk'])('the names of %s are not protected', (entry) => {
  expect(namesOf(RELEASED, entry).size).toBe(0);
});
