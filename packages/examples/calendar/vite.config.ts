import react from '@vitejs/plugin-react';
import { defineConfig } from 'vite';
import { pageWorker } from './page-worker-plugin.js';

/**
 * With the condition `oxbow-source`, the SDK is imported from its TypeScript sources and need not
 * be built first.
 */
export default defineConfig({
  plugins: [react(), pageWorker()],
  base: './',
  resolve: { conditions: ['oxbow-source', 'module', 'browser', 'development|production'] },
  build: {
    outDir: 'dist',
    target: 'es2023',
    sourcemap: true,
    // What the first page needs of the SDK is in one file on purpose.
    chunkSizeWarningLimit: 650,
    rolldownOptions: {
      input: ['index.html', 'demo.html', 'demo-device.html'],
      // The large libraries change rarely. In files of their own they stay in the browser's cache
      // when the calendar changes, and the demo loads the board only in its frames.
      output: {
        codeSplitting: {
          groups: [
            { name: 'react', test: /node_modules[\\/](react|react-dom|scheduler)[\\/]/ },
            { name: 'board', test: /node_modules[\\/](@event-calendar|svelte)[\\/]/ },
            { name: 'zod', test: /node_modules[\\/]zod[\\/]/ },
            // Without these three, the SDK would be cut into some fifty small files.
            // The calendar uses hashes too, which would otherwise pull in all of `oxbow-opening`.
            { name: 'oxbow', test: /sdk[\\/]src[\\/]|@noble[\\/]/, tags: ['$initial'] },
            { name: 'oxbow-opening', test: /parts[\\/](files.*|presence|several-spaces)\.ts$/ },
            { name: 'oxbow-offline', test: /parts[\\/]offline\.ts$/ },
          ],
        },
      },
    },
  },
  server: { host: '127.0.0.1', port: 5173, strictPort: true },
});
