/**
 * Share links let anybody read a workspace, without an account. All visitors of a link are one
 * user, whose ID is the hash of the link's secret. The link works while a row has that ID.
 */
import { mutation, reject, table, type ReadTx } from '@oxbow/sdk';
import { mustManage, type defineWorkspaces } from '@oxbow/sdk/workspaces';
import * as z from 'zod';

/** No account has an ID that starts like this. */
export const VISITOR = 'link-';
const LINKS_MAX = 100;

const id = z.string().startsWith(VISITOR).max(100);
const Link = z.object({ id, by: z.string(), at: z.number() });
// A rewind leaves this table as it is, because a revoked link must not work again.
const shareLink = table({ schema: Link, key: 'id', rewind: false });

type Workspaces = ReturnType<typeof defineWorkspaces<string>>;
type Tables = Workspaces['tables'] & { shareLink: typeof shareLink };

export function withShareLinks<Role extends string>(
  workspaces: ReturnType<typeof defineWorkspaces<Role>>,
) {
  const { roles } = workspaces;
  const base: Pick<Workspaces, 'access'> = workspaces;

  const createShareLink = mutation<Tables>()({
    args: z.object({ id }),
    check: (tx) => {
      if (tx.shareLink.scan().count() < LINKS_MAX) return mustManage(roles, tx, tx.user);
      return reject('too-many-links', 'Revoke some of the other links first.');
    },
    apply: (tx, { id }) => tx.shareLink.put({ id, by: tx.user ?? '', at: tx.now }),
    server: {
      authorize: (tx, _args, { recovered }) => {
        // The revocation of this link may have been lost for good, so it must not return either.
        if (recovered) return reject('link-ended', 'Restoring the server has ended your link.');
        return mustManage(roles, tx, tx.user);
      },
    },
  });

  const revokeShareLink = mutation<Tables>()({
    args: z.object({ id }),
    check: (tx) => mustManage(roles, tx, tx.user),
    apply: (tx, { id }) => tx.shareLink.delete(id),
    server: { authorize: (tx) => mustManage(roles, tx, tx.user) },
  });

  function right(tx: ReadTx<Tables>, user: string, space: string, via?: string) {
    if (!user.startsWith(VISITOR)) return base.access.right(tx, user, space, via);
    // Whoever made a link knows its secret, so it works only while they are an admin.
    const by = tx.shareLink.get(user)?.by;
    if (!by || mustManage(roles, tx, by) !== true) return undefined;
    // In a deleted workspace, even an admin has no right.
    return base.access.right(tx, by, space) ? 'r' : undefined;
  }

  return {
    roles,
    tables: { ...workspaces.tables, shareLink },
    mutations: { ...workspaces.mutations, createShareLink, revokeShareLink },
    access: {
      ...workspaces.access,
      tables: [...workspaces.access.tables, 'shareLink'] as const,
      right,
    },
  };
}
