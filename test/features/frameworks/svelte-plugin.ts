/** Compiles Svelte's components and modules for esbuild, and treats a warning as an error. */
import { readFileSync } from 'node:fs';
import { transformSync, type Plugin } from 'esbuild';
import { compile, compileModule } from 'svelte/compiler';

export const sveltePlugin: Plugin = {
  name: 'svelte',
  setup: (bundler) => bundler.onLoad({ filter: /\.svelte(\.ts)?$/ }, ({ path: filename }) => {
    const source = readFileSync(filename, 'utf8');
    const { js, warnings } = filename.endsWith('.ts')
      ? compileModule(transformSync(source, { loader: 'ts' }).code, { filename })
      : compile(source, { filename });
    return { contents: js.code, errors: warnings.map(({ message }) => ({ text: message })) };
  }),
};
