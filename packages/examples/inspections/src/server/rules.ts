/**
 * The rules that only the server runs. The page never imports this module, so no browser gets it.
 * The page hides buttons by role for convenience; these rules are what enforces the roles.
 */
import { reject, withServerRules, type ReadTx } from '@oxbow/sdk';
import { enqueue } from '@oxbow/sdk/backend';
import type { Failure } from '../backend/mails.js';
import { inspections } from '../model/app.js';
import { MAIL_JOBS, membersSpaceOf } from '../model/spaces.js';
import { faultsOf, type Tables } from '../model/tables.js';

type SiteTx = Pick<ReadTx<Tables>, 'member'>;

function mustManage(site: SiteTx, user: string | null) {
  return (user !== null && site.member.get(user)?.role === 'manager') || reject('managers-only');
}

/** Managers cannot change their own membership, so a site never loses its last manager. */
function mayChangeMember(site: SiteTx, author: string | null, member: string) {
  return author === member ? reject('own-membership') : mustManage(site, author);
}

export const withRules = withServerRules(inspections, {
  invite: { authorize: (tx, { user }) => mayChangeMember(tx, tx.user, user) },
  remove: { authorize: (tx, { user }) => mayChangeMember(tx, tx.user, user) },
  finish: {
    // The jobs are committed with the update. So no crash loses a mail, and a second inspector who
    // has finished the same inspection offline causes none.
    after: (tx, { inspection }, { space }) => {
      if (faultsOf(tx, inspection).length === 0) return;
      const members = tx.in(membersSpaceOf(space)).member.all();
      for (const { user } of members.filter(({ role }) => role === 'manager')) {
        const failure: Failure = { user, space, inspection };
        enqueue(tx.in(MAIL_JOBS), 'failure', failure);
      }
    },
  },
  approve: {
    authorize: (tx, _args, { space }) => mustManage(tx.in(membersSpaceOf(space)), tx.user),
    // Neither the name nor the time comes from the device, whose owner can set both. Users can
    // also rename their accounts, so the name is the one in the site's member row.
    after: (tx, { inspection }, { space, serverNow }) => {
      const user = tx.user ?? '';
      const by = tx.in(membersSpaceOf(space)).member.get(user)?.name ?? user;
      tx.inspection.update(inspection, { approval: { by, at: serverNow } });
    },
  },
});
