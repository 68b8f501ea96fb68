/**
 * The environment variables of the server and of its backups, which operate/deploy.md in the manual
 * explains. The file .env supplies those that are not set.
 */
import { existsSync, readFileSync } from 'node:fs';
import { parseEnv } from 'node:util';

if (existsSync('.env')) {
  // TextDecoder drops the byte order mark with which some editors begin a file.
  const saved = parseEnv(new TextDecoder().decode(readFileSync('.env')));
  for (const [name, value] of Object.entries(saved)) process.env[name] ??= value;
}

export const { PORT = '3000', HOST = 'localhost', PROXIES, SMTP_URL, MAIL_FROM } = process.env;
export const { ENGINE, SECRET, PEER, PEER_HOST, ADMIN_TOKEN, ADMIN_HOST } = process.env;
export const ORIGIN =
  process.env.ORIGIN ?? `http://${HOST === '127.0.0.1' ? HOST : 'localhost'}:${PORT}`;
export const DATA = process.env.DATA || '.data';
export const BACKUPS = process.env.BACKUPS || '.backups';
export const BACKUPS_KEPT = process.env.BACKUPS_KEPT || '14';
export const { OPERATOR_EMAIL } = process.env;
