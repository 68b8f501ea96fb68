/**
 * The rules that only the server runs. The page never imports this module, so no browser gets it.
 * The page hides buttons by role for convenience; these rules are what enforces the roles.
 */
import { reject, withServerRules } from '@oxbow/sdk';
import { enqueue } from '@oxbow/sdk/backend';
import { textOf } from '@oxbow/sdk/text';
import { mayChangeMember, mustManage } from '@oxbow/sdk/workspaces';
import type { Failure } from '../backend/mails.js';
import { inspections } from '../model/app.js';
import { NOTE_CHARS_MAX } from '../model/notes.js';
import { MAIL_JOBS, membersSpaceOf } from '../model/spaces.js';
import { faultsOf, ROLES } from '../model/tables.js';

export const withRules = withServerRules(inspections, {
  invite: { authorize: (tx, { user }) => mayChangeMember(ROLES, tx, user) },
  remove: { authorize: (tx, { user }) => mayChangeMember(ROLES, tx, user) },
  writeNote: {
    // The page has a lower limit, but several people may each have filled the note offline.
    after: (tx, { text }) => ((textOf(tx.noteText, text)?.length ?? 0) > 5 * NOTE_CHARS_MAX
      ? reject('note-too-long') : undefined),
  },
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
    authorize: (tx, _args, { space }) => mustManage(ROLES, tx.in(membersSpaceOf(space)), tx.user),
    // Neither the name nor the time comes from the device, whose owner can set both. Users can
    // also rename their accounts, so the name is the one in the site's member row.
    after: (tx, { inspection }, { space, serverNow }) => {
      const user = tx.user ?? '';
      const by = tx.in(membersSpaceOf(space)).member.get(user)?.name ?? user;
      tx.inspection.update(inspection, { approval: { by, at: serverNow } });
    },
  },
});
