/** Adds the sentences for the mutations of base.ts to those of the app's own. */
import type { MutationName, ReadTx } from '@oxbow/sdk';
import type { Sentences } from '@oxbow/sdk/forms';
import type app from '../app/app.ts';
import { nameOf, SENTENCES } from '../app/sentences.ts';

/** Only the backend calls the others. */
type UsersMutation = Exclude<MutationName<typeof app>, `oxbow${string}`>;

const workspace = (name?: string) => (name ? `“${name}”` : 'a workspace');

export const ALL_SENTENCES: Sentences<typeof app, UsersMutation> = {
  ...SENTENCES,
  foundWorkspace: ({ name }) => `Create ${workspace(name)}.`,
  renameWorkspace: ({ name }) => `Rename the workspace to “${name}”.`,
  refreshHomes: () => 'Show the members the workspace’s new name.',
  leaveWorkspace: (args, nameOf) => `Leave ${workspace(nameOf(args.workspace))}.`,
  deleteWorkspace: (args, nameOf) => `Delete ${workspace(nameOf(args.workspace))}.`,
  dismissNotice: () => 'Close the notice about a former workspace.',
  createInvitation: ({ role }) => `Invite a new ${role}.`,
  revokeInvitation: () => 'Revoke an invitation.',
  acceptInvitation: () => 'Accept an invitation.',
  setRole: ({ user, role }, nameOf) => `Make ${nameOf(user) ?? 'somebody'} ${anOrA(role)}.`,
  stepDown: ({ role }) => `Step down to be ${anOrA(role)}.`,
  removeMember: ({ user }, nameOf) => `Remove ${nameOf(user) ?? 'somebody'} from the workspace.`,
  setMemberName: ({ name }) => `Call yourself “${name}”.`,
  createShareLink: () => 'Make a link for sharing.',
  revokeShareLink: () => 'Revoke a link for sharing.',
};

const anOrA = (noun: string) => `${/^[aeiou]/.test(noun) ? 'an' : 'a'} ${noun}`;

/** Returns a function that finds the name of a member, a workspace or one of the app's rows. */
export function namesWith(members: readonly { user: string; name: string }[]) {
  return (tx: ReadTx<typeof app>, id: string) =>
    members.find(({ user }) => user === id)?.name ??
    tx.member.get(id)?.name ??
    tx.workspace.get(id)?.name ??
    nameOf(tx, id);
}
