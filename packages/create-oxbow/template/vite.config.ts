import react from '@vitejs/plugin-react';
import { defineConfig, type PluginOption } from 'vite';
import { compression } from 'vite-plugin-compression2';
import { VitePWA } from 'vite-plugin-pwa';

// Bundle two parts that Oxbow normally loads on demand into the main script, to save a round trip.
const chunks = [
  { name: 'page', test: /index\.html$|sdk.dist.parts.(files|several-spaces)\.js$/ },
  { name: 'offline', test: /sdk.dist.parts.offline\.js$/ },
];

/** The service worker keeps the built page on the device, so that it loads offline. */
function serviceWorker(): PluginOption {
  return VitePWA({
    manifest: {
      theme_color: '#0f766e',
      icons: [{ src: 'icon.svg', sizes: 'any', type: 'image/svg+xml' }],
    },
    workbox: { navigateFallbackDenylist: [/^\/(sync\/|api\/|healthz)/] },
  });
}

export default defineConfig(async ({ command, mode, isSsrBuild }) => {
  const plugins: PluginOption[] = [react()];
  if (!isSsrBuild) plugins.push(compression(), serviceWorker());
  if (command === 'serve' && mode !== 'test') {
    const { devServers } = await import('./server/dev.ts');
    plugins.push(await devServers());
  }

  return {
    plugins,
    build: {
      outDir: isSsrBuild ? 'dist/server' : 'dist/page',
      copyPublicDir: !isSsrBuild,
      sourcemap: isSsrBuild === true,
      chunkSizeWarningLimit: 1000,
      rolldownOptions: isSsrBuild
        ? { input: { main: 'server/main.ts', operate: 'server/operate/main.ts' } }
        : { output: { codeSplitting: { groups: chunks } } },
    },
  };
});
