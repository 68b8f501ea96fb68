import { oxbow } from '@oxbow/server/vite';
import react from '@vitejs/plugin-react';
import { defineConfig, type PluginOption } from 'vite';
import { compression } from 'vite-plugin-compression2';
import { VitePWA } from 'vite-plugin-pwa';

const DATA = ['**/.data/**'];
// The page waits for one script only. It has two parts that Oxbow would load a round trip later.
const page = { name: 'page', test: /index\.html$|sdk.dist.parts.(files|several-spaces)\.js$/ };
const output = { codeSplitting: { groups: [page, { name: 'offline', test: /sdk.dist.parts.offline\.js$/ }] } };

export default defineConfig(({ command, mode, isSsrBuild }) => ({
  plugins: [
    react(),
    // The service worker keeps the built page on the device, so that it loads offline.
    !isSsrBuild && [compression(), VitePWA({
      manifest: { theme_color: '#0f766e', icons: [{ src: 'icon.svg', sizes: 'any', type: 'image/svg+xml' }] },
      workbox: { navigateFallbackDenylist: [/^\/(sync\/|api\/|healthz)/] },
    })],
    command === 'serve' && mode !== 'test' && servers(),
  ],
  build: { outDir: 'dist/page', copyPublicDir: !isSsrBuild, chunkSizeWarningLimit: 1000, rolldownOptions: { output } },
}));

/** Sync, sign-in and the backend for `npm run dev`. In production, server/main.ts runs them. */
async function servers(): Promise<PluginOption[]> {
  const { openAccounts } = await import('./server/accounts.ts');
  const anyPort = { allowedHosts: ['localhost:*', '127.0.0.1:*'], fallback: 'http://localhost', protocol: 'http' as const };
  const { authorize, routes } = await openAccounts(anyPort, { data: '.data' });
  return [
    oxbow({ app: './src/app.ts', backend: './server/backend.ts', data: '.data/sync', auth: { authorize } }),
    {
      name: 'sign-in',
      // Vite serves every file that is not denied. This adds to the list that oxbow() has begun.
      config: () => ({ server: { fs: { deny: DATA }, watch: { ignored: DATA } } }),
      configureServer: ({ middlewares }) => void middlewares.use(routes),
    },
  ];
}
