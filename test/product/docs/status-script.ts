/** Returns the module that holds the bundled script of the server's status page as a string. */
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';

export function statusScriptModule(): string {
  const { outputFiles } = buildSync({
    absWorkingDir: fileURLToPath(new URL('../../../packages/server', import.meta.url)),
    entryPoints: ['status-page/main.ts'], bundle: true, minify: true, target: 'es2022', write: false,
  });
  const script = outputFiles.map(({ text }) => text).join('');
  return '/** `npm run docs` makes this file from packages/server/status-page. Do not edit it. */\n'
    + `export const STATUS_SCRIPT: string = ${JSON.stringify(script)};\n`;
}
