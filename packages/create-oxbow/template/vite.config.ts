import { oxbow } from '@oxbow/server/vite';
import react from '@vitejs/plugin-react';
import { defineConfig, type PluginOption } from 'vite';
import { VitePWA } from 'vite-plugin-pwa';
import { Accounts } from './server/accounts.ts';
import { signInRoutes } from './server/routes.ts';

export default defineConfig(({ command, mode, isSsrBuild }) => ({
  plugins: [
    react(),
    // The service worker keeps the built page on the device, so that it loads offline.
    !isSsrBuild && VitePWA({
      manifest: {
        theme_color: '#0f766e',
        icons: [{ src: 'icon.svg', sizes: 'any', type: 'image/svg+xml' }],
      },
      // A link to a file must reach the server.
      workbox: { navigateFallbackDenylist: [/^\/sync\//] },
    }),
    command === 'serve' && mode !== 'test' && backend(),
  ],
  build: { outDir: 'dist/page', copyPublicDir: !isSsrBuild, chunkSizeWarningLimit: 1000 },
}));

/** Sync and sign-in for `npm run dev`. In production, server/main.ts serves them. */
function backend(): PluginOption {
  const accounts = new Accounts('.data');
  const DATA = ['**/.data/**'];
  return [
    oxbow({ app: './src/app.ts', data: '.data/sync', auth: { secret: accounts.secret } }),
    {
      name: 'sign-in',
      // Vite serves every file that is not denied. This adds to the list that oxbow() has begun.
      config: () => ({ server: { fs: { deny: DATA }, watch: { ignored: DATA } } }),
      configureServer(vite) {
        vite.middlewares.use(signInRoutes(accounts));
        const { printUrls } = vite;
        vite.printUrls = () => {
          printUrls();
          accounts.printFirstInvitation(vite.resolvedUrls?.local[0] ?? '/');
        };
      },
    },
  ];
}
