/** Builds the page and its service worker with Vite, in memory. */
import { hash } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import react from '@vitejs/plugin-react';
import { build, type InlineConfig } from 'vite';
import type { Demo } from '../model/demo.js';

/** The contents of files by their paths, such as `/index.html`. */
export type Files = Map<string, string | Uint8Array>;

/** With `demo`, every visitor of the page can sign in as these people. */
export async function buildPage(syncUrl: string, demo?: Demo): Promise<Files> {
  const define = { SYNC_URL: JSON.stringify(syncUrl), DEMO: JSON.stringify(demo ?? null) };
  const page = await bundle({ plugins: [react()], define });
  const kept = [...page].map(([url, content]) =>
    ({ url, revision: hash('sha256', content, 'base64url') }));
  const worker = await bundle({
    define: { KEPT_FILES: JSON.stringify(kept), 'process.env.NODE_ENV': '"production"' },
    build: {
      lib: { entry: 'worker.ts', formats: ['iife'], name: 'worker', fileName: () => 'worker.js' },
    },
  });
  return new Map([...page, ...worker]);
}

async function bundle(config: InlineConfig): Promise<Files> {
  const built = await build({
    ...config,
    root: fileURLToPath(new URL('../page', import.meta.url)),
    configFile: false,
    logLevel: 'warn',
    // With `oxbow-source`, the SDK of this repository need not be built first.
    resolve: { conditions: ['oxbow-source', 'module', 'browser', 'production'] },
    build: { ...config.build, write: false, target: 'es2023', chunkSizeWarningLimit: 900 },
  });
  const files = [built].flat().flatMap((result) => 'output' in result ? result.output : []);
  return new Map(files.map((file) =>
    [`/${file.fileName}`, file.type === 'chunk' ? file.code : file.source]));
}
