#!/usr/bin/env node
import { existsSync } from 'node:fs';
import { createRequire, enableCompileCache } from 'node:module';
import { fileURLToPath } from 'node:url';

const main = new URL('../dist/command/main.js', import.meta.url);
if (!existsSync(main)) fail('this checkout has not been built yet. Run: npm run build');
// The package does not depend on the SDK, because package managers would then ask the registry for
// that name, and anybody could take it there.
try {
  createRequire(import.meta.url).resolve('@oxbow/sdk/package.json');
} catch {
  const guide = fileURLToPath(new URL('../docs/start/installing.md', import.meta.url));
  fail(`@oxbow/sdk is not installed. Install it from the same commit as the server: see ${guide}`);
}
enableCompileCache();
const { runAndExit } = await import(main).catch((error) => {
  if (!String(error).includes('No native build was found')) throw error;
  fail(`the package lmdb has no binary for ${process.platform} on ${process.arch} here. That happens if it was ` +
    'installed on another system (WSL, Docker or Rosetta), or without optional dependencies. ' +
    'Delete node_modules, and install again with this Node.');
});
await runAndExit(process.argv);

/** @param {string} message */
function fail(message) {
  console.error(`oxbow: ${message}`);
  process.exit(1);
}
