// Prints the source files whose code runs for one `mutate`, from the call to the moment when a live
// query shows the committed change. They are listed in the order in which they are first used: node
// scripts/way-of-a-mutate.mjs
//
// The client and the server run in this process. Each function of the product is changed so that it
// records its file when it is called. Files that contain only types or constants are not listed.
import { mkdirSync, readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import ts from 'typescript';

const root = fileURLToPath(new URL('..', import.meta.url));
const scratch = join(root, '.tmp', 'way');
const files = [];

/** Changes a source file: each function first calls `__enter(file)`. */
const noting = (file) => ({ factory: f }) => (source) => {
  const note = f.createCallExpression(f.createIdentifier('__enter'), [], [f.createNumericLiteral(file)]);
  const visit = (node) => {
    const seen = ts.visitEachChild(node, visit, undefined);
    if (!ts.isFunctionLike(seen) || seen.body === undefined) return seen;
    // Only the body of a function is changed, so the same code works for all kinds of functions.
    const body = ts.isBlock(seen.body)
      ? f.updateBlock(seen.body, [f.createExpressionStatement(note), ...seen.body.statements])
      : f.createParenthesizedExpression(f.createComma(note, seen.body));
    return withBody(f, seen, body);
  };
  return ts.visitNode(source, visit);
};

function withBody(f, node, body) {
  const { modifiers, name, parameters, type, typeParameters, asteriskToken } = node;
  switch (node.kind) {
    case ts.SyntaxKind.ArrowFunction:
      return f.updateArrowFunction(node, modifiers, typeParameters, parameters, type, node.equalsGreaterThanToken, body);
    case ts.SyntaxKind.FunctionDeclaration:
      return f.updateFunctionDeclaration(node, modifiers, asteriskToken, name, typeParameters, parameters, type, body);
    case ts.SyntaxKind.FunctionExpression:
      return f.updateFunctionExpression(node, modifiers, asteriskToken, name, typeParameters, parameters, type, body);
    case ts.SyntaxKind.MethodDeclaration:
      return f.updateMethodDeclaration(node, modifiers, asteriskToken, name, node.questionToken, typeParameters, parameters, type, body);
    case ts.SyntaxKind.Constructor:
      return f.updateConstructorDeclaration(node, modifiers, parameters, body);
    case ts.SyntaxKind.GetAccessor:
      return f.updateGetAccessorDeclaration(node, modifiers, name, parameters, type, body);
    case ts.SyntaxKind.SetAccessor:
      return f.updateSetAccessorDeclaration(node, modifiers, name, parameters, body);
    default:
      throw new Error(`${ts.SyntaxKind[node.kind]} has a body.`);
  }
}

const instrument = {
  name: 'instrument',
  setup({ onLoad }) {
    onLoad({ filter: /packages\/(sdk|server)\/src\/.*\.ts$/ }, ({ path }) => {
      const file = files.push(relative(root, path)) - 1;
      const text = readFileSync(path, 'utf8').replaceAll('import.meta.url', JSON.stringify(pathToFileURL(path).href));
      const { outputText } = ts.transpileModule(text, {
        fileName: path,
        compilerOptions: { target: ts.ScriptTarget.ES2023, module: ts.ModuleKind.ESNext, verbatimModuleSyntax: true },
        transformers: { after: [noting(file)] },
      });
      return { contents: outputText, loader: 'js' };
    });
  },
};

const program = `
import { createServer, silentLogger } from '@oxbow/server';
import { defineApp, memory, mutation, openReplica, server as at, table, unchecked } from '@oxbow/sdk/node';

const app = defineApp({
  name: 'way', version: 1,
  tables: { note: table()({ key: 'id' }) },
  mutations: {
    write: mutation({ args: unchecked(), apply: (tx, note) => tx.note.put(note) }),
  },
});

export async function way(data, begin, end) {
  const server = createServer({ app, data, port: 0, auth: { devAuth: true }, logger: silentLogger, dev: false });
  const { url } = await server.listen();
  const replica = await openReplica({ app, storage: memory(), sync: [at(url, { token: 'dev:ann' })], dev: false });
  const space = await replica.open('notes');
  const notes = space.live((tx) => tx.note.all(), { view: 'committed' });
  const written = async (id) => {
    const shown = new Promise((resolve) => {
      const stop = notes.subscribe(() => {
        if (!notes.get().some((note) => note.id === id)) return;
        stop();
        resolve();
      });
    });
    space.mutate.write({ id, text: 'Hello' });
    await shown;
  };
  // The first update also opens the space on the server.
  await written('first');
  await new Promise((resolve) => setTimeout(resolve, 500));
  begin();
  await written('second');
  end();
  await replica.close();
  await server.close();
}`;

await rm(scratch, { recursive: true, force: true });
mkdirSync(scratch, { recursive: true });
const outfile = join(scratch, 'way.mjs');
await build({
  stdin: { contents: program, resolveDir: root, sourcefile: 'way.ts', loader: 'ts' }, outfile,
  bundle: true, platform: 'node', format: 'esm', packages: 'bundle', external: ['lmdb'],
  conditions: ['oxbow-source'], plugins: [instrument], logLevel: 'error',
  banner: { js: "import { createRequire as requireAt } from 'node:module'; const require = requireAt(import.meta.url);" },
});

const entered = new Map();
let isNoting = false;
globalThis.__enter = (file) => {
  if (isNoting) entered.set(file, (entered.get(file) ?? 0) + 1);
};
const { way } = await import(pathToFileURL(outfile).href);
await way(join(scratch, 'data'), () => { isNoting = true; }, () => { isNoting = false; });
await rm(scratch, { recursive: true, force: true });

for (const [file, calls] of entered) console.log(`${String(calls).padStart(5)}  ${files[file]}`);
const calls = [...entered.values()].reduce((sum, count) => sum + count, 0);
const inSdk = [...entered.keys()].filter((file) => files[file].startsWith('packages/sdk/')).length;
console.log(`${entered.size} files (${inSdk} of the SDK, ${entered.size - inSdk} of the server), ${calls} calls`);
