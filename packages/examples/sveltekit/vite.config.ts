import { oxbow } from '@oxbow/server/vite';
import adapter from '@sveltejs/adapter-node';
import { sveltekit } from '@sveltejs/kit/vite';
import { defineConfig, loadEnv } from 'vite';

export default defineConfig(({ mode }) => ({
  plugins: [
    sveltekit({ adapter: adapter() }),
    oxbow({
      app: './src/lib/app.ts',
      port: 8787,
      calls: true,
      auth: { secret: loadEnv(mode, '.', '').JWT_SECRET },
    }),
  ],
}));
