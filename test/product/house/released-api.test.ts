import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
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

test('the internal entries export only what was released or is public', () => {
  const sdk = join(import.meta.dirname, '../../../packages/sdk');
  const main = join(sdk, 'src/index.ts');
  const entries = new Map([
    ['@oxbow/sdk/protocol', join(sdk, 'src/protocol/entry.ts')],
    ['@oxbow/sdk/model', join(sdk, 'src/model/entry.ts')],
    ['@oxbow/sdk/several-spaces', join(sdk, 'src/model/several-spaces.ts')],
  ]);
  const options = { module: ts.ModuleKind.NodeNext, noLib: true, types: [] };
  const program = ts.createProgram([main, ...entries.values()], options);
  const checker = program.getTypeChecker();
  const released = new Set(readFileSync(join(sdk, 'released-api.txt'), 'utf8').match(/^\S+ \w+/gm));

  function exportsOf(file: string): ts.Symbol[] {
    const source = program.getSourceFile(file);
    const module = source && checker.getSymbolAtLocation(source);
    if (module === undefined) throw new Error(`${file} is not a module.`);
    return checker.getExportsOfModule(module);
  }
  // A renamed export is not new, because its released name is an alias of the same declaration.
  const declared = (symbol: ts.Symbol): ts.Symbol =>
    (symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol);

  for (const [entry, file] of entries) {
    const old = exportsOf(file).filter(({ name }) => released.has(`${entry} ${name}`));
    const allowed = new Set([...old, ...exportsOf(main)].map(declared));
    const added = exportsOf(file).filter((symbol) => !allowed.has(declared(symbol)));
    expect(added.map(({ name }) => name), `Move these from ${entry} to /internal.`).toEqual([]);
  }
});
