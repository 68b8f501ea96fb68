/**
 * Builds the calendar's page as `npm run build` does, including the service worker. The result is
 * kept, so that several test files can use one build of the same sources.
 */
import { createHash } from 'node:crypto';
import {
  cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync,
} from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'vite';

const root = fileURLToPath(new URL('../../..', import.meta.url));
/** The folder of the calendar's package. */
export const example = join(root, 'packages/examples/calendar');
const BUILDS = join(root, '.tmp/calendar-pages');

/**
 * Builds the page and copies it into `outDir`. With another `entry`, the page's script gets another
 * name, and a browser takes the page for a newer build.
 */
export async function buildCalendarPage(outDir: string, entry = 'index'): Promise<void> {
  const built = join(BUILDS, `${entry}-${sourcesHash()}`);
  if (!existsSync(built)) {
    mkdirSync(BUILDS, { recursive: true });
    const fresh = mkdtempSync(join(BUILDS, 'unfinished-'));
    await buildInto(fresh, entry);
    try {
      renameSync(fresh, built);
    } catch (cause) {
      // Another test file has just built the same page.
      if (!existsSync(built)) throw cause;
      rmSync(fresh, { recursive: true });
    }
  }
  cpSync(built, outDir, { recursive: true });
}

async function buildInto(outDir: string, entry: string): Promise<void> {
  // Vitest sets 'test' here, and React's development build is several times slower.
  process.env.NODE_ENV = 'production';
  await build({
    root: example,
    configFile: join(example, 'vite.config.ts'),
    logLevel: 'error',
    build: {
      outDir,
      emptyOutDir: true,
      rolldownOptions: { output: { entryFileNames: `assets/${entry}-[hash].js` } },
    },
  });
}

function sourcesHash(): string {
  const folders = [
    join(root, 'packages/sdk/src'), join(root, 'packages/server/src'), join(example, 'src'),
    join(example, 'public'),
  ];
  const files = [example, ...folders].flatMap((folder) =>
    readdirSync(folder, { recursive: folder !== example, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name)));
  const hash = createHash('sha256');
  for (const file of [...files.sort(), join(root, 'package-lock.json')]) {
    hash.update(`${file}\0`).update(readFileSync(file));
  }
  return hash.digest('hex').slice(0, 16);
}
