/**
 * The app that the page and the server both load, so everything here is public. The rules that only
 * the server knows are in server/rules.ts.
 */
import { defineApp, mutation, reject, type ReadTx, type Tx } from '@oxbow/sdk';
import { coordination } from '@oxbow/sdk/backend';
import { defineInvitations, memberRight } from '@oxbow/sdk/workspaces';
import * as z from 'zod';
import { monthOf } from './days.js';
import { findings } from './findings.js';
import { copyNotes, indexNotes, isEdited, noteOf, writeNote } from './notes.js';
import { homeSpace, MAIL_JOBS, membersSpaceOf, monthSpace, siteSpace } from './spaces.js';
import {
  answerId, id, name, photoType, role, ROLES, tables, type Inspection, type Tables,
} from './tables.js';
import { bySite } from './tally.js';

export const PHOTO_BYTES_MAX = 30e6;

function mustBe(tx: ReadTx<Tables>, inspection: string, state: Inspection['state']) {
  return tx.inspection.get(inspection)?.state === state || reject(`not-${state}`);
}

/** Version 1 sent the whole note with each answer, and its pages and updates still do. */
const Answered = z.object({
  inspection: id, question: z.int().min(0), isOk: z.boolean(), note: z.string().max(500).optional(),
});
type Answered = z.infer<typeof Answered>;

/** True if the note of version 1 would overwrite what people have written together. */
function wouldOverwrite(tx: ReadTx<Tables>, { inspection, question, note }: Answered): boolean {
  const before = tx.answer.get(answerId(inspection, question));
  if (!note || before === undefined || !isEdited(tx, before)) return false;
  return note !== before.note && note !== noteOf(tx, before);
}

function putAnswer(tx: Tx<Tables>, { note, ...answer }: Answered) {
  const { inspection, question, isOk } = answer;
  const questions = tx.inspection.get(inspection)?.questions ?? 0;
  if (question >= questions) return reject('no-such-question');
  const id = answerId(inspection, question);
  const before = tx.answer.get(id);
  if (before === undefined) return tx.answer.put({ ...answer, id, note: note ?? '' });
  if (note === undefined || note === before.note || isEdited(tx, before)) {
    return tx.answer.update(id, { isOk });
  }
  const revision = (before.revision ?? 0) + (before.note === '' ? 0 : 1);
  return tx.answer.update(id, { isOk, note, revision });
}

const links = defineInvitations({
  roles: ROLES,
  reachHomes: ['invite', 'remove'],
  join: (home: Tx<Tables>, { workspace, ...member }) => {
    const there = home.in(siteSpace(workspace));
    const site = there.site.get(workspace);
    // An approval shows the manager's name, and a guest chooses its own.
    if (site === undefined || member.role === 'manager') return reject('forbidden');
    there.member.put({ ...member, invitedAt: home.now });
    return home.mySite.put({ ...site, isKept: true });
  },
});

export const inspections = defineApp({
  name: 'inspections',
  version: 2,
  needsServerRules: true,
  tables,
  files: { bytesMax: PHOTO_BYTES_MAX },
  reports: { bySite },
  queries: { findings },

  // The server asks this for each space to which a token has the right `ask`, and asks again when
  // the rows change.
  access: {
    tables: ['member', 'staff', 'invitation'],
    from: membersSpaceOf,
    right: (tx, user, space, via) =>
      memberRight(ROLES, tx, user) ?? (tx.staff.has(user) ? 'r' : links.guestRight(tx, space, via)),
  },

  mutations: {
    ...coordination.mutations,
    ...links.mutations,

    // In the home of a user.
    keep: mutation({
      args: z.object({ site: id, isKept: z.boolean() }),
      check: (tx, { site }) => tx.mySite.has(site) || reject('no-such-site'),
      apply: (tx, { site, isKept }) => tx.mySite.update(site, { isKept }),
    }),

    // In the space of a site. The row in `member` gives the right, and the row in the guest's home
    // tells the guest's devices about the site. Both are written, or neither.
    invite: mutation({
      args: z.object({ site: id, user: id, name, role }),
      spaces: ({ user }) => [homeSpace(user)],
      apply: (tx, { site: siteId, ...member }) => {
        const site = tx.site.get(siteId);
        if (site === undefined) return reject('no-such-site');
        tx.member.put({ ...member, invitedAt: tx.now });
        if (member.role !== 'manager') links.revokeAllOf(tx, member.user);
        const { mySite } = tx.in(homeSpace(member.user));
        return mySite.put({ ...site, isKept: true }, { overwrite: true });
      },
    }),
    remove: mutation({
      args: z.object({ site: id, user: id }),
      spaces: ({ user }) => [homeSpace(user)],
      check: (tx, { site }) => tx.site.has(site) || reject('no-such-site'),
      apply: (tx, { site, user }) => {
        tx.member.delete(user);
        links.revokeAllOf(tx, user);
        tx.in(homeSpace(user)).mySite.delete(site);
      },
    }),

    // In the space of a site and month. The page chooses the IDs of new rows, so that they stay the
    // same in a retry. Only pages of earlier releases leave them out.
    plan: mutation({
      args: z.object({
        id: id.optional(),
        site: id, checklist: id, title: name, due: z.iso.date(), questions: z.int().min(1).max(100),
      }),
      check: (_tx, { site, due }, { space }) =>
        space === monthSpace(site, monthOf(due)) || reject('wrong-month'),
      apply: (tx, { id = tx.id(), ...planned }) =>
        tx.inspection.insert({ ...planned, id, state: 'open', approval: null }),
    }),
    answer: mutation({
      version: 2,
      args: Answered,
      upgrade: { 1: (answered: Answered) => answered },
      check: (tx, answered) => {
        const isOpen = mustBe(tx, answered.inspection, 'open');
        if (isOpen !== true) return isOpen;
        // This stays the last rule, because `merge` goes on after it.
        return !wouldOverwrite(tx, answered) || reject('note-changed');
      },
      apply: putAnswer,
      // The answer counts without its note, and the page shows the author those words.
      merge: (tx, answered, { rejection }) =>
        (rejection.code === 'note-changed' ? putAnswer(tx, answered) : rejection),
    }),
    writeNote,
    indexNotes,
    // A photo also counts if a colleague has finished the inspection meanwhile.
    addPhoto: mutation({
      args: z.object({
        id: id.optional(), inspection: id, file: z.string().max(100), type: photoType,
      }),
      check: (tx, { inspection }) => tx.inspection.has(inspection) || reject('no-such-inspection'),
      apply: (tx, { id = tx.id(), ...photo }) => tx.photo.insert({ ...photo, id }),
    }),
    removePhoto: mutation({
      args: z.object({ id }),
      check: (tx, { id }) => {
        const photo = tx.photo.get(id);
        return photo === undefined || mustBe(tx, photo.inspection, 'open');
      },
      apply: (tx, { id }) => tx.photo.delete(id),
    }),
    finish: mutation({
      args: z.object({ inspection: id }),
      // If it has failed, the server's rule adds a mail for each manager of the site.
      spaces: (_args, { space }) => [membersSpaceOf(space), MAIL_JOBS],
      check: (tx, { inspection }) => mustBe(tx, inspection, 'open'),
      apply: (tx, { inspection }) => {
        const answers = tx.answer.index('byInspection').get(inspection).count();
        if (answers !== tx.inspection.get(inspection)?.questions) return reject('answers-missing');
        // A page that was closed while its user typed has not called `indexNotes`.
        copyNotes(tx, inspection);
        return tx.inspection.update(inspection, { state: 'finished' });
      },
    }),
    approve: mutation({
      args: z.object({ inspection: id }),
      // The server's rule reads the author's role there.
      spaces: (_args, { space }) => [membersSpaceOf(space)],
      check: (tx, { inspection }) => mustBe(tx, inspection, 'finished'),
      apply: (tx, { inspection }) => {
        copyNotes(tx, inspection);
        tx.inspection.update(inspection, { state: 'approved' });
      },
    }),
  },
});

export type Inspections = typeof inspections;
