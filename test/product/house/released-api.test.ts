import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import ts from 'typescript';
import { expect, onTestFinished, test } from 'vitest';
import { addToReleased, lostSinceRelease, namesIn } from '../../../scripts/released-api.mjs';

test('the API check names each export and member that any release had and that is gone', () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-api-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const namesOf = (declarations: string) => {
    const file = join(folder, 'index.d.ts');
    writeFileSync(file, declarations);
    const program = ts.createProgram([file], { lib: ['lib.es5.d.ts'], types: [] });
    return namesIn(program.getTypeChecker(), new Map([['sdk', program.getSourceFile(file)]]));
  };
  addToReleased(folder, namesOf(`
    export interface Base { rows?: number }
    export interface Done extends Base { moved: string }
    export type End = { kind: 'ok' } | { kind: 'no'; code: string };
    export class Store { static open(): Store; private secret; close(): void }
    export function gone(): void;`));

  const later = namesOf(`
    export interface Base { moved: string; added: string }
    export interface Done extends Base {}
    export type End = { kind: 'ok' } | { kind: 'no' };
    export class Store { close(): void }`);
  addToReleased(folder, later);
  expect(lostSinceRelease(folder, later)).toEqual(['sdk Base.rows', 'sdk Done.rows', 'sdk End.code', 'sdk Store.open', 'sdk gone']);
});
