// Keeps the names that any release has exported, with their members, in packages/*/released-api.txt.
// The reports in packages/*/api cannot protect them, because `npm run api` accepts every change,
// and a removed line is easy to miss in a long diff. This list only ever grows.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';

/** @typedef {Map<string, string[]>} Names The members of each export, by `entry Name`. */

const FILE = 'released-api.txt';
/** Only the server of the same version imports this entry. */
const INTERNAL = '@oxbow/sdk/internal';

/**
 * @param {ts.TypeChecker} checker
 * @param {Map<string, ts.SourceFile>} entries the declarations of each entry of a package
 * @returns {Names}
 */
export function namesIn(checker, entries) {
  return new Map([...entries].filter(([entry]) => entry !== INTERNAL).flatMap(([entry, source]) =>
    checker.getExportsOfModule(checker.getSymbolAtLocation(source))
      .map((symbol) => [`${entry} ${symbol.name}`, membersOf(checker, symbol)])));
}

/**
 * Includes inherited and static members, and those of each case of a union.
 * @param {ts.TypeChecker} checker
 * @param {ts.Symbol} exported
 * @returns {string[]}
 */
function membersOf(checker, exported) {
  const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
  return [checker.getDeclaredTypeOfSymbol(symbol), checker.getTypeOfSymbol(symbol)]
    .flatMap((type) => (type.isUnion() ? type.types : [type]))
    .flatMap((type) => checker.getPropertiesOfType(type))
    .filter(({ name, declarations }) => /^(?!__)[\w$-]+$/.test(name) && declarations?.some(isOursAndPublic))
    .map(({ name }) => name);
}

/** @type {(declaration: ts.Declaration) => boolean} */
const isOursAndPublic = (declaration) => !declaration.getSourceFile().fileName.includes('/node_modules/')
  && !(ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.Private);

/** @type {(folder: string) => Names} */
function releasedIn(folder) {
  const file = join(folder, FILE);
  const lines = existsSync(file) ? readFileSync(file, 'utf8').trim().split(/\r?\n/) : [];
  return new Map(lines.map((line) => line.split(': ')).map(([name, members]) => [name, members?.split(' ') ?? []]));
}

/** @type {(folder: string, present: Names) => string[]} */
export function lostSinceRelease(folder, present) {
  return [...releasedIn(folder)].flatMap(([name, members]) => {
    const kept = present.get(name);
    if (kept === undefined) return [name];
    return members.filter((member) => !kept.includes(member)).map((member) => `${name}.${member}`);
  });
}

/** @type {(folder: string, present: Names) => void} */
export function addToReleased(folder, present) {
  const released = releasedIn(folder);
  for (const [name, members] of present) released.set(name, [...new Set([...released.get(name) ?? [], ...members])].sort());
  const lines = [...released].map(([name, members]) => (members.length === 0 ? name : `${name}: ${members.join(' ')}`));
  writeFileSync(join(folder, FILE), `${lines.sort().join('\n')}\n`);
}
