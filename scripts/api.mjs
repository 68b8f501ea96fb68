// Writes the public API of the packages as text (packages/*/api), one file for each module that
// apps can import. A file lists everything that the module exports, and the types that these
// exports mention. So the diff of a commit shows each change of the API.
//
// With --write the files are written anew. Without it, the script only compares, and fails if they
// differ. It also fails if the type declarations do not compile in a Node project, which has no
// browser types, or if an export or member of the last release is gone and the changelog doesn't
// name it. --release records the present ones.
import {
  existsSync, mkdirSync, readdirSync, readFileSync, unlinkSync, writeFileSync,
} from 'node:fs';
import { basename, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';
import { lostSinceRelease, namesIn, recordRelease } from './released-api.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const isWriting = process.argv.includes('--write');
const printer = ts.createPrinter({ removeComments: true });
/** Only the internal entries have this condition. */
const INTERNAL = 'oxbow-internal';
const declarationsOf = ({ types }) => types[INTERNAL] ?? types.default;

function snapshot(folder) {
  const { name, exports } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const entries = Object.entries(exports).filter(([, target]) => typeof target === 'object');
  const files = entries.map(([, target]) => join(folder, declarationsOf(target)));
  const program = ts.createProgram(files, {
    module: ts.ModuleKind.NodeNext, moduleResolution: ts.ModuleResolutionKind.NodeNext,
    target: ts.ScriptTarget.ES2023, skipLibCheck: true, types: [], customConditions: [INTERNAL],
  });
  const checker = program.getTypeChecker();
  const paths = entries.map(([path]) => join(name, path));
  const exported = files.map((file) => exportsOf(program, checker, file));
  const names = namesIn(checker, new Map(paths.map((path, i) => [path, program.getSourceFile(files[i])])));
  if (process.argv.includes('--release')) recordRelease(folder, names);
  for (const lost of lostSinceRelease(folder, names, readFileSync(join(root, 'CHANGELOG.md'), 'utf8'))) {
    console.error(`${lost} was released, so programs may use it. Bring it back, or name it in an upgrade step in CHANGELOG.md.`);
    process.exitCode = 1;
  }
  // If several modules export the same thing, it is printed only in the file of the first one.
  const homes = new Map();
  exported.forEach((symbols, i) => {
    for (const symbol of symbols.keys()) if (!homes.has(symbol)) homes.set(symbol, paths[i]);
  });
  const texts = new Map(entries.map(([path], i) => [
    `${{ '.': 'index', './text/react': 'text-react', './queries/react': 'queries-react', './forms/react': 'forms-react' }[path] ?? basename(path)}.txt`,
    apiOf({ checker, path: paths[i], exported: exported[i], homes, folder }),
  ]));
  return compared(join(folder, 'api'), texts);
}

/**
 * Compiles the type declarations of all modules, except for the inspector and the editors, which
 * only work in a web page.
 */
function mustCompileInNode(folder) {
  const { exports } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const files = Object.entries(exports)
    .filter(([path, target]) => typeof target === 'object' && !/inspector|(code|prose)mirror/.test(path))
    .map(([, target]) => join(folder, declarationsOf(target)));
  const program = ts.createProgram(files, {
    module: ts.ModuleKind.NodeNext, moduleResolution: ts.ModuleResolutionKind.NodeNext,
    target: ts.ScriptTarget.ES2023, lib: ['lib.es2023.d.ts'], types: ['node'], strict: true,
    customConditions: [INTERNAL],
  });
  const wrong = program.getSourceFiles().filter(({ fileName }) => fileName.includes(`${folder}/dist/`))
    .flatMap((file) => program.getSemanticDiagnostics(file));
  if (wrong.length === 0) return;
  console.error(ts.formatDiagnostics(wrong, {
    getCanonicalFileName: (name) => name, getCurrentDirectory: () => root, getNewLine: () => '\n',
  }));
  process.exit(1);
}

function compared(folder, texts) {
  const kept = existsSync(folder) ? readdirSync(folder) : [];
  const gone = kept.filter((file) => !texts.has(file));
  const changed = [...texts].filter(([file, text]) =>
    !kept.includes(file) || readFileSync(join(folder, file), 'utf8') !== text);
  if (isWriting) {
    if (texts.size > 0) mkdirSync(folder, { recursive: true });
    for (const file of gone) unlinkSync(join(folder, file));
    for (const [file, text] of changed) writeFileSync(join(folder, file), text);
  }
  return [...gone, ...changed.map(([file]) => file)].map((file) => relative(root, join(folder, file)));
}

function exportsOf(program, checker, file) {
  const source = program.getSourceFile(file);
  if (source === undefined) throw new Error(`${file} is not built. Run: npm run build`);
  return new Map(checker.getExportsOfModule(checker.getSymbolAtLocation(source))
    .map((symbol) => [declared(symbol, checker), symbol.name]));
}

const declared = (symbol, checker) =>
  (symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol);

function apiOf({ checker, path, exported, homes, folder }) {
  const elsewhere = [...exported].filter(([symbol]) => homes.get(symbol) !== path)
    .map(([symbol, name]) => `${name} (${homes.get(symbol)})`).sort();
  const texts = new Map();
  const queue = [...exported.keys()].filter((symbol) => homes.get(symbol) === path);
  for (let symbol = queue.pop(); symbol !== undefined; symbol = queue.pop()) {
    if (texts.has(symbol) || (homes.get(symbol) ?? path) !== path) continue;
    if (symbol.flags & ts.SymbolFlags.Module) {
      const members = checker.getExportsOfModule(symbol);
      const names = members.map(({ name }) => `    ${name};`).sort().join('\n');
      texts.set(symbol, `export namespace ${exported.get(symbol)} {\n${names}\n}`);
      queue.push(...members.map((member) => declared(member, checker)));
      continue;
    }
    const nodes = (symbol.declarations ?? []).map(statementOf).filter((node) => isOurs(node, folder));
    if (nodes.length === 0) continue;
    const text = nodes.map((node) => printer.printNode(ts.EmitHint.Unspecified, node, node.getSourceFile())).join('\n');
    texts.set(symbol, `${exported.has(symbol) ? '' : '// reached, not exported\n'}${renamed(symbol, exported)}${text}`);
    for (const node of nodes) queue.push(...mentioned(node, checker).map((found) => declared(found, checker)));
  }
  const also = elsewhere.length === 0 ? [] : [`// as in another entry: ${elsewhere.join(', ')}`];
  return `${[path, ...also, ...[...texts.values()].sort(byText)].join('\n\n')}\n`;
}

/**
 * Returns the whole statement that declares something. For a variable, this includes the word
 * `const`.
 */
function statementOf(node) {
  return ts.isVariableDeclaration(node) ? node.parent.parent : node;
}

const isOurs = (node, folder) =>
  node.getSourceFile().fileName.startsWith(join(folder, 'dist'))
    && node.parent !== undefined && ts.isSourceFile(node.parent);

/**
 * Returns everything that a declaration mentions. Constructors are left out: apps do not construct
 * our classes, so the parameters are not public.
 */
function mentioned(node, checker, found = []) {
  if (ts.isConstructorDeclaration(node)) return found;
  if (ts.isIdentifier(node)) {
    const symbol = checker.getSymbolAtLocation(node);
    // In `import('./other.js').Name`, leave out the module. `Name` is visited separately.
    if (symbol !== undefined && !(declared(symbol, checker).flags & ts.SymbolFlags.Module)) found.push(symbol);
  }
  ts.forEachChild(node, (child) => { mentioned(child, checker, found); });
  return found;
}

const renamed = (symbol, exported) => {
  const name = exported.get(symbol);
  return name === undefined || name === symbol.name ? '' : `// exported as ${name}\n`;
};

/** Sorts by name. Exports come first, and then the types that they mention. */
function byText(a, b) {
  const [left, right] = [a, b].map((text) => `${text.startsWith('// reached') ? 1 : 0}${/(?:class|interface|type|const|function|namespace) (\w+)/.exec(text)?.[1]}${text}`);
  return left < right ? -1 : left > right ? 1 : 0;
}

const folders = ['sdk', 'server'].map((name) => join(root, 'packages', name));
folders.forEach(mustCompileInNode);
const differing = folders.flatMap(snapshot);
if (differing.length > 0 && !isWriting) {
  console.error(`The public API differs from the committed one: ${differing.join(', ')}. If you changed it on purpose, run: npm run api`);
  process.exit(1);
}
console.log(differing.length === 0 ? 'the public API is the committed one' : `written: ${differing.join(', ')}`);
