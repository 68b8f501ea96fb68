/**
 * The environment variables of the server and of its backups, which operate/deploy.md in the manual
 * explains. The file .env supplies those that are not set.
 */
import { lstatSync, readFileSync } from 'node:fs';
import { readEnvFile } from './env-file.ts';

try {
  // A link to a missing file counts as a file, so that it is reported.
  const exists = lstatSync('.env', { throwIfNoEntry: false }) !== undefined;
  const saved = exists ? readEnvFile(readFileSync('.env')) : {};
  for (const [name, value] of Object.entries(saved)) process.env[name] ??= value;
} catch (error) {
  console.error(`Correct the file .env. ${error instanceof Error ? error.message : error}`);
  process.exit(1);
}

export const { PORT = '3000', HOST = 'localhost', PROXIES, SMTP_URL, MAIL_FROM } = process.env;
export const { ENGINE, SECRET, PEER, PEER_HOST, ADMIN_TOKEN, ADMIN_HOST } = process.env;
export const ORIGIN =
  process.env.ORIGIN ?? `http://${HOST === '127.0.0.1' ? HOST : 'localhost'}:${PORT}`;
export const DATA = process.env.DATA || '.data';
export const BACKUPS = process.env.BACKUPS || '.backups';
export const BACKUPS_KEPT = process.env.BACKUPS_KEPT || '14';
export const { OPERATOR_EMAIL } = process.env;
