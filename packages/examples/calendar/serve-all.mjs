/**
 * Serves the built page and syncs it, on one port: node serve-all.mjs --data FOLDER --peers FILE
 * [--port 8770] [--sync-port 8787]. Anybody may take any name, so it listens on this machine only.
 * The sync server's own port is for other programs and for operators.
 */
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { createLogger, createServer } from '@oxbow/server';
import app from './dist-app/app.js';
import { servePage } from './serve.mjs';

const { values: flags } = parseArgs({
  options: {
    data: { type: 'string' },
    peers: { type: 'string' },
    port: { type: 'string', default: '8770' },
    'sync-port': { type: 'string', default: '8787' },
  },
});

const warnings = createLogger({ level: 'warn' });
/** `npm start` says in a sentence of its own that anybody may take any name. */
const logger = {
  log(level, event, fields) {
    if (event !== 'insecure') warnings.log(level, event, fields);
  },
};

try {
  const sync = createServer({
    app,
    data: flags.data,
    port: Number(flags['sync-port']),
    auth: { devAuth: true },
    peers: { file: flags.peers },
    mountFallback: true,
    logger,
    onFailure: () => process.exit(1),
  });
  process.once('SIGTERM', () => void sync.close().then(() => process.exit()));
  await sync.listen();
  const root = fileURLToPath(new URL('./dist', import.meta.url));
  await servePage({ root, port: Number(flags.port), host: '127.0.0.1', servers: ['/sync'], sync });
} catch (error) {
  console.error(`Cannot start: ${error.message}`);
  process.exit(1);
}
