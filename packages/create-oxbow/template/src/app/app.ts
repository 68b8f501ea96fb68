/**
 * The app's tables, and the mutations that change them. The browser runs a mutation immediately,
 * even offline. The server then runs it again, and the server's result is final. Because both runs
 * must agree, a mutation uses tx.now instead of Date.now(), and gets new IDs as arguments.
 */
import { defineApp, mutation, reject, REMOVE, table, type ReadTx } from '@oxbow/sdk';
import { enqueue } from '@oxbow/sdk/backend';
import { clashingFields, editOf } from '@oxbow/sdk/forms';
import { place } from '@oxbow/sdk/order';
import { textMutation, textTable } from '@oxbow/sdk/text';
import { membersSpaceOf, mustManage } from '@oxbow/sdk/workspaces';
import * as z from 'zod';
import { base, OUTBOX, ROLES } from './base.ts';

const id = z.string().min(1).max(40);
// A form shows the messages of its fields' schemas to the user.
const title = z.string('Enter a title of up to 100 characters.').trim().min(1).max(100);
const attachment = z.object({ file: z.string().max(100), name: z.string().max(255) }).optional();

// The fields of JobForm.tsx.
export const Fields = z.object({
  title,
  due: z.iso.date('Enter a date before the year 10000.').nullish(),
  helper: z.string().max(100).nullish(), // The ID of a user.
});

const Job = Fields.extend({
  id,
  owner: z.string().nullable(),
  rank: z.string(),
  attachment,
  isDone: z.boolean().optional(),
  isRemoved: z.boolean().optional(),
});

export const DAYS = ['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun'] as const;

const Shift = z.object({
  id,
  job: id,
  hours: z.number('Enter more than 0 and up to 24 hours.').positive().max(24),
  days: z.array(z.enum(DAYS)).min(1, 'Choose at least one day.').max(DAYS.length),
});

const tables = {
  ...base.tables,
  job: table({ schema: Job, key: 'id', indexes: { byRank: ['rank'] } }),
  shift: table({
    schema: Shift,
    key: 'id',
    indexes: { byJob: ['job'] },
    // The field `job` must hold the key of a row in the table `job`. A reference needs an index.
    references: { job: 'job' },
  }),
  description: textTable(),
};

export type Job = z.infer<typeof Job>;
type Tx = ReadTx<typeof tables>;

function listedJob(tx: Tx, id: string) {
  const job = tx.job.get(id);
  if (job && !job.isRemoved) return job;
  throw reject('removed', job ? `“${job.title}” was removed.` : 'The job is not in the list.');
}

const mustBeListed = (tx: Tx, id: string) => Boolean(listedJob(tx, id));

function mustBeUnlocked(job: Job) {
  return !job.isDone || reject('locked', `“${job.title}” is done, so reopen it first.`);
}

function changedFields(before: Job, after: Partial<Job> = {}) {
  return Object.keys({ ...editOf(before, after).to, ...editOf(after, before).to });
}

export default defineApp({
  ...base,
  version: 1,
  tables,
  constraints: {
    // A rule: a job that is done is locked, whichever mutation writes it. It can still be reopened,
    // and get a new rank when `place` makes room for another job.
    job: (_tx, { before, after }) =>
      !before ||
      changedFields(before, after).every((field) => field === 'isDone' || field === 'rank') ||
      mustBeUnlocked(before),
    // A rule over two tables. `before` is undefined for a new row, and `after` for a deleted one.
    shift: (tx, { before, after }, context) => {
      // A lock forbids changes, but not the rows that `oxbow` imports or checks.
      if (['.import', '.check'].includes(context.mutation)) return true;
      const shift = after ?? before;
      return !shift || mustBeUnlocked(listedJob(tx, shift.job));
    },
  },
  mutations: {
    ...base.mutations,

    add: mutation({
      // A mutation with a description can also be called over HTTP, as README.md shows.
      description: 'Adds a job to the end of the list. The caller chooses a new ID for it.',
      args: z.object({ id, title }),
      apply: (tx, job) => {
        const rank = place(tx.job, 'byRank', [], job);
        tx.job.insert({ ...job, owner: null, rank });
      },
    }),

    edit: mutation({
      args: z.object({ id, from: Fields.partial(), to: Fields.partial() }),
      check: (tx, edit) => {
        const job = listedJob(tx, edit.id);
        if (clashingFields(job, edit).length === 0) return true;
        return reject('changed', `“${job.title}” differs from the version you edited.`);
      },
      apply: (tx, { id, to }) => tx.job.update(id, to),
      inverse: ({ id, from, to }) => ({
        name: 'edit',
        args: { id, from: to, to: from },
      }),
    }),

    setDone: mutation({
      args: z.object({ id, isDone: z.boolean() }),
      check: (tx, { id }) => mustBeListed(tx, id),
      apply: (tx, { id, isDone }) => tx.job.update(id, { isDone }),
    }),

    take: mutation({
      args: z.object({ id }),
      // A rule: a job has one owner. If two people take it offline, the first to sync keeps it.
      check: (tx, { id }) => {
        const job = listedJob(tx, id);
        if (job.owner === tx.user) return reject('yours', `You had already taken “${job.title}”.`);
        if (job.owner !== null) return reject('taken', `Somebody else took “${job.title}” first.`);
        return true;
      },
      apply: (tx, { id }) => tx.job.update(id, { owner: tx.user }),
      // These lines queue a task for tasks.ts in the same commit. The task contains only
      // IDs, because the outbox keeps its history even after the workspace is deleted.
      spaces: () => [OUTBOX],
      server: {
        after: (tx, { id }, { space }) => enqueue(tx.in(OUTBOX), 'announce', { space, id }),
      },
    }),

    giveBack: mutation({
      args: z.object({ id }),
      check: (tx, { id }) => {
        const job = listedJob(tx, id);
        if (job.owner === tx.user || job.owner === null) return true;
        return reject('not-yours', `“${job.title}” has got a new owner in the meantime.`);
      },
      apply: (tx, { id }) => tx.job.update(id, { owner: null }),
    }),

    // An admin frees the job of somebody who can't give it back, such as a removed member.
    free: mutation({
      args: z.object({ id, owner: z.string().max(100) }),
      spaces: (_args, { space }) => [membersSpaceOf(space)],
      check: (tx, { id, owner }) => {
        const job = listedJob(tx, id);
        if (job.owner === owner || job.owner === null) return true;
        return reject('taken', `“${job.title}” has got a new owner in the meantime.`);
      },
      apply: (tx, { id }) => tx.job.update(id, { owner: null }),
      server: {
        authorize: (tx, _args, { space }) =>
          mustManage(ROLES, tx.in(membersSpaceOf(space)), tx.user),
      },
    }),

    // Removing only sets a flag. If it deleted the row, an undo that was made offline would put
    // back the job as that device last saw it, and erase what teammates have changed since.
    remove: mutation({
      args: z.object({ id }),
      check: (tx, { id }) => mustBeListed(tx, id),
      apply: (tx, { id }) => tx.job.update(id, { isRemoved: true }),
      inverse: ({ id }) => ({ name: 'restore', args: { id } }),
    }),

    restore: mutation({
      args: z.object({ id }),
      check: (tx, { id }) => tx.job.has(id),
      apply: (tx, { id }) => tx.job.update(id, { isRemoved: false }),
    }),

    // A move names a neighbour rather than a position, so it still works after others move jobs.
    move: mutation({
      args: z.object({ id, before: id }),
      check: (tx, { id }) => mustBeUnlocked(listedJob(tx, id)),
      apply: (tx, move) => tx.job.update(move.id, { rank: place(tx.job, 'byRank', [], move) }),
    }),

    // A mutation that a form uses to create a row takes the row's ID and the form's fields.
    addShift: mutation({
      args: Shift,
      apply: (tx, shift) => tx.shift.insert(shift),
    }),

    // A rule for admins. The members are in another space, which the mutation names in order to
    // read it. Only the server runs `authorize`, so a modified page can't get around it.
    deleteShift: mutation({
      args: z.object({ id }),
      spaces: (_args, { space }) => [membersSpaceOf(space)],
      apply: (tx, { id }) => tx.shift.delete(id),
      server: {
        authorize: (tx, _args, { space }) =>
          mustManage(ROLES, tx.in(membersSpaceOf(space)), tx.user),
      },
    }),

    // Details.tsx uses the last two mutations.
    describe: textMutation<typeof tables>()({
      table: 'description',
      // The text is in a table of its own, which the constraint doesn't see.
      allow: (tx, id) => mustBeUnlocked(listedJob(tx, id)),
    }),

    // `replaces` is the file that the user saw, so nobody drops a teammate's file unawares.
    attach: mutation({
      args: z.object({ id, attachment, replaces: attachment }),
      check: (tx, { id, attachment, replaces }) => {
        const job = listedJob(tx, id);
        const present = job.attachment;
        if (!present || [replaces?.file, attachment?.file].includes(present.file)) return true;
        return reject('attached', `“${job.title}” has got the file “${present.name}” meanwhile.`);
      },
      apply: (tx, { id, attachment }) => tx.job.update(id, { attachment: attachment ?? REMOVE }),
    }),
  },
});
