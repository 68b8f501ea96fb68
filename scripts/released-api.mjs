// Keeps the public names that the last release exported, with their members, in
// packages/*/released-api.txt. The reports in packages/*/api cannot protect them, because
// `npm run api` accepts every change, and a removed line is easy to miss in a long diff.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';

/** @typedef {Map<string, string[]>} Names The members of each export, by `entry Name`. */

const FILE = 'released-api.txt';
/** Only the server of the same version imports these entries. */
const INTERNAL = /^@oxbow\/sdk\/internal(\/|$)/;

/**
 * @param {ts.TypeChecker} checker
 * @param {Map<string, ts.SourceFile>} entries the declarations of each entry of a package
 * @returns {Names}
 */
export function namesIn(checker, entries) {
  return new Map([...entries].filter(([entry]) => !INTERNAL.test(entry)).flatMap(([entry, source]) =>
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
  const lines = readFileSync(join(folder, FILE), 'utf8').trim().split(/\r?\n/);
  return new Map(lines.map((line) => line.split(': ')).map(([name, members]) => [name, members?.split(' ') ?? []]));
}

/**
 * Returns what is gone since the last release, unless the changelog's newest section names it in
 * backticks: an export as `Name`, and a member as `Name.member`.
 * @type {(folder: string, present: Names, changelog: string) => string[]}
 */
export function lostSinceRelease(folder, present, changelog) {
  const [, newest = ''] = changelog.split(/^## /m);
  const lost = [...releasedIn(folder)].flatMap(([name, members]) => {
    const kept = present.get(name);
    if (kept === undefined) return [name];
    return members.filter((member) => !kept.includes(member)).map((member) => `${name}.${member}`);
  });
  return lost.filter((name) => !newest.includes(`\`${name.split(' ')[1]}\``));
}

/** @type {(folder: string, present: Names) => void} */
export function recordRelease(folder, present) {
  const lines = [...present].map(([name, members]) =>
    (members.length === 0 ? name : `${name}: ${[...new Set(members)].sort().join(' ')}`));
  writeFileSync(join(folder, FILE), `${lines.sort().join('\n')}\n`);
}
