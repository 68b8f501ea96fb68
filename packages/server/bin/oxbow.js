#!/usr/bin/env node
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';

const main = new URL('../dist/command/main.js', import.meta.url);
if (!existsSync(main)) fail('this checkout has not been built yet. Run: npm run build');
// The package does not depend on the SDK, because package managers would then ask the registry for
// that name, and anybody could take it there.
try {
  createRequire(import.meta.url).resolve('@oxbow/sdk/package.json');
} catch {
  const guide = fileURLToPath(new URL('../docs/installing.md', import.meta.url));
  fail(`@oxbow/sdk is not installed. Install it from the same commit as the server: see ${guide}`);
}
await (await import(main)).runAndExit(process.argv);

/** @param {string} message */
function fail(message) {
  console.error(`oxbow: ${message}`);
  process.exit(1);
}
