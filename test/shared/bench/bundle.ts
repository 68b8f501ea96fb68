/** Bundles a TypeScript module with all its imports into one file, as an app would ship it. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const here = fileURLToPath(new URL('.', import.meta.url));
const REQUIRE =
  "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);";

/** `name` is the name of a file in the folder `from`. Returns the path of the bundle. */
export async function bundle(name: string, folder: string, from = here): Promise<string> {
  const outfile = join(folder, name.replace('.ts', '.mjs'));
  await build({
    entryPoints: [join(from, name)], outfile,
    bundle: true, platform: 'node', format: 'esm', conditions: ['oxbow-source'],
    banner: { js: REQUIRE },
  });
  return outfile;
}
