/** Makes tests import the libraries in the folder OXBOW_LIBRARIES instead of our own. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';

const manifest = join(process.env['OXBOW_LIBRARIES'] ?? '', 'package.json');
const names = Object.keys(JSON.parse(readFileSync(manifest, 'utf8')).dependencies);

export default defineConfig({
  plugins: [{
    name: 'other-versions',
    enforce: 'pre',
    resolveId(id) {
      return names.some((name) => `${id}/`.startsWith(`${name}/`)) ? this.resolve(id, manifest) : null;
    },
  }],
  resolve: { conditions: ['oxbow-source'] },
  ssr: { resolve: { conditions: ['oxbow-source'], externalConditions: ['oxbow-source'] } },
  test: {
    testTimeout: 300_000,
    expect: { poll: { timeout: 30_000 } },
    // Node would load these with our own versions of the editors' cores.
    server: { deps: { inline: [/prosemirror|@codemirror|@tiptap/] } },
  },
});
