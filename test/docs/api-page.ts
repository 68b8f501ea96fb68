/**
 * Returns the text of docs/api.md: the names that each entry of the packages exports, with the
 * first sentence of their doc comments.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';
import { tableOf } from './table.js';
import { wrapped } from './wrapped.js';

const packages = fileURLToPath(new URL('../../packages/', import.meta.url));

/** These entries exist for `@oxbow/server`. Apps do not need them, so they are only named. */
const FOR_THE_SERVER = ['model', 'guard', 'several-spaces', 'protocol', 'disk']
  .map((name) => `@oxbow/sdk/${name}`);
/** The objects and options that every app meets. Their members are listed, too. */
const WITH_MEMBERS = ['OpenOptions', 'Replica', 'Space', 'Receipt', 'OxbowServer'];

interface Entry {
  readonly name: string;
  readonly file: string;
}

export function apiPage(): string {
  const entries = ['sdk', 'server'].flatMap(entriesOf).filter(({ name }) => !FOR_THE_SERVER.includes(name));
  // Only names and comments are needed, so the types of the platform are not loaded.
  const program = ts.createProgram(entries.map(({ file }) => file), {
    module: ts.ModuleKind.NodeNext, customConditions: ['oxbow-source'], noLib: true, types: [],
  });
  const listed = new Map<ts.Symbol, string>();
  return `# API

Each name has the first sentence of its doc comment here. Your editor shows the rest. The complete
signatures are in [packages/sdk/api](../packages/sdk/api) and
[packages/server/api](../packages/server/api).

${entries.flatMap((entry) => sectionsOf(entry, program, listed)).join('\n\n')}

## Entries for the server

${wrapped(`${codeList(FOR_THE_SERVER)} are what the server imports of the SDK. Apps do not need them.`)}

<!-- Written by \`npm run docs\` from the doc comments in packages/*/src. Change it there. -->
`;
}

function entriesOf(folder: string): Entry[] {
  // reason: both packages describe their entries in this way.
  const { name, exports } = JSON.parse(readFileSync(join(packages, folder, 'package.json'), 'utf8')) as {
    name: string; exports: Record<string, string | { 'oxbow-source': string }>;
  };
  return Object.entries(exports).flatMap(([path, target]) => (typeof target === 'string' ? []
    : { name: name + path.slice(1), file: join(packages, folder, target['oxbow-source']) }));
}

/** `listed`: the entry under which each symbol has appeared so far. It is not described again. */
function sectionsOf(entry: Entry, program: ts.Program, listed: Map<ts.Symbol, string>): string[] {
  const checker = program.getTypeChecker();
  const source = program.getSourceFile(entry.file);
  const module = source && checker.getSymbolAtLocation(source);
  if (module === undefined) throw new Error(`${entry.file} exports nothing`);
  const exported = checker.getExportsOfModule(module)
    .map((alias) => ({
      name: alias.name,
      symbol: alias.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(alias) : alias,
    }))
    .sort((a, b) => (a.name.toLowerCase() < b.name.toLowerCase() ? -1 : 1));
  const homes = [...new Set(exported.flatMap(({ symbol }) => listed.get(symbol) ?? []))];
  const fresh = exported.filter(({ symbol }) => !listed.has(symbol));
  for (const { symbol } of fresh) listed.set(symbol, entry.name);

  /** Names without a comment share one line, instead of getting an empty row each. */
  const described = (what: string, all: typeof exported): string[] => {
    const rows = all.map(({ name, symbol }) => ({ name, text: firstSentence(symbol, checker) }));
    const told = rows.filter(({ text }) => text !== '').map(({ name, text }) => [`\`${name}\``, text]);
    const bare = rows.filter(({ text }) => text === '').map(({ name }) => name);
    return [
      ...(told.length === 0 ? [] : [tableOf([what.toLowerCase(), 'meaning'], told)]),
      ...(bare.length === 0 ? [] : [wrapped(`${told.length === 0 ? `${what}s` : 'Also'}: ${codeList(bare)}.`)]),
    ];
  };
  const isValue = ({ symbol }: (typeof exported)[number]): boolean =>
    (symbol.flags & (ts.SymbolFlags.Function | ts.SymbolFlags.Variable)) !== 0;
  const members = fresh.filter(({ name }) => WITH_MEMBERS.includes(name)).flatMap(({ name, symbol }) => [
    `### \`${name}\``,
    ...described('Member', checker.getDeclaredTypeOfSymbol(symbol).getProperties().filter(isPublic)
      .map((member) => ({ name: member.name, symbol: member }))),
  ]);
  return [
    `## \`${entry.name}\``,
    ...(homes.length === 0 ? [] : [`Names that it shares with ${codeList(homes)} are listed there.`]),
    ...described('Function', fresh.filter(isValue)),
    ...described('Type', fresh.filter((one) => !isValue(one))),
    ...members,
  ];
}

const isPublic = (member: ts.Symbol): boolean =>
  /^[a-z]/i.test(member.name) && !member.getJsDocTags().some(({ name }) => name === 'internal');

function firstSentence(symbol: ts.Symbol, checker: ts.TypeChecker): string {
  const text = ts.displayPartsToString(symbol.getDocumentationComment(checker)).replace(/\s+/g, ' ');
  return /^(?:`[^`]*`|[^`])*?[.?](?= |$)/.exec(text)?.[0] ?? text;
}

const codeList = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(', ');
