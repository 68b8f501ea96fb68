/** `npm run admin person ADDRESS`, and the names in `npm run admin recovery status`. */
import { adminVariables, oxbow } from './oxbow.ts';
import { findAccount, homeOf, latestRosterOf, nameOf, quoted, wasRemoved } from './records.ts';
import type { Roster } from './records.ts';

export async function showPerson(args: string[]): Promise<void> {
  const [address] = args;
  if (address === undefined || args.length > 1) throw new Error('Name one address or user ID.');
  const account = findAccount(address);
  if (account === undefined) throw new Error(`There is no account for ${quoted(address)}.`);
  console.log(`${nameOf(account)} has the ID ${account.id}.`);

  const { present, former } = await homeOf(account.id);
  const ids = [...present, ...former].map(({ id }) => id);
  if (ids.length === 0) console.log('They have no workspaces.');
  for (const id of ids) {
    const removal = wasRemoved(former, id) ? ' They were removed from it.' : '';
    console.log(`  ${id}  ${describe(await latestRosterOf(id), account.id)}${removal}`);
  }
}

function describe(roster: Roster | undefined, user: string): string {
  if (roster === undefined) return 'This workspace is deleted, and no backup has it.';
  const name = quoted(roster.name);
  const role = roster.members.find((member) => member.user === user)?.role ?? 'none';
  if (roster.backup === undefined) return `${name}, role: ${role}.`;
  return `${name} is deleted. Last backup: ${roster.backup}, role there: ${role}.`;
}

/** Oxbow knows only the IDs of users, which it prints as in `"ID" in SPACE`. */
export async function showRecovery(args: string[]): Promise<void> {
  let status = '';
  try {
    await oxbow(args, { variables: adminVariables(), onOutput: (text) => (status += text) });
  } finally {
    const named = status.replace(/"([\w-]+)"(?= in )/g, (quotedId, id: string) => {
      const account = findAccount(id);
      return account ? nameOf(account) : `${quotedId} (who has no account at present)`;
    });
    process.stdout.write(named.replace('`oxbow recovery end`', '`npm run admin recovery end`'));
  }
}
