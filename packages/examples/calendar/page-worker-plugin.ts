/**
 * Bundles the service worker of the page (src/installed/worker.ts) together with a list of all
 * files in this build. The list is read from the output folder, so it includes what other plugins
 * add. vite-plugin-pwa does the same and more, but needs three hundred further packages.
 */
import { hash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import type { Plugin } from 'vite';

const WORKER = fileURLToPath(new URL('src/installed/worker.ts', import.meta.url));
const WORKER_NAME = 'page-worker.js';
/** Files that are not kept for offline use, because the page works without them. */
const LEFT_OUT = /\.(map|txt)$|^demo.*\.html$/;

interface KeptFile {
  readonly url: string;
  readonly revision: string;
  readonly integrity: string;
}

function filesOf(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)).split(sep).join('/'))
    .filter((name) => name !== WORKER_NAME && !LEFT_OUT.test(name))
    .sort();
}

/**
 * The entry of one file in the worker's list. While a new build is being copied to the web server,
 * a browser may get an old file, or a page instead of a script. It refuses such a file, because
 * `integrity` has the right hash. `revision` makes the browser ask the web server and not its own
 * cache, which may contain a wrong file.
 */
function keptFile(folder: string, url: string): KeptFile {
  const digest = hash('sha256', readFileSync(join(folder, url)), 'base64');
  return { url, revision: digest, integrity: `sha256-${digest}` };
}

export function pageWorker(): Plugin {
  let folder = '';
  return {
    name: 'calendar-page-worker',
    apply: 'build',
    configResolved(config) {
      folder = resolve(config.root, config.build.outDir);
    },
    async closeBundle() {
      const kept = filesOf(folder).map((url) => keptFile(folder, url));
      await build({
        entryPoints: [WORKER],
        outfile: join(folder, WORKER_NAME),
        bundle: true,
        minify: true,
        format: 'iife',
        target: 'es2022',
        define: {
          KEPT_FILES: JSON.stringify(kept),
          'process.env.NODE_ENV': '"production"',
        },
        logLevel: 'warning',
      });
    },
  };
}
