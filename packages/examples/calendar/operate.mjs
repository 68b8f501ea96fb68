/**
 * `node operate.mjs backup`, `restore` and `admin` run the `oxbow` command on the data of
 * production.mjs, with the same settings (production.md).
 */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';

const PROGRAM = join(createRequire(import.meta.url).resolve('@oxbow/server/package.json'), '../bin/oxbow.js');
const OWN_FILES = ['session-key', 'office-token', 'admin-token', 'peers.json'];

const AFTER_RESTORE = `
Members, roles, feed addresses and secrets are as they were at the backup. If you have removed,
revoked or replaced any since, read "Back up and restore" in production.md before you start the calendar.`;

/** Returns the arguments of the `oxbow` command. */
function argumentsFor([command, ...rest], env) {
  const data = env.DATA?.trim() || '.data';
  const token = `--admin-token-file=${env.ADMIN_TOKEN?.trim() ? 'env:ADMIN_TOKEN' : join(data, 'admin-token')}`;
  const app = [
    `--folder=${data}`, `--backups=${env.BACKUPS?.trim() || '.backups'}`, '--identity=data-id',
    ...OWN_FILES.map((name) => `--include=${name}`),
  ];
  if (command === 'backup') {
    return ['app', 'backup', ...rest, token, `--backups-kept=${env.BACKUPS_KEPT?.trim() || 14}`, ...app];
  }
  if (command === 'restore') return ['app', 'restore', ...rest, ...app];
  if (command !== 'admin') throw new Error('Name a command: backup, restore or admin.');
  const urlFile = join(data, 'admin-url');
  if (!existsSync(urlFile)) throw new Error(`The calendar must be running, but there is no ${urlFile}.`);
  return [...rest, token, `--url=${readFileSync(urlFile, 'utf8')}`];
}

try {
  const { readEnvFile } = await import('./dist-app/server.js');
  const saved = existsSync('.env') ? readEnvFile(readFileSync('.env')) : {};
  const env = { ...saved, ...process.env };
  const words = process.argv.slice(2);
  const isRecovery = words[0] === 'admin' && words[1] === 'recovery';
  const options = { env, encoding: 'utf8', stdio: ['inherit', isRecovery ? 'pipe' : 'inherit', 'inherit'] };
  const { status, stdout } = spawnSync(process.execPath, [PROGRAM, ...argumentsFor(words, env)], options);
  if (stdout) process.stdout.write(stdout.replace('`oxbow recovery end`', '`operate.mjs admin recovery end`'));
  if (words[0] === 'restore' && (status === 0 || status === 2)) console.log(AFTER_RESTORE);
  process.exitCode = status ?? 1;
} catch (error) {
  console.error(error.message);
  process.exitCode = 1;
}
