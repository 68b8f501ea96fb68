/**
 * The app's tables, and the mutations that change them. The browser runs a mutation immediately,
 * even offline. The server then runs it again, and the server's result is final. Because both runs
 * must agree, a mutation uses tx.now instead of Date.now(), and gets new IDs as arguments.
 */
import { defineApp, mutation, reject, table, type ReadTx } from '@oxbow/sdk';
import { enqueue } from '@oxbow/sdk/backend';
import { place } from '@oxbow/sdk/order';
import { textMutation, textTable } from '@oxbow/sdk/text';
import { z } from 'zod';
import { base, OUTBOX } from './base.ts';

const id = z.string().min(1).max(40);
const title = z.string().trim().min(1).max(100);
const attachment = z.object({ file: z.string().max(100), name: z.string().max(255) }).optional();

const Job = z.object({
  id,
  title,
  owner: z.string().nullable(),
  rank: z.string(),
  attachment,
  isRemoved: z.boolean().optional(),
});

const tables = {
  ...base.tables,
  job: table({ schema: Job, key: 'id', indexes: { byRank: ['rank'] } }),
  description: textTable(),
};

const removed = () => reject('removed', 'The job was removed.');

function mustBeListed(tx: ReadTx<typeof tables>, id: string) {
  const job = tx.job.get(id);
  return job === undefined || job.isRemoved ? removed() : true;
}

export default defineApp({
  ...base,
  version: 1,
  tables,
  mutations: {
    ...base.mutations,

    add: mutation({
      // A mutation with a description can also be called over HTTP, as README.md shows.
      description: 'Adds a job to the end of the list. The caller chooses a new ID for it.',
      args: z.object({ id, title }),
      check: (tx, { id }) => !tx.job.has(id),
      apply: (tx, job) => {
        const rank = place(tx.job, 'byRank', [], job);
        tx.job.put({ ...job, owner: null, rank });
      },
    }),

    take: mutation({
      args: z.object({ id }),
      // The rule: a job has one owner. If two people take it offline, the first to sync keeps it.
      check: (tx, { id }) => {
        const job = tx.job.get(id);
        if (job === undefined || job.isRemoved) return removed();
        if (job.owner !== null) return reject('taken', `Somebody else took “${job.title}” first.`);
        return true;
      },
      apply: (tx, { id }) => tx.job.update(id, { owner: tx.user }),
      // These lines queue a task for server/backend.ts in the same commit. The task contains only
      // IDs, because the outbox keeps its history even after the workspace is deleted.
      spaces: () => [OUTBOX],
      server: {
        after: (tx, { id }, { space }) => enqueue(tx.in(OUTBOX), 'announce', { space, id }),
      },
    }),

    giveBack: mutation({
      args: z.object({ id }),
      check: (tx, { id }) => {
        const isMine = tx.job.get(id)?.owner === tx.user;
        return isMine || reject('not-yours', 'The job is not yours.');
      },
      apply: (tx, { id }) => tx.job.update(id, { owner: null }),
    }),

    // Removing only sets a flag. If it deleted the row, an undo that was made offline would put
    // back the job as that device last saw it, and erase what teammates have changed since.
    remove: mutation({
      args: z.object({ id }),
      check: (tx, { id }) => tx.job.has(id) || removed(),
      apply: (tx, { id }) => tx.job.update(id, { isRemoved: true }),
      inverse: ({ id }) => ({ name: 'restore', args: { id } }),
    }),

    restore: mutation({
      args: z.object({ id }),
      check: (tx, { id }) => tx.job.has(id) || removed(),
      apply: (tx, { id }) => tx.job.update(id, { isRemoved: false }),
    }),

    // A move names a neighbour rather than a position, so it still works after others move jobs.
    move: mutation({
      args: z.object({ id, before: id }),
      check: (tx, { id }) => mustBeListed(tx, id),
      apply: (tx, move) => tx.job.update(move.id, { rank: place(tx.job, 'byRank', [], move) }),
    }),

    // Details.tsx uses the last two mutations.
    describe: textMutation<typeof tables>()({
      table: 'description',
      allow: mustBeListed,
    }),

    attach: mutation({
      args: z.object({ id, attachment }),
      check: (tx, { id }) => mustBeListed(tx, id),
      apply: (tx, { id, attachment }) => tx.job.update(id, { attachment }),
    }),
  },
});
