/**
 * Builds a script for each library that the benchmark compares (each "peer"), and measures how much
 * code an app would load with that library.
 */
import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { build, type BuildOptions, type OutputFile, type Plugin } from 'esbuild';
import type { MetricName, PeerName } from './metrics.js';

const benchmarks = fileURLToPath(new URL('..', import.meta.url));
const here = fileURLToPath(new URL('.', import.meta.url));

/**
 * The fewest imports with which an app can write and store data, and show live queries. Sync is
 * included if it is part of the package. Oxbow's are those of the README's example, with tabs.
 */
export const LEAST: Readonly<Partial<Record<PeerName, string>>> = {
  oxbow: `import { defineApp, defineClient, mutation, table } from '@oxbow/sdk';
    globalThis.used = [defineApp, defineClient, mutation, table];`,
  replicache: `import { Replicache } from 'replicache'; globalThis.used = [Replicache];`,
  rxdb: `import { createRxDatabase } from 'rxdb/plugins/core';
    import { getRxStorageDexie } from 'rxdb/plugins/storage-dexie';
    import { replicateRxCollection } from 'rxdb/plugins/replication';
    globalThis.used = [createRxDatabase, getRxStorageDexie, replicateRxCollection];`,
  pouchdb: `import PouchDB from 'pouchdb-browser'; import find from 'pouchdb-find';
    PouchDB.plugin(find); globalThis.used = [PouchDB];`,
  dexie: `import { Dexie, liveQuery } from 'dexie'; globalThis.used = [Dexie, liveQuery];`,
  tinybase: `import { createStore } from 'tinybase/store'; import { createQueries } from 'tinybase/queries';
    import { createIndexedDbPersister } from 'tinybase/persisters/persister-indexed-db';
    globalThis.used = [createStore, createQueries, createIndexedDbPersister];`,
  yjs: `import { applyUpdate, Doc, encodeStateAsUpdate, Map } from 'yjs';
    import { IndexeddbPersistence } from 'y-indexeddb';
    globalThis.used = [applyUpdate, Doc, encodeStateAsUpdate, Map, IndexeddbPersistence];`,
};

export class Bundles {
  readonly #modules: string;

  /** `modules` is the folder in which the libraries are installed. */
  constructor(modules: string) {
    this.#modules = modules;
  }

  script(peer: PeerName): Promise<string> {
    const entry = `import { peer } from './peers/${peer}.js'; import { install } from './page.js';`;
    return pageScript(`${entry} install(peer);`, here, this.#modules);
  }

  /** Returns the sizes of the library. IndexedDB has none, because it is part of the browser. */
  async weights(peer: PeerName): Promise<Partial<Record<MetricName, number>>> {
    const least = LEAST[peer];
    return least === undefined ? {} : weightsOf(least, this.#modules);
  }
}

/** The sizes of a script with these imports: what a first page loads, and all of it. */
export async function weightsOf(
  least: string, modules: string,
): Promise<{ readonly gzip_kib: number; readonly gzip_all_kib: number }> {
  const { outputFiles, metafile } = await build({
    ...optionsOf(least, here, modules),
    splitting: true, outdir: '.', absWorkingDir: here, metafile: true,
  });
  // A first page loads the entry, and all files that are reached from it without `import()`.
  const first = new Set(['stdin.js']);
  for (const file of first) {
    for (const { kind, path } of metafile.outputs[file]?.imports ?? []) {
      if (kind === 'import-statement') first.add(path);
    }
  }
  const kib = (files: readonly OutputFile[]): number =>
    gzipKib(files.map(({ text }) => text).join(''));
  return {
    gzip_kib: kib(outputFiles.filter(({ path }) => first.has(basename(path)))),
    gzip_all_kib: kib(outputFiles),
  };
}

export const gzipKib = (script: string): number => gzipSync(script, { level: 9 }).length / 1024;

/** `folder`: where imports in `contents` begin. `modules`: where the libraries are installed. */
export async function pageScript(
  contents: string, folder: string, modules: string, plugins: Plugin[] = [],
): Promise<string> {
  const { outputFiles: [output] } = await build(optionsOf(contents, folder, modules, plugins));
  if (output === undefined) throw new Error('a script was bundled into nothing');
  return output.text;
}

function optionsOf(
  contents: string, folder: string, modules: string, plugins: Plugin[] = [],
): BuildOptions & { readonly write: false } {
  return {
    stdin: { contents, resolveDir: folder, loader: 'ts' },
    bundle: true, minify: true, write: false, format: 'esm', platform: 'browser', target: 'es2022',
    legalComments: 'none', logLevel: 'error',
    conditions: ['oxbow-source'], plugins: [...plugins, fetchedFirst(modules)],
    define: { global: 'globalThis', 'process.env.NODE_ENV': '"production"' },
  };
}

/**
 * Takes the libraries that a benchmark imports from `modules`, even if the repository has them too.
 * With esbuild's `nodePaths`, a page would get the repository's Yjs, and y-indexeddb the fetched
 * one. Two copies weigh twice as much, and one does not understand the objects of the other.
 */
function fetchedFirst(modules: string): Plugin {
  return {
    name: 'fetched-first',
    setup(bundler) {
      bundler.onResolve({ filter: /^[^.]/ }, ({ path, kind, resolveDir }) => {
        const name = path.split('/').slice(0, path.startsWith('@') ? 2 : 1);
        const isOfBenchmark = join(resolveDir, '/').startsWith(benchmarks);
        if (!isOfBenchmark || !existsSync(join(modules, ...name))) return undefined;
        return bundler.resolve(path, { kind, resolveDir: join(modules, '..') });
      });
    },
  };
}
