/**
 * Serves the calendar for an office: the page, sign-in, sync and feeds on one port. The settings
 * come from the environment and from the file .env in the current folder (production.md).
 */
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { servePage } from './serve.mjs';

/** A proxy reuses idle connections for ten minutes, and would fail on one that we are closing. */
const KEEP_ALIVE_MS = 620_000;

const CURES = {
  EADDRINUSE: '. Stop the other program, or set another PORT.',
  'port-in-use': ' The setting is ADMIN_PORT.',
};

/** @param {Error} error */
function fail(error) {
  console.error(`The calendar stops. ${error.message}${CURES[error.code] ?? ''}`);
  process.exit(1);
}

function notBuilt(error) {
  if (error.code !== 'ERR_MODULE_NOT_FOUND') throw error;
  throw new Error(`It is not built. Run "npm run build" in the repository's root folder. (${error.message})`);
}

try {
  const { readEnvFile, settingsOf, startCalendar } =
    await import('./dist-app/server.js').catch(notBuilt);
  const { createLogger } = await import('@oxbow/server');
  const saved = existsSync('.env') ? readEnvFile(readFileSync('.env')) : {};
  const settings = settingsOf({ ...saved, ...process.env });
  const logger = createLogger({ level: 'warn' });
  const sync = await startCalendar(settings, { logger, onFailure: fail });
  process.once('SIGTERM', () => void sync.close().then(() => process.exit(), fail));
  const root = fileURLToPath(new URL('./dist', import.meta.url));
  const { port, host, name, origin } = settings;
  const web = await servePage({ root, port, host, servers: ['/sync'], office: name, sync });
  web.keepAliveTimeout = KEEP_ALIVE_MS;
  console.log(`The calendar listens on ${host}:${port}, and people open it at ${origin.href}`);
} catch (error) {
  fail(error);
}
