/**
 * `@oxbow/server/vite`: the dev loop inside Vite's dev server. Pages connect to `/sync` of their
 * own origin, and see the mistakes of the app in Vite's overlay.
 */
import { realpathSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { resolve } from 'node:path';
import type { Duplex } from 'node:stream';
import {
  createIdResolver, normalizePath, resolveConfig,
  type ErrorPayload, type Plugin, type ResolvedConfig, type ViteDevServer,
} from 'vite';
import { SYNC_PATH } from '../../drivers/client-links/client-links.js';
import { printable } from '../../drivers/process/printable.js';
import { mountedRequest } from '../../host/mount.js';
import type { OxbowServer } from '../../host/server-options.js';
import { DevServer, type DevServerOptions } from './dev-server.js';
import type { Mistake } from '../loading/mistake.js';
import { mustKnowOptions } from '@oxbow/sdk/internal';
import { isWebSocketUpgrade } from '../../admin/websocket-upgrade.js';

/**
 * The options of the Vite plugin. Most are those of `createServer`. Without `auth`, the token
 * `dev:ann` is the user ann, and the plugin refuses to start if other machines can reach Vite.
 */
export interface OxbowPluginOptions extends DevServerOptions {
  /** The module that exports the app, with its server rules. Relative to Vite's root. */
  readonly app: string;
  /**
   * A module whose default export is a `Backend`, relative to Vite's root. It runs alongside the
   * server, and restarts when it or the app changes.
   */
  readonly backend?: string;
  /** The folder for the server's data, relative to Vite's root. Default: `.oxbow`. */
  readonly data?: string;
  /**
   * A port on 127.0.0.1 where the sync server listens as well, like `oxbow dev`. You need it if a
   * framework such as Nuxt runs Vite in middleware mode, where Vite receives no WebSockets.
   */
  readonly port?: number;
}

/** The Vite plugin. Its `api.server` gives your own routes access to the sync server. */
export interface OxbowPlugin extends Plugin {
  readonly api: {
    /** The current server. It is undefined during a restart, and while the app has an error. */
    readonly server: OxbowServer | undefined;
  };
}

/**
 * A Vite plugin that runs the sync server inside Vite's dev server, at `/sync` and the file routes
 * below it, and restarts it when your app changes. It has no effect on `vite build`, `vite preview`
 * or Vitest.
 *
 * @example
 * ```ts
 * export default defineConfig({
 *   plugins: [oxbow({ app: './src/app.ts' })],
 * });
 * ```
 */
export function oxbow(given: OxbowPluginOptions): OxbowPlugin {
  mustKnowOptions('oxbow', given, {
    app: true, backend: true, data: true, port: true, auth: true, origins: true, logger: true,
    peers: true, limits: true, adminToken: true, backendToken: true, auditLog: true, calls: true,
  }, 'config-invalid');
  const { app, data = '.oxbow', port, ...options } = given;
  // When Vite restarts, it configures the new server, closes the old one, and starts the new one.
  let vite: ViteDevServer | undefined;
  let running: DevServer | undefined;
  return {
    name: 'oxbow',
    apply: (_config, { command, mode, isPreview }) => command === 'serve' && mode !== 'test' && isPreview !== true,
    api: {
      get server() {
        return running?.server;
      },
    },
    async config({ root = '.', server }) {
      const folder = normalizePath(resolve(realpathSync(root), data));
      const files = `${folder.replace(/[()[\]{}*?!+@|]/gu, '\\$&')}/**`;
      // Vite serves every file of the project. A list of exceptions replaces its own list.
      const usual = server?.fs?.deny === undefined
        ? (await resolveConfig({ configFile: false, envDir: false }, 'serve')).server.fs.deny : [];
      return { server: { fs: { deny: [...usual, files] }, watch: { ignored: [files] } } };
    },
    configureServer(server) {
      vite = server;
      server.middlewares.use((request, response, next) => {
        const isTaken = running?.request(request, response) ??
          mountedRequest(undefined, undefined, request, response);
        if (!isTaken) next();
      });
    },
    async buildStart() {
      // React Router compiles with a second Vite, from whose plugins it removes `configureServer`.
      if (vite === undefined) return;
      const { httpServer, config } = vite;
      if (httpServer === null && port === undefined) {
        config.logger.warn('[oxbow] Vite has no port in middleware mode, so /sync is not served. Give the plugin a `port`.');
        return;
      }
      // Nuxt starts a second Vite with the same plugins, to render on the server.
      if (running !== undefined) return;
      const dev = running = devServerIn(vite, { ...options, app, data });
      try {
        if (port !== undefined) await dev.listen({ host: '127.0.0.1', port });
        await dev.start();
      } catch (error) {
        running = undefined;
        throw error;
      }
      // Vite creates this server and passes on no options, but Node also reads this property.
      if (httpServer) Object.assign(httpServer, { shouldUpgradeCallback: isWebSocketUpgrade });
      httpServer?.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
        if (request.url?.split('?')[0] === SYNC_PATH) dev.upgrade(request, socket, head);
      });
    },
    async buildEnd() {
      const dev = running;
      running = undefined;
      await dev?.close();
    },
  };
}

function devServerIn(
  { config, ws, environments }: ViteDevServer,
  { app, backend, data, ...options }: OxbowPluginOptions & { readonly data: string },
): DevServer {
  const print = (level: 'info' | 'warn' | 'error') => (text: string): void =>
    config.logger[level](`[oxbow] ${printable(text)}`, { timestamp: true });
  const resolveId = createIdResolver(config, {});
  const dev = new DevServer({
    app: resolve(config.root, app), data: resolve(config.root, data), options,
    backend: backend === undefined ? undefined : resolve(config.root, backend),
    hosts: hostsOf(config),
    terminal: { info: print('info'), warn: print('warn'), error: print('error') },
    alias: (name, importer) => resolveId(environments.ssr, name, importer, true),
    onMistake(mistake) {
      // Without pages, Vite would keep the message for the next one.
      if (ws.clients.size === 0) return;
      // The reload removes the overlay, and ends the pause of a page that has waited for long.
      ws.send(mistake === undefined ? { type: 'full-reload' } : overlayOf(mistake));
    },
  });
  ws.on('vite:client:connect', (_data: unknown, page) => {
    if (dev.mistake !== undefined) page.send(overlayOf(dev.mistake));
  });
  return dev;
}

/** `allowedHosts` counts, too: it lets a tunnel or a proxy bring in other machines. */
function hostsOf({ server: { host = false, allowedHosts = [] } }: ResolvedConfig): string[] {
  const listening = typeof host === 'string' ? host : host ? '0.0.0.0' : 'localhost';
  return [listening, ...(allowedHosts === true ? ['any host'] : allowedHosts)];
}

const overlayOf = ({ message, place, detail = '' }: Mistake): ErrorPayload => ({
  type: 'error',
  err: place === undefined
    ? { plugin: 'oxbow', message, stack: detail }
    : { plugin: 'oxbow', message, stack: '', frame: detail, loc: place },
});
