/**
 * `npm run admin restore-workspace BACKUP WORKSPACE ADDRESS` copies a workspace from a backup into
 * the running app. The copy has a new ID, so no device, invitation or share link knows it, and
 * nothing is overwritten.
 *
 * Its only member is the admin whom the operator names. A deletion erases the list of members, so
 * nobody can tell which of the other admins had been removed or demoted since the backup.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import { workspaceSpace } from '@oxbow/sdk/workspaces';
import { BACKUPS, DATA } from '../settings.ts';
import { lockBackups } from './backup.ts';
import { adminVariables, oxbow } from './oxbow.ts';
import { findAccount, homeOf, latestRosterOf, listBackups, managerIn } from './records.ts';
import { nameOf, quoted, rosterOf, rowsFileOf, spacesIn, wasRemoved } from './records.ts';

const SCRATCH = join(DATA, 'restoring-workspace');
const NAME_CHARS_MAX = 100;

export async function restoreWorkspace(args: string[]): Promise<void> {
  const [path, id, address] = args;
  if (!path || !id || !address || args.length > 3) {
    throw new Error('Name a backup, the ID of a workspace, and the address of one of its admins.');
  }
  lockBackups();
  const backup = basename(path);
  const backups = await listBackups();
  if (!backups.includes(backup)) {
    throw new Error([`There is no backup ${backup}. ${BACKUPS} has:`, ...backups].join('\n  '));
  }
  const account = findAccount(address);
  if (account === undefined) throw new Error(`There is no account for ${quoted(address)}.`);
  const saved = await rosterOf(id, backup);
  if (saved === undefined) throw new Error(`The backup ${backup} has no workspace ${id}.`);
  const admin = managerIn(saved, account.id);
  if (admin === undefined) throw new Error(`${nameOf(account)} was not its admin at that time.`);

  const { former } = await homeOf(account.id);
  if (wasRemoved(former, id) || !managerIn((await latestRosterOf(id)) ?? saved, account.id)) {
    throw new Error(`${nameOf(account)} has since stopped being its admin. Name another one.`);
  }

  const copy = idOfCopy([backup, id, account.id], former);
  const earlier = await rosterOf(copy);
  const marked = `${saved.name} (restored)`;
  const name = marked.length > NAME_CHARS_MAX ? saved.name : marked;
  let isWhole = !backup.endsWith('-damaged');
  try {
    for (const { space, isImporting } of await spacesIn(backup)) {
      if (!space.startsWith(workspaceSpace(id, ''))) continue;
      if (isImporting) {
        console.error(`The copy leaves out ${space}, whose import had not ended at that time.`);
        isWhole = false;
        continue;
      }
      const part = space.slice(workspaceSpace(id, '').length);
      if (!(await copySpace(backup, space, workspaceSpace(copy, part)))) isWhole = false;
    }
    // This comes last, because it lets the admin in. It takes nothing else from the old list.
    await importRows(workspaceSpace(copy), { workspace: { id: copy, name }, member: admin });
  } catch (error) {
    console.error('The copy is not finished. Run the same command again, which continues it.');
    throw error;
  } finally {
    await rm(SCRATCH, { recursive: true, force: true });
  }

  if (earlier) {
    console.log(`\nThis copy was made before. ${quoted(earlier.name)} has the ID ${copy},`);
    console.log('and keeps its present rows and members. For a fresh copy, have the admin leave');
    console.log('or delete it, and run this command again.');
  } else {
    console.log(`\n${quoted(name)} has the ID ${copy}. Only ${nameOf(account)} can open it,`);
    console.log('and has to invite the others. Run `npm run backup` now, so that a backup has it.');
  }
  if (isWhole) return;
  console.error('CAREFUL: the copy lacks what is named above, and whatever the backup lacks.');
  process.exitCode = 2;
}

/** A second run gets the same ID, and so continues the first, unless the admin has given it up. */
function idOfCopy(origin: string[], givenUp: { id: string }[]): string {
  for (let attempt = 0; ; attempt += 1) {
    const hash = createHash('sha256').update([...origin, attempt].join(' '));
    // Users can found workspaces only with plain hex IDs, so nobody else can write to this one.
    const id = `copy-${hash.digest('hex').slice(0, 27)}`;
    if (!givenUp.some((row) => row.id === id)) return id;
  }
}

async function newRowsFile(): Promise<string> {
  await rm(SCRATCH, { recursive: true, force: true });
  mkdirSync(SCRATCH);
  return join(SCRATCH, 'rows.jsonl');
}

/** Returns false if something is missing. */
async function copySpace(backup: string, from: string, to: string): Promise<boolean> {
  const rows = await newRowsFile();
  const files = `--files=${join(SCRATCH, 'files')}`;
  const source = [`--backup=${rowsFileOf(backup)}`, `--files-store=${resolve(BACKUPS, 'files')}`];
  const exported = await oxbow(['space', 'export', from, ...source, `--to=${rows}`, files]);
  // The server has accepted these rows before, perhaps under older rules.
  const args = ['space', 'import', rows, `--space=${to}`, '--unchecked', files];
  const imported = await oxbow(args, { variables: adminVariables() });
  return exported === 'whole' && imported === 'whole';
}

async function importRows(space: string, rowOfTable: Record<string, object>): Promise<void> {
  const rows = await newRowsFile();
  const lines = Object.entries(rowOfTable).map(([table, row]) => JSON.stringify({ table, row }));
  writeFileSync(rows, `${lines.join('\n')}\n`);
  await oxbow(['space', 'import', rows, `--space=${space}`], { variables: adminVariables() });
}
