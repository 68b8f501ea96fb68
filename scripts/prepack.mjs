// Runs in packages/sdk and packages/server before they are packed. pnpm also runs it when it
// installs one of them from git. It builds the package, and gives it the docs to which its messages
// point.
import { buildPackage } from './build-package.mjs';

await buildPackage(process.cwd());
