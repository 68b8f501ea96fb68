/**
 * The files that the server keeps beside the synced data. It makes each at its first start, so the
 * operator has no secrets to invent, and deleting one replaces it at the next start.
 */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  existsSync, mkdirSync, readFileSync, renameSync, unlinkSync, writeFileSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import type { Member } from '../shapes.js';

export interface DataFolder {
  readonly sync: string;
  /** The key of peer-to-peer sync, and the list of those whom peers must no longer accept. */
  readonly peersFile: string;
  /** Signs sessions and tokens. */
  readonly sessionKey: string;
  /** Lets office.mjs read the team's calendar. */
  readonly officeToken: string;
  /** Lets operate.mjs run the admin commands, unless ADMIN_TOKEN is set. */
  readonly adminToken: string;
}

/** A crash or a full disk leaves the old file, and never half of the new one. */
function replaceFile(path: string, text: string): void {
  writeFileSync(`${path}.new`, text, { mode: 0o600, flush: true });
  renameSync(`${path}.new`, path);
}

function secretIn(path: string): string {
  if (!existsSync(path)) replaceFile(path, `${randomBytes(32).toString('hex')}\n`);
  const secret = readFileSync(path, 'utf8').trim();
  if (!/^[0-9a-f]{64}$/.test(secret))
    throw new Error(`${path} is damaged. Delete it, and the next start makes a new one.`);
  return secret;
}

/** The server's package has no function for this, only the command. */
function makePeersFile(path: string): void {
  const server = dirname(createRequire(import.meta.url).resolve('@oxbow/server/package.json'));
  const draft = `${path}.new`;
  if (existsSync(draft)) unlinkSync(draft);
  execFileSync(process.execPath, [join(server, 'bin/oxbow.js'), 'peers-key', draft], { stdio: 'pipe' });
  renameSync(draft, path);
}

export function openDataFolder(folder: string): DataFolder {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  if (existsSync(join(folder, 'restore-unfinished')))
    throw new Error('A restore is running, or was interrupted. Finish it first.');
  // Backups compare this ID, to notice a calendar that has started on an empty folder.
  secretIn(join(folder, 'data-id'));
  const peersFile = join(folder, 'peers.json');
  if (!existsSync(peersFile)) makePeersFile(peersFile);
  return {
    sync: join(folder, 'sync'),
    peersFile,
    sessionKey: secretIn(join(folder, 'session-key')),
    officeToken: secretIn(join(folder, 'office-token')),
    adminToken: secretIn(join(folder, 'admin-token')),
  };
}

/** Tells operate.mjs where the sync server listens for admin commands. */
export function noteAdminUrl(folder: string, syncUrl: string): void {
  replaceFile(join(folder, 'admin-url'), `http://${new URL(syncUrl).host}`);
}

interface PeersFile {
  readonly certificateDays?: number;
  readonly revoked?: readonly { readonly user?: string }[];
}

const DAY_MS = 86_400_000;
const CERTIFICATE_DAYS = 14;

/**
 * Revokes the certificates that removed members have got before their removal. Their devices could
 * otherwise go on reading from colleagues during an outage. An entry goes once those certificates
 * have expired, because the list has a limit, and entries about anybody else stay as they are.
 */
export function revokeRemoved(peersFile: string, members: readonly Member[]): void {
  // TextDecoder drops the byte order mark that an operator's editor may have added.
  const file: PeersFile = JSON.parse(new TextDecoder().decode(readFileSync(peersFile)));
  const { certificateDays = CERTIFICATE_DAYS, revoked: listed = [] } = file;
  const oldest = Date.now() - (certificateDays + 1) * DAY_MS;
  const removals = members.flatMap(({ id, removedAt }) =>
    (removedAt === undefined ? [] : { user: id, removedAt }));
  const revoked = [
    ...listed.filter(({ user }) => !removals.some((removal) => removal.user === user)),
    ...removals.filter(({ removedAt }) => removedAt > oldest)
      .map(({ user, removedAt }) => ({ user, at: new Date(removedAt).toISOString() })),
  ];
  if (JSON.stringify(revoked) === JSON.stringify(listed)) return;
  replaceFile(peersFile, `${JSON.stringify({ ...file, revoked }, undefined, 2)}\n`);
}
