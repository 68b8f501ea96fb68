/** The calls of a page that need more than one mutation, or a random value. */
import { v4 as uuid } from 'uuid';
import type { Waiting } from '../../host/closing.js';
import { OxbowError } from '../../protocol/index.js';
import { homeBatches } from './machine/homes.js';
import {
  homeSpace, invitationId, isJoinableId, workspaceId, workspaceOf,
} from './machine/spaces.js';

/** A space of an app that has the mutation `Name`. `R` is its receipt. */
interface SpaceWith<Name extends string, Args, R> {
  readonly id: string;
  readonly mutate: Readonly<Record<Name, (args: Args) => R>>;
}

/** Creates a workspace with this user as its manager. It works offline. Errors: `args-invalid`. */
export function foundWorkspace<R>(
  home: SpaceWith<'foundWorkspace', { nonce: string; name: string; memberName: string }, R>,
  names: { readonly name: string; readonly memberName: string },
): { id: string; receipt: R } {
  const nonce = uuid();
  const receipt = home.mutate.foundWorkspace({ ...names, nonce });
  return { id: workspaceId(home.id, nonce), receipt };
}

/**
 * Creates an invitation for one guest. `members` is the space `workspaceSpace(id)`. Put the
 * returned `code` in a link, after the `#`. The guest can accept it once the receipt is committed.
 * `id` is the key of its row in the table `invitation`, which goes once it is used or revoked.
 *
 * Errors: `bad-argument`.
 */
export function createInvitation<Role, R>(
  members: SpaceWith<'createInvitation', { id: string; role: Role }, R>, role: NoInfer<Role>,
): { id: string; code: string; receipt: R } {
  const workspace = workspaceOf(members.id);
  if (workspace === undefined) {
    throw new OxbowError('bad-argument', `Cannot invite to '${members.id}'. Pass the space \`workspaceSpace(id)\`, ` +
      'whose ID must consist of at most 64 letters, digits, `_` and `-`.');
  }
  const secret = uuid();
  const id = invitationId(secret);
  const receipt = members.mutate.createInvitation({ id, role });
  return { id, code: `${workspace}.${secret}`, receipt };
}

interface MemberList {
  readonly member: { all(): readonly { readonly user: string }[] };
}

/** The open space `workspaceSpace(id)`. */
type MembersSpace<R> = SpaceWith<'renameWorkspace', { name: string }, R> &
  SpaceWith<'refreshHomes', { workspace: string; homes: string[] }, unknown> & {
    query(fn: (tx: MemberList) => string[]): string[];
  };

/**
 * Renames the workspace, and copies the name to the homes of the members whom this device knows.
 * Only managers may do that. It works offline. Errors: `args-invalid`.
 */
export function renameWorkspace<R>(members: MembersSpace<R>, name: string): R {
  const receipt = members.mutate.renameWorkspace({ name });
  const workspace = members.id.slice(1, -1);
  const allHomes = members.query((tx) => tx.member.all().map(({ user }) => homeSpace(user)));
  for (const homes of homeBatches(allHomes)) members.mutate.refreshHomes({ workspace, homes });
  return receipt;
}

/**
 * Only the server can judge a code, so its caller must expect a rejection. `until('committed')`
 * would throw that, and so its result has no `kind` here. The compiler prints the hint instead.
 */
type ExpectingRejection<R> = {
  until(stage: 'committed', waiting?: Waiting): Promise<{
    hint?: "This throws if the code is not active. To read the outcome, use until('decided').";
  }>;
} & R;

/**
 * Makes this user a member of the workspace `id`. The server decides: it rejects a code that is
 * used, revoked or expired with `forbidden`. Errors: `bad-argument`, `args-invalid`.
 */
export function acceptInvitation<R>(
  home: SpaceWith<'acceptInvitation', { workspace: string; secret: string; memberName: string }, R>,
  { code, memberName }: { readonly code: string; readonly memberName: string },
): { id: string; receipt: ExpectingRejection<R> } {
  const [id = '', secret = ''] = code.split('.');
  if (!isJoinableId(id) || secret === '') {
    throw new OxbowError('bad-argument', 'This is not the code of an invitation. Copy the whole link.');
  }
  const receipt = home.mutate.acceptInvitation({ workspace: id, secret, memberName });
  // reason: the type only hides the fields of an outcome.
  return { id, receipt: receipt as ExpectingRejection<R> };
}
