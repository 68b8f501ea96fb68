/** Runs sync, accounts and the backend inside Vite for `npm run dev`. Production uses main.ts. */
import { randomUUID } from 'node:crypto';
import { oxbow } from '@oxbow/server/vite';
import type { Plugin, ViteDevServer } from 'vite';
import { accountRoutes } from './account-routes.ts';
import { storeInFolder } from './account-store.ts';
import { openAccounts } from './accounts.ts';
import { withoutProxy } from './client-address.ts';
import { openDataFolder } from './data-folder.ts';
import { limits } from './limits.ts';
import { printMail } from './mail.ts';

const DATA_FILES = ['**/.data/**', '**/.backups/**'];

export async function devServers(): Promise<Plugin[]> {
  const token = randomUUID();
  let vite: ViteDevServer;

  const { auth, authorize } = await openAccounts({
    baseURL: {
      allowedHosts: ['localhost:*', '127.0.0.1:*'],
      fallback: 'http://localhost',
      protocol: 'http',
    },
    store: storeInFolder('.data', openDataFolder('.data').secret),
    sendMail: printMail,
    verifiesEmail: true,
    reauthorize: async (user) => sync.api.server?.reauthorize(user),
    eraseData: async (user) => {
      // Vite loads the backend here, so that it has your latest changes.
      const backend = await vite.ssrLoadModule('/server/backend.ts');
      const url = `ws://127.0.0.1:${sync.api.server?.address?.port}/sync`;
      await backend.eraseData({ url, token }, user);
    },
  });

  const sync = oxbow({
    app: './src/app/app.ts',
    backend: './server/backend.ts',
    data: '.data/sync',
    auth: { authorize },
    backendToken: token,
    calls: true,
    limits,
  });

  const accounts: Plugin = {
    name: 'accounts',
    // Vite serves every file that is not denied. This adds to the files that oxbow() denies.
    config: () => ({ server: { fs: { deny: DATA_FILES }, watch: { ignored: DATA_FILES } } }),
    configureServer(server) {
      vite = server;
      server.middlewares.use(accountRoutes(auth, withoutProxy));
    },
  };

  return [sync, accounts];
}
