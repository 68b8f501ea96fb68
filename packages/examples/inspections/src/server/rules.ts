/**
 * The rules that only the server runs. The page never imports this module, so no browser gets it.
 * The page hides buttons by role for convenience; these rules are what enforces the roles.
 */
import { reject, withServerRules, type ReadTx } from '@oxbow/sdk';
import { enqueue } from '@oxbow/sdk/backend';
import type { Mail } from '../backend/mails.js';
import { inspections } from '../model/app.js';
import { MAIL_JOBS, membersSpaceOf } from '../model/spaces.js';
import type { Tables } from '../model/tables.js';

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
    after: (tx, { inspection: id }, { space }) => {
      const faults = tx.answer.index('byInspection').get(id).all().filter(({ isOk }) => !isOk);
      const inspection = tx.inspection.get(id);
      if (faults.length === 0 || inspection === undefined) return;
      const { site, member } = tx.in(membersSpaceOf(space));
      const subject = `Failed: ${inspection.title} at ${site.get(inspection.site)?.name}`;
      const lines = faults.map(({ question, note }) => `Question ${question + 1}: ${note || 'fault'}`);
      const text = [`The inspection of ${inspection.due} has found:`, '', ...lines].join('\n');
      for (const { user } of member.all().filter(({ role }) => role === 'manager')) {
        const mail: Mail = { user, subject, text };
        enqueue(tx.in(MAIL_JOBS), 'mail', mail);
      }
    },
  },
  approve: {
    authorize: (tx, _args, { space }) => mustManage(tx.in(membersSpaceOf(space)), tx.user),
    // Neither the name nor the time comes from the device, whose owner can set both.
    after: (tx, { inspection }, { claims, serverNow }) => {
      const by = String(claims?.['name'] ?? tx.user);
      tx.inspection.update(inspection, { approval: { by, at: serverNow } });
    },
  },
});
