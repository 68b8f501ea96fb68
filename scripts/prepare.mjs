// npm runs this script after `npm ci` and `npm install` in this repository, and when somebody
// installs the repository from git. Only an installation from git needs a build: in this
// repository, `npm start` and `npm test` build by themselves.
import { isAbsolute, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildPackage } from './build-package.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
// If npm was started inside this repository, this is not an installation from git. On Windows, the
// way to another drive is an absolute path.
const way = relative(root, process.env.INIT_CWD ?? root);
const isAtWork = !way.startsWith('..') && !isAbsolute(way);
if (!isAtWork) for (const name of ['sdk', 'server']) await buildPackage(join(root, 'packages', name));
