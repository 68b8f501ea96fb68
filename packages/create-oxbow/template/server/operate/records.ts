/** Reads the accounts, and the workspaces in the running app and in its backups. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { homeSpace, workspaceSpace } from '@oxbow/sdk/workspaces';
import type { FormerWorkspaceRow, MemberRow, WorkspaceRow } from '@oxbow/sdk/workspaces';
import { ROLES, type Role } from '../../src/app/base.ts';
import { ACCOUNTS } from '../data-folder.ts';
import { BACKUPS, DATA } from '../settings.ts';
import { adminVariables, outputOf } from './oxbow.ts';

export interface Account {
  id: string;
  name: string;
  email: string;
}

export function findAccount(addressOrId: string): Account | undefined {
  const file = join(DATA, ACCOUNTS);
  // Opening a missing database would create an empty one.
  if (!existsSync(file)) throw new Error(`There are no accounts in ${DATA}. Check DATA in .env.`);
  const database = new DatabaseSync(file, { timeout: 30_000 });
  try {
    const query = database.prepare('select id, name, email from user where email = ? or id = ?');
    // reason: these are the columns of the query.
    return query.get(addressOrId.toLowerCase(), addressOrId) as Account | undefined;
  } finally {
    database.close();
  }
}

/** Users choose their names, so these must not be able to control the operator's terminal. */
export function quoted(text: string): string {
  return JSON.stringify(text).replace(/[\p{Cc}\p{Bidi_Control}]/gu, '?');
}

export const nameOf = ({ name, email }: Account): string => `${quoted(name)} <${email}>`;

interface Rows {
  workspace: WorkspaceRow;
  formerWorkspace: FormerWorkspaceRow;
  member: MemberRow<Role>;
}

export interface Roster {
  /** Undefined if this is the workspace in the running app. */
  backup: string | undefined;
  name: string;
  members: MemberRow<Role>[];
}

export function managerIn(roster: Roster, user: string): MemberRow<Role> | undefined {
  return roster.members.find((member) => member.user === user && ROLES[member.role] === 'manage');
}

const linesIn = (text: string): string[] => text.split('\n').filter((line) => line !== '');

export const rowsFileOf = (backup: string): string => join(BACKUPS, backup, 'rows.backup.gz');

/** Returns the names of all backups, with the oldest first. */
export async function listBackups(): Promise<string[]> {
  return linesIn(await outputOf(['app', 'backups', `--backups=${BACKUPS}`]));
}

/** Runs `oxbow space` on a backup, or else on the running app. */
async function ask<Line>(args: string[], backup: string | undefined): Promise<Line[]> {
  const output =
    backup === undefined
      ? await outputOf(['space', ...args], adminVariables())
      : await outputOf(['space', ...args, `--backup=${rowsFileOf(backup)}`]);
  return linesIn(output).map((line) => JSON.parse(line));
}

interface Listed {
  space: string;
  rows: number;
  /** An unfinished import keeps the space closed, so its rows cannot be read. */
  isImporting?: true;
}

const listings = new Map<string | undefined, Listed[]>();

/** Returns the spaces that have rows, or are being imported. */
export async function spacesIn(backup: string | undefined): Promise<Listed[]> {
  let spaces = listings.get(backup);
  if (spaces === undefined) {
    const all = await ask<Listed>(['list', '--json'], backup);
    spaces = all.filter(({ rows, isImporting }) => rows > 0 || isImporting);
    listings.set(backup, spaces);
  }
  return spaces;
}

/** Returns a function that gives the rows of a table. */
async function readSpace(space: string, backup: string | undefined) {
  const exists = (await spacesIn(backup)).some((one) => one.space === space && !one.isImporting);
  const lines = exists ? await ask<{ table: string; row: unknown }>(['export', space], backup) : [];
  return <Table extends keyof Rows>(name: Table) =>
    // reason: the mutations of workspaces write these rows.
    lines.filter(({ table }) => table === name).map(({ row }) => row as Rows[Table]);
}

export async function homeOf(user: string) {
  const rowsOf = await readSpace(homeSpace(user), undefined);
  return { present: rowsOf('workspace'), former: rowsOf('formerWorkspace') };
}

/** This is known only until the user dismisses the notice. */
export function wasRemoved(former: FormerWorkspaceRow[], id: string): boolean {
  return former.some((row) => row.id === id && row.notice?.reason === 'removed');
}

/** Returns undefined if there is no such workspace, or if it is deleted. */
export async function rosterOf(id: string, backup?: string): Promise<Roster | undefined> {
  const rowsOf = await readSpace(workspaceSpace(id), backup);
  const workspace = rowsOf('workspace').find((row) => row.id === id);
  if (workspace === undefined || workspace.isDeleted) return undefined;
  return { backup, name: workspace.name, members: rowsOf('member') };
}

/** Looks in the running app, and then in the backups from the newest to the oldest. */
export async function latestRosterOf(id: string): Promise<Roster | undefined> {
  const present = await rosterOf(id);
  if (present) return present;
  for (const backup of (await listBackups()).reverse()) {
    // An unreadable backup is not skipped, because it may be the only record of a removal.
    const saved = await rosterOf(id, backup).catch((cause: unknown) => {
      const cure = `If it is damaged, move its folder out of ${BACKUPS}, and try again.`;
      throw new Error(`Cannot look for the last members in ${backup}. ${cure}`, { cause });
    });
    if (saved) return saved;
  }
  return undefined;
}
